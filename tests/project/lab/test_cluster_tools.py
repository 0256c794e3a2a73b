"""Other programs of a simulated machine: usage errors, tables, and subcommands."""

import os
import re
import shlex
import sys
from collections.abc import AsyncIterator
from contextlib import suppress
from functools import partial
from pathlib import Path
from subprocess import PIPE

import pytest
import trio
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.cluster import Cluster, Machine, install_pve_tools, stop_daemons
from deploy.lab.cluster.commands.guests import start_all
from deploy.lab.cluster.commands.options import Usage, parse
from deploy.lab.cluster.node.machine import CALL_PROGRAM
from deploy.lab.cluster.program_server import program_server
from deploy.lab.cluster.state import Guest, HaResource
from project.lab.cluster_lab import NEWCOMER, NODE, PASSWORD, Lab, open_lab
from support.timeouts import TIMEOUT

ADD = "pvecm addnode <node> [OPTIONS]\n"
FAILED = "400 Parameter verification failed.\n"


@pytest.fixture
async def lab(tmp_path: Path) -> AsyncIterator[Lab]:
    async with open_lab(tmp_path) as lab:
        yield lab


# --- the command line -------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("line", "err"),
    [
        ("addnode", f"400 not enough arguments\n{ADD}"),
        ("addnode a b", f"400 too many arguments\n{ADD}"),
        ("addnode a --foo", f"Unknown option: foo\n400 unable to parse option\n{ADD}"),
        ("addnode a --nodeid 0", f"{FAILED}nodeid: value must have a minimum value of 1\n{ADD}"),
        (
            "addnode a --votes=x -nodeid 0",
            f"{FAILED}nodeid: value must have a minimum value of 1\nvotes: type check",
        ),
        ("", "ERROR: no command specified\nUSAGE: pvecm <COMMAND> [ARGS] [OPTIONS]\n"),
        ("x", "ERROR: unknown command 'pvecm x'\nUSAGE: pvecm <COMMAND> [ARGS] [OPTIONS]\n"),
        ("n h", "400 too many arguments\npvecm nodes\n"),
    ],
)
def test_usage_errors(line: str, err: str) -> None:
    """With the messages of Proxmox."""
    with pytest.raises(Usage) as refused:
        parse(line.split())
    assert str(refused.value).startswith(err)


@pytest.mark.parametrize(
    ("line", "force"),
    [
        ("addnode h --force", True),
        ("addnode --force h", True),
        ("addnode h --force 1 --votes 2", True),
        ("addnode h -force=yes", True),
        ("addnode h --force off", False),
    ],
)
def test_booleans(line: str, force: bool) -> None:
    """A boolean option can have a value."""
    assert parse(line.split()).flag("force") is force


@given(st.lists(st.text() | st.sampled_from(["addnode", "--force", "-link0", "--nodeid=3", "x"]), max_size=6))
def test_any_command_line(words: list[str]) -> None:
    """Any arguments are valid or cause a usage error."""
    try:
        parse(words)
    except Usage as refused:
        assert str(refused).endswith("\n")  # noqa: PT017 - either end is right


async def test_usage_errors_are_on_stderr_with_255(lab: Lab) -> None:
    """Only usage errors have a non-zero exit status."""
    ended = await lab.run(lab.newcomer, "pvecm", "addnode")
    assert ended.out == ""
    assert ended.err == f"400 not enough arguments\n{ADD}"
    assert ended.status == 255


