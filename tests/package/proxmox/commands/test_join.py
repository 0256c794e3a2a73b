"""The shell scripts that join a cluster and undo that, on a machine of the simulated cluster."""

import shutil
from base64 import b64encode
from collections.abc import AsyncIterator
from ipaddress import ip_address
from pathlib import Path

import pytest
import trio

from deploy.lab.cluster.state import Guest
from project.lab.cluster_lab import EPHEMERAL, NEWCOMER, Lab, open_lab, put_guest
from provd.domain.hosts import OperationId
from provd.proxmox.api.client import CorosyncFiles
from provd.proxmox.commands import join as commands
from provd.system.ssh.ssh_client import Completed
from support.fake_root import FakeRoot
from support.timeouts import TIMEOUT

OPERATION = OperationId(17)
DATABASE = "var/lib/pve-cluster"
KEYS = "etc/pve/priv/authorized_keys"
OTHERS = (
    "ssh-rsa AAAAB3Nza+1 root@pve1\n"
    "ssh-rsa AAAAB3Nza+13 root@pve33\n"
    "ssh-rsa AAAAB3Nza+4 root@xpve3\n"
    "ssh-rsa AAAAB3Nza+5 root@pve3.example.org\n"
    "# root@pve3 was here\n"
)
"""Lines of other nodes, some of them similar to those of pve3."""
PVE3 = "ssh-rsa AAAAB3Nza+3 root@pve3\n"


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[Lab]:
    async with open_lab(tmp_path / "o'root $x") as lab:
        yield lab


@pytest.fixture(params=["dash", "bash"])
def host(request: pytest.FixtureRequest, lab: Lab) -> FakeRoot:
    return FakeRoot(lab.newcomer, request.param)


async def add_node(lab: Lab, *options: str) -> bytes:
    """Add pve5 on pve1, and return the input for the join."""
    cluster_node = FakeRoot(lab.cluster_node)
    request = {"link0": NEWCOMER} | dict.fromkeys(options, "1")
    done = await cluster_node.run(commands.addnode_command("pve5", request))
    assert done.exit_status == 0, done
    return done.stdout.encode() + b"\n"


async def progress_of(host: FakeRoot) -> Completed:
    return await host.run(commands.progress_command(OPERATION))


async def join(host: FakeRoot, files: bytes) -> Completed:
    """Returns the last progress."""
    assert await host.run(commands.start_command(OPERATION), files) == Completed(0, "", "")
    with trio.fail_after(TIMEOUT):
        while (progress := await progress_of(host)).exit_status == commands.RUNNING:
            await trio.sleep(0.02)
    return progress


async def test_a_host_joins_and_leaves_again(lab: Lab, host: FakeRoot) -> None:
    """Undoing the join restores the host, which can then join again.

    The guests of the cluster do not prevent that.
    """
    with lab.cluster.edit() as state:
        state.guests = [Guest(vmid=100, node="pve1")]
    assert (await progress_of(host)).exit_status == commands.NOT_STARTED
    own = host.read("etc/pve/pve-root-ca.pem")
    assert (await join(host, await add_node(lab))).stdout == f"{commands.JOINED}\n"
    assert lab.cluster.read().nodes["pve5"].online
    assert (host.root / "etc/corosync/authkey").stat().st_mode & 0o777 == 0o400
    assert (host.root / "etc/corosync/authkey").read_bytes() == (
        lab.cluster.directory / "authkey"
    ).read_bytes()

    assert await host.run(commands.undo_command()) == Completed(0, "undone\n", "")
    assert await host.run(commands.undo_command()) == Completed(0, "", "")
    assert not lab.cluster.read().nodes["pve5"].online
    assert list((host.root / "etc/corosync").iterdir()) == []
    assert host.read("etc/pve/pve-root-ca.pem") == own
    assert (await host.run(commands.check_command([ip_address(NEWCOMER)]))).stdout == ""
    with lab.cluster.edit() as state:
        state.expected_votes = 1
    assert (await join(host, await add_node(lab, "force"))).stdout == f"{commands.JOINED}\n"


@pytest.mark.parametrize(
    "call",
    [
        "systemctl stop",
        "systemctl start",
        "corosync-quorumtool -s",
        "pvecm updatecerts",
        "systemctl reload-or-restart",
    ],
)
async def test_a_join_that_was_killed_can_be_undone(lab: Lab, call: str) -> None:
    """At each step. This restores the host's own /etc/pve and removes all files of the cluster."""
    host = FakeRoot(lab.newcomer)
    own = host.read("etc/pve/pve-root-ca.pem")
    files = await add_node(lab)
    program, word = call.split()
    original = host.root / "usr/local/bin" / program
    kept = original.rename(original.with_suffix(".original"))
    body = f'#!/bin/sh\n[ "$1" != {word} ] || kill -9 0\nexec "$0.original" "$@"\n'
    host.put(f"usr/local/bin/{program}", body, 0o755)
    killed = await join(host, files)
    assert killed.stdout != f"{commands.JOINED}\n"
    kept.rename(original)
    assert (await host.run(commands.undo_command())).exit_status == 0
    assert host.read("etc/pve/pve-root-ca.pem") == own
    assert list((host.root / "etc/corosync").iterdir()) == []
    assert {path.name for path in (host.root / DATABASE).iterdir()} <= {"backup", "config.db"}
    assert not lab.cluster.read().nodes["pve5"].online


