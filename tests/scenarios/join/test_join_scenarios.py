"""Rebuilds with problems during the join. tests/package/cluster/join tests the join itself."""

import pytest
import trio

from deploy.lab.cluster.corosync.history import WATCHDOG_SECONDS
from provd.cluster.quorum_guard import STABLE_SECONDS
from provd.domain.activity import Event
from scenarios.join.joins import assert_nothing_lingers, started
from support.daemon.world import World


def add_cluster_nodes(world: World, **online: bool) -> None:
    for number, (name, is_online) in enumerate(online.items(), start=50):
        world.cluster.add_cluster_node(name, f"127.77.0.{number}", online=is_online)


async def test_a_host_waits_until_the_cluster_has_quorum(world: World) -> None:
    """The reason is reported. When the node is back, the host joins."""
    add_cluster_nodes(world, pve2=True)
    machine, operation = await started(world)
    await world.reported(operation, Event.HOST_SCRIPT_FETCHED)
    world.set_faults(peer_no_quorum=True)
    await world.reported(operation, Event.OPERATION_WAITS, "no quorum")
    world.set_faults(peer_no_quorum=False)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    await assert_nothing_lingers(world, machine)


async def test_a_new_node_behind_a_firewall(world: World) -> None:
    """provd cannot compare its certificate, but another node confirms the join."""
    world.set_faults(firewall_on_after_join=True)
    machine, operation = await started(world)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    assert world.node_states() == {"pve1": True, "nuc1": True}
    await assert_nothing_lingers(world, machine)


async def test_a_join_continues_without_its_connection(world: World) -> None:
    """provd reconnects. The host was added once."""
    world.set_faults(udp_blocked=True)
    machine, operation = await started(world)
    await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
    assert machine.ssh_server.drop_sessions(), "nobody was logged in"
    await world.reported(operation, Event.JOIN_CONNECTION_LOST)
    world.set_faults(udp_blocked=False)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    assert world.cluster.read().config_version == 2
    await assert_nothing_lingers(world, machine)


async def test_waits_until_a_node_can_confirm_the_join(world: World) -> None:
    """The only other node restarts meanwhile."""
    world.set_faults(udp_blocked=True)
    machine, operation = await started(world)
    await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
    world.set_faults(peer_down=["pve1"], udp_blocked=False)
    await world.reported(operation, Event.JOIN_UNVERIFIED)
    world.set_faults(peer_down=[])
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    await assert_nothing_lingers(world, machine)


async def test_a_cancelled_join_leaves_nothing_before_the_next_one_starts(world: World) -> None:
    """The next host waits until the cancelled one is removed from the cluster."""
    add_cluster_nodes(world, pve2=True, pve3=True)
    world.set_faults(udp_blocked=True)
    first, operation = await started(world)
    await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
    second = world.machine(2)
    later = await world.rebuild(await world.register(second))
    world.power_on(second)
    await world.reported(later, Event.OPERATION_WAITS, "nuc1")
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    world.set_faults(udp_blocked=False)
    assert (await world.until_over(later))["outcome"] == "done", await world.messages(later)
    assert world.node_states() == {"pve1": True, "pve2": True, "pve3": True, "nuc2": True}
    entering = [moment.entering for moment in world.cluster.history()]
    assert frozenset({"nuc1", "nuc2"}) not in entering
    await assert_nothing_lingers(world, first)


async def test_a_cancelled_join_reports_what_provd_cannot_remove(world: World) -> None:
    """The only other node does not respond, and gets its quorum back by itself."""
    world.set_faults(udp_blocked=True)
    machine, operation = await started(world)
    await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
    world.set_faults(peer_down=["pve1"])
    over = await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    assert "the cluster could not be checked for an entry of nuc1" in over["detail"]
    await assert_nothing_lingers(world, machine)


@pytest.mark.simulated
async def test_the_only_node_keeps_its_quorum_if_provd_dies_and_the_host_votes_late(world: World) -> None:
    """After the join, a missing node takes the quorum as in any cluster of two."""
    world.set_faults(udp_blocked=True)
    machine, operation = await started(world)
    await world.reported(operation, Event.JOIN_STARTED)
    await world.kill()
    await trio.sleep(WATCHDOG_SECONDS)
    assert world.cluster.read().quorate is True
    assert world.node_states()["nuc1"] is False
    world.set_faults(udp_blocked=False)
    await world.start()
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    assert world.cluster.read().expected_votes == 2
    await world.power_off(machine)
    await trio.sleep(WATCHDOG_SECONDS)
    assert not world.cluster.read().quorate


@pytest.mark.simulated
async def test_the_undo_of_a_join_that_has_voted_for_long_leaves_the_quorum(world: World) -> None:
    """provd stops corosync on the host, and cannot reach the other node."""
    world.set_faults(udp_blocked=True)
    _, operation = await started(world)
    await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
    world.set_faults(peer_down=["pve1"], udp_blocked=False)
    await world.reported(operation, Event.JOIN_UNVERIFIED)
    await trio.sleep(2 * STABLE_SECONDS)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    await trio.sleep(WATCHDOG_SECONDS)
    assert world.cluster.read().quorate is True
    assert world.node_states()["nuc1"] is False
