"""Data pools on a running node: drawn disks with and without data, and pools that a host has had."""

import random
from functools import partial

import pytest
from attrs import evolve

from deploy.lab.cluster.state import Guest
from deploy.lab.machine.data_disks import Kind, export, pool_on, read_data, wipe, write_data, write_raw_data
from deploy.lab.machine.hardware import Disk, gpu_node
from scenarios.homelabs.seeds import chosen_seeds
from support.daemon.command import provd
from support.daemon.world import open_world

pytestmark = pytest.mark.simulated

SLOTS = ("sda", "sdb", "sdc", "sdd")
ROUNDS = 8
RULES = ("largest disk", "smallest disk", "largest hdd", "smallest ssd")


async def installed(world, sizes=(4, 4, 2, 1), profile=None):
    """Install a node with four blank data disks, and return its machine and host."""
    hardware = gpu_node("02:00:00:00:01:01", "127.77.1.1")
    data = (
        Disk(name=slot, size=size << 40, serial=f"DATA{slot.upper()}", model="SSD" if size == 1 else "HDD")
        for slot, size in zip(SLOTS, sizes, strict=True)
    )
    machine = world.machine(hardware=evolve(hardware, disks=(hardware.disks[0], *data)))
    await world.start()
    host = await world.register(machine, options={"profile": profile})
    operation = await world.rebuild(host)
    world.power_on(machine)
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)
    return machine, host


async def describe(world, host, *storages):
    options = (await world.host(host))["options"] | {"profile": {"storage": storages}}
    await world.call("PATCH", f"/api/hosts/{host['id']}", {"options": options})
    return await world.call("GET", f"/api/hosts/{host['id']}/drift")


async def apply(world, host, **body):
    return await world.until_over(
        await world.call("POST", f"/api/hosts/{host['id']}/apply-profile", body, expect=202)
    )


def pool(name, *disks):
    return {"id": name, "pool": name, "disks": disks, "content": ["images"]} | (
        {"raid": "raid1"} if len(disks) > 1 else {}
    )


def furnish(world, machine, host, rng):
    """Give some disks data, or to a guest. Returns the slots that are blank and unused."""
    passed = {}
    free = set()
    for number, disk in enumerate(machine.hardware.disks[1:]):
        wipe(machine, disk.slot)
        match rng.choice(["blank"] * 5 + ["signature", "raw", "guest"]):
            case "signature":
                write_data(machine, disk.slot, rng.choice([Kind.ZFS, Kind.LVM, Kind.EXT4]), f"old{number}")
            case "raw":
                write_raw_data(machine, disk.slot)
            case "guest":
                passed[f"scsi{number}"] = rng.choice(disk.udev["DEVLINKS"].split())
            case _:
                free.add(disk.slot)
    with world.cluster.edit() as state:
        state.guests = [Guest(vmid=100, node=host["hostname"], status="stopped", config=passed)]
    return free


@pytest.mark.parametrize("seed", chosen_seeds("1,3"))
async def test_no_used_disk_changes(tmp_path, seed):
    rng = random.Random(seed)
    async with open_world(tmp_path, trusted=True) as world:
        machine, host = await installed(world, [rng.choice([1, 2, 4, 8]) for _ in SLOTS])
        serials = {disk.slot: disk.serial for disk in machine.hardware.disks}
        for number in range(ROUNDS):
            free = furnish(world, machine, host, rng)
            before = {slot: read_data(machine, slot) for slot in serials}
            slots = rng.sample(SLOTS if number % 4 else [*serials], rng.choice([1, 1, 2]))
            names = [rng.choice([serials[slot]] * 2 + [f"/dev/{slot}", rng.choice(RULES)]) for slot in slots]
            storage = pool(name := f"new{number}", *names)
            if len(names) == 1 and rng.random() < 0.5:
                storage |= {"pool": None, "vgname": name, "thinpool": name}
            drift = await describe(world, host, storage)
            assert before == {slot: read_data(machine, slot) for slot in serials}
            confirmed = drift["pool_disks"] if rng.random() < 0.7 else []

            ended = await apply(world, host, pool_disks=confirmed)

            changed = {slot for slot in serials if read_data(machine, slot) != before[slot]}
            assert changed <= free
            assert {serials[slot] for slot in changed} <= {*names, *confirmed}
            is_possible = not drift["differences"][0]["obstacle"] and confirmed == drift["pool_disks"]
            is_even = len({disk.size for disk in machine.hardware.disks if disk.slot in slots}) == 1
            assert is_possible or not (
                names == [serials[slot] for slot in slots] and free >= set(slots) and is_even
            )
            assert [pool_on(machine, slot) for slot in changed] == [name] * len(names) * is_possible
            assert ended["outcome"] == ("done" if is_possible else "failed")
            assert any(row.storage == name for row in world.cluster.read().storages) == is_possible
        assert machine.wipes() == 1


