"""A rebuild boots the live system first, and goes on without it where it cannot run."""

import re

import pytest

from deploy.lab.machine.machine import Machine, Phase
from provd.domain.activity import Event
from provd.domain.lifecycle import State
from support.daemon.world import World


async def install(world: World, machine: Machine) -> list[str]:
    """Returns the events until the installer is done."""
    await world.start()
    operation = await world.rebuild(await world.register_with_disk(machine, cluster="none"))
    world.power_on(machine)
    await world.reported(operation, Event.HOST_INSTALL_REPORTED)
    assert machine.wipes() == 1
    return await world.events(operation)


@pytest.mark.parametrize("no_driver", [False, True])
async def test_only_a_stuck_live_system_leads_to_a_direct_boot(world: World, no_driver: bool) -> None:
    machine = world.machine()
    machine.faults.no_live_driver = no_driver
    events = await install(world, machine)
    assert Event.BOOT_LIVE_SYSTEM in events
    assert (Event.BOOT_DIRECT in events) is no_driver


async def test_an_installer_from_another_server_boots_directly(world: World) -> None:
    world.use_installer_url()
    assert Event.BOOT_LIVE_SYSTEM not in await install(world, world.machine())


async def test_no_cache_keeps_an_initrd(world: World) -> None:
    await world.start()
    host = await world.register(world.machine())
    await world.rebuild(host)
    [base] = re.findall(r"set base (\S+)", (await world.request_script(host["mac"])).text)
    for name in ("live.img", "initrd.img", "installer.img"):
        start = await world.client.get(f"{base}/{name}", headers={"Range": "bytes=0-3"})
        assert start.headers["Cache-Control"] == "no-store"


async def test_a_cancelled_rebuild_does_not_start_the_installer(world: World) -> None:
    await world.start()
    machine = world.machine()
    host = await world.register(machine)
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, State.PXE_BOOTED)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    await machine.wait_phase(Phase.OFF)
    assert machine.wipes() == 0
