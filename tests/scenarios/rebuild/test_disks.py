"""A rebuild erases the intended disks, although their names change at each boot."""

from functools import partial

import pytest
from attrs import evolve

from deploy.lab.machine.answer_file import answer_rules
from deploy.lab.machine.data_disks import Kind, read_data, write_data
from deploy.lab.machine.hardware import in_boot
from provd.domain.activity import Event
from scenarios.rebuild.disk_setups import ALONE, drives, erased, select
from support.daemon.command import provd
from support.daemon.world import open_world


def first_in_next_boot(machine):
    return in_boot(machine.hardware, machine.boots + 1, machine.mac).disks[0]


@pytest.mark.parametrize("boot", ["live system", "no driver", "installer_url"])
async def test_a_node_keeps_its_data_disks(tmp_path, boot):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        if boot == "installer_url":
            world.use_installer_url()
        await world.start()
        machine = world.node_machine(3, disks=drives(3))
        machine.faults.no_live_driver = boot == "no driver"
        data = {slot: write_data(machine, slot, Kind.ZFS, f"tank-{slot}") for slot in ("nvme1n1", "nvme2n1")}
        await world.power_on_node(machine)
        host = await world.register_node(machine)
        shown = await world.call("POST", f"/api/hosts/{host['id']}/rebuild?dry_run=true")
        assert shown["serials"] == ["S6B0NX0000"]
        over = await world.until_over(await world.rebuild(host))
        assert over["outcome"] == "done"
        events = await world.events(over)
        assert Event.HOST_INSTALL_REPORTED in events
        assert (Event.BOOT_LIVE_SYSTEM in events) is (boot != "installer_url")
        if boot != "installer_url":
            assert (Event.BOOT_DIRECT in events) is (boot == "no driver")
        assert erased(machine) == {"S6B0NX0000": 1}
        assert {slot: read_data(machine, slot) for slot in data} == data


async def test_asks_once_if_the_name_hits_a_data_disk(world):
    """The question outlasts a crash. The next rebuild uses the same disk."""
    await world.start()
    machine = world.machine(disks=drives(3))
    tank = first_in_next_boot(machine)
    write_data(machine, tank.slot, Kind.ZFS, "tank")
    host = await world.register(machine, options=ALONE)
    operation = await world.rebuild(host)
    await select(world, operation, tank.serial, expect=409)
    world.power_on(machine)
    await world.reported(operation, Event.DISKS_UNDECIDED)
    await world.restart_killed()
    assert (await world.host(host))["attention"] == "disks"
    view = await world.call("GET", f"/api/operations/{operation['id']}/system-disks")
    assert [disk["contents"] for disk in view["disks"]] == [["ZFS pool tank"], [], []]
    blank = view["disks"][2]["key"]
    for wrong in ((), ("/dev/nvme1n1",), (blank, tank.serial)):
        await select(world, operation, *wrong, expect=422)
    assert erased(machine) == {}

    command = partial(provd, "operation", "disks", host["hostname"], config=world.lab.configuration)
    assert "ZFS pool tank" in (await command()).out
    assert (await command("--disk", blank, "--yes")).status == 0
    assert (await world.until_over(operation))["outcome"] == "done"
    await select(world, operation, tank.serial, expect=409)
    await world.power_off(machine)
    again = await world.rebuild(host, force=host["hostname"])
    world.power_on(machine)
    assert (await world.until_over(again))["outcome"] == "done"
    assert erased(machine) == {blank: 2}


async def test_asks_if_the_shown_disk_was_replaced(world):
    await world.start()
    machine = world.machine(disks=drives(1))
    host = await world.register(machine, options=ALONE)
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    await world.power_off(machine)
    machine.hardware = evolve(machine.hardware, disks=(evolve(drives(1)[0], serial="ANOTHER1"),))
    operation = await world.rebuild(host, force=host["hostname"])
    world.power_on(machine)
    await world.reported(operation, Event.DISKS_UNDECIDED, "S6B0NX0000")
    assert machine.wipes() == 1


async def test_without_the_live_system_the_installers_list_counts(world):
    await world.start()
    machine = world.machine(disks=drives(2))
    machine.faults.no_live_driver = True
    operation = await world.rebuild(await world.register(machine, options=ALONE))
    world.power_on(machine)
    await world.reported(operation, Event.DISKS_UNDECIDED)
    assert erased(machine) == {}
    await select(world, operation, "S6B0NX0001")
    assert (await world.until_over(operation))["outcome"] == "done"
    assert erased(machine) == {"S6B0NX0001": 1}


async def test_fails_if_the_installer_has_used_another_disk(world, monkeypatch):
    def wrong_disk(setup, raid, hardware):
        return tuple(disk for disk in hardware.disks if disk.serial == "S6B0NX0001")

    monkeypatch.setattr(answer_rules, "select_disks", wrong_disk)
    world.expected_violations = ["I3"]
    await world.start()
    machine = world.machine(disks=drives(2))
    operation = await world.rebuild(await world.register(machine, options=ALONE), disks=["S6B0NX0000"])
    world.power_on(machine)
    over = await world.until_over(operation)
    assert over["outcome"] == "failed"
    assert "S6B0NX0001" in over["cause"]


async def test_a_large_raid_by_serial_numbers(world):
    """It has more disks than a filter can select."""
    await world.start()
    machine = world.machine(disks=drives(8))
    serials = [disk.serial for disk in drives(8)[1:7]]
    options = {**ALONE, "filesystem": "zfs", "raid": "raidz-2", "disks": serials}
    operation = await world.rebuild(await world.register(machine, options=options))
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    assert erased(machine) == dict.fromkeys(serials, 1)
