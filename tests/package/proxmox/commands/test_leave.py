"""The shell scripts for leaving a cluster, run by real shells in a directory that replaces `/`."""

import shlex
import subprocess
import tarfile
from collections.abc import Callable
from pathlib import Path

import pytest
import trio
from hypothesis import example, given, settings
from hypothesis import strategies as st

from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.proxmox.commands import leave as leave_commands
from support.fake_root import FakeRoot
from support.timeouts import TIMEOUT

KEYS = "etc/pve/priv/authorized_keys"
NODES = "etc/pve/nodes"
COROSYNC = "etc/corosync"
DISARMED = f"{COROSYNC}/authkey.disarmed-by-provd"

OTHERS = (
    "ssh-rsa AAAAB3Nza+1 root@pve1\n"
    "ssh-rsa AAAAB3Nza+13 root@pve33\n"
    "ssh-rsa AAAAB3Nza+4 root@xpve3\n"
    "ssh-rsa AAAAB3Nza+5 root@pve3.example.org\n"
    "# root@pve3 was here\n"
    'from="10.0.0.0/8" ssh-ed25519 AAAAC3Nz admin of root@pve3\'s\n'
)
"""Lines of everybody else, some of which look as if they were pve3's."""
PVE3 = "ssh-rsa AAAAB3Nza+3 root@pve3\n"

MAC = Mac("1c:69:7a:aa:bb:cc")
NIC = "PciRoot(0x0)/Pci(0x1c,0x4)/Pci(0x0,0x0)/MAC(1C697AAABBCC,0)"
BOOT_ENTRIES = f"""\
BootCurrent: 0001
Timeout: 1 seconds
BootOrder: 0001,0002,0003,0004,0005
Boot0001* proxmox\tHD(2,GPT,5c4cf4a0-0c1a-4cf3-9f4f-0d2f0a3a4b5c,0x800,0x200000)/File(\\EFI\\proxmox\\x.efi)
Boot0002* UEFI: PXE IPv4 Other\t{NIC.replace("1C69", "FFFF")}/IPv4(0.0.0.00.0.0.0,0,0)..BO
Boot0003* UEFI: PXE IPv6 Intel(R) I226-LM\t{NIC}/IPv6([::]:<->[::]:,0,0)..BO
Boot0004* UEFI: HTTP IPv4 Intel(R) I226-LM\t{NIC}/IPv4(0.0.0.00.0.0.0,0,0)/Uri()..BO
Boot0005* UEFI: PXE IPv4 Intel(R) I226-LM\t{NIC}/IPv4(0.0.0.00.0.0.0,0,0)..BO
"""


@pytest.fixture(params=["dash", "bash"])
def node(request: pytest.FixtureRequest, tmp_path: Path) -> FakeRoot:
    node = FakeRoot(tmp_path / "o'root $x", request.param)
    node.root.mkdir()
    for program in ("systemctl", "pvecm", "ha-manager", "ssh-keygen"):
        node.program(program)
    return node


async def twice(node: FakeRoot, command: str) -> None:
    """Run it twice. The second run must not change anything."""
    assert (await node.run(command)).exit_status == 0
    once = node.files("run/")
    assert (await node.run(command)).exit_status == 0
    assert node.files("run/") == once


# --- on the node that leaves ----------------------------------------------------------------------


def clustered(node: FakeRoot) -> None:
    node.put(f"{COROSYNC}/corosync.conf", "config_version: 7\n")
    node.put(f"{COROSYNC}/authkey", "the key")
    node.put(f"{COROSYNC}/uidgid.d/x", "somebody's")
    (node.root / "etc/pve").mkdir()
    (node.root / "etc/pve/local").symlink_to("nodes/pve3")


