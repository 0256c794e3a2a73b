"""What a plain rebuild does after an installation that has not finished, and after an erasure."""

from datetime import timedelta

import pytest

from deploy.lab.machine.data_disks import Kind, read_data, write_data
from deploy.lab.machine.hardware import gpu_node
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.lifecycle import State
from provd.provisioning.preflight.known_system import known_system
from provd.store import hosts
from provd.store.baremetal import installer_logs
from provd.store.database import now
from provd.store.host_os import config_backup
from scenarios.plain_request.test_defaults import refusal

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


async def erase(world, machine, host, disk):
    body = {"hostname": host["hostname"], "disks": [disk.serial]}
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


async def test_only_an_installer_that_has_begun_to_erase_ends_a_system_for_good(world):
    machine, host = await tower(world)
    disks = [machine.hardware.disks[0].serial]
    await install(world, machine, host)
    operation = await install(world, machine, host, fails=True, force=host["hostname"])
    assert not is_used_after(world, host, 1000, disks)

    def forget_progress(db):
        lines = installer_logs.of(db, operation["id"]).splitlines()
        installer_logs.put(db, operation["id"], "\n".join(line for line in lines if "progress" not in line))

    await world.daemon.parts.store.write(forget_progress)
    assert (is_used_after(world, host, 23, disks), is_used_after(world, host, 25, disks)) == (False, True)


@pytest.mark.parametrize("by_request", [True, False], ids=["named in the request", "selected at a question"])
async def test_a_repetition_keeps_the_disk_that_the_owner_has_chosen(world, by_request):
    machine, host = await tower(world, "/dev/nvme0n1")
    other = machine.hardware.disks[1].serial
    data = write_data(machine, "nvme0n1", Kind.ZFS, "rpool")
    machine.faults.write_error = True
    operation = await world.rebuild(host, disks=[other] if by_request else [])
    world.power_on(machine)
    if not by_request:
        await world.reported(operation, Event.DISKS_UNDECIDED)
        answer = {"hostname": host["hostname"], "disks": [other]}
        await world.call("POST", f"/api/operations/{operation['id']}/system-disks", answer)
    assert (await world.until_over(operation))["outcome"] == "failed"
    await world.power_off(machine)

    await install(world, machine, host, fails=True)
    await install(world, machine, host)

    assert read_data(machine, "nvme0n1") == data


async def test_the_old_system_on_a_spared_disk_stays_protected(world):
    machine, host = await tower(world)
    old, new, _ = machine.hardware.disks
    await install(world, machine, host)
    await install(world, machine, host, fails=True, disks=[new.serial], force=host["hostname"])
    path = f"/api/hosts/{host['id']}/rebuild"

    for is_erased in (False, True):
        if is_erased:
            await erase(world, machine, host, new)
        problem = await world.call("POST", path, {"disks": [old.serial]}, expect=409)
        assert "system" in {check["name"] for check in problem["checks"]}
        plan = await world.call("POST", f"{path}?dry_run=true", {})
        [disks] = (check["message"] for check in plan["checks"] if check["name"] == "disks")
        assert new.serial in disks.partition("will be erased")[0]

    await install(world, machine, host, disks=[new.serial])


@pytest.mark.parametrize(("erased", "is_blocked"), [(1, True), (0, False)], ids=["data disk", "system disk"])
async def test_only_the_erasure_of_its_disk_ends_the_protection_of_a_system(world, erased, is_blocked):
    machine, host = await tower(world)
    await install(world, machine, host)
    await erase(world, machine, host, machine.hardware.disks[erased])

    await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {}, expect=409 if is_blocked else 202)


async def test_an_erasure_does_not_cover_a_system_that_was_installed_by_hand_afterwards(world):
    machine, host = await tower(world)
    await install(world, machine, host)
    await erase(world, machine, host, machine.hardware.disks[0])

    later = now() + timedelta(hours=1)
    await world.daemon.parts.store.write(
        lambda db: config_backup.add(db, host["id"], None, NodeFacts(), later)
    )

    assert "system" in await refusal(world, host)
