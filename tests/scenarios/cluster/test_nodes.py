"""Rebuilds of cluster nodes: they leave the cluster, are reinstalled, and join again.

With an SSH key to the cluster, provd removes a node while it runs, and restarts it. Without one, the
operator switches the machine off and on, and provd removes it while it is offline.
"""

from contextlib import ExitStack
from fcntl import LOCK_EX, flock
from pathlib import Path

import pytest
import trio

from deploy.lab.cluster.state import Guest, HaResource, Storage
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from support.daemon.world import open_world
from support.fake_root import FakeRoot
from support.timeouts import TIMEOUT


async def test_a_node_is_removed_rebuilt_and_joins_again(tmp_path: Path) -> None:
    """Without an action by the operator. It keeps its node ID, votes and addresses."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        before = world.cluster.read().nodes["pve3"]
        old_key = [line for line in world.cluster.authorized_keys() if line.endswith(" root@pve3")]
        over = await world.until_over(await world.rebuild(host))
        messages = await world.messages(over)
        assert over["outcome"] == "done", messages
        after = world.cluster.read().nodes["pve3"]
        assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True}
        assert after.nodeid == before.nodeid
        assert after.votes == before.votes
        assert after.links == before.links
        assert machine.wipes() == 1
        assert never_below_quorum(world)
        new_key = [line for line in world.cluster.authorized_keys() if line.endswith(" root@pve3")]
        assert len(new_key) == 1
        assert new_key != old_key
        assert {
            Event.CLUSTER_SERVICES_DISABLED,
            Event.CLUSTER_NODE_REMOVED,
            Event.CLUSTER_FILES_REMOVED,
            Event.HOST_RESTARTED,
        } <= set(await world.events(over))
        assert world.rows("SELECT * FROM locks") == []


async def test_without_an_ssh_key_the_operator_switches_the_node_off(tmp_path: Path) -> None:
    """Until then, it stays a node."""
    async with cluster_with(tmp_path, 3, nodes=2, trusted=False) as (world, [machine], [host]):
        operation = await world.rebuild(host)
        await world.until(host, "pxe_ready")
        assert world.node_states()["pve3"]
        await world.power_off(machine)
        world.power_on(machine)
        over = await world.until_over(operation)
        assert over["outcome"] == "done", await world.messages(over)
        assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True}
        assert never_below_quorum(world)


async def test_a_node_leaves_a_cluster_of_two(tmp_path: Path) -> None:
    """The other one loses its quorum only until provd lowers the expected votes."""
    async with cluster_with(tmp_path, 2, nodes=1) as (world, [_], [host]):
        operation = await world.rebuild(host)
        await world.reported(operation, Event.CLUSTER_NODE_REMOVED)
        history = world.cluster.history()[world.begun :]
        quorate = [moment.quorate for moment in history]
        assert quorate[:3] == [False, True, True]
        assert history[1].expected_votes == 1
        assert "pve2" not in history[2].nodes
        over = await world.until_over(operation)
        assert over["outcome"] == "done", await world.messages(over)
        assert world.node_states() == {"pve1": True, "pve2": True}


async def test_three_rebuilds_at_once_on_five_nodes(tmp_path: Path) -> None:
    """One node leaves at a time, so the cluster always has quorum."""
    async with cluster_with(tmp_path, 3, 4, 5, nodes=2) as (world, machines, hosts):
        operations = [await world.rebuild(host) for host in hosts]
        for operation in operations:
            over = await world.until_over(operation)
            assert over["outcome"] == "done", await world.messages(operation)
        assert world.node_states() == {f"pve{number}": True for number in range(1, 6)}
        assert never_below_quorum(world)
        assert [machine.wipes() for machine in machines] == [1, 1, 1]


async def test_guests_move_away_and_come_back(tmp_path: Path) -> None:
    """HA moves its services, and provd the other guests. Some have to restart, if the operator allows it."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [_], [host]):
        gpu = {"hostpci0": "mapping=gpu", "scsi0": "tank:vm-105-disk-0,size=8G"}
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="tank", type="zfspool", nodes=["pve1", "pve3"]))
            state.mappings["gpu"] = ["pve1", "pve3"]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
            state.guests += [
                Guest(vmid=100, node="pve3"),
                Guest(vmid=101, node="pve3"),
                Guest(vmid=102, node="pve3", status="stopped", config={"hostpci0": "0000:01:00.0"}),
                Guest(vmid=103, node="pve3", type="lxc", starts_on=["pve2", "pve3"]),
                Guest(vmid=104, node="pve2"),
                Guest(vmid=105, node="pve3", config=gpu),
            ]
        before = world.cluster.read().guests
        refused = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {"drain": True}, expect=409)
        [check] = refused["checks"]
        assert check["name"] == "guests"
        assert "103" in check["message"]
        assert "105" in check["message"]
        over = await world.until_over(await world.rebuild(host, drain=True, restart_guests=True))
        messages = await world.messages(over)
        assert over["outcome"] == "done", messages
        events = await world.events(over)
        assert events.index(Event.MAINTENANCE_DRAINED) < events.index(Event.HOST_REBUILD_STARTED)
        assert Event.GUEST_STAYS not in events, messages
        assert world.cluster.read().guests == before
        assert world.cluster.read().ha_maintenance == []


