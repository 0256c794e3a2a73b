"""Guests that cannot migrate go through a backup, whatever interrupts the rebuild."""

from contextlib import asynccontextmanager

import pytest

from deploy.lab.cluster.guests.infrastructure_guests import server
from deploy.lab.cluster.state import Guest, HaResource, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.machine import data_disks
from deploy.lab.machine.root_directory import write_file
from provd.domain.activity import Event
from scenarios.recovery.faulty_programs import faulty, held
from scenarios.recovery.following_advice import until
from scenarios.replace.dead_servers import NAMES, backup_of, replace
from scenarios.steps import faults
from scenarios.steps.scenarios import DISKS
from support.daemon.long_waits import skipping_waits
from support.daemon.world import open_world, patch_daemons

FILMS = {
    "rootfs": "local-lvm:vm-140-disk-0,size=8G",
    "mp0": "/tank/films,mp=/films",
    "mp1": "local-lvm:vm-140-disk-1,mp=/index,size=8G",
    "mp2": "tank:subvol-140-disk-0,mp=/large,backup=1,size=8G",
}
CONSENT = {"drain": True, "restart_guests": True, "back_up_guests": True}


@asynccontextmanager
async def node_with_tied_guests(directory):
    """The name server 153 has a stick, and is a service of HA. Each volume is newer than any backup."""
    async with open_world(directory, nodes=2, trusted=True) as world:
        await world.start()
        machine = world.node_machine(3, disks=DISKS)
        data_disks.write_data(machine, "sda", data_disks.Kind.ZFS, "tank")
        data_disks.write_file(machine, "sda", "films/first", "a film")
        write_file(machine.root / "etc/resolv.conf", f"search home.arpa\nnameserver {NAMES}\n")
        host = await world.register_node(machine)
        await world.power_on_node(machine)
        nas = {"backups": backup_of(140, "nas"), "options": {"prune-backups": "keep-last=1"}}
        with world.cluster.edit() as state:
            state.storages += [
                Storage(storage="local-lvm", type="lvmthin"),
                Storage(storage="tank", type="zfspool", nodes=["pve3"]),
                Storage(storage="nas", type="nfs", content="backup", shared=True, **nas),
            ]
            state.guests += [
                Guest(vmid=140, node="pve3", type="lxc", config=dict(FILMS)),
                server(
                    153, "blocker", "pve3", NAMES, scsi0="local-lvm:vm-153-disk-0,backup=0", usb0="host=1-4"
                ),
            ]
            state.ha_resources.append(HaResource(sid="vm:153", node="pve3"))
            for key, volid in volumes(state).items():
                contents.write(state, "pve3", volid, key)
        yield world, machine, host


def volumes(state):
    return {key: volid for guest in state.guests for key, volid in contents.named(guest).items()}


def assert_is_whole(world):
    state = world.cluster.read()
    data = {key: contents.read(state, "pve3", volid) for key, volid in volumes(state).items()}
    assert data == {key: key for key in ("rootfs", "mp1", "mp2", "scsi0")}
    assert {key: state.guests[0].config[key] for key in FILMS} == FILMS
    assert {(guest.node, guest.status) for guest in state.guests} == {("pve3", "running")}
    assert [resource.state for resource in state.ha_resources] == ["started"]
    assert state.storages[-1].backups.keys() >= backup_of(140, "nas").keys()
    assert world.rows("SELECT step, failure FROM leftovers") == world.rows("SELECT * FROM guest_tasks") == []