async def test_disarming_a_node(node: FakeRoot) -> None:
    """Corosync's key is moved away and HA is stopped. corosync and pve-cluster still run."""
    clustered(node)
    await twice(node, leave_commands.disarm_command())
    assert node.files("run/", "usr/") == {
        f"{COROSYNC}/corosync.conf": "config_version: 7\n",
        DISARMED: "the key",
        f"{COROSYNC}/authkey.units-of-provd": "pve-ha-crm\npve-ha-lrm\n",
        f"{COROSYNC}/uidgid.d/x": "somebody's",
    }
    assert {call for call in node.calls() if "is-enabled" not in call} == {
        "systemctl disable --now pve-ha-lrm pve-ha-crm"
    }


async def test_arming_undoes_disarming(node: FakeRoot) -> None:
    """All files are restored and the services start. On an armed node only corosync is started."""
    clustered(node)
    before = node.files("run/")
    await node.run(leave_commands.disarm_command())
    node.put("run/calls", "")
    await twice(node, leave_commands.arm_command())
    assert node.files("run/") == before
    start = "systemctl start corosync"
    assert node.calls() == [start, "systemctl enable --now pve-ha-crm pve-ha-lrm", start]


async def test_arming_connects_to_the_qdevice_again(node):
    clustered(node)
    node.put("etc/pve/corosync.conf", "quorum {\n  device {\n  }\n}\n")
    await node.run(leave_commands.disarm_command())
    await twice(node, leave_commands.arm_command())
    assert node.calls()[-1] == "systemctl start corosync-qdevice"


async def test_arming_keeps_a_newer_key(node: FakeRoot) -> None:
    """A host that has joined again keeps the current key."""
    clustered(node)
    await node.run(leave_commands.disarm_command())
    node.put(f"{COROSYNC}/authkey", "a newer key")
    await twice(node, leave_commands.arm_command())
    assert node.read(f"{COROSYNC}/authkey") == "a newer key"
    assert not (node.root / DISARMED).exists()


async def test_arming_that_fails_can_be_repeated(node: FakeRoot) -> None:
    """The exit status reports the failure. The next run starts all services."""
    clustered(node)
    await node.run(leave_commands.disarm_command())
    node.program("systemctl", "exit 1")
    assert (await node.run(leave_commands.arm_command())).exit_status != 0
    node.program("systemctl")
    assert (await node.run(leave_commands.arm_command())).exit_status == 0
    assert node.calls() == ["systemctl start corosync", "systemctl enable --now pve-ha-crm pve-ha-lrm"]


async def test_disarming_can_fail(node: FakeRoot) -> None:
    """For example if a directory has the name of the key file. The exit status reports it."""
    clustered(node)
    node.put(f"{DISARMED}/x", "in the way")
    assert (await node.run(leave_commands.disarm_command())).exit_status != 0
    assert node.read(f"{COROSYNC}/authkey") == "the key"


@pytest.mark.parametrize(
    ("command", "word"),
    [(leave_commands.pxe_reboot_command(MAC), "reboot"), (leave_commands.power_off_command(), "poweroff")],
)
async def test_a_restart_returns_first(node: FakeRoot, command: str, word: str) -> None:
    """The command returns at once. The machine restarts shortly after, once."""
    node.program("efibootmgr", "exit 1")  # as on a machine with BIOS
    node.program("sleep", 'while [ ! -e "$PROVD_ROOT/run/awake" ]; do /bin/sleep 0.01; done')
    assert (await node.run(command)).exit_status == 0
    node.put("run/awake", "")
    with trio.fail_after(TIMEOUT):
        while f"systemctl {word}" not in node.calls():
            await trio.sleep(0.05)
    assert [call for call in node.calls() if "efi" not in call] == ["sleep 1", f"systemctl {word}"]


async def test_the_next_boot_is_from_the_network(node: FakeRoot) -> None:
    """With the NIC that is registered, and PXE with IPv4."""
    node.program("efibootmgr", f"cat <<'END'\n{BOOT_ENTRIES}END")
    node.program("sleep", "exit 0")
    assert (await node.run(leave_commands.pxe_reboot_command(MAC))).exit_status == 0
    assert node.calls()[:2] == ["efibootmgr -v", "efibootmgr -q -n 0005"]


