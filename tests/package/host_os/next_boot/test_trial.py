"""The trial of a new kernel, with the simulated boot loaders."""

import shutil

import pytest
import trio

from deploy.lab.machine import kernels, packages
from deploy.lab.machine.kernels import FIRST_KERNEL as OLD
from deploy.lab.machine.kernels import NEW_KERNEL as NEW
from deploy.lab.machine.programs import POWER
from project.lab.cluster_lab import eventually
from project.lab.node_lab import open_nodes
from provd.cluster.drain.restart import Restart
from provd.domain.errors import ClusterFailed
from provd.host_os.apt import commands
from provd.host_os.apt.replies import parse_updates
from provd.system.ssh.ssh_client import Completed
from provd.updates.kernel_trial import SCRIPT, Trial, TrialState, arm, end, read_trial
from support.namespaces import bridge, namespaces, obstacle, plug

PEERS = ["192.0.2.2"]
PIN = "etc/kernel/proxmox-boot-pin"
HOME = "var/lib/provd-boot-trial"
both_loaders = pytest.mark.parametrize("one_shot", [False, True])


async def boot(node, *, network=True, watch=True):
    """Returns the kernel."""
    packages.boot_kernel(node.root)
    kernels.clean_up_pin(node.root)
    if not network:
        node.put(kernels.NO_NETWORK, "")
    if watch:
        await node.run(f'PROVD_TRIAL_SECONDS=0 sh "$PROVD_ROOT/{HOME}/script" watch')
    return packages.running_kernel(node.root)


async def choice(node):
    found = parse_updates(await node.run(commands.read_command(refresh=False)))
    return found.next_kernel, found.kernel_pinned


def restarts(node):
    return node.calls().count("systemctl --no-block reboot")


def unfinished(node):
    return [*node.root.glob("etc/**/provd-*"), *node.root.glob("var/lib/provd-*")]


@both_loaders
async def test_a_good_kernel_stays_without_a_pin_and_without_provd(node, one_shot):
    if one_shot:
        kernels.use_systemd_boot(node.root)
    for _ in range(2):
        expected = Trial(state=TrialState.ARMED, new_kernel=NEW, old_kernel=OLD, reset_helps=one_shot)
        assert await arm(node.run, PEERS) == expected
    assert await boot(node) == NEW
    assert await choice(node) == (NEW, False)
    assert restarts(node) == 0
    assert (await read_trial(node.run)).state is TrialState.PASSED
    for _ in range(2):
        await end(node.run)
    assert (await arm(node.run, PEERS)).state is TrialState.NONE
    assert unfinished(node) == []


@both_loaders
async def test_a_kernel_without_a_network_gives_way_to_the_old_one(node, one_shot):
    if one_shot:
        kernels.use_systemd_boot(node.root)
    await arm(node.run, PEERS)
    assert [await boot(node, network=False) for _ in range(2)] == [NEW, OLD]
    found = await read_trial(node.run)
    assert found.state == TrialState.FELL_BACK
    assert restarts(node) == 1
    assert PEERS[0] in found.journal[0]
    assert found.journal[-1] == "vmbr0: bridge port does not exist"
    await end(node.run)
    assert await choice(node) == (OLD, True)
    assert unfinished(node) == []


async def test_never_restarts_twice(node):
    await arm(node.run, PEERS)
    await boot(node, network=False)
    node.put(kernels.NEXT_BOOT_PIN, NEW)
    assert await boot(node, network=False) == NEW
    assert restarts(node) == 1


@pytest.mark.parametrize(
    "files",
    [
        {"run/qemu-server/100.pid": "812\n", "proc/812/stat": ""},
        {"sys/fs/cgroup/lxc/101/cgroup.events": "populated 1\n"},
    ],
)
async def test_never_restarts_a_node_that_runs_guests(node, files):
    await arm(node.run, PEERS)
    for name, text in files.items():
        node.put(name, text)
    await boot(node, network=False)
    assert restarts(node) == 0
    assert await choice(node) == (OLD, True)


