"""What provd records before an update, and the job on a node that restarts it."""

import socket

import pytest
import trio
from attrs import evolve

from provd.cluster.drain.restart import Restart
from provd.domain.cluster.quorum import RequiredVotes
from provd.host_os.running_services import parse_running, running_command
from scenarios.recovery.faulty_programs import held
from support.fake_root import FakeRoot
from support.timeouts import TIMEOUT

SYSTEMCTL = """\
case "$1" in
    is-active) shift; for unit; do echo active; done;;
    list-unit-files) echo "nut.service enabled enabled";;
    list-units) cat "$PROVD_ROOT/units";;
esac
"""


@pytest.fixture
def node(tmp_path):
    root = FakeRoot(tmp_path)
    root.put("proc/sys/kernel/random/boot_id", "first\n")
    root.put("units", "")
    root.put("proc/mounts", "")
    (tmp_path / "sys/class/net").mkdir(parents=True)
    (tmp_path / "var/lib").mkdir(parents=True)
    root.program("systemctl", SYSTEMCTL)
    for name in (
        "apt-get",
        "dpkg",
        "pvesm",
        "corosync-cfgtool",
        "corosync-quorumtool",
        "qm",
        "pct",
        "pvesh",
        "reboot",
    ):
        root.program(name)
    return root


async def read(node):
    return parse_running(await node.run(running_command()))


async def test_what_guests_and_backups_bring_is_not_recorded(node):
    node.put("etc/network/interfaces", "iface vmbr0 inet static\niface vmbr0v5 inet static\n")
    for name in ("vmbr0", "vmbr0v5", "vmbr0v50", "fwbr100i0"):
        node.put(f"sys/class/net/{name}/bridge/stp_state", "0")
    for name, state in (("eno1", "up"), ("enp1s0v0", "up"), ("eno2", "down")):
        node.put(f"sys/class/net/{name}/device/vendor", "")
        node.put(f"sys/class/net/{name}/operstate", f"{state}\n")
    mounted = ("/tank", "/mnt/vzsnap0", "/tank/subvol-100-disk-0", "/mnt/pve/nas")
    node.put("proc/mounts", "".join(f"x {path} zfs rw 0 0\n" for path in mounted))
    assert set((await read(node)).working) == {
        "bridge vmbr0",
        "bridge vmbr0v5",
        "link eno1",
        "link enp1s0v0",
        "mount /tank",
    }


@pytest.mark.parametrize(
    ("later", "lost"),
    [
        ("nut.service loaded active running", []),
        ("nut.service loaded inactive dead", ["nut.service"]),
        ("nut.service loaded active running\nfwupd.service loaded inactive dead", []),
        ("nut.service loaded active running\nfwupd.service loaded failed failed", ["fwupd.service"]),
    ],
)
async def test_a_service_is_lost_if_it_fails_or_should_run(node, later, lost):
    node.put("units", "nut.service loaded active running\nfwupd.service loaded active running\n")
    before = await read(node)
    node.put("units", f"{later}\n")
    assert before.lost_in(await read(node)) == lost


async def test_storages_that_cannot_be_listed_are_not_taken_for_none(node):
    node.program("pvesm", "exit 1")
    assert (await read(node)).unread == ("its storages",)


async def test_a_node_stays_on_if_ha_is_armed_while_its_guests_shut_down(node):
    node.program("ha-manager", 'grep -q stopall "$PROVD_ROOT/run/calls" || echo "fencing disarmed, freeze"')
    restart = Restart(node.run, "1", "pve2")
    await restart.begin("first", [100], 300)
    with trio.fail_after(TIMEOUT):
        while (progress := await restart.progress()).is_busy:
            await trio.sleep(0.05)
    assert progress.refusal == "HA has been armed again"
    assert [call.split()[2] for call in node.calls() if call.startswith("pvesh")] == [
        "/nodes/pve2/stopall",
        "/nodes/pve2/startall",
    ]
    assert not [call for call in node.calls() if "reboot" in call]


THREE = "1 1 pve1\n2 1 pve2 (local)\n3 1 pve3\n"
PAIR = "1 1 A,V,NMW pve1\n2 1 A,V,NMW pve2 (local)\n0 1 Qdevice\n"


async def begin_with_votes(node, nodes, qdevice=0, absent=(2,)):
    node.put("members", f"Total votes: 3\nNodeid Votes Name\n{nodes}")
    node.program("corosync-quorumtool", 'cat "$PROVD_ROOT/members"')
    restart = Restart(node.run, "1", "pve2")
    await restart.begin("first", [100], 300, RequiredVotes(count=2, absent=absent, qdevice=qdevice))
    return restart


