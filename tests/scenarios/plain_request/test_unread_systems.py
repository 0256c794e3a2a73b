"""What a plain rebuild does after an installation that has not finished, and after an erasure."""

from datetime import timedelta

import pytest
from attrs import evolve

from deploy.lab.machine.data_disks import Kind, read_data, write_data
from deploy.lab.machine.hardware import gpu_node
from deploy.lab.machine.machine import Phase
from provd.domain.activity import Event
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.lifecycle import State
from provd.provisioning.preflight.known_system import known_system
from provd.store import hosts
from provd.store.database import now
from provd.store.host_os import config_backup
from scenarios.plain_request.histories import abandon, backdate, erase, install
from scenarios.plain_request.refusals import refusal

pytestmark = pytest.mark.simulated


async def tower(world, disk=None):
    """Register a machine with three disks, whose settings name the first."""
    machine = world.machine(hardware=gpu_node("02:00:00:00:01:01", "127.77.1.1"))
    await world.start()
    options = {"cluster": "none", "disks": [disk or machine.hardware.disks[0].serial]}
    return machine, await world.register(machine, options=options)


def is_used(world, host, disks, *, is_read):
    read = world.daemon.parts.store.read
    return read(
        lambda db: known_system(db, hosts.get(db, host["id"]), disks, is_read=is_read)
    ).may_have_been_used


async def test_without_the_live_system_an_abandoned_system_counts_as_unused_for_a_day(world):
    machine, host = await tower(world)
    disks = (machine.hardware.disks[0].serial,)
    await abandon(world, machine, host)
    await abandon(world, machine, host)
    assert not is_used(world, host, disks, is_read=False)

    await backdate(world, days=2)

    assert (is_used(world, host, disks, is_read=True), is_used(world, host, disks, is_read=False)) == (
        False,
        True,
    )
    await erase(world, machine, host, machine.hardware.disks[0])
    assert not is_used(world, host, disks, is_read=False)


@pytest.mark.parametrize("answers", [True, False])
async def test_a_failed_zfs_system_is_erased_unasked_only_if_provd_can_log_in(world, answers):
    machine = world.machine()
    await world.start()
    host = await world.register(machine, options={"filesystem": "zfs", "raid": "raid0"})
    world.set_faults(udp_blocked=True)
    first = await world.rebuild(host)
    world.power_on(machine)
    await world.time_out_join(first)
    with world.cluster.edit() as state:
        state.nodes.pop(host["hostname"], None)
    if answers:
        guest = machine.root / f"etc/pve/nodes/{host['hostname']}/qemu-server/100.conf"
        guest.parent.mkdir(parents=True, exist_ok=True)
        guest.touch()
        assert "system" in await refusal(world, host)
        guest.unlink()
    else:
        await world.power_off(machine)

    operation = await world.rebuild(host)
    await world.power_off(machine)
    world.power_on(machine)

    if answers:
        await world.until(host, State.INSTALLING, State.INSTALLED, State.FIRST_BOOT, State.JOINING)
    else:
        await world.reported(operation, Event.DISKS_UNDECIDED, "cannot look for guests")


async def test_the_system_of_a_cancelled_installation_is_no_unknown_system(world):
    machine = world.machine()
    await world.start()
    address = {"cidr": f"{machine.ip}/24", "gateway": "127.77.1.254", "dns": "127.77.1.254"}
    host = await world.register(machine, options={"cluster": "none", "address": address})
    first = await world.rebuild(host)
    world.power_on(machine)
    await world.hold_at(machine, host, State.INSTALLED)
    await world.call("POST", f"/api/operations/{first['id']}/cancel")
    world.release()
    await machine.wait_phase(Phase.IDLE)
    await backdate(world, days=2)

    operation = await world.rebuild(host)
    await world.power_off(machine)
    world.power_on(machine)

    assert (await world.until_over(operation))["outcome"] == "done"


async def test_a_renamed_host_keeps_its_system_although_its_disk_is_named(world):
    machine, host = await tower(world)
    await install(world, machine, host)
    await world.call("DELETE", f"/api/hosts/{host['id']}", expect=204)
    renamed = await world.register_with_disk(machine, cluster="none")

    operation = await world.rebuild(renamed)
    world.power_on(machine)

    await world.reported(operation, Event.DISKS_UNDECIDED, "removed host")
    assert machine.wipes() == 1


async def test_an_erasure_of_one_machine_does_not_give_up_the_system_disk_of_another(world):
    machine, host = await tower(world)
    await install(world, machine, host)
    spare = world.machine(2)
    other = await world.register(spare, options={"cluster": "none"})
    await install(world, spare, other)
    await erase(world, spare, other, *spare.hardware.disks)

    def knows_system(disk):
        read = world.daemon.parts.store.read
        known = read(lambda db: known_system(db, hosts.get(db, other["id"]), (disk.serial,), is_read=True))
        return known.clearance.knows_system

    assert (knows_system(machine.hardware.disks[0]), knows_system(spare.hardware.disks[0])) == (True, False)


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
