"""A rebuild boots the live system first. `test_disks.py` has the rebuilds that go on without it."""

import re

from deploy.lab.machine.machine import Phase
from provd.domain.lifecycle import State
from support.daemon.world import World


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