# --- on a node that stays -------------------------------------------------------------------------


def removed_node(node: FakeRoot) -> None:
    """The files that `pvecm delnode pve3` leaves behind."""
    node.put(KEYS, OTHERS + PVE3)
    node.put(f"{NODES}/pve3/lrm_status", "{}")
    (node.root / NODES / "pve3/qemu-server").mkdir()
    (node.root / NODES / "pve3/lxc").mkdir()
    node.put(f"{NODES}/pve1/qemu-server/100.conf", "pve1's guest")
    node.put(f"{NODES}/pve33/lrm_status", "{}")


async def copy_of(node: FakeRoot, said: str) -> dict[str, str]:
    name = said.removeprefix("copy ")
    with tarfile.open(f"{node.root}{name}") as archive:
        return {
            cluster_node.name: content.read().decode()
            for cluster_node in archive.getmembers()
            if (content := archive.extractfile(cluster_node)) is not None
        }


async def test_removes_the_files_of_a_node_after_a_backup(node: FakeRoot) -> None:
    """Its directory and its key only. The backup has both and is readable by root only."""
    removed_node(node)
    done = await node.run(leave_commands.clean_up_command("pve3", "17"))
    assert done.stdout == "copy /var/lib/pve-cluster/backup/provd-pve3-17.tar.gz\n"
    assert done.exit_status == 0
    assert node.read(KEYS) == OTHERS
    assert sorted(path.name for path in (node.root / NODES).iterdir()) == ["pve1", "pve33"]
    assert node.read(f"{NODES}/pve1/qemu-server/100.conf") == "pve1's guest"
    assert await copy_of(node, done.stdout.strip()) == {
        "nodes/pve3/lrm_status": "{}",
        "priv/authorized_keys": OTHERS + PVE3,
    }
    copy = node.root / "var/lib/pve-cluster/backup/provd-pve3-17.tar.gz"
    assert copy.stat().st_mode & 0o077 == 0
    assert (node.root / KEYS).stat().st_mode & 0o077 == 0


async def test_the_cleanup_is_idempotent(node: FakeRoot) -> None:
    """The second run prints nothing and keeps the first backup."""
    removed_node(node)
    await twice(node, leave_commands.clean_up_command("pve3", "17"))
    assert await node.run(leave_commands.clean_up_command("pve3", "17")) == await node.run(
        leave_commands.clean_up_command("stranger", "17")
    )


async def test_keeps_an_existing_backup(node: FakeRoot) -> None:
    """After an interruption it is more complete than a new one."""
    removed_node(node)
    copy = node.put("var/lib/pve-cluster/backup/provd-pve3-17.tar.gz", "the first one")
    assert (await node.run(leave_commands.clean_up_command("pve3", "17"))).exit_status == 0
    assert copy.read_text() == "the first one"
    assert not (node.root / NODES / "pve3").exists()


async def test_configurations_of_guests_are_never_removed(node: FakeRoot) -> None:
    """They are listed, and their directory stays. Everything else is removed."""
    removed_node(node)
    node.put(f"{NODES}/pve3/qemu-server/100.conf", "a machine")
    node.put(f"{NODES}/pve3/lxc/205.conf", "a container")
    command = leave_commands.clean_up_command("pve3", "17")
    for _ in range(2):
        done = await node.run(command)
        assert done.exit_status == leave_commands.GUESTS_THERE
        copy, guests = sorted(done.stdout.splitlines())
        assert copy == "copy /var/lib/pve-cluster/backup/provd-pve3-17.tar.gz"
        assert sorted(guests.split()) == ["100", "205", "guests"]
        assert node.read(f"{NODES}/pve3/qemu-server/100.conf") == "a machine"
        assert node.read(f"{NODES}/pve3/lxc/205.conf") == "a container"
        assert node.read(KEYS) == OTHERS


