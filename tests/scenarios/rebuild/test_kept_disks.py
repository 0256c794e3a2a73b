"""A new system comes up beside the disks that stay, or provd asks before it erases anything."""

from functools import partial

import pytest
from attrs import evolve

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.data_disks import Kind, read_data, write_data, write_old_raidz
from deploy.lab.machine.hardware import Disk
from provd.domain.activity import Event
from scenarios.rebuild.disk_setups import ALONE, drives, erased, select
from support.daemon.command import provd
from support.daemon.world import open_world

MIRROR = {"filesystem": "zfs", "raid": "raid1", "disks": ["S6B0NX0000", "S6B0NX0001"]}
SLOTS = ("nvme0n1", "nvme1n1", "nvme2n1")
THIRD = "S6B0NX0002"


async def asked(world, machine, **options):
    operation = await world.rebuild(await world.register(machine, options={**ALONE, **options}))
    world.power_on(machine)
    await world.reported(operation, Event.DISKS_UNDECIDED)
    assert erased(machine) == {}
    return operation, await world.call("GET", f"/api/operations/{operation['id']}/system-disks")


def answer(world, operation, *words):
    return provd("operation", "disks", str(operation["id"]), *words, config=world.lab.configuration)


async def test_a_mirror_beside_the_rest_of_a_raidz_boots_after_the_answer(world):
    await world.start()
    machine = world.machine(disks=drives(4))
    write_old_raidz(machine, *SLOTS)
    data = write_data(machine, "nvme3n1", Kind.ZFS, "tank")
    operation, view = await asked(world, machine, **MIRROR)
    assert view["in_the_way"] == [THIRD]
    assert view["planned"] == MIRROR["disks"]
    await select(world, operation, *MIRROR["disks"], expect=422)
    assert (await answer(world, operation, "--erase-too", "S6B0NX0003", "--yes")).status != 0
    unconfirmed = await answer(world, operation, "--erase-too", THIRD)
    assert all(word in unconfirmed.err for word in ("erases", THIRD, *MIRROR["disks"]))
    assert erased(machine) == {}

    assert (await answer(world, operation, "--erase-too", THIRD, "--yes")).status == 0
    assert (await world.until_over(operation))["outcome"] == "done"
    await world.reported(operation, Event.DISKS_ERASED, THIRD)
    assert erased(machine) == dict.fromkeys([*MIRROR["disks"], THIRD], 1)
    assert read_data(machine, "nvme3n1") == data


async def test_a_lease_that_is_taken_stops_the_live_system_from_erasing_too(world):
    await world.start()
    machine = world.machine(2, disks=drives(3))
    write_old_raidz(machine, *SLOTS)
    address = {"cidr": f"{machine.ip}/24", "gateway": "127.77.1.1", "dns": "127.77.1.1"}
    await world.register(world.machine(3), hostname="other", options={"address": address})
    operation, _ = await asked(world, machine, **MIRROR)
    assert (await answer(world, operation, "--erase-too", THIRD, "--yes")).status == 0
    assert "the address of host other" in (await world.until_over(operation))["cause"]
    assert erased(machine) == {}


async def test_warns_at_once_if_the_installer_cannot_read_the_new_system(world):
    await world.start()
    machine = world.machine(disks=drives(3))
    write_old_raidz(machine, *SLOTS)
    operation, _ = await asked(world, machine, **MIRROR)
    kept = await answer(world, operation, "--keep", THIRD, "--yes")
    assert kept.status == 0
    assert "may not boot" in kept.err
    await world.reported(operation, Event.DISKS_UNREADABLE)
    assert THIRD not in erased(machine)


async def test_a_pool_that_the_installer_can_rename_needs_no_answer(world):
    await world.start()
    machine = world.machine(disks=drives(3))
    write_data(machine, SLOTS[2], Kind.ZFS, "rpool")
    operation = await world.rebuild(await world.register(machine, options={**ALONE, **MIRROR}))
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done"
    await world.reported(operation, Event.DISKS_RENAMED, "renames the ZFS pool rpool")


