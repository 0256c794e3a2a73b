"""How a node leaves the cluster, with running nodes, real SSH and HTTPS, and the membership lock."""

from collections.abc import AsyncIterator
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import trio
from attrs import define

from deploy.lab.cluster import HaResource
from package.proxmox.admin_lab import KILL_OWN_SSHD, PASSWORD, Lab, open_admin
from provd.cluster.leave import remove_node
from provd.cluster.leave.leave import ClusterLeave, _disarm
from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Departure, Kind, Operation, OperationOptions, Stage
from provd.proxmox.commands import leave as leave_commands
from provd.proxmox.context import OperationContext
from provd.store import hosts, operations
from provd.store.cluster import departures
from provd.store.host_changes import Change
from provd.system.polling import Pauses
from support.tiers import needs
from support.timeouts import TIMEOUT

NOW = datetime(2026, 11, 22, tzinfo=UTC)


@define
class World:
    lab: Lab
    membership_lock: MembershipLock
    cluster_leave: ClusterLeave

    async def leaver(self, name: str, stage: Stage = Stage.RELEASED) -> OperationContext:
        """An operation at `stage` that removes `name` from the cluster."""
        node = (await self.lab.admin.cluster(PASSWORD, avoid="nobody")).node(name)
        assert node is not None

        def begin(change: Change) -> Operation:
            mac = Mac(f"02:00:00:00:00:0{node.nodeid}")
            host = hosts.register(change.db, name, mac, "nuc", HostOptions(), NOW)
            operation = operations.open_(change.db, host, Kind.REBUILD, "a test", NOW)
            departures.put(
                change.db,
                operation.id,
                Departure.of(node, OperationOptions(cluster_node=node, drain=stage is Stage.ASKED)),
            )
            departures.set_stage(change.db, operation.id, stage)
            return operation

        operation = await self.lab.app_state.change(begin)
        return OperationContext(app_state=self.lab.app_state, operation=operation, password=PASSWORD)

    def nodes(self) -> list[str]:
        return sorted(self.lab.cluster.read().nodes)

    def root(self, name: str) -> Path:
        return self.lab.nodes.nodes[name].root

    def always_quorate(self) -> bool:
        return all(moment.quorate for moment in self.lab.cluster.history())

    async def reported(self, event: Event, times: int = 1) -> None:
        """Wait until the activity log has `event` this many times."""
        while True:
            changed = self.lab.app_state.change_signal.next()
            if sum(line.event == event for line in self.lab.activity()) >= times:
                return
            await changed.wait()


def time_out_after(world: World, monkeypatch: pytest.MonkeyPatch, message: str) -> None:
    """The time for a removal ends two seconds after it has reported `message`, however long that takes."""
    limits = []

    def move_on_after(seconds):
        limits.append(trio.move_on_after(seconds))
        return limits[-1]

    class LastPauses(Pauses):
        async def wait(self):
            if any(message in line for line in world.lab.told()):
                limits[-1].deadline = min(limits[-1].deadline, trio.current_time() + 2)
            await super().wait()

    monkeypatch.setattr(remove_node, "trio", SimpleNamespace(move_on_after=move_on_after))
    monkeypatch.setattr(remove_node, "Pauses", LastPauses)