async def test_guests_return_after_a_restart(tmp_path: Path) -> None:
    """The host has joined already: others can join, and the rebuild cannot fail any more."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3"))
        before = world.cluster.read().guests
        operation = await world.rebuild(host, drain=True)
        await world.reported(operation, Event.HOST_REBUILD_STARTED)
        with ExitStack() as locks:
            for name in ("pve1", "pve2"):  # one of them has the guest, and cannot migrate it now
                lock = (world.cluster.machine_root(name) or tmp_path) / "var/lock/provd-guest-101"
                lock.parent.mkdir(parents=True, exist_ok=True)
                flock(locks.enter_context(lock.open("w")), LOCK_EX)
            await world.reported(operation, Event.GUEST_MOVES, "to pve3")
            await world.restart_killed()
            assert (await world.call("GET", "/api/cluster"))["lock"] is None
        over = await world.until_over(operation)
        assert over["outcome"] == "done", await world.messages(over)
        assert world.cluster.read().guests == before
        assert machine.wipes() == 1


async def test_a_guest_is_never_stopped_hard(tmp_path: Path) -> None:
    """If it does not shut down, the rebuild fails before the node leaves."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3", type="lxc", shuts_down=False))
        before = world.cluster.read().guests
        over = await world.until_over(await world.rebuild(host, drain=True, restart_guests=True))
        assert over["outcome"] == "failed"
        assert "101" in over["cause"]
        assert world.cluster.read().guests == before
        assert machine.wipes() == 0


CEPH = """\
cd "$PROVD_ROOT/run"
case "$*" in
    --version) echo "ceph version 19.2.3 (c92aebb2) squid (stable)";;
    "osd ls-tree pve3") echo 4;;
    "osd ok-to-stop 4") until [ -e ceph-is-safe ]; do sleep 0.1; done;;
esac
"""


async def test_a_cancelled_rebuild_gives_ceph_its_node_back(tmp_path: Path) -> None:
    """`noout` is removed, and the monitor is created again."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve3"]
        (world.cluster.pve / "ceph.conf").touch()
        roots = [FakeRoot(world.cluster.machine_root(name) or tmp_path) for name in ("pve1", "pve2", "pve3")]
        for root in roots:
            root.program("ceph", CEPH)
            root.program("pveceph", 'rmdir "$PROVD_ROOT/var/lib/ceph/$1/ceph-$3" 2>/dev/null; exit 0\n')
        (machine.root / "etc/pve/ceph.conf").touch()
        (machine.root / "var/lib/ceph/mon/ceph-pve3").mkdir(parents=True)
        operation = await world.rebuild(host, force="pve3")
        await world.reported(operation, Event.SETTINGS_SAVED)
        await world.node_down("pve2")
        (machine.root / "run/ceph-is-safe").touch()
        await world.reported(operation, Event.OPERATION_WAITS)
        undo = (await world.call("GET", f"/api/operations/{operation['id']}/progress"))["undo"]
        assert any("clears `noout` for pve3" in sentence for sentence in undo)
        await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        calls = [call for root in roots for call in root.calls()]
        assert sum("osd set-group noout pve3" in call for call in calls) == 1
        assert sum("osd unset-group noout pve3" in call for call in calls) == 1
        assert roots[-1].calls()[-1] == "pveceph mon create"


async def test_cancelling_a_waiting_rebuild_changes_nothing(tmp_path: Path) -> None:
    """It waits because only one of three nodes can be away."""
    async with cluster_with(tmp_path, 2, 3, nodes=1, trusted=False) as (world, [_, second], hosts):
        first = await world.rebuild(hosts[0])
        await world.until(hosts[0], "pxe_ready")
        waiting = await world.rebuild(hosts[1])
        await world.reported(waiting, Event.OPERATION_WAITS, "1 of 3 votes")
        assert (await world.host(hosts[1]))["state"] == "registered"
        await world.call("POST", f"/api/operations/{waiting['id']}/cancel")
        assert (await world.host(hosts[1]))["state"] == "registered"
        assert second.wipes() == 0
        await world.call("POST", f"/api/operations/{first['id']}/cancel")
        assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True}


async def test_backups_guests_and_osds_are_not_erased(tmp_path: Path) -> None:
    """The rebuild or removal is refused."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        dump = machine.root / "var/lib/vz/dump"
        dump.mkdir(parents=True)
        for name in (
            "vzdump-qemu-100-2026_10_01-01_00_00.vma.zst",
            "vzdump-qemu-100-2026_10_01-01_00_00.log",
        ):
            (dump / name).touch()
        refused = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {}, expect=409)
        assert "1 backup in /var/lib/vz/dump would be erased" in refused["detail"]

        path = f"/api/hosts/{host['id']}?cluster=remove&wipe={host['hostname']}"
        with world.cluster.edit() as state:
            state.ceph_nodes = ["pve3"]
        assert "pve3 runs Ceph" in (await world.call("DELETE", path, expect=409))["detail"]
        with world.cluster.edit() as state:
            state.ceph_nodes = []
            state.guests.append(Guest(vmid=101, node="pve3"))
        await world.power_off(machine)
        assert "offline and has guests: VM 101" in (await world.call("DELETE", path, expect=409))["detail"]
        assert "pve3" in world.node_states()