@pytest.mark.parametrize(("nodes", "restarted"), [(1, 1), (2, 0)])
async def test_never_restarts_a_node_that_has_rejoined(node, nodes, restarted):
    await arm(node.run, PEERS)
    node.program("corosync-quorumtool", f"echo 'Nodes:    {nodes}'")
    await boot(node, network=False)
    assert restarts(node) == restarted


@pytest.mark.parametrize("has_card", [False, True])
async def test_a_node_that_is_alone_needs_only_its_link(node, has_card):
    node.put("sys/class/net/eno1/device/vendor", "")
    node.put("sys/class/net/eno1/carrier", "1\n")
    await arm(node.run, [])
    if not has_card:
        shutil.rmtree(node.root / "sys/class/net/eno1")
    await boot(node, network=False)
    assert restarts(node) == (not has_card)


async def test_does_not_wait_for_a_router_that_is_its_own_guest(node):
    node.put("etc/pve/local/qemu-server/100.conf", "net0: virtio=BC:24:11:00:00:01,bridge=vmbr0\n")
    node.program(
        "ip",
        'case "$1" in -4) echo default via 192.0.2.1 dev vmbr0;;'
        "neighbour) echo 192.0.2.1 dev vmbr0 lladdr bc:24:11:00:00:01 STALE;; esac",
    )
    await arm(node.run, [])
    await boot(node, network=False)
    assert (await read_trial(node.run)).state is TrialState.PASSED


async def test_does_not_wait_for_a_router_that_went_off_with_the_guests(node):
    await arm(node.run, PEERS)
    for name in ("qm", "pct"):
        node.program(name)
    node.program("pvesh", f': >"$PROVD_ROOT/{kernels.NO_NETWORK}"')
    restart = Restart(node.run, "1", "pve1")
    await restart.begin((await restart.progress()).boot_id, [100], 300)
    await eventually(lambda: "systemctl reboot" in node.calls())
    await boot(node, network=False)
    assert (await read_trial(node.run)).state is TrialState.PASSED


@pytest.mark.skipif(bool(obstacle()), reason=obstacle() or "")
def test_a_gateway_that_drops_the_ping_counts():
    with namespaces("node", "router") as (own, router):
        bridge(router, "br0", "192.0.2.1/24")
        plug(own, "eno1", router, "br0", "192.0.2.3/24")
        router.run("sh", "-c", "echo 1 >/proc/sys/net/ipv4/icmp_echo_ignore_all")
        own.ip("route", "add", "default", "via", "192.0.2.1")
        script = f"{SCRIPT}witnesses $(gateways); answers 192.0.2.9 || echo silent"
        assert own.run("sh", "-c", script).split() == ["192.0.2.1", "silent"]


@both_loaders
@pytest.mark.parametrize("pin", [PIN, kernels.NEXT_BOOT_PIN])
async def test_the_pin_of_the_owner_stays(node, one_shot, pin):
    node.put(pin, f"{NEW}\n")
    if one_shot:
        kernels.use_systemd_boot(node.root)
    before = node.files("run", "var")
    await arm(node.run, PEERS)
    await end(node.run)
    assert {name: text for name, text in node.files("run", "var").items() if "OneShot" not in name} == before
    await arm(node.run, PEERS)
    assert await boot(node) == NEW
    assert await choice(node) == (NEW, pin == PIN)


@pytest.mark.parametrize("call", [1, 2])
async def test_a_power_cut_while_arming_leaves_no_pin(node, call):
    tool = kernels.PROGRAMS["proxmox-boot-tool"]
    node.program(
        "proxmox-boot-tool", f'{tool}[ "$(grep -c "kernel pin" run/calls)" != {call} ] || kill -9 $PPID'
    )
    with pytest.raises(ClusterFailed):
        await arm(node.run, PEERS)
    node.program("proxmox-boot-tool", tool)
    await boot(node)
    assert await choice(node) == (NEW, False)


