"""What provd reads from apt, what it refuses, and how it runs dpkg. Only simulated programs run."""

import pytest
import trio
from attrs import evolve

from deploy.lab.machine import packages
from deploy.lab.machine.packages import NEW_KERNEL, OFFER, TOOLS, offer_updates
from package.host_os.apt.apt_node import node as node
from package.host_os.apt.apt_node import read
from provd.domain.cluster.cluster import Cluster, Node
from provd.domain.cluster.quorum import quorum_without
from provd.domain.errors import ClusterFailed
from provd.domain.updates.packages import Package, Space, Updates
from provd.host_os.apt import commands
from provd.host_os.apt.checks import check_updates
from provd.host_os.apt.replies import parse_log, parse_updates
from provd.system.ssh.ssh_client import Completed
from support.timeouts import TIMEOUT

GIB = 1 << 30


def blockers(found):
    return {check.name: check.message for check in check_updates("pve1", found) if check.blocks}


async def follow(node, run="1"):
    lines = []
    with trio.fail_after(TIMEOUT):
        while True:
            log = parse_log(await node.run(commands.log_command(run, len(lines))))
            lines += log.lines
            if log.state != "running" and not log.lines:
                return log.state, lines


@pytest.mark.parametrize("program", ["apt-get", "dpkg", "systemctl"])
async def test_no_command_runs_a_program_from_outside_the_root(node, program):
    """The other programs of this test's PATH are harmless too."""
    outside = node.root.with_name(f"{node.root.name}-outside")
    outside.mkdir()
    (node.root / "usr/local/bin" / program).rename(outside / program)
    for command in (
        commands.read_command(refresh=True),
        commands.start_command("1", "", needs_restart=False),
        commands.restart_command(node.read("proc/sys/kernel/random/boot_id").strip()),
        commands.idle_command(),
    ):
        done = await node.run(f'PATH="$PROVD_ROOT/usr/local/bin:{outside}:$PATH"; {command}')
        assert done.exit_status == 1
        assert f"{program} was not found" in done.stderr
    assert node.calls() == []


async def test_installs_once_and_keeps_configuration_files(node):
    found = await read(node)
    assert blockers(found) == {}
    assert found.restart_due == ""
    assert found.restart_expected
    (node.root / OFFER / "hold").touch()
    start = commands.start_command("1", found.digest, needs_restart=False)
    for _ in range(2):
        assert (await node.run(start)).exit_status == 0
    boot = node.read("proc/sys/kernel/random/boot_id").strip()
    assert "still runs" in (await node.run(commands.restart_command(boot))).stderr
    (node.root / OFFER / "hold").unlink()
    state, lines = await follow(node)
    assert state == "0"
    assert "Setting up pve-firewall ..." in lines
    await node.run(start)
    assert sum("--force-confold dist-upgrade" in call for call in node.calls()) == 1
    assert NEW_KERNEL in (await read(node)).restart_due
    packages.boot_kernel(node.root)
    assert (await node.run(commands.restart_command(boot))).exit_status == 0
    assert (await read(node)).restart_due == ""
    assert "systemctl reboot" not in node.calls()


async def test_installs_no_other_plan_than_the_checked_one(node):
    found = await read(node)
    offer_updates(node.root, [*TOOLS, ("proxmox-ve", "9.1.0", "")])
    await node.run(commands.start_command("1", found.digest, needs_restart=True))
    state, lines = await follow(node)
    assert state == "1"
    assert "have changed" in lines[0]
    assert not any("--force-confold" in call for call in node.calls())
    assert not (await read(node)).restart_requested


async def test_an_installation_that_was_killed_is_no_success(node):
    node.put("run/provd-update-1/log", "Unpacking libc6 ...\n")
    assert (await follow(node))[0] == "lost"


@pytest.mark.parametrize(
    ("files", "due"),
    [
        ({"boot/vmlinuz-6.17.2-1-pve": "", "boot/vmlinuz-6.8.12-9-pve": ""}, False),
        ({"boot/vmlinuz-6.17.2-1-pve": "", "boot/vmlinuz-6.17.13-1-pve": ""}, True),
        ({"boot/vmlinuz-6.17.2-1-pve": "", "boot/vmlinuz-6.18.1+deb13-amd64": ""}, False),
        ({"boot/vmlinuz-7.0.1-1-pve": "", "etc/kernel/proxmox-boot-pin": "6.17.2-1-pve\n"}, False),
        (
            {"etc/kernel/proxmox-boot-pin": "6.17.2-1-pve\n", "etc/kernel/next-boot-pin": "6.8.12-9-pve\n"},
            True,
        ),
        ({"run/reboot-required": ""}, True),
    ],
)
async def test_a_restart_is_due_for_the_kernel_that_would_boot(node, files, due):
    for name, text in files.items():
        node.put(name, text)
    assert bool((await read(node)).restart_due) is due


