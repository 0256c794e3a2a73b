"""What a plain rebuild does after an installation that has not finished, and after an erasure."""

from datetime import timedelta

import pytest
from attrs import evolve

from deploy.lab.machine.data_disks import Kind, read_data, write_data
from deploy.lab.machine.hardware import gpu_node
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.lifecycle import State
from provd.provisioning.preflight.known_system import known_system
from provd.store import hosts
from provd.store.database import now
from provd.store.host_os import config_backup
from scenarios.plain_request.refusals import refusal

pytestmark = pytest.mark.simulated


def is_used_after(world, host, hours, disks=("/dev/nvme0n1",)):
    at = now() + timedelta(hours=hours)
    known = world.daemon.parts.store.read(lambda db: known_system(db, hosts.get(db, host["id"]), at, disks))
    return known.may_have_been_used


async def tower(world, disk=None):
    """Register a machine with three disks, whose settings name the first."""
    machine = world.machine(hardware=gpu_node("02:00:00:00:01:01", "127.77.1.1"))
    await world.start()
    options = {"cluster": "none", "disks": [disk or machine.hardware.disks[0].serial]}
    return machine, await world.register(machine, options=options)


async def install(world, machine, host, *, fails=False, **request):
    machine.faults.write_error = fails
    operation = await world.rebuild(host, **request)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == ("failed" if fails else "done")
    await world.power_off(machine)
    return operation


async def abandon(world, machine, host):
    """Install the host, and cancel that during its first boot."""
    operation = await world.rebuild(host)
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


@pytest.mark.parametrize("state", [State.INSTALLING, State.FIRST_BOOT])
async def test_a_system_that_was_not_set_up_counts_as_unused_for_a_day(world, state):
    machine = world.machine()
    await world.start()
    host = await world.register(machine, options={"cluster": "none"})
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, state)
    await world.call("POST", f"/api/operations/{operation['id']}/cancel")
    world.release()
    await world.until_over(operation)

    assert (is_used_after(world, host, 23), is_used_after(world, host, 25)) == (False, True)
    await world.daemon.parts.store.write(lambda db: db.execute("DELETE FROM activity"))
    assert is_used_after(world, host, 25)


@pytest.mark.parametrize("had_system", [False, True])
async def test_a_machine_stays_new_while_each_installer_has_failed(world, had_system):
    machine, host = await tower(world)
    if had_system:
        await abandon(world, machine, host)
    else:
        await install(world, machine, host, fails=True)
    await install(world, machine, host, fails=True)

    disks = (machine.hardware.disks[0].serial,)
    assert (is_used_after(world, host, 23, disks), is_used_after(world, host, 1000, disks)) == (
        False,
        had_system,
    )


async def test_erasing_the_disk_of_two_abandoned_installations_is_enough(world):
    machine, host = await tower(world)
    await abandon(world, machine, host)
    await abandon(world, machine, host)
    assert is_used_after(world, host, 25)

    await erase(world, machine, host, machine.hardware.disks[0])

    assert not is_used_after(world, host, 25)


async def test_a_repetition_asks_about_the_pool_that_a_request_has_spared(world):
    machine, host = await tower(world, "/dev/nvme0n1")
    data = write_data(machine, "nvme0n1", Kind.ZFS, "rpool")
    await install(world, machine, host, fails=True, disks=[machine.hardware.disks[1].serial])

    operation = await world.rebuild(host)
    world.power_on(machine)

    await world.reported(operation, Event.DISKS_UNDECIDED, "rpool")
    assert read_data(machine, "nvme0n1") == data


async def test_a_repetition_keeps_the_disk_that_the_owner_has_selected(world):
    machine, host = await tower(world, "/dev/nvme0n1")
    data = write_data(machine, "nvme0n1", Kind.ZFS, "rpool")
    machine.faults.write_error = True
    operation = await world.rebuild(host)
    world.power_on(machine)
    await world.reported(operation, Event.DISKS_UNDECIDED)
    answer = {"hostname": host["hostname"], "disks": [machine.hardware.disks[1].serial]}
    await world.call("POST", f"/api/operations/{operation['id']}/system-disks", answer)
    assert (await world.until_over(operation))["outcome"] == "failed"
    await world.power_off(machine)

    await install(world, machine, host)

    assert read_data(machine, "nvme0n1") == data


async def test_the_old_system_on_a_spared_disk_stays_protected(world):
    machine, host = await tower(world)
    new = machine.hardware.disks[1]
    await install(world, machine, host)
    await install(world, machine, host, fails=True, disks=[new.serial], force=host["hostname"])

    assert "system" in await refusal(world, host)
    await erase(world, machine, host, new)
    assert "system" in await refusal(world, host)
    await install(world, machine, host, disks=[new.serial])


@pytest.mark.parametrize(("erased", "is_blocked"), [(1, True), (0, False)], ids=["data disk", "system disk"])
async def test_only_the_erasure_of_its_disk_ends_the_protection_of_a_system(world, erased, is_blocked):
    machine, host = await tower(world)
    await install(world, machine, host)
    await erase(world, machine, host, machine.hardware.disks[erased])

    await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {}, expect=409 if is_blocked else 202)


async def test_an_erasure_that_keeps_a_system_on_usb_does_not_end_its_protection(world):
    hardware = gpu_node("02:00:00:00:01:01", "127.77.1.1")
    *internal, last = hardware.disks
    machine = world.machine(hardware=evolve(hardware, disks=(*internal, evolve(last, usb=True))))
    await world.start()
    host = await world.register(machine, options={"cluster": "none", "disks": [last.serial]})
    await install(world, machine, host)

    await erase(world, machine, host, *internal)

    assert "system" in await refusal(world, host)


async def test_an_erasure_does_not_cover_a_system_that_was_installed_by_hand_afterwards(world):
    machine, host = await tower(world)
    await install(world, machine, host)
    await erase(world, machine, host, machine.hardware.disks[0])

    later = now() + timedelta(hours=1)
    await world.daemon.parts.store.write(
        lambda db: config_backup.add(db, host["id"], None, NodeFacts(), later)
    )

    assert "system" in await refusal(world, host)