@pytest.mark.parametrize("trusted", [True, False], ids=["key", "password"])
async def test_a_node_is_decommissioned(tmp_path: Path, trusted: bool) -> None:
    """It leaves the cluster, is switched off, and is deleted in provd. Its disk is not erased."""
    async with cluster_with(tmp_path, 3, nodes=2, trusted=trusted) as (world, [machine], [host]):
        await world.call("DELETE", f"/api/hosts/{host['id']}", expect=409)
        with world.cluster.edit() as state:
            state.guests.append(Guest(vmid=101, node="pve3"))
        if not trusted:
            refused = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=409)
            assert "101" in refused["detail"]
            with world.cluster.edit() as state:
                state.guests[0].node = "pve2"
        operation = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=202)
        if not trusted:
            await world.reported(operation, Event.HOST_POWER_OFF_NEEDED)
            assert (await world.operation(operation))["waiting_for"]["reason"] == "power"
            await world.power_off(machine)
        over = await world.until_over(operation)
        assert over["outcome"] == "done", await world.messages(operation)
        assert world.node_states() == {"pve1": True, "pve2": True}
        [guest] = world.cluster.read().guests
        assert guest.status == "running"
        assert guest.node in world.node_states()
        await world.call("GET", f"/api/hosts/{host['id']}", expect=404)
        assert machine.wipes() == 0
        assert never_below_quorum(world)
        if trusted:
            assert not (world.cluster.pve / "nodes" / "pve3").exists()
            with trio.fail_after(TIMEOUT):
                await machine.wait_phase(machine.phase.OFF)


async def test_dialogs_ask_for_no_password_with_token_and_key(tmp_path: Path) -> None:
    async with open_world(tmp_path, trusted=True) as world:
        world.configure(lambda document: document["credentials"].pop("cluster_password_file", None))
        await world.start()
        host = await world.register(world.machine(1))
        for path, request in (("rebuild", {"hosts": [host["id"]]}), (f"{host['id']}/rebuild", {})):
            url = f"/api/hosts/{path}?dry_run=true"
            page = (await world.client.post(url, json=request, headers={"X-Fragment": "plan"})).text
            assert "plan-form" in page
            assert "cluster_password" not in page


async def test_a_host_is_removed_right_after_its_join(tmp_path: Path) -> None:
    """The other nodes forward no request to it for a minute, and only it can say that it has no Ceph."""
    async with cluster_with(tmp_path, nodes=2) as (world, _, _):
        host, built = await world.whole_rebuild(world.machine(1))
        assert built["outcome"] == "done"
        removal = await world.call("DELETE", f"/api/hosts/{host['id']}?cluster=remove", expect=202)
        assert (await world.until_over(removal))["outcome"] == "done"