async def test_with_bios_asks_about_an_old_system(world):
    await world.start()
    machine = world.machine(disks=drives(2))
    machine.hardware = evolve(machine.hardware, uefi=False)
    write_data(machine, SLOTS[0], Kind.LVM, "pve")
    operation, view = await asked(world, machine, disks=["S6B0NX0001"])
    assert "BIOS" in view["question"]
    assert (await answer(world, operation, "--erase-too", "S6B0NX0000", "--yes")).status == 0
    assert (await world.until_over(operation))["outcome"] == "done"


@pytest.mark.parametrize("name", ["mmcblk0", "nvme0n1"])
async def test_asks_if_the_installer_finds_a_disk_that_the_live_system_has_missed(world, name):
    await world.start()
    missed = Disk(name=name, size=1 << 36, serial="MISSED01", model="Lab SSD", live_driver=False)
    machine = world.machine(disks=(missed, Disk(name="sda", size=1 << 42, serial="TANK0001", model="HDD")))
    write_data(machine, "sda", Kind.WINDOWS, "Windows")  # By itself, it would be erased without a question.
    operation, view = await asked(world, machine, disks=["system disk"])
    assert all(word in view["question"] for word in ("MISSED01", "erase", "ntfs Windows"))
    if name == "mmcblk0":
        await select(world, operation, "MISSED01", expect=422)
        return
    await select(world, operation, "MISSED01")
    assert (await world.until_over(operation))["outcome"] == "done"
    assert erased(machine) == {"MISSED01": 1}


async def test_host_install_prints_the_warning_before_it_starts(world):
    await world.start()
    machine = world.machine(2, disks=drives(3))
    write_old_raidz(machine, *SLOTS)
    host = await world.register(machine, options={**ALONE, **MIRROR})
    inspection = await world.call("POST", f"/api/hosts/{host['id']}/inspect", expect=202)
    world.power_on(machine)
    await world.until_over(inspection)
    command = partial(provd, "host", "install", host["hostname"], config=world.lab.configuration)
    said = await command("--disk", "S6B0NX0000", "--disk", "S6B0NX0001")
    assert "holds the rest of an old ZFS pool rpool" in " ".join(said.err.split())
    assert "--yes" in said.err


async def test_a_node_that_would_not_boot_stays_in_its_cluster(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, disks=drives(3))
        write_old_raidz(machine, *SLOTS[1:])
        await world.power_on_node(machine)
        host = await world.register_node(machine, options=MIRROR)
        refused = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", {}, expect=409)
        [check] = (check for check in refused["checks"] if check["name"] == "boot")
        assert check["result"] == "blocked"
        assert THIRD in check["message"]


async def test_the_question_names_the_guests_that_have_stayed(tmp_path):
    async with open_world(tmp_path / "lab", nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, disks=drives(5))
        write_old_raidz(machine, *SLOTS[1:], "nvme3n1")
        write_data(machine, "nvme4n1", Kind.ZFS, "tank")
        await world.power_on_node(machine)
        host = await world.register_node(machine, options=MIRROR)
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="tank", type="zfspool", nodes=["pve3"]))
            state.guests.append(
                Guest(vmid=100, node="pve3", status="stopped", config={"scsi0": "tank:vm-100-disk-0"})
            )
        await world.call("POST", "/api/cluster")
        body = {
            "force": "pve3",
            "force_only": ["boot", "disks", "data"],
            "disks": ["S6B0NX0001", "S6B0NX0003"],
        }
        operation = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", body, expect=202)
        await world.reported(operation, Event.DISKS_UNDECIDED)
        assert "they hold of VM 100" in (await answer(world, operation, "--erase-too", THIRD)).err


async def test_a_failure_before_the_installation_names_the_disk_that_is_erased_already(world):
    await world.start()
    machine = world.machine(disks=drives(4))
    write_old_raidz(machine, *SLOTS)
    machine.faults.port_forwards_late = True
    operation, _ = await asked(world, machine, **MIRROR)
    await answer(world, operation, "--erase-too", THIRD, "--yes")
    assert (await world.until_over(operation))["outcome"] == "failed"
    page = (await world.client.get(f"/ops/{operation['id']}")).text
    assert THIRD in page.partition(">The live system has erased")[2].partition("</")[0]