async def test_wrapper_ignores_its_environment(
    lab: Lab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The working directory, PYTHON* and another PROVD_ROOT have no effect."""
    (tmp_path / "json.py").write_text("raise SystemExit('wrong json')")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.setenv("PROVD_ROOT", "/nonexistent")
    ended = await lab.run(lab.newcomer, "pvecm", "apiver", cwd=tmp_path)
    assert ended.out == "1\n"
    assert ended.err == ""
    assert ended.status == 0


@pytest.mark.parametrize("power_failure", [False, True])
async def test_programs_end(lab: Lab, power_failure: bool) -> None:
    """They run in another process than their callers, and end with them, or with the machine."""
    with lab.cluster.edit() as state:
        state.faults.peer_no_quorum = True
        state.timings.quorum_wait = 3600
    async with trio.open_nursery() as nursery:
        program = [lab.cluster_node / "usr/local/bin/pvecm", "updatecerts"]
        process = await nursery.start(partial(trio.run_process, program, stdout=PIPE, check=False))
        with trio.fail_after(TIMEOUT):
            assert (await process.stdout.receive_some()).startswith(b"waiting for pmxcfs")
            if power_failure:
                stop_daemons(lab.cluster_node)
            else:
                process.kill()
            assert await process.stdout.receive_some() == b""


@pytest.mark.parametrize("power_failure", [False, True])
async def test_an_ended_program_does_not_go_on_in_its_worker(lab, tmp_path, power_failure):
    """The program waits for its machine's state in a FIFO, so the test sees when nobody reads any more."""
    root = tmp_path / "stuck"
    install_pve_tools(root, cluster_dir=lab.cluster.directory, hostname="stuck", ip=NEWCOMER)
    fifo = Machine(root).document
    fifo.unlink()
    os.mkfifo(fifo)
    async with trio.open_nursery() as nursery:
        program = [root / "usr/local/bin/corosync-cfgtool"]
        process = await nursery.start(partial(trio.run_process, program, check=False))
        with trio.fail_after(TIMEOUT):
            with await trio.to_thread.run_sync(fifo.open, "wb", abandon_on_cancel=True) as writer:
                if power_failure:
                    stop_daemons(root)
                else:
                    process.kill()
                await trio.lowlevel.wait_readable(writer)
                with pytest.raises(BrokenPipeError):
                    os.write(writer.fileno(), b"{")
    assert process.returncode != 0
    assert (await lab.run(lab.cluster_node, "pvecm", "apiver")).out == "1\n"


async def test_a_crash_is_printed_whole_and_does_not_affect_the_next_program(lab):
    words = ["", "ä" * 20_000, ""]
    ended = await lab.run(lab.cluster_node, "ceph-volume", *words)
    assert ended.status == 1
    assert ended.out == ""
    assert ended.err.endswith(f"not simulated: {words}\n")
    ended = await lab.run(lab.cluster_node, "pvecm", "apiver")
    assert ended.out == "1\n"
    assert ended.err == ""
    assert ended.status == 0


async def test_program_of_a_lab_that_0_6_0_has_saved(lab):
    call = shlex.join(
        [sys.executable, "-IS", str(CALL_PROGRAM.with_suffix(".py")), "ended", str(lab.cluster_node)]
    )
    (lab.cluster_node / "usr/local/bin/pvecm").write_text(f'#!/bin/sh\nexec {call} pvecm "$@"\n')
    ended = await lab.run(lab.cluster_node, "pvecm", "apiver")
    assert ended.out == "1\n"
    assert ended.status == 0


async def test_program_of_an_old_lab(lab: Lab) -> None:
    """It also runs if the lab that installed it has ended."""
    program = lab.cluster_node / "usr/local/bin/pvecm"
    program.write_text(program.read_text().replace(program_server().address, "ended"))
    ended = await lab.run(lab.cluster_node, "pvecm", "apiver")
    assert ended.out == "1\n"
    assert ended.err == ""
    assert ended.status == 0
    assert (await lab.run(lab.cluster_node, "pvecm", "addnode")).status == 255


# --- tables -----------------------------------------------------------------------------------------

STATUS = """\
Cluster information
-------------------
Name:             lab
Config Version:   3
Transport:        knet
Secure auth:      on

Quorum information
------------------
Date:             DATE
Quorum provider:  corosync_votequorum
Nodes:            2
Node ID:          0x00000001
Ring ID:          1.c
Quorate:          Yes

Votequorum information
----------------------
Expected votes:   3
Highest expected: 3
Total votes:      2
Quorum:           2 \x20
Flags:            Quorate\x20

Membership information
----------------------
    Nodeid      Votes Name
0x00000001          1 127.77.0.1 (local)
0x00000003          1 127.77.0.3
"""


async def test_status_of_a_node(lab: Lab) -> None:
    """The table has the exact columns. Offline nodes are missing."""
    lab.cluster.add_cluster_node("pve2", "127.77.0.2", online=False)
    lab.cluster.add_cluster_node("pve3", "127.77.0.3")
    ended = await lab.run(lab.cluster_node, "pvecm", "status")
    assert re.sub(r"(Date: +).*", r"\1DATE", ended.out) == STATUS
    assert ended.err == ""
    assert ended.status == 0
    ended = await lab.run(lab.cluster_node, "pvecm", "nodes")
    assert ended.out.endswith("         1          1 pve1 (local)\n         3          1 pve3\n")
    ended = await lab.run(lab.cluster_node, "corosync-cfgtool", "-s")
    assert ended.out == (
        "Local node ID 1, transport knet\nLINK ID 0 udp\n\taddr\t= 127.77.0.1\n\tstatus:\n"
        "\t\tnodeid:          1:\tlocalhost\n\t\tnodeid:          2:\tdisconnected\n"
        "\t\tnodeid:          3:\tconnected\n"
    )


async def test_status_without_cluster_and_without_quorum(lab: Lab) -> None:
    """Both exit with 2. Only the text differs."""
    alone = await lab.run(lab.newcomer, "pvecm", "status")
    assert alone.out == ""
    assert alone.err == (
        "Error: Corosync config '/etc/pve/corosync.conf' does not exist - is this node part of a cluster?\n"
    )
    assert alone.status == 2
    lab.cluster.add_cluster_node("pve2", "127.77.0.2", online=False)
    blocked = await lab.run(lab.cluster_node, "pvecm", "status")
    assert blocked.status == 2
    assert "Quorate:          No\n" in blocked.out
    assert "Quorum:           2 Activity blocked\nFlags:            \n" in blocked.out


async def test_status_with_qdevice(lab: Lab) -> None:
    """A QDevice is a flag, a column, and a row with a vote."""
    with lab.cluster.edit() as state:
        state.qdevice = {"Model": "Net", "State": "Connected"}
        state.expected_votes = state.configured_votes
    out = (await lab.run(lab.cluster_node, "pvecm", "status")).out
    assert "Flags:            Quorate Qdevice \n" in out
    assert "    Nodeid      Votes    Qdevice Name\n" in out
    assert "0x00000001          1    A,V,NMW 127.77.0.1 (local)\n" in out
    assert "0x00000000          1            Qdevice\n" in out


async def test_corosync_stopped(lab: Lab) -> None:
    """Exit status 1. Data from the file is still shown."""
    await lab.run(lab.cluster_node, "systemctl", "stop", "corosync")
    ended = await lab.run(lab.cluster_node, "pvecm", "status")
    assert ended.out.startswith("Cluster information\n")
    assert "Quorum information" not in ended.out
    assert ended.err == "Cannot initialize CMAP service\n"
    assert ended.status == 1
    assert (await lab.run(lab.cluster_node, "corosync-quorumtool", "-l")).status == 1


async def test_systemctl(lab: Lab) -> None:
    """A standalone machine runs everything except corosync. Other commands succeed silently."""
    units = ("corosync", "pve-cluster.service", "pveproxy", "pvedaemon")
    ended = await lab.run(lab.newcomer, "systemctl", "is-active", *units)
    assert ended.out == "inactive\nactive\nactive\nactive\n"
    assert (await lab.run(lab.newcomer, "systemctl", "is-active", "corosync")).status == 3
    ended = await lab.run(lab.newcomer, "systemctl", "reload-or-restart", "pveproxy")
    assert ended.out == ""
    assert ended.err == ""
    assert ended.status == 0
    await lab.join()
    assert (await lab.run(lab.newcomer, "systemctl", "is-active", *units)).out == "active\n" * 4


# --- other sub-commands -----------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("victim", "err"),
    [
        ("pve1", "Cannot delete myself from cluster!\n"),
        ("pve9", "Node/IP: pve9 is not a known host of the cluster.\n"),
    ],
)
async def test_delnode_errors(lab: Lab, victim: str, err: str) -> None:
    """A member deletes neither itself nor an unknown node."""
    ended = await lab.run(lab.cluster_node, "pvecm", "delnode", victim)
    assert ended.out == ""
    assert ended.err == err
    assert ended.status == 255


