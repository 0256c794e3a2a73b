"""Problems in the cluster while provd changes it: nodes go down, or an operator makes changes."""

from pathlib import Path

import trio

from deploy.lab.cluster.locked_file import exclusive
from deploy.lab.cluster.node.machine import Machine as PveRoot
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from scenarios.cluster.clusters import cluster_with, never_below_quorum
from support.daemon.world import Json, World, open_world
from support.timeouts import TIMEOUT

WHOLE = {"pve1": True, "pve2": True, "pve3": True}
FIVE = WHOLE | {"pve4": True, "pve5": True}


def exactly(world: World, states: dict[str, bool], *, version: int, kept: tuple[str, ...] = ()) -> None:
    """The cluster has these nodes, `version` changes of its configuration, and no lock is held.

    Only the nodes in `kept` have a directory without being a member.
    """
    state = world.cluster.read()
    assert world.node_states() == states
    assert state.config_version == version
    assert state.expected_votes == len(states)
    assert state.quorate
    assert len({node.nodeid for node in state.nodes.values()}) == len(states)
    assert sorted(path.name for path in (world.cluster.pve / "nodes").iterdir()) == sorted([*states, *kept])
    assert world.rows("SELECT * FROM locks") == []


async def done(world: World, operation: Json) -> list[str]:
    over = await world.until_over(operation)
    messages = await world.messages(over)
    assert over["outcome"] == "done", messages
    return messages


# --- a node leaves ----------------------------------------------------------------------------------


async def test_waits_while_all_other_nodes_are_down(tmp_path: Path) -> None:
    """The reason is reported. The rebuild continues when they are back."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        version = world.cluster.read().config_version
        world.set_faults(lock_busy=True)
        operation = await world.rebuild(host)
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "got lock request timeout")
        await world.node_down("pve1")
        await world.node_down("pve2")
        world.set_faults(lock_busy=False)
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "cannot connect")
        await world.node_up("pve1")
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "bring pve2 back")
        assert world.cluster.read().config_version == version
        await world.node_up("pve2")
        await done(world, operation)
        exactly(world, WHOLE, version=version + 2)
        assert machine.wipes() == 1


async def test_other_nodes_go_down_before_the_node_is_removed(tmp_path: Path) -> None:
    """It stays a node while its vote is needed. provd removes it through any node that it can reach."""
    async with cluster_with(tmp_path, 5, nodes=4) as (world, [machine], [host]):
        version = world.cluster.read().config_version
        with exclusive(PveRoot(machine.root).document):  # its services cannot be disabled yet
            operation = await world.rebuild(host)
            await world.until(host, "pxe_ready")
            await world.node_down("pve3")
            await world.node_down("pve4")
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "bring pve3, pve4 back")
        assert world.cluster.read().quorate
        world.set_faults(lock_busy=True)
        await world.node_up("pve3")
        await world.node_up("pve4")
        await world.reported(operation, Event.CLUSTER_REMOVAL_WAITS, "got lock request timeout")
        await world.node_down("pve1")
        world.set_faults(lock_busy=False)
        await world.reported(operation, Event.CLUSTER_NODE_REMOVED)
        await done(world, operation)
        exactly(world, FIVE | {"pve1": False}, version=version + 2)
        assert machine.wipes() == 1
        assert never_below_quorum(world) is True


async def test_an_operator_removes_the_node_first(tmp_path: Path) -> None:
    """provd does not remove it again. It gets its old node ID."""
    async with cluster_with(tmp_path, 3, nodes=2, trusted=False) as (world, [machine], [host]):
        before = world.cluster.read()
        operation = await world.rebuild(host)
        await world.until(host, "pxe_ready")
        await world.power_off(machine)
        root = world.cluster.machine_root("pve1")
        assert root is not None
        await trio.run_process([root / "usr/local/bin/pvecm", "delnode", "pve3"], capture_stdout=True)
        world.power_on(machine)
        await done(world, operation)
        assert Event.CLUSTER_NODE_REMOVED not in await world.events(operation)
        exactly(world, WHOLE, version=before.config_version + 2)
        assert world.cluster.read().nodes["pve3"].nodeid == before.nodes["pve3"].nodeid


async def test_the_configured_node_is_rebuilt(tmp_path: Path) -> None:
    """provd uses the other nodes, which it knows from an earlier connection."""
    async with open_world(tmp_path, nodes=2, trusted=True) as world:
        machine = world.node_machine(3)

        def configured(document: Json) -> None:
            document["proxmox"] |= {
                "existing_node": machine.ip,
                "join_fingerprint": world.cluster.fingerprint("pve3"),
            }

        world.configure(configured)
        await world.start()
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        await world.call("POST", "/api/cluster")
        world.begun = len(world.cluster.history())
        version = world.cluster.read().config_version
        with world.cluster.edit() as state:
            state.timings.mixed_certificates = 1000.0
        operation = await world.rebuild(host)
        # The cluster is also checked while the new system has a certificate that no node knows.
        await world.until(host, "first_boot", "joining", "ready")
        await world.call("POST", "/api/cluster")
        await done(world, operation)
        exactly(world, WHOLE, version=version + 2)
        assert never_below_quorum(world)
        warnings = "SELECT message FROM activity WHERE event = 'cluster.certificate_changed'"
        for old_workers in (1000.0, 0.0, 0.0):  # They serve the certificate from before the join.
            with world.cluster.edit() as state:
                state.timings.old_certificate = state.timings.mixed_certificates = old_workers
            await world.call("POST", "/api/cluster")
        [warning] = world.rows(warnings)
        assert warning[0].endswith(world.cluster.fingerprint("pve3"))


async def test_a_removed_node_boots_its_old_disk(tmp_path: Path) -> None:
    """Its owner has removed it after a cancelled rebuild. It does not rejoin, and can be rebuilt again."""
    async with cluster_with(tmp_path, 3, nodes=2) as (world, [machine], [host]):
        version = world.cluster.read().config_version
        nodeid = world.cluster.read().nodes["pve3"].nodeid
        cancelled = trio.Event()

        async def hold_firmware() -> None:
            if not world.node_states().get("pve3"):
                await cancelled.wait()

        world.proxy.guard = hold_firmware
        operation = await world.rebuild(host)
        await world.reported(operation, Event.HOST_RESTARTED)
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.FIRMWARE)
        over = await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert over["outcome"] == "cancelled"
        pvecm = world.cluster.machine_root("pve1") / "usr/local/bin/pvecm"
        await trio.run_process([pvecm, "delnode", "pve3"], capture_stdout=True)
        cancelled.set()
        with trio.fail_after(TIMEOUT):
            await machine.wait_phase(Phase.IDLE)
        exactly(world, {"pve1": True, "pve2": True}, version=version + 1, kept=("pve3",))
        await world.reported(operation, Event.CLUSTER_LEFT, "provd host rebuild pve3 --force")
        assert (await world.host(host))["state"] == "failed"
        assert machine.wipes() == 0
        assert never_below_quorum(world) is True
        assert not PveRoot(machine.root).read().corosync

        refused = await world.call("POST", f"/api/hosts/{host['id']}/ready", expect=409)
        assert "it is not listed there. Repeat its rebuild, replacement" in refused["detail"]
        await world.call("POST", f"/api/hosts/{host['id']}/rebuild", expect=409)
        again = await world.rebuild(host, force="pve3")
        await world.power_off(machine)
        world.power_on(machine)
        await done(world, again)
        exactly(world, WHOLE, version=version + 2)
        assert (await world.host(host))["state"] == "ready"
        assert never_below_quorum(world) is True
        assert world.cluster.read().nodes["pve3"].nodeid == nodeid
        assert machine.wipes() == 1
        assert never_below_quorum(world) is True


# --- a node keeps its entry -------------------------------------------------------------------------


async def test_a_kept_entry_keeps_number_and_votes(tmp_path: Path) -> None:
    """The cluster's configuration changes once, and the expected votes never do."""
    async with cluster_with(tmp_path, 4, nodes=3) as (world, [machine], [host]):
        with world.cluster.edit() as state:
            state.nodes["pve4"].nodeid = 9
        before = world.cluster.read()
        operation = await world.rebuild(host, keep_entry=True)
        await world.until(host, "pxe_ready")
        await world.power_off(machine)
        world.power_on(machine)
        await done(world, operation)
        exactly(world, WHOLE | {"pve4": True}, version=before.config_version + 1)
        assert world.cluster.read().nodes["pve4"].nodeid == 9
        assert {moment.expected_votes for moment in world.cluster.history()[world.begun :]} == {4}
        assert never_below_quorum(world)


