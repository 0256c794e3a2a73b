"""What can have happened to a host before its rebuild."""

from datetime import timedelta

from provd.domain.lifecycle import State
from provd.store.database import now, timestamp


async def install(world, machine, host, *, fails=False, **request):
    machine.faults.write_error = fails
    operation = await world.rebuild(host, **request)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == ("failed" if fails else "done")
    await world.power_off(machine)
    return operation


async def abandon(world, machine, host, **request):
    """Install the host, and cancel that during its first boot."""
    operation = await world.rebuild(host, **request)
    world.power_on(machine)
    await world.hold_at(machine, host, State.FIRST_BOOT)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    world.release()
    await world.until_over(operation)
    await world.power_off(machine)


async def erase(world, machine, host, *disks):
    body = {"hostname": host["hostname"], "disks": [disk.serial for disk in disks]}
    wipe = await world.call("POST", f"/api/hosts/{host['id']}/wipe", body, expect=202)
    world.power_on(machine)
    assert (await world.until_over(wipe))["outcome"] == "done"
    await world.power_off(machine)


async def backdate(world, days):
    """Let each installation so far have begun some days ago."""
    then = timestamp(now() - timedelta(days=days))
    statement = "UPDATE steps SET started_at = ? WHERE name = 'install' AND started_at NOTNULL"
    await world.daemon.parts.store.write(lambda db: db.execute(statement, (then,)))