async def test_delnode(lab: Lab) -> None:
    """Works for an offline node, also by address. Its directory is kept."""
    lab.cluster.add_cluster_node("pve2", "127.77.0.2")
    lab.cluster.add_cluster_node("pve3", "127.77.0.3", online=False)
    lab.cluster.add_cluster_node("pve4", "127.77.0.4")
    offline = await lab.run(lab.cluster_node, "pvecm", "delnode", "pve3")
    assert offline.out == "Killing node 3\n"
    assert offline.status == 0
    assert offline.err == "Could not kill node (error = CS_ERR_NOT_EXIST)\n"
    root = lab.cluster.machine_root("pve2")
    online = await lab.run(lab.cluster_node, "pvecm", "delnode", "127.77.0.2")
    assert online.out == "Killing node 2\n"
    assert online.err == ""
    assert online.status == 0
    assert root is not None
    assert not Machine(root).read().corosync
    state = lab.cluster.read()
    assert list(state.nodes) == ["pve1", "pve4"]
    assert state.expected_votes == 2
    assert state.config_version == 6
    assert (lab.cluster.pve / "nodes/pve2/pve-ssl.pem").exists()


async def test_delnode_without_quorum_and_expected(lab: Lab) -> None:
    """In a cluster of two, the expected votes must be lowered first.

    The tool can still report "no quorum" for a moment afterwards.
    """
    with lab.cluster.edit() as state:
        state.timings.quorum_seen = 3600.0
    lab.cluster.add_cluster_node("pve2", "127.77.0.2", online=False)
    ended = await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")
    assert ended.err == "cluster not ready - no quorum?\n"
    assert ended.status == 255
    ended = await lab.run(lab.cluster_node, "pvecm", "expected", "0")
    assert ended.err == "Unable to set expected votes: CS_ERR_INVALID_PARAM\n"
    assert ended.status == 1
    ended = await lab.run(lab.cluster_node, "pvecm", "expected", "1")
    assert ended.out == ""
    assert ended.err == ""
    assert ended.status == 0
    assert (
        await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")
    ).err == "cluster not ready - no quorum?\n"
    with lab.cluster.edit() as state:
        state.timings.quorum_seen = 0
    assert (await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")).status == 0


async def test_delnode_of_the_other_one_while_it_runs(lab: Lab) -> None:
    """In a cluster of two this costs the quorum, fails, and leaves a lock until it expires."""
    lab.cluster.add_cluster_node("pve2", "127.77.0.2")
    ended = await lab.run(lab.cluster_node, "pvecm", "expected", "1")
    assert ended.err == "Unable to set expected votes: CS_ERR_INVALID_PARAM\n"
    assert ended.status == 1
    ended = await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")
    assert ended.out == "Killing node 2\n"
    assert re.fullmatch(
        r"unable to open file '/etc/pve/corosync\.conf\.new\.tmp\.\d+' - Permission denied\n", ended.err
    )
    state = lab.cluster.read()
    assert state.quorate is False
    assert list(state.nodes) == ["pve1", "pve2"]
    assert (await lab.run(lab.cluster_node, "pvecm", "expected", "1")).status == 0
    with lab.cluster.edit() as state:
        state.timings.quorum_seen = 0
    assert "got lock request timeout" in (await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")).err
    with lab.cluster.edit() as state:
        state.lock_held_until = 0
    assert (await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")).status == 0


async def test_delnode_of_one_of_two_dead_nodes_ends_the_quorum_and_leaves_a_lock(lab: Lab) -> None:
    with lab.cluster.edit() as state:
        state.timings.quorum_seen = 0
    for number in (2, 3):
        lab.cluster.add_cluster_node(f"pve{number}", f"127.77.0.{number}", online=False)
    await lab.run(lab.cluster_node, "pvecm", "expected", "1")
    assert (await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")).status == 0
    assert not lab.cluster.read().quorate
    await lab.run(lab.cluster_node, "pvecm", "expected", "1")
    assert "got lock request timeout" in (await lab.run(lab.cluster_node, "pvecm", "delnode", "pve3")).err


async def test_an_unreachable_qdevice_stays_expected(lab: Lab) -> None:
    lab.cluster.add_cluster_node("pve2", "127.77.0.2", online=False)
    with lab.cluster.edit() as state:
        state.qdevice = {"State": "Connecting"}
        state.expected_votes = state.configured_votes
    assert (await lab.run(lab.cluster_node, "pvecm", "expected", "1")).status == 0
    assert lab.cluster.read().expected_votes == 2
    assert lab.cluster.read().quorate is False


async def test_a_regained_quorum_is_seen_late(lab: Lab) -> None:
    """After `pvecm expected`, /cluster/status is wrong for two minutes. The HA status is not."""
    lab.cluster.add_cluster_node("pve2", "127.77.0.2", online=False)
    with lab.cluster.edit() as state:
        state.timings.quorum_seen = 0
    assert (await lab.run(lab.cluster_node, "pvecm", "expected", "1")).status == 0
    assert "Quorate:          Yes\n" in (await lab.run(lab.cluster_node, "pvecm", "status")).out
    async with lab.root_session() as client:

        async def told(path: str, kind: str) -> list[int]:
            rows = (await client.get(path)).json()["data"]
            return [row["quorate"] for row in rows if row["type"] == kind]

        assert await told("/cluster/status", "cluster") == [0]
        assert await told("/cluster/ha/status/current", "quorum") == [1]
        with lab.cluster.edit() as state:
            state.timings.status_lag = 0
        assert await told("/cluster/status", "cluster") == [1]


async def test_delnode_lock_busy(lab: Lab) -> None:
    """It prints that it waits for the lock, then fails."""
    lab.cluster.add_cluster_node("pve2", "127.77.0.2")
    with lab.cluster.edit() as state:
        state.faults.lock_busy = True
    ended = await lab.run(lab.cluster_node, "pvecm", "delnode", "pve2")
    assert ended.err == (
        "trying to acquire cfs lock 'file-corosync_conf' ...\n"
        "cfs-lock 'file-corosync_conf' error: got lock request timeout\n"
    )
    assert ended.status == 255


async def test_addnode(lab: Lab) -> None:
    """The node's side of a join by SSH prints only whether it reuses an old name."""
    words = ("pvecm", "addnode", "pve5", "--link0", NEWCOMER, "--apiversion", "1")
    ended = await lab.run(lab.cluster_node, *words)
    assert ended.out == ""
    assert ended.err == ""
    assert ended.status == 0
    with lab.cluster.edit() as state:
        state.nodes["pve5"].online = True
    ended = await lab.run(lab.cluster_node, *words)
    assert ended.err == "can't add existing node 'pve5'\n"
    assert ended.status == 255
    ended = await lab.run(lab.cluster_node, *words, "--force", "1")
    assert ended.out == "forcing overwrite of configured node 'pve5'\n"


async def test_updatecerts(lab: Lab) -> None:
    """It prints its steps. Without quorum it waits, then fails."""
    ended = await lab.run(lab.cluster_node, "pvecm", "updatecert", "--force")
    assert ended.out == (
        "(re)generate node files\ngenerate new node certificate\nmerge authorized SSH keys\n"
    )
    with lab.cluster.edit() as state:
        state.faults.peer_no_quorum = True
    ended = await lab.run(lab.cluster_node, "pvecm", "updatecerts")
    assert ended.out.startswith("waiting for pmxcfs mount to appear and get quorate...\n")
    assert ended.err.startswith("got timeout when trying to ensure cluster certificates")
    assert ended.status == 255


async def test_reinstalled_machine(lab: Lab) -> None:
    """It is standalone, with another key and no corosync configuration."""
    await lab.join()
    key = (lab.newcomer / "root/.ssh/id_rsa.pub").read_text()
    with lab.cluster.edit() as state:
        state.nodes["pve5"].online = False
        state.expected_votes = 1
    lab.machine("pve5", NEWCOMER)
    assert not (lab.newcomer / "etc/corosync/authkey").exists()
    assert (lab.cluster.pve / "nodes/pve5/pve-ssl.pem").exists()
    await lab.join("--force")
    keys = [line for line in lab.cluster.authorized_keys() if line.endswith("root@pve5")]
    assert len(keys) == 2
    assert key.rstrip() == keys[0]


def test_cluster_is_shared_by_its_directory(tmp_path: Path) -> None:
    """Two handles see the same cluster. Changes to a copy, or in a block that raises, are discarded."""
    cluster = Cluster.create(tmp_path / "c", ip=NODE, root_password=PASSWORD)
    cluster.read().faults.lock_busy = True
    with suppress(ZeroDivisionError), cluster.edit() as state:
        state.faults.lock_busy = bool(1 / 0)
    assert not Cluster.open(tmp_path / "c").read().faults.lock_busy
    with cluster.edit() as state:
        state.faults.lock_busy = True
    assert Cluster.open(tmp_path / "c").read() == cluster.read()
    with pytest.raises(FileNotFoundError):
        Cluster.open(tmp_path / "nowhere")


def test_node_root(tmp_path: Path) -> None:
    """A quorate node has the files of the cluster and passes Proxmox's own quorum test."""
    cluster = Cluster.create(tmp_path / "c", ip=NODE)
    root = tmp_path / "m"
    install_pve_tools(root, cluster_dir=cluster.directory, hostname="pve1", ip=NODE, joined=True)
    assert (root / "etc/pve/local").is_symlink()
    assert (root / "etc/pve/local").lstat().st_mode & 0o200
    assert (root / "etc/pve/local/pve-ssl.pem").read_bytes() == (
        cluster.pve / "nodes/pve1/pve-ssl.pem"
    ).read_bytes()


async def test_startall_starts_a_service_of_ha_only_if_it_is_named(lab: Lab) -> None:
    machine = Machine(lab.cluster_node)
    node = machine.read().hostname
    with lab.cluster.edit() as state:
        state.guests.append(Guest(vmid=100, node=node, status="stopped", config={"onboot": "1"}))
        state.ha_resources.append(HaResource(sid="vm:100", node=node))
    for vmids, status in ((None, "stopped"), (["100"], "running")):
        assert start_all(machine, vmids) == []
        assert lab.cluster.read().guests[-1].status == status