async def test_the_next_boot_completes_an_interrupted_success(node):
    await arm(node.run, PEERS)
    node.program("proxmox-boot-tool", "kill -9 $PPID")
    node.put(f"{HOME}/owner-pin", NEW)
    await boot(node)
    node.program("proxmox-boot-tool", kernels.PROGRAMS["proxmox-boot-tool"])
    await boot(node)
    assert await choice(node) == (NEW, True)


async def test_does_not_write_the_menu_while_proxmox_does(node):
    await arm(node.run, PEERS)
    job = "97 proxmox-boot-cleanup.service start running"
    node.program("systemctl", f'cd "$PROVD_ROOT/run"; [ -e asked ] || echo {job}; : >asked')
    node.program("proxmox-boot-tool", kernels.PROGRAMS["proxmox-boot-tool"])
    await boot(node)
    assert [call.split()[1] for call in node.calls()] == ["list-jobs", "list-jobs", "kernel"]


async def test_provd_may_come_before_the_unit(node):
    await arm(node.run, PEERS)
    await boot(node, watch=False)
    assert (await read_trial(node.run)).state is TrialState.TRYING
    await end(node.run)
    assert await choice(node) == (NEW, False)
    assert unfinished(node) == []


async def test_says_when_the_boot_loader_ignores_the_pin(node):
    node.put("boot/grub/grub.cfg", f"menuentry 'Mine' {{\nlinux /vmlinuz-{NEW}\n}}\n")
    assert (await arm(node.run, PEERS)).is_unprotected
    assert unfinished(node) == []
    assert not (node.root / PIN).exists()


@pytest.mark.parametrize("defect", kernels.Defect)
async def test_a_simulated_node_comes_back_from_a_bad_kernel(tmp_path, defect):
    async with open_nodes(tmp_path, 1) as lab:
        node = lab.nodes["pve1"]
        said = []
        node.say = said.append

        async def run(command, stdin=b""):
            environment = {
                "PROVD_ROOT": str(node.root),
                "PATH": f"{node.root}/usr/local/bin:/usr/bin:/bin",
            }
            done = await trio.run_process(
                ["sh", "-c", command], stdin=stdin, capture_stdout=True, env=environment
            )
            return Completed(0, done.stdout.decode(), "")

        await run(f"{kernels.INSTALL_KERNEL}install_kernel {NEW}")
        kernels.use_systemd_boot(node.root)
        kernels.break_kernel(node.root, defect)
        await arm(run, PEERS)
        # The node kills its programs, so a `reboot` might not live to exit.
        (node.root / POWER).write_text("reboot\n")
        await eventually(lambda: any(f"in kernel {NEW}" in line for line in said))
        if defect is kernels.Defect.HANGS:
            await node.power_off()
            await lab.up("pve1")
        await eventually(lambda: packages.running_kernel(node.root) == OLD)
        assert (await read_trial(run)).state is TrialState.FELL_BACK


@both_loaders
async def test_a_pin_ends_only_when_the_kernel_behind_it_has_passed(node, one_shot):
    node.put(PIN, f"{OLD}\n")
    (kernels.use_systemd_boot if one_shot else kernels.use_grub)(node.root)
    for networks, expected in (([], (OLD, True)), ([False, True], (OLD, True)), ([True], (NEW, False))):
        assert (await arm(node.run, PEERS, NEW)).state is TrialState.ARMED
        assert [await boot(node, network=network) for network in networks] == [NEW, OLD][: len(networks)]
        await end(node.run)
        assert await choice(node) == expected
        assert unfinished(node) == []


async def test_the_running_kernel_needs_no_trial_to_end_a_pin(node):
    await boot(node, watch=False)
    node.put(PIN, f"{OLD}\n")
    assert (await arm(node.run, PEERS, NEW)).state == TrialState.NONE
    assert await choice(node) == (NEW, False)
