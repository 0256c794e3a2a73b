"""The installer's progress and errors reach the operator."""

import pytest

from provd.domain.activity import Event
from support.daemon.world import World


@pytest.mark.parametrize("direct_boot", [False, True])
async def test_a_failed_installation_fails_the_rebuild(world: World, direct_boot: bool) -> None:
    await world.start()
    machine = world.machine()
    machine.faults.no_live_driver = direct_boot
    machine.faults.write_error = True
    operation = await world.rebuild(await world.register_with_disk(machine))
    world.power_on(machine)
    over = await world.until_over(operation)
    assert over["outcome"] == "failed"
    assert "unable to partition harddisk" in over["cause"]
    assert Event.INSTALLER_PROGRESS in await world.events(over)
    log = await world.call("GET", f"/api/operations/{over['id']}/installer-log")
    assert log["percent"] == 2
    assert log["step"] == "create partitions"
    page = (await world.client.get(f"/ops/{over['id']}")).text
    assert "Calling low-level installer" in page
    assert "after it began to erase" in page
    assert "may still be running" not in page


async def test_an_installer_without_its_answer_file_fails_the_rebuild(world: World) -> None:
    await world.start()
    machine = world.machine()
    machine.faults.port_forwards_late = True
    _, over = await world.whole_rebuild(machine)
    assert over["cause"] == "The installer got no answer file: io: Network is unreachable (os error 101)."
    assert machine.wipes() == 0
    page = (await world.client.get(f"/ops/{over['id']}")).text
    assert "edge port (PortFast)" in page
    assert "has not touched any disk" in page
    assert "An installer that is starting" not in page