async def test_the_guests_run_again_after_a_cancellation_and_after_a_useless_backup(tmp_path, monkeypatch):
    broken = tmp_path / "faults" / "leave"
    patch_daemons(monkeypatch, faults.install, broken.parent)
    async with node_with_tied_guests(tmp_path) as (world, machine, host):
        async with held([machine.root], "vzdump", "140*") as reached:
            operation = await world.rebuild(host, **CONSENT)
            await reached()
            await world.call("POST", f"/api/operations/{operation['id']}/cancel")
            assert (await world.until_over(operation))["outcome"] == "cancelled"
        assert_is_whole(world)

        async def assert_fails(operation, cause):
            over = await world.until_over(operation)
            assert over["outcome"] == "failed"
            assert machine.wipes() == 0
            assert cause in over["cause"]
            assert_is_whole(world)

        for root, fault, cause in (
            (world.cluster.machine_root("pve1"), ("zstd", "*", "exit 1"), "cannot be read to its end"),
            (machine.root, ("vzdump", "153*", "pct start 140; pct shutdown 140"), "started after its backup"),
        ):
            with faulty(root, *fault):
                await assert_fails(await world.rebuild(host, **CONSENT), cause)

        write_file(broken, "kill before")
        operation = await world.rebuild(host, **CONSENT)
        await until(lambda: not broken.exists())
        await world.kill()
        with world.cluster.edit() as state:  # The owner needs the name server meanwhile.
            state.guests[1].status = "running"
        await world.start()
        await assert_fails(operation, "started after its backup")


async def test_a_replacement_brings_them_back_after_a_kill_and_a_failed_rebuild(tmp_path):
    async with node_with_tied_guests(tmp_path) as (world, machine, host):
        world.set_faults(corosync_fails=True)
        async with held([machine.root], "vzdump", "140*") as reached:
            operation = await world.rebuild(host, **CONSENT)
            await reached()
            await world.restart_killed()
        assert (await world.until_over(operation))["outcome"] == "failed"
        assert machine.wipes() == 1
        world.set_faults(corosync_fails=False)
        await world.power_off(machine)
        refused = await world.call("POST", f"/api/hosts/{host['id']}/ready", expect=409)
        assert "it is not listed there. Repeat its rebuild, replacement" in refused["detail"]

        assert await replace(world, machine, host) == "done"

        assert_is_whole(world)
        state = world.cluster.read()
        assert state.starts == [153, 140]
        assert len(state.storages[-1].backups) == 3


async def test_a_backup_that_has_skipped_files_erases_nothing(tmp_path):
    async with node_with_tied_guests(tmp_path) as (world, machine, host):
        with world.cluster.edit() as state:
            state.storages[-1].type = "pbs"
            contents.find(state, "pve3", volumes(state)["mp1"]).has_foreign_files = True
        over = await world.until_over(await world.rebuild(host, **CONSENT))
        assert await world.verdict() == []
        assert over["outcome"] == "failed"
        assert "its backup lacks files" in over["cause"]
        assert machine.wipes() == 0
        assert_is_whole(world)


@pytest.mark.simulated
async def test_a_bind_mount_on_the_system_disk_blocks_until_it_is_on_a_data_disk(tmp_path):
    """Then its backup makes no progress, which is reported, and can still finish."""
    async with node_with_tied_guests(tmp_path) as (world, machine, host):
        world.time_limit = 1500
        write_file(machine.root / "srv/photos/first", "a photo")
        with world.cluster.edit() as state:
            state.guests[0].config["mp3"] = "/srv/photos,mp=/photos"
        refusal = await world.call("POST", f"/api/hosts/{host['id']}/rebuild", CONSENT, expect=409)
        assert "Move a directory to a data disk" in str(refusal)
        [loss] = world.judge.data.bind_mounts.erased_with(machine, machine.hardware.disks[0])
        assert "srv/photos/first" in loss

        data_disks.write_file(machine, "sda", "photos/first", "a photo")
        with world.cluster.edit() as state:
            state.guests[0].config["mp3"] = "/tank/photos,mp=/photos"
        async with held([machine.root], "vzdump", "140*") as reached:
            operation = await world.rebuild(host, **CONSENT)
            await reached()
            async with skipping_waits(world):
                await world.reported(operation, Event.OPERATION_STALLED, "the backup of CT 140")
            assert machine.wipes() == 0
        assert (await world.until_over(operation))["outcome"] == "done"
        assert machine.wipes() == 1
        assert (await world.events(operation)).count(Event.OPERATION_STALLED) == 1
        assert_is_whole(world)
        assert (machine.root / "tank/photos/first").read_text() == "a photo"