async def result_of(node, restart):
    """Why it has refused, and what it has done with the guests."""
    with trio.fail_after(TIMEOUT):
        while (progress := await restart.progress()).is_busy:
            await trio.sleep(0.05)
    assert await restart.withdraw("first") == bool(progress.refusal)
    calls = [call.split()[2].rpartition("/")[2] for call in node.calls() if call.startswith("pvesh")]
    return progress.refusal, calls


@pytest.mark.parametrize(
    ("before", "after", "restarts"),
    [
        (THREE, THREE, True),
        (THREE, "1 1 pve1\n2 1 pve2 (local)\n", False),
        (THREE, "1 2 pve1\n2 1 pve2 (local)\n", True),
        (THREE, "", False),
        (f"{THREE}14 1 in-maintenance\n", THREE, True),
        (f"{THREE}14 1 in-maintenance\n", "1 1 pve1\n2 1 pve2\n14 1 in-maintenance\n", False),
        (PAIR, PAIR, True),
        (PAIR, PAIR.replace("A,V,NMW pve1", "A,NV,NMW pve1"), False),
        (PAIR, PAIR.replace("A,V,NMW pve2", "NR pve2"), True),
        (PAIR, PAIR.partition("\n")[2], False),
    ],
)
async def test_the_votes_are_counted_after_the_guests_have_shut_down(node, before, after, restarts):
    node.put("later", after)
    node.program("pvesh", 'cp "$PROVD_ROOT/later" "$PROVD_ROOT/members"')
    refusal, calls = await result_of(node, await begin_with_votes(node, before, int(before == PAIR), (2, 14)))
    assert ("lost a vote" in refusal) == (not restarts)
    assert calls == ["stopall"] + ([] if restarts else ["startall"])


async def test_no_guest_shuts_down_if_a_vote_is_missing_already(node):
    refusal, calls = await result_of(node, await begin_with_votes(node, "1 1 pve1\n2 1 pve2\n"))
    assert "have 1 of the 2" in refusal
    assert "stopall" not in calls


@pytest.mark.parametrize("goes_away", [True, False])
async def test_a_qdevice_that_stops_with_the_guests_is_missed_before_corosync_knows(node, goes_away):
    with socket.create_server(("127.0.0.1", 0)) as server:
        net = f"net {{\n host: 127.0.0.1\n port: {server.getsockname()[1]}\n }}"
        node.put("etc/pve/corosync.conf", f"quorum {{\n device {{\n {net}\n }}\n}}\n")
        async with held([node.root], "pvesh", "*stopall*") as reached:
            restart = await begin_with_votes(node, PAIR, qdevice=1)
            await reached()
            if goes_away:
                server.close()
        refusal, _ = await result_of(node, restart)
    assert "does not answer while these guests are off: 100" in refusal if goes_away else not refusal


async def test_a_mount_without_a_source_is_recorded(node):
    node.put("proc/mounts", " /srv fuse rw 0 0\n")
    assert "mount /srv" in (await read(node)).working


@pytest.mark.parametrize(("said", "is_unread"), [("", True), ("LINK ID 0 udp", False)])
async def test_links_that_corosync_does_not_list_are_unread(node, said, is_unread):
    node.program("corosync-cfgtool", f"echo {said}; exit 1")
    assert ("its corosync links" in (await read(node)).unread) is is_unread


async def test_mounts_and_links_that_cannot_be_listed_are_not_taken_for_none(node):
    (node.root / "proc/mounts").unlink()
    (node.root / "sys/class/net").rmdir()
    assert (await read(node)).unread == ("its network links", "its mounts")


@pytest.mark.parametrize(
    ("tasks", "is_lost"),
    [
        ([], True),
        (["qmshutdown:100"], False),
        (["vzstart:100", "vzstop:100"], False),
        (["qmshutdown:101"], True),
        (["qmshutdown:100", "qmstart:100"], True),
        (["stopall:", "qmshutdown:100"], True),
    ],
)
async def test_a_guest_that_the_owner_has_stopped_meanwhile_is_not_lost(node, tasks, is_lost):
    old = ["stopall:", "qmshutdown:100"]
    upids = [
        f"UPID:pve1:00000001:00000001:{at:08X}:{task}:root@pam:" for at, task in enumerate(old + tasks, 7)
    ]
    node.put("var/log/pve/tasks/index", "".join(f"{upid} 00000009 got timeout\n" for upid in upids[:2]))
    before = evolve(await read(node), guests=(100,))
    node.put("var/log/pve/tasks/active", "".join(f"{upid} 0\n" for upid in reversed(upids)))
    assert before.lost_in(await read(node)) == (["guest 100"] if is_lost else [])
