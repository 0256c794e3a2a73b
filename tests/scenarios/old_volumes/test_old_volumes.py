"""What a guest wrote after its last replication outlives each job and migration. The judge checks that."""

import json
import re
import sqlite3
from contextlib import closing
from importlib import import_module
from unittest.mock import patch

import pytest
import trio

from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.cluster.storage import contents
from deploy.lab.runtime import wait_for_change
from provd.store.database import now, timestamp
from scenarios.old_volumes.replicated_lab import DISK, HOST, replicated
from scenarios.recovery.faulty_programs import faulty
from scenarios.replace.lost_nodes import install
from scenarios.updates.small_clusters import run
from support.daemon.command import provd


@pytest.mark.parametrize("source", ["replica", "backup"])
async def test_an_old_volume_outlives_the_return_and_the_next_reboot(tmp_path, source):
    async with replicated(tmp_path) as lab:
        options = {"schedule": "mon..fri 2:30", "rate": "12.5", "comment": "-the owner's job"}
        with lab.world.cluster.edit() as state:
            for job in state.replication:
                job.options = options
        if source == "backup":
            lab.write("backed up")
            assert lab.type("vzdump 100 --storage nas --compress zstd") == 0
        await lab.die()
        await lab.rescue()
        await lab.world.power_on_node(lab.machine)
        await lab.provd("host return pve3 -y --wait")
        assert [job.options for job in lab.world.cluster.read().replication] == [options] * 2
        lab.run_jobs()
        await run(lab.world, f"{HOST}/restart")
        for node in ("pve1", "pve2", "pve3"):
            lab.migrate(node)
        assert lab.data == "after the rescue"
        assert lab.targets == {"pve1": True, "pve2": True}
        await lab.use_old()


async def test_the_owner_may_run_each_job_and_migrate_as_soon_as_the_node_is_back(tmp_path):
    async with replicated(tmp_path) as lab:
        await lab.die()
        await lab.rescue()
        await lab.world.power_on_node(lab.machine)
        lab.run_jobs()
        lab.migrate("pve3")
        await lab.until_nothing_is_left()
        assert lab.targets == {"pve1": True, "pve2": True}
        for node in ("pve1", "pve2", "pve3"):
            lab.migrate(node)
        await lab.provd("host return pve3 -y --wait")
        await lab.use_old()


async def test_a_replacement_keeps_the_disk_of_a_guest_that_the_owner_has_moved(tmp_path):
    async with replicated(tmp_path) as lab:
        await lab.die()
        lab.machine.replace_disk("nvme0n1", serial="NEWDISK")
        lab.take_over("pve2")
        body = {"old_system_is_off": True, "accept_untested": ["replication"]}
        operation = await lab.world.call("POST", f"{HOST}/replace", body, expect=202)
        assert (await install(lab.world, {"id": 1}, lab.machine, operation))["outcome"] == "done"
        lab.run_jobs()
        await lab.until_nothing_is_left()
        lab.migrate("pve3")
        await lab.use_old()


@pytest.mark.simulated
async def test_the_advice_of_the_forecast_keeps_the_old_volume(tmp_path, simulation):
    async with replicated(tmp_path) as lab:
        assert lab.type("pvesr delete 100-0") == 0
        await lab.die()
        await lab.rescue()
        await simulation.skip(9 * 86400)
        await lab.world.power_on_node(lab.machine)
        forecast = await lab.world.call("POST", "/api/recovery/check", {"host": "pve2"})
        assert forecast["gaps"]
        for line in re.findall(r"pvesr [\w -]+", str(forecast)):
            lab.type(line)
        await lab.provd("host return pve3 -y --wait")
        await lab.use_old()


@pytest.mark.simulated
async def test_no_job_points_at_an_old_volume_that_keeps_its_name_until_the_owner_frees_it(tmp_path):
    """Another guest names the volume. The job was disabled by the owner, so provd has nothing to enable."""
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
            state.guests.append(Guest(vmid=200, node="pve3", status="stopped", config={"unused0": DISK}))
            state.replication[1].disable = True
        await lab.die()
        lab.take_over("pve2")
        await lab.provd("host rescue pve3 --leave-out 200 -y --wait")
        await lab.world.stop()
        with lab.world.cluster.edit() as state:
            state.ha_resources.clear()
        await lab.world.power_on_node(lab.machine)
        await lab.world.start()
        advice = await lab.until_unfinished(r"`(pvesm free [^`]+)` on (pve\d)")
        await lab.until_targets(pve1=True)
        lab.run_jobs()
        lab.world.judge.data.accept_loss(100)
        assert run_program(lab.world.cluster.machine_root(advice[2]), *advice[1].split()) == 0
        await lab.until_targets(pve1=True, pve3=False)
        lab.migrate("pve3")
        assert lab.data == "after the rescue"


