"""provd undoes a failed join, and the host can join without another installation."""

from pathlib import Path

import pytest

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.machine import Machine
from provd.domain.activity import Event
from scenarios.join.joins import assert_nothing_lingers, started
from support.daemon.world import Json, World, open_world


async def failed_join(world: World) -> tuple[Machine, Json]:
    """The machine and its host after a rebuild without a successful join."""
    alone = len(world.nodes) == 1
    world.set_faults(udp_blocked=alone, corosync_fails=not alone)
    with world.cluster.edit() as state:
        state.guests = [Guest(vmid=100, node="pve1")]
    guest_of_former_installation = world.cluster.pve / "nodes/nuc1/qemu-server/101.conf"
    guest_of_former_installation.parent.mkdir(parents=True)
    guest_of_former_installation.write_text("memory: 2048\n")
    machine, operation = await started(world, hostname="nuc1")
    if alone:
        await world.time_out_join(operation)
    over = await world.until_over(operation)
    assert over["outcome"] == "failed", await world.messages(over)
    assert "“Finish the setup”" in over["detail"]
    assert not alone or "seen last: waiting for quorum" in over["detail"]
    return machine, await world.host({"id": over["host_id"]})


@pytest.mark.parametrize(
    ("nodes", "trusted"),
    [(3, True), (1, True), (1, False)],
    ids=["three by key", "one by key", "one by password"],
)
async def test_a_failed_join_is_cleaned_up_and_retried(tmp_path: Path, nodes: int, trusted: bool) -> None:
    """The cluster is unchanged before the retry, and the host keeps only the temporary key.

    The retry finishes, although provd is killed meanwhile.
    """
    async with open_world(tmp_path, nodes=nodes, trusted=trusted) as world:
        machine, host = await failed_join(world)
        assert "nuc1" not in world.node_states()
        assert world.cluster.read().quorate
        await assert_nothing_lingers(world, machine, retry=True)
        assert host["state"] == "failed"
        assert host["retry_until"] is not None

        version = world.cluster.read().config_version
        world.set_faults(udp_blocked=True, corosync_fails=False)
        again = await world.call("POST", f"/api/hosts/{host['id']}/rejoin", expect=202)
        assert again["kind"] == "rejoin"
        await world.reported(again, Event.JOIN_WAITS_FOR_QUORUM)
        await world.kill()
        world.set_faults(udp_blocked=False)
        await world.start()
        over = await world.until_over(again)
        assert over["outcome"] == "done", await world.messages(again)
        host = await world.host(host)
        assert host["state"] == "ready"
        assert host["retry_until"] is None
        assert all(world.node_states().values())
        assert "nuc1" in world.node_states()
        assert world.cluster.read().config_version == version + 1
        assert nodes == 1 or all(moment.quorate for moment in world.cluster.history())
        assert machine.wipes() == 1
        assert not (machine.root / "root/.ssh/authorized_keys2").exists()
        assert world.rows("SELECT * FROM locks") + world.rows("SELECT * FROM retries") == []


async def test_a_cancelled_rejoin_cannot_be_retried(tmp_path: Path) -> None:
    """It removes the temporary key from the host."""
    async with open_world(tmp_path, nodes=3) as world:
        machine, host = await failed_join(world)
        world.set_faults(corosync_fails=False, udp_blocked=True)
        operation = await world.call("POST", f"/api/hosts/{host['id']}/rejoin", expect=202)
        await world.reported(operation, Event.JOIN_WAITS_FOR_QUORUM)
        await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert not (machine.root / "root/.ssh/authorized_keys2").exists()
        refused = await world.call("POST", f"/api/hosts/{host['id']}/rejoin", expect=409)
        assert "cannot be retried" in refused["detail"]


async def test_a_join_cannot_be_retried_after_another_rebuild_began(tmp_path: Path) -> None:
    """The new rebuild deletes provd's copy of the temporary key."""
    async with open_world(tmp_path, nodes=3) as world:
        _, host = await failed_join(world)
        operation = await world.rebuild(host)
        await world.call("POST", f"/api/operations/{operation['id']}/cancel")
        assert world.rows("SELECT * FROM retries") == []
        await world.call("POST", f"/api/hosts/{host['id']}/rejoin", expect=409)
