"""One way to go on: a repair continues whatever has stopped, names that first, and erases nothing."""

import pytest

from deploy.lab.machine.data_disks import pool_on
from deploy.lab.machine.hardware import gpu_node
from provd.domain.operations import Kind
from provd.operation_registry import KINDS
from support.daemon.command import provd
from support.daemon.world import open_world

TANK = {"id": "tank", "pool": "tank", "raid": "raid1", "disks": ["largest hdd"] * 2, "content": ["images"]}


@pytest.mark.parametrize("kind", [Kind.REPAIR, Kind.REJOIN])
def test_no_step_erases(kind):
    assert KINDS[kind].steps
    assert [step.name for step in KINDS[kind].steps.values() if step.erases] == []


async def test_it_continues_a_failed_join_and_then_creates_a_confirmed_pool(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        await world.start()

        async def run(line):
            done = await provd(*line.split(), config=world.lab.configuration)
            return done.status, " ".join((done.out + done.err).split())

        machine = world.machine(hardware=gpu_node("02:00:00:00:01:01", "127.77.1.1"))
        host = await world.register(machine, hostname="new", options={"profile": {"storage": [TANK]}})
        world.set_faults(corosync_fails=True)
        operation = await world.rebuild(host)
        world.power_on(machine)
        assert (await world.until_over(operation))["outcome"] == "failed"
        world.set_faults(corosync_fails=False)

        status, said = await run("host repair new --dry-run")
        assert (status, said) == await run("host retry new --dry-run")
        assert "This joins new to the cluster" in said
        assert "This erases nothing." in said
        await run("host repair new --wait")
        assert (await world.host(host))["state"] == "ready"

        assert "provd host repair new" in (await run("host unfinished new"))[1]
        status, said = await run("host repair new --wait")
        assert status != 0
        assert "Without --yes, this confirms no blank disks" in said
        assert pool_on(machine, "sda") != "tank"
        status, said = await run("host repair new --wait --yes")
        assert status == 0, said
        assert machine.hardware.disks[1].serial in said
        assert [pool_on(machine, slot) for slot in ("sda", "sdb")] == ["tank", "tank"]
        assert machine.wipes() == 1