@pytest.mark.simulated
async def test_a_job_that_waits_is_reported_and_comes_back_although_its_step_was_dismissed(tmp_path):
    async with replicated(tmp_path) as lab:
        await lab.die()
        await lab.rescue()
        await lab.provd("host unfinished pve3 --dismiss replication_100")
        with lab.world.cluster.edit() as state:
            contents.storage_of(state, DISK).free["pve3"] = 1 << 20
        await lab.world.power_on_node(lab.machine)
        with trio.fail_after(lab.world.time_limit):
            while "a new replica needs 1 GiB" not in str(lab.world.rows("SELECT * FROM duties")):
                await wait_for_change(0.2)
        with lab.world.cluster.edit() as state:
            contents.storage_of(state, DISK).free.clear()
        await lab.until_targets(pve1=True, pve3=True)
        lab.run_jobs()


async def test_the_old_volume_is_offered_if_the_second_node_dies_too(tmp_path):
    async with replicated(tmp_path) as lab:
        assert lab.type("pvesr delete 100-0") == 0
        await lab.die()
        await lab.rescue()
        refusal = await provd("host", "volumes", "pve3", config=lab.world.lab.configuration)
        assert f"these old volumes on it: {DISK}" in refusal.err
        await lab.world.node_down("pve2")
        await lab.world.power_on_node(lab.machine)
        await lab.provd("host rescue pve2 --old-system-is-off -y --wait")
        assert lab.guest.node == "pve3"
        assert lab.data == "newest"
        await lab.world.node_up("pve2")
        await lab.until_targets(pve2=True)
        lab.run_jobs()
        assert "vm-100-disk-0" in await lab.provd("host volumes pve2")


@pytest.mark.simulated
async def test_a_rescue_that_ends_right_after_the_move_leaves_no_job_for_a_migration(tmp_path, simulation):
    async with replicated(tmp_path) as lab:
        await lab.die()
        execute = simulation.execute
        has_moved = trio.Event()

        async def stop_after_move(*arguments):
            done = await execute(*arguments)
            if lab.guest.node != "pve3":
                has_moved.set()
                await trio.sleep_forever()
            return done

        with patch.object(simulation, "execute", stop_after_move):
            await lab.provd("host rescue pve3 --old-system-is-off -y")
            await has_moved.wait()
            await lab.world.kill()
        await lab.world.power_on_node(lab.machine)
        lab.migrate("pve3")
        assert contents.read(lab.world.cluster.read(), "pve3", DISK) == "newest"


@pytest.mark.simulated
@pytest.mark.parametrize("has_ha", [False, True])
async def test_a_removal_that_waits_for_the_dead_node_does_not_delete_its_newer_volume(tmp_path, has_ha):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.ha_resources += [HaResource(sid="vm:100", node="pve3")] if has_ha else []
        await lab.die()
        assert run_program(lab.world.cluster.machine_root("pve1"), "pvesr", "delete", "100-1") == 0
        if has_ha:
            await lab.keep()
        else:
            await lab.provd("host rescue pve3 --target 100=pve2 --old-system-is-off -y --wait")
        await lab.world.power_on_node(lab.machine)
        lab.run_jobs()
        await lab.until_nothing_is_left()
        assert lab.targets == {"pve1": True}
        assert "newest" in [
            volume.data for volume in contents.owned_by(lab.world.cluster.read(), "pve3", 100)
        ]


@pytest.mark.simulated
@pytest.mark.parametrize("is_job_deleted", [False, True])
async def test_the_replica_of_a_guest_that_was_not_rescued_stays_protected(tmp_path, is_job_deleted):
    async with replicated(tmp_path) as lab:
        await lab.die()
        if is_job_deleted:
            assert run_program(lab.world.cluster.machine_root("pve1"), "pvesr", "delete", "100-1") == 0
        with faulty(lab.world.nodes["pve2"].root, "mv", "*100.conf*", "exit 1"):
            await lab.provd("host rescue pve3 --old-system-is-off -y --wait", status=1)
        assert lab.guest.node == "pve3"
        assert lab.targets == {}
        await lab.provd("host unfinished pve3 --dismiss replication_100")
        assert "may have the only copy of these guests" in await lab.provd("preflight pve2", status=3)