async def test_only_the_key_is_left(node: FakeRoot) -> None:
    """If an operator has already removed the directory."""
    removed_node(node)
    for path in sorted((node.root / NODES / "pve3").rglob("*"), reverse=True):
        path.rmdir() if path.is_dir() else path.unlink()
    (node.root / NODES / "pve3").rmdir()
    done = await node.run(leave_commands.clean_up_command("pve3", "17"))
    assert done.exit_status == 0
    assert list(await copy_of(node, done.stdout.strip())) == ["priv/authorized_keys"]
    assert node.read(KEYS) == OTHERS


async def test_removes_nothing_without_a_backup(node: FakeRoot) -> None:
    """For example on a full disk. The exit status reports it."""
    removed_node(node)
    before = node.files("run/", "var/")
    node.put("var/lib/pve-cluster/backup", "no directory")
    assert (await node.run(leave_commands.clean_up_command("pve3", "17"))).exit_status not in (
        0,
        leave_commands.GUESTS_THERE,
    )
    assert node.files("run/", "var/") == before


async def test_runs_the_proxmox_tools(node: FakeRoot) -> None:
    """With the right arguments. Their output and exit status are returned."""
    node.program("pvecm", "echo no quorum >&2; exit 255")
    for command in (
        leave_commands.maintenance_command("pve3", on=True),
        leave_commands.maintenance_command("pve3", on=False),
        leave_commands.stop_corosync_command(),
    ):
        assert (await node.run(command)).exit_status == 0
    for command in (leave_commands.expected_command(1), leave_commands.delnode_command("pve3")):
        done = await node.run(command)
        assert done.stderr == "no quorum\n"
        assert done.exit_status == 255
    assert node.calls() == [
        "ha-manager crm-command node-maintenance enable pve3",
        "ha-manager crm-command node-maintenance disable pve3",
        "systemctl stop corosync",
        "pvecm expected 1",
        "pvecm delnode pve3",
    ]


# --- names ----------------------------------------------------------------------------------------

NAMED: list[Callable[[str], str]] = [
    leave_commands.delnode_command,
    lambda name: leave_commands.maintenance_command(name, on=True),
    lambda name: leave_commands.clean_up_command(name, "17"),
    lambda name: leave_commands.clean_up_command("pve3", name),
]


@pytest.mark.parametrize("command", NAMED)
@pytest.mark.parametrize(
    "name",
    ["", ".", "..", "../pve1", "pve3/", "/etc", "-rf", "--all", "pve3 pve1", "pve*", "pve3\n", "\npve3",
     "pvé3", "٣", "$(id)", "`id`", "pve3;id", "'", '"', "\\", "pve3\0", "a" * 300],
)  # fmt: skip
def test_rejects_invalid_node_names(command: Callable[[str], str], name: str) -> None:
    """Paths, options, patterns, several words, or nothing."""
    with pytest.raises(Invalid, match="is not the name of a node"):
        command(name)


@settings(max_examples=60)
@given(st.text(st.sampled_from("pve1-.: /'\"$`\\*\n;é"), max_size=8) | st.text(max_size=4))
@example("pve3")
def test_names_are_rejected_or_quoted(name: str) -> None:
    """The remote shell reads each one as a single word."""
    for command in NAMED:
        try:
            line = command(name)
        except Invalid:
            continue
        shell, option, _, *words = shlex.split(line)
        said = subprocess.run(
            ["sh", "-c", shlex.join([shell, option, 'printf "%s\\0" "$@"', *words])],
            capture_output=True,
            check=True,
        )
        assert name in said.stdout.decode().split("\0")
        assert not name.startswith(("-", "."))
        assert "/" not in name


async def test_a_node_that_comes_back_keeps_its_own_settings(node):
    removed_node(node)
    for name in ("host.fw", "pveproxy-ssl.key", "pve-ssl.key"):
        node.put(f"{NODES}/pve3/{name}", name)
    assert (
        await node.run(leave_commands.clean_up_command("pve3", "17", keep_settings=True))
    ).exit_status == 0
    assert {path.name for path in (node.root / NODES / "pve3").iterdir()} == {"host.fw", "pveproxy-ssl.key"}