@pytest.mark.parametrize(
    ("changes", "growth", "refused"),
    [
        ([("proxmox-ve", "9.1.0", "")], "1 kB", "packages"),
        ([("pve-manager", "8.4.14", "9.0.3")], "1 kB", "release"),
        ([("base-files", "12.4+deb12u11", "13.8+deb13u1")], "1 kB", "release"),
        ([("ceph-base", "18.2.7-pve1", "19.2.3-pve1")], "1 kB", "release"),
        (TOOLS, "9,000 TB", "disk space"),
        ([("pve-manager", "9.0.3", "9.1.1"), ("libold1", "1:2.0", "")], "2,048 B", None),
    ],
)
async def test_refuses_a_dangerous_plan(node, changes, growth, refused):
    offer_updates(node.root, changes, growth=growth)
    assert [*blockers(await read(node))] == ([refused] if refused else [])


@pytest.mark.parametrize("choice", [0, 1])
async def test_keeps_a_package_that_the_owner_has_installed(node, choice):
    paragraph = "Package: {}\nMaintainer: Proxmox Support Team <support@proxmox.com>\n\n"
    node.put("var/lib/dpkg/status", "".join(map(paragraph.format, ("pve-old", "proxmox-backup-server"))))
    node.put("var/lib/apt/extended_states", "Package: helper\nArchitecture: amd64\nAuto-Installed: 1\n\n")
    own = ("sanoid", "libapache2-mod-php", "proxmox-backup-server")
    removed = (*own, "pve-old", "helper", "libzfs4linux", "linux-image-6.1.0-9-amd64")
    offer_updates(node.root, [*TOOLS, *((name, "1", "") for name in removed)])

    [check] = [check for check in check_updates("pve1", await read(node)) if check.blocks]

    assert check.message == f"The update would remove {', '.join(own)} from pve1, which you have installed."
    node.program("apt-mark", packages.APT_MARK)
    await node.run(check.advice.split("`")[1::2][choice])
    assert blockers(await read(node)) == {}


async def test_refuses_a_repository_that_fails_and_an_unfinished_dpkg(node):
    packages.lose_subscription(node.root)
    node.program("dpkg", "printf 'The following packages are only half configured:\\n libc6:amd64  GNU C\\n'")
    found = blockers(await read(node))
    assert "401" in found["repositories"]
    assert "libc6" in found["packages"]


def test_a_kernel_needs_room_in_a_boot_partition():
    space = (
        Space("/usr", "a", 9 * GIB),
        Space("/var/cache/apt/archives", "a", 9 * GIB),
        Space("/boot", "b", 1 << 20),
    )
    found = Updates(packages=(Package("proxmox-kernel-6.17.4-2-pve-signed", "", "6"),), space=space)
    assert "/boot" in blockers(found)["disk space"]
    assert blockers(evolve(found, packages=(Package("proxmox-kernel-helper", "9.0.3", "9.0.4"),))) == {}
    assert "disk space" in blockers(evolve(found, space=()))


def test_a_reply_that_is_cut_off_or_empty_never_means_up_to_date():
    with pytest.raises(ClusterFailed):
        parse_updates(Completed(0, "kernel 6.17.2-1-pve\n", ""))
    assert "packages" in blockers(parse_updates(Completed(0, "end\n", "")))


@pytest.mark.parametrize(
    ("online", "qdevice", "away", "allowed"),
    [
        ([True], None, (), False),
        ([True, True], None, (), False),
        ([True, True], True, (), True),
        ([True, True], False, (), False),
        ([True, True, True], None, (), True),
        ([True, True, False], None, (), False),
        ([True, True, True], None, ("pve2",), False),
        ([True] * 5, None, ("pve2",), True),
    ],
)
def test_a_restart_needs_a_quorum_without_the_node(online, qdevice, away, allowed):
    nodes = tuple(Node(name=f"pve{number}", nodeid=number + 1, online=on) for number, on in enumerate(online))
    cluster = Cluster(
        name="lab",
        version=1,
        quorate=True,
        nodes=nodes,
        qdevice_votes=int(qdevice is not None),
        qdevice_online=bool(qdevice),
    )
    assert quorum_without(cluster, "pve0", (), away, can_lower_expected=False).allows_change is allowed


async def test_a_failed_audit_is_no_clean_one(node):
    node.program("dpkg", '[ "$1" != --audit ] || exit 2')
    assert "dpkg --audit failed" in (await read(node)).apt_errors