async def test_after_a_failed_restore_the_jobs_come_back_with_the_node(tmp_path):
    async with replicated(tmp_path) as lab:
        assert lab.type("vzdump 100 --storage nas --compress zstd") == 0
        await lab.die()
        with faulty(lab.world.nodes["pve1"].root, "qm", "create*", "exit 1"):
            await lab.provd("host rescue pve3 --target 100=pve1 --old-system-is-off -y --wait", status=1)
        assert lab.targets == {}
        await lab.world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        assert lab.data == "newest"
        assert lab.targets == {"pve1": True, "pve2": True}


async def test_an_idle_disk_is_kept_with_the_others_and_a_cloud_init_drive_stops_no_job(tmp_path):
    async with replicated(tmp_path) as lab:
        with lab.world.cluster.edit() as state:
            state.guests[0].config |= {
                "scsi1": "tank:vm-100-disk-1",
                "ide2": "tank:vm-100-cloudinit,media=cdrom",
            }
        lab.run_jobs()
        await lab.die()
        await lab.keep()
        await lab.world.power_on_node(lab.machine)
        await lab.until_targets(pve1=True, pve3=True)
        kept = [name[: len(DISK)] for (name,) in lab.world.rows("SELECT name FROM spare_volumes")]
        assert kept == [DISK, "tank:vm-100-disk-1"]


async def test_a_new_guest_with_the_same_id_gets_neither_the_job_nor_the_old_volume(tmp_path):
    async with replicated(tmp_path) as lab:
        await lab.die()
        await lab.keep()
        with lab.world.cluster.edit() as state:
            state.guests[0].config["smbios1"] = "uuid=11111111-0000-4000-8000-000000000000"
            state.replication.clear()
        await lab.world.power_on_node(lab.machine)
        await lab.until_nothing_is_left()
        assert lab.targets == {}
        lab.migrate("pve3")
        await lab.provd("host volumes pve3 --use-old 100 -y --wait", status=1)
        assert lab.data == "after the rescue"


@pytest.mark.parametrize("stage", ["rescued", "returning", "returned"])
async def test_what_0_7_0_has_recorded_is_protected_and_gets_its_jobs_back(tmp_path, stage):
    """That release disabled all jobs. Its return removed the one to the node, and gave it a new number."""
    async with replicated(tmp_path) as lab:
        await lab.die()
        await lab.world.power_on_node(lab.machine)
        await lab.world.stop()
        lab.take_over("pve2")
        lines = ["pvesr disable 100-0", "pvesr disable 100-1"]
        lines += ["pvesr delete 100-1 --keep 1"] if stage != "rescued" else []
        if stage == "returned":
            lines += [
                "qm shutdown 100",
                "qm migrate 100 pve3",
                "qm start 100",
                "pvesr create-local-job 100-2 pve2",
            ]
        assert {lab.type(line) for line in lines} == {0}
        volume = {"key": "scsi0", "name": DISK}
        at = timestamp(now())
        guest = {
            "vmid": 100,
            "kind": "qemu",
            "name": "",
            "at": at,
            "data_at": at,
            "settings": {"scsi0": DISK},
        }
        if stage == "returning":
            guest |= {"comes_from": "pve2", "owed": {"job": {"id": "100-1", "next_id": "100-2"}}}
        with closing(sqlite3.connect(lab.world.database)) as db, db:
            db.execute("INSERT INTO leftovers (host_id, step) VALUES (1, 'replication_100')")
            if stage == "returned":
                record = json.dumps({"guest": guest, "volume": volume})
                db.execute("INSERT INTO spare_volumes VALUES (1, ?, ?)", (DISK, record))
            else:
                db.execute(
                    "INSERT INTO rescued_guests VALUES (1, 100, ?)",
                    [json.dumps(guest | {"volumes": [volume]})],
                )
            if stage == "returning":
                import_module("provd.store.migrations.0105_holds").pause_removed_job(db, 1, guest)
        lab.world.judge.consent.is_state_inherited = True
        await lab.world.start()
        if stage != "returned":
            await lab.provd("host return pve3 -y --wait")
        await lab.until_targets(pve1=True, pve2=True)
        for node in ("pve1", "pve2", "pve3"):
            lab.migrate(node)
        await lab.use_old()