@pytest.fixture(params=[3], ids=["three"])
async def world(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[World]:
    async with open_admin(tmp_path, request.param) as lab:
        membership_lock = MembershipLock(lab.app_state)
        yield World(lab, membership_lock, ClusterLeave(membership_lock, lab.admin))


@pytest.mark.parametrize("world", [2, 3], indirect=True, ids=["two", "three"])
async def test_a_running_node_leaves_and_powers_off(world: World) -> None:
    """Its corosync stops first. Only a cluster of two loses its quorum, until the expected votes are
    lowered."""
    two = len(world.nodes()) == 2
    node = await world.leaver("pve2")
    await world.cluster_leave.leave_for_good(node)
    assert "pve2" not in world.nodes()
    assert not node.must_leave
    assert world.membership_lock.holder() is None
    assert not (world.root("pve2") / "etc/corosync/authkey").exists()
    assert not (world.lab.cluster.pve / "nodes/pve2").exists()
    assert world.lab.cluster.read().quorate
    assert world.always_quorate() is not two
    assert any("pvecm expected 1" in line for line in world.lab.told()) is two
    assert "systemctl stop corosync" in world.lab.calls("pve2")
    await world.reported(Event.HOST_POWERED_OFF)
    with trio.fail_after(TIMEOUT):
        while "systemctl poweroff" not in world.lab.calls("pve2"):
            await trio.sleep(0.05)
    await world.cluster_leave.leave_when_offline(node)  # nothing is left to do
    assert world.membership_lock.holder() is None


@pytest.mark.parametrize("world", [2], indirect=True)
async def test_the_last_node_regains_quorum_without_provd(world):
    """HA would reset it if provd died after it had stopped corosync on the other one."""
    with world.lab.cluster.edit() as state:
        state.ha_resources.append(HaResource(sid="vm:100", node="pve1"))
    node = await world.leaver("pve2")
    async with trio.open_nursery() as nursery:
        nursery.start_soon(world.cluster_leave.take_offline, node)
        await world.reported(Event.CLUSTER_REMOVAL_WAITS)
        nursery.cancel_scope.cancel()
    assert not world.lab.cluster.read().nodes["pve2"].online
    with trio.fail_after(TIMEOUT):
        while not world.lab.cluster.read().quorate:
            await trio.sleep(0.1)
    await world.cluster_leave.take_offline(node)
    assert world.nodes() == ["pve1", "pve2"]
    await world.cluster_leave.leave_when_offline(node)
    assert world.nodes() == ["pve1"]


async def test_changes_nothing_without_the_lock(world: World) -> None:
    """Also after a restart of the daemon."""
    node = await world.leaver("pve2")
    other = await world.leaver("pve3", Stage.ASKED)
    assert await world.lab.store.write(lambda db: departures.acquire_lock(db, other.operation.id, NOW))
    ways_out = (
        world.cluster_leave.leave_for_good,
        world.cluster_leave.leave_when_offline,
    )
    for number, way_out in enumerate(ways_out, start=1):
        async with trio.open_nursery() as nursery:
            nursery.start_soon(way_out, node)
            await world.reported(Event.OPERATION_WAITS, number)
            nursery.cancel_scope.cancel()
        assert world.nodes() == ["pve1", "pve2", "pve3"]
        assert (world.root("pve2") / "etc/corosync/authkey").exists()
    turn = world.membership_lock.holder()
    assert turn is not None
    assert turn.hostname == "pve3"


@pytest.mark.parametrize("way_out", [ClusterLeave.take_offline, ClusterLeave.leave_for_good])
async def test_does_not_remove_a_node_needed_for_quorum(
    world: World, monkeypatch: pytest.MonkeyPatch, way_out
) -> None:
    """If another node went offline in the meantime. The activity log names it."""
    time_out_after(world, monkeypatch, "bring pve3 back")
    node = await world.leaver("pve2")
    await world.lab.off("pve3")
    with pytest.raises(ClusterFailed, match="bring pve3 back"):
        await way_out(world.cluster_leave, node)
    assert world.nodes() == ["pve1", "pve2", "pve3"]
    assert world.always_quorate()

    await world.cluster_leave.undo(node)
    assert (world.root("pve2") / "etc/corosync/authkey").exists()
    assert "the cluster services of pve2 are running again" in world.lab.told()


async def test_a_disarmed_node_does_not_come_back(world: World) -> None:
    """Its old system boots, but corosync has no key."""
    assert (await world.lab.nodes.ssh("pve2", leave_commands.disarm_command())).status == 0
    await world.lab.off("pve2")
    await world.lab.nodes.up("pve2")
    assert (await world.lab.nodes.ssh("pve2", "systemctl is-active corosync")).out == "failed\n"
    assert world.lab.nodes.online() == {"pve1": True, "pve2": False, "pve3": True}
    assert (await world.lab.nodes.ssh("pve2", leave_commands.arm_command())).status == 0
    assert world.lab.nodes.online()["pve2"]


async def test_waits_for_started_ha_services_only(world: World) -> None:
    """HA does not move the others away from a node in maintenance mode. They are listed."""
    with world.lab.cluster.edit() as state:
        state.ha_resources = [
            HaResource(sid="vm:100", node="pve2"),
            HaResource(sid="vm:101", node="pve2", state="stopped"),
            HaResource(sid="vm:102", node="pve2", state="disabled"),
        ]
    node = await world.leaver("pve2", Stage.ASKED)
    with trio.fail_after(TIMEOUT):
        await world.cluster_leave.drain(node)
    assert [resource.node == "pve2" for resource in world.lab.cluster.read().ha_resources] == [
        False,
        True,
        True,
    ]
    assert world.lab.told()[-1].endswith(": vm:101 (stopped), vm:102 (disabled)")


async def test_asks_disarmed_ha_for_no_maintenance(world: World) -> None:
    """Proxmox VE 9.3 refuses that request. The node's own services could not leave."""
    with world.lab.cluster.edit() as state:
        state.profile = "pve93"
        state.ha_resources = [HaResource(sid="vm:100", node="pve3")]
        state.ha_disarmed = True
    with pytest.raises(ClusterFailed, match="HA stack is disarmed"):
        await world.lab.admin.set_maintenance("pve2", on=True)

    await world.cluster_leave.drain(await world.leaver("pve2", Stage.ASKED))

    assert world.lab.told()[-1] == "HA is disarmed, so provd leaves it alone"
    with pytest.raises(ClusterFailed, match="migrates no service away from pve3"):
        await world.cluster_leave.drain(await world.leaver("pve3", Stage.ASKED))


async def test_does_not_remove_a_node_that_cannot_be_disarmed(world: World) -> None:
    """It would come back. The operator is asked to switch it off."""
    (world.root("pve2") / "etc/corosync/authkey.disarmed-by-provd/x").mkdir(parents=True)
    node = await world.leaver("pve2")
    with pytest.raises(SshFailed, match="could not be disabled"):
        await world.cluster_leave.take_offline(node, disarm := AsyncMock(side_effect=_disarm))
    disarm.assert_awaited_once()
    async with trio.open_nursery() as nursery:
        nursery.start_soon(world.cluster_leave.leave_for_good, node)
        await world.reported(Event.HOST_POWER_OFF_NEEDED)
        nursery.cancel_scope.cancel()
    assert world.nodes() == ["pve1", "pve2", "pve3"]
    assert node.must_leave
    assert world.membership_lock.holder() is None
    [told] = [line for line in world.lab.told() if "could not be disabled" in line]
    assert told.startswith("pve2 cannot be removed from the cluster while it runs")


@needs("sshd")
async def test_a_removed_node_that_does_not_power_off(world: World) -> None:
    """The operator is asked to switch it off. It is not removed again."""
    shell = world.root("pve2") / "usr/local/sbin/sh"
    head = '#!/bin/sh\ncase "$*" in *" poweroff"*) ;; *) exec /bin/sh "$@";; esac\n'
    shell.write_text(head + KILL_OWN_SSHD)
    shell.chmod(0o755)
    node = await world.leaver("pve2")
    await world.cluster_leave.leave_for_good(node)
    assert world.nodes() == ["pve1", "pve3"]
    *_, advice, left = world.lab.told()
    assert advice.startswith("pve2 has left the cluster, but provd could not switch it off (")
    assert left == "pve2 has left the cluster"


async def test_removes_a_node_that_is_off(world: World) -> None:
    """And cleans up. Repeating this is a no-op."""
    node = await world.leaver("pve2")
    await world.lab.off("pve2")
    with pytest.raises(SshFailed):
        await world.cluster_leave.take_offline(node, disarm := AsyncMock())
    disarm.assert_not_awaited()
    assert "pve2" in world.nodes()
    for _ in range(2):
        await world.cluster_leave.leave_when_offline(node)
        assert world.nodes() == ["pve1", "pve3"]
    assert not node.must_leave
    assert world.membership_lock.holder() is None
    assert world.always_quorate()


@pytest.mark.parametrize("world", [2], indirect=True, ids=["two"])
async def test_lowers_the_expected_votes_in_a_cluster_of_two(world: World) -> None:
    """Without quorum the remaining node could not remove the other one."""
    node = await world.leaver("pve2")
    await world.lab.off("pve2")
    await world.cluster_leave.leave_when_offline(node)
    assert world.nodes() == ["pve1"]
    assert world.lab.cluster.read().quorate
    assert any("pvecm expected 1" in line for line in world.lab.told())


async def test_keeps_the_expected_votes_while_another_node_is_offline(
    world: World, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It might still run, and the cluster would split. The activity log names it."""
    time_out_after(world, monkeypatch, "bring pve3 back")
    node = await world.leaver("pve2")
    await world.lab.off("pve2")
    await world.lab.off("pve3")
    with pytest.raises(ClusterFailed, match="bring pve3 back"):
        await world.cluster_leave.leave_when_offline(node)
    assert world.nodes() == ["pve1", "pve2", "pve3"]
    assert world.lab.cluster.read().expected_votes == 3