async def test_undo_stops_a_running_join(lab: Lab, host: FakeRoot) -> None:
    """For example one that waits for quorum."""
    with lab.cluster.edit() as state:
        state.faults.udp_blocked = True
    await host.run(commands.start_command(OPERATION), await add_node(lab))
    with trio.fail_after(TIMEOUT):
        while commands.WAITING_FOR_QUORUM not in (await progress_of(host)).stdout:
            await trio.sleep(0.02)
    process = Path("/proc") / host.read(f"run/provd-join-{OPERATION}/pid").strip() / "cmdline"
    assert b"provd-join" in process.read_bytes()
    assert (await host.run(commands.undo_command())).exit_status == 0
    assert not process.exists() or process.read_bytes() == b""  # not reaped yet


async def test_the_log_ends_with_the_error(lab: Lab) -> None:
    """If the join fails."""
    with lab.cluster.edit() as state:
        state.faults.corosync_fails = True
    ended = await join(FakeRoot(lab.newcomer), await add_node(lab))
    assert ended.stdout == "corosync did not start, see `journalctl -u corosync`\n"


async def test_incomplete_input_does_not_start_a_join(lab: Lab) -> None:
    """If the connection is lost, provd can send it again."""
    host = FakeRoot(lab.newcomer)
    files = await add_node(lab)
    for cut in (0, 10, -1):
        assert (await host.run(commands.start_command(OPERATION), files[:cut])).exit_status != 0
        assert (await progress_of(host)).exit_status == commands.NOT_STARTED
    assert (await join(host, files)).stdout == f"{commands.JOINED}\n"


async def test_the_cluster_does_not_get_the_temporary_key(lab: Lab) -> None:
    """`pvecm updatecerts` would copy it from these files to every node."""
    host = FakeRoot(lab.newcomer)
    for name in ("authorized_keys", "authorized_keys.org"):
        host.put(f"root/.ssh/{name}", f"{EPHEMERAL}\n")
    assert (await join(host, await add_node(lab))).stdout == f"{commands.JOINED}\n"
    keys = lab.cluster.authorized_keys()
    assert EPHEMERAL not in keys
    assert sum(line.endswith(" root@pve5") for line in keys) == 1


async def test_reports_what_prevents_a_join(lab: Lab) -> None:
    """Guests, another cluster, and addresses that the host does not have."""
    host = FakeRoot(lab.newcomer)
    addresses = [ip_address(NEWCOMER), ip_address("127.78.0.5")]
    put_guest(lab.newcomer, "pve5", 100)
    host.put("etc/corosync/authkey", "of another cluster")
    assert (await host.run(commands.check_command(addresses))).stdout.splitlines() == [
        "it has /etc/corosync/authkey, so it is in a cluster already",
        "it has guest 100",
        "127.78.0.5 is not one of its addresses",
    ]


async def test_an_error_does_not_contain_the_key(lab: Lab) -> None:
    """provd's errors quote the output of commands."""
    shutil.rmtree(lab.cluster_node / "etc/corosync")
    done = await FakeRoot(lab.cluster_node).run(commands.addnode_command("pve5", {"link0": NEWCOMER}))
    assert done.exit_status != 0
    key = b64encode((lab.cluster.directory / "authkey").read_bytes()).decode()
    assert key not in done.stdout + done.stderr


def test_the_repr_of_the_files_has_no_key() -> None:
    """It can be part of an error."""
    assert "secret" not in repr(CorosyncFiles(conf=b"totem", authkey=b"secret"))


# --- after the join ---------------------------------------------------------------------------------


@pytest.fixture
def cluster_node(tmp_path: Path) -> FakeRoot:
    return FakeRoot(tmp_path)


async def test_the_key_of_the_former_installation_is_removed(cluster_node: FakeRoot) -> None:
    """But not the current key, nor those of other hosts."""
    cluster_node.put("root/.ssh/id_rsa.pub", PVE3)
    cluster_node.put(f"{DATABASE}/before-join/config.db", "")
    old = "ssh-rsa AAAAB3Nza+old root@pve3\n"
    cluster_node.put(KEYS, f"{OTHERS}{old}{PVE3}{old}")
    for _ in range(2):
        assert (await cluster_node.run(commands.finish_command("pve3"))).exit_status == 0
        assert cluster_node.read(KEYS) == OTHERS + PVE3
    assert list((cluster_node.root / DATABASE).iterdir()) == []


@pytest.mark.parametrize("own", [None, "", "\n"])
async def test_removes_no_key_if_the_current_one_is_unknown(cluster_node: FakeRoot, own: str | None) -> None:
    """Any of them could be the current one."""
    if own is not None:
        cluster_node.put("root/.ssh/id_rsa.pub", own)
    cluster_node.put(KEYS, OTHERS + PVE3)
    await cluster_node.run(commands.finish_command("pve3"))
    assert cluster_node.read(KEYS) == OTHERS + PVE3
