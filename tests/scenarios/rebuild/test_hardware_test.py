"""Rebuilds that test the hardware first, with machines that boot the live system."""

from provd.domain.activity import Event
from support.daemon.world import World


async def test_only_a_good_machine_is_installed(world: World) -> None:
    """A defective one is not erased. The host is standalone, so it is ready without a join."""
    await world.start()
    machine = world.machine()
    machine.faults.defective_memory = True
    host = await world.register(machine, options={"cluster": "none"})
    operation = await world.rebuild(host, test_minutes=10)
    world.power_on(machine)
    over = await world.until_over(operation)
    assert over["outcome"] == "failed"
    assert over["cause"].startswith("the memory is defective")
    assert over["detail"].count("the memory is defective") == 1
    await world.power_off(machine)
    assert machine.wipes() == 0

    machine.faults.defective_memory = False
    operation = await world.rebuild(host, test_minutes=10)
    world.power_on(machine)
    await world.reported(operation, Event.BOOT_LIVE_SYSTEM)
    assert (await world.until_over(operation))["outcome"] == "done"
    assert machine.wipes() == 1
    assert (await world.host(host))["state"] == "ready"
    assert world.node_states() == {"pve1": True}
    assert "temporary SSH key removed and verified" in await world.messages(operation)
    assert not (machine.root / "root/.ssh/authorized_keys2").exists()