# --- a host joins -------------------------------------------------------------------------------------


async def test_a_join_can_be_retried_after_the_configuration_changed(tmp_path: Path) -> None:
    """Corosync does not start with an old configuration. The retry adds the host again."""
    async with open_world(tmp_path, nodes=2) as world:
        world.set_faults(config_bump_between=True)
        await world.start()
        machine = world.machine()
        host = await world.register(machine)
        operation = await world.rebuild(host)
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "failed"
        version = world.cluster.read().config_version
        await done(world, await world.call("POST", f"/api/hosts/{host['id']}/rejoin", expect=202))
        exactly(world, {"pve1": True, "pve2": True, "nuc1": True}, version=version + 1)
        assert machine.wipes() == 1


async def test_nodes_that_went_down_while_the_daemon_was_stopped_are_noticed(tmp_path: Path) -> None:
    """A host is not added while the cluster would lose its quorum, even if it already has the lock."""
    async with open_world(tmp_path, nodes=3) as world:
        world.set_faults(udp_blocked=True)
        await world.start()
        first = world.machine(1)
        second = world.machine(2)
        before_it = await world.rebuild(await world.register(first))
        world.power_on(first)
        await world.reported(before_it, Event.JOIN_WAITS_FOR_QUORUM)
        host = await world.register(second)
        operation = await world.rebuild(host)
        world.power_on(second)
        await world.reported(operation, Event.OPERATION_WAITS, "nuc1")
        assert second.ssh_server
        second.ssh_server.pause(True)  # it gets the lock, but provd cannot log in
        await world.call("POST", f"/api/operations/{before_it['id']}/cancel")
        await world.until(host, "joining")
        await world.kill()
        world.set_faults(udp_blocked=False)
        await world.node_down("pve3")
        version = world.cluster.read().config_version
        second.ssh_server.pause(False)
        await world.start()
        await world.reported(operation, Event.JOIN_REFUSED, "only 2 of the cluster's 3 votes")
        assert world.cluster.read().config_version == version
        await world.node_up("pve3")
        await done(world, operation)
        assert all(moment.quorate for moment in world.cluster.history())
        assert world.node_states() == {**WHOLE, "nuc2": True}
        assert world.cluster.read().config_version == version + 1
        assert second.wipes() == 1