async def test_a_plain_installation_leaves_a_rule_to_a_confirmation(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        profile = {"storage": [pool("tank", "largest hdd", "largest hdd"), pool("fast", "DATASDD")]}
        machine, host = await installed(world, profile=profile)
        command = partial(provd, config=world.lab.configuration)
        assert [pool_on(machine, slot) for slot in SLOTS] == ["", "", "", "fast"]
        [step] = (await world.call("GET", f"/api/hosts/{host['id']}/leftovers"))["leftovers"]
        advice = step["message"].split("`")[1].split()[1:]

        assert (await command(*advice, "--wait")).status == 1
        assert pool_on(machine, "sda") == ""
        assert (await command(*advice, "--wait", "--yes")).status == 0

        assert [pool_on(machine, slot) for slot in SLOTS] == ["tank", "tank", "", "fast"]
        assert (await world.call("GET", f"/api/hosts/{host['id']}/leftovers"))["leftovers"] == []


async def leave_evidence(world, machine, host, evidence, name):
    """Let provd see in one way that the host has a pool of this name."""
    if evidence == "profile":
        await describe(world, host, pool(name, "DATASDA"))
        await apply(world, host)
    elif evidence == "storage":
        write_data(machine, "sda", Kind.ZFS, name)
        await describe(world, host, {"id": name, "pool": name, "content": ["images"]})
        await apply(world, host)
    elif evidence == "disk":
        write_data(machine, "sda", Kind.ZFS, name)
        await describe(world, host, pool(name, "DATASDA"))
        export(machine, "sda")
        await apply(world, host)
    elif evidence == "guest":
        with world.cluster.edit() as state:
            config = {"scsi0": f"{name}:vm-100-disk-0"}
            state.guests = [Guest(vmid=100, node=host["hostname"], status="stopped", config=config)]
    else:
        write_data(machine, "sda", Kind.ZFS, name)
        await provd("host", "saved-settings", host["hostname"], "--take", config=world.lab.configuration)


async def test_a_pool_that_the_host_has_had_is_not_created_again(tmp_path):
    """Each kind of evidence has its own pool. The last one shows that provd still creates a new one."""
    async with open_world(tmp_path, trusted=True) as world:
        machine, host = await installed(world)
        for evidence in ("backup", "guest", "disk", "storage", "profile"):
            name = f"by-{evidence}"
            await leave_evidence(world, machine, host, evidence, name)
            assert pool_on(machine, "sda") == ("" if evidence == "guest" else name)
            wipe(machine, "sda")

            drift = await describe(world, host, pool(name, "DATASDA"))
            assert "would hide that its data is missing" in drift["differences"][0]["obstacle"], evidence
            assert (await apply(world, host))["outcome"] == "failed", evidence
            assert pool_on(machine, "sda") == "", evidence
            with world.cluster.edit() as state:
                state.guests = []
            plan = await provd(
                "host", "rebuild", host["hostname"], "--dry-run", config=world.lab.configuration
            )
            assert "which provd does not create again" in " ".join((plan.out + plan.err).split()), evidence

            data = write_data(machine, "sdb", Kind.ZFS, name)  # The owner creates it, as provd has advised.
            assert (await apply(world, host))["outcome"] == "done", evidence
            assert (read_data(machine, "sdb"), pool_on(machine, "sda")) == (data, ""), evidence
            wipe(machine, "sdb")


async def test_provd_never_advises_to_erase_or_import_a_disk_of_a_guest(tmp_path):
    async with open_world(tmp_path, trusted=True) as world:
        machine, host = await installed(world)
        with world.cluster.edit() as state:
            config = {"scsi1": machine.hardware.disks[1].udev["DEVLINKS"].split()[0]}
            state.guests = [Guest(vmid=100, node=host["hostname"], config=config)]
        for label, named in (("truenas", "DATASDA"), ("tank", "DATASDB")):
            wipe(machine, "sda")
            write_data(machine, "sda", Kind.ZFS, label)
            export(machine, "sda")

            obstacle = (await describe(world, host, pool("tank", named)))["differences"][0]["obstacle"]

            assert obstacle.startswith("VM 100 refers to")
            assert not {"Wipe", "import`"} & set(obstacle.split())
