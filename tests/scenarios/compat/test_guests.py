"""Guests that a release has migrated, rescued or backed up come back with their data after an update."""

from functools import partial

from deploy.lab.cluster.programs import main as run_program
from deploy.lab.cluster.storage import contents
from deploy.lab.machine.packages import KERNEL, NEW_KERNEL, offer_updates, running_kernel
from scenarios.compat.stopped_operations import TOO_OLD, continued, finish, replayed, stopped
from scenarios.recovery.guest_tasks import guest
from scenarios.recovery.rescued_guests import data
from scenarios.updates.small_clusters import dry_run, running
from support.daemon.command import provd

RETURN = "/api/hosts/1/return"
RESCUE = "host rescue pve3 --old-system-is-off --accept-missing --yes --wait"
ROOT = "fast:vm-102-disk-0"
DISK = "pool:vm-103-disk-0"


async def assert_done(world, operation):
    assert (await world.until_over(operation))["outcome"] == "done", await world.messages(operation)


async def assert_returned(world):
    """The guests run at home with their devices, and their old volumes are intact and protected."""
    assert data(world, 102) == {"rootfs": f"data of {ROOT}", "mp0": "newer"}
    assert data(world, 103) == {"scsi0": f"data of {DISK}"}
    assert "usb0" in guest(world, 103).config
    assert running(world) == {102, 103, 104}
    plan = await world.call("POST", f"{RETURN}?dry_run=true", {})
    state = world.cluster.read()
    old_data = {volume["vmid"]: contents.read(state, "pve3", volume["volume"]) for volume in plan["volumes"]}
    assert plan["guests"] == []
    assert old_data == {102: "newer", 103: "newer"}
    assert [(job.target, job.disable) for job in state.replication] == [("pve2", False)]
    _, checks = await dry_run(world, "/api/hosts/1/rebuild")
    assert checks["set aside"]["result"] == "blocked"
    assert checks["set aside"]["overridable"] is False


@stopped("rescue", "rescued")
async def test_rescued_guests_run_and_can_return(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        machine = world.node_machine(3)
        await replay.update()
        if file.stem == "rescue" and replay.release in TOO_OLD:
            await world.call("POST", "/api/operations/1/cancel")
            await world.until_over({"id": 1})
            again = await provd(*RESCUE.split(), config=world.lab.configuration)
            assert again.status == 0, again.err
        else:
            await assert_done(world, {"id": 1})
        assert running(world) == {102, 103, 104}
        assert {guest(world, 102).node, guest(world, 103).node} <= {"pve1", "pve2"}
        await world.power_on_node(machine)
        await assert_done(world, await world.call("POST", RETURN, {}, expect=202))
        await assert_returned(world)


@stopped("homecoming-started", "homecoming-migrated")
async def test_a_return_of_guests_ends(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        if replay.release in TOO_OLD:
            await world.call("POST", "/api/operations/2/cancel")
            await world.call("POST", RETURN, {}, expect=202)
        await assert_done(world, {"id": 3 if replay.release in TOO_OLD else 2})
        await assert_returned(world)


@stopped("old-volumes")
async def test_an_old_volume_stays_protected_and_can_be_used(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await replay.run_node()
        await replay.update()
        await assert_returned(world)
        await assert_done(world, await world.call("POST", RETURN, {"use_old": [DISK]}, expect=202))
        assert data(world, 103) == {"scsi0": "newer", "unused0": f"data of {DISK}"}


@stopped("jobs-removed", "jobs-without-room")
async def test_a_removed_replication_job_comes_back_and_spares_the_old_volume(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        machine = world.node_machine(3)
        await replay.update()
        unfinished = partial(world.call, "GET", "/api/hosts/1/leftovers")
        assert world.cluster.read().replication == []
        assert "100-0" in str(await unfinished())
        with world.cluster.edit() as state:
            contents.storage_of(state, "tank").free.clear()
        await world.power_on_node(machine)
        await world.when(unfinished, lambda found: not found["leftovers"])

        assert run_program(world.cluster.machine_root("pve1"), "pvesr", "schedule-now", "100-0") == 0
        [old_volume] = (await world.call("POST", f"{RETURN}?dry_run=true", {}))["volumes"]
        state = world.cluster.read()
        assert [(job.target, job.disable) for job in state.replication] == [("pve3", False)]
        assert contents.read(state, "pve3", "tank:vm-100-disk-0") == "after the failover"
        assert contents.read(state, "pve3", old_volume["volume"]) == "before the failover"


@continued("move-started", "move-waiting")
async def test_a_node_moves_to_another_machine_with_its_guests(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        old = replay.machine = world.node_machine(3)
        if file.stem == "move-started":
            await replay.boot()
        await replay.update()
        await assert_done(world, {"id": 1})
        assert not world.node_states()["pve3"]
        with world.cluster.edit() as state:
            contents.erase(state, "pve3", ["fast"])
        new = world.machine(4)
        body = {"mac": new.mac, "serial": new.serial, "cards": {"enp2s0": new.mac}}
        replacement = await world.call("POST", "/api/hosts/1/replace", body, expect=202)
        await world.until({"id": 1}, "pxe_ready")
        world.power_on(new)
        await finish(replay, replacement)
        assert data(world, 102) == {"scsi0": "last write"}
        assert guest(world, 100).node == "pve3"
        assert old.wipes() == 0


@continued("rebuild-backed-up")
async def test_a_rebuild_restores_the_final_backup_of_the_release(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.prepare_old_system()
        await replay.update()
        world.power_on(replay.machine)
        await finish(replay)
        assert replay.machine.wipes() == 1
        assert data(world, 101) == {"rootfs": "last write"}
        assert running(world) == {100, 101}
        assert {guest(world, 100).node, guest(world, 101).node} == {"pve3"}


@continued("replacement-guest")
async def test_a_replacement_restores_the_chosen_guest(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        replay.machine = world.node_machine(3) if "pve3" in replay.snapshot["members"] else world.machine(3)
        replay.machine.replace_disk("nvme0n1", serial="NEWPVE3")
        await replay.update()
        assert guest(world, 101).lost
        world.power_on(replay.machine)
        await finish(replay)
        assert (guest(world, 101).node, guest(world, 101).lost) == ("pve3", [])


async def resume_drained(replay):
    """Finish an operation that has migrated VM 100 away from its node."""
    assert replay.snapshot["guests"][100] != "pve3"
    await replay.run_node()
    offer_updates(replay.machine.root, KERNEL)
    await replay.update()
    await assert_done(replay.world, {"id": 1})
    assert running(replay.world) == {100}
    assert replay.machine.wipes() == 0


@continued("update-drained")
async def test_an_update_returns_the_migrated_guest(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await resume_drained(replay)
        assert running_kernel(replay.machine.root) == NEW_KERNEL
        assert guest(world, 100).node == "pve3"
        assert world.cluster.read().ha_maintenance == []


@continued("maintenance-drained")
async def test_a_maintenance_begins_and_its_end_returns_the_migrated_guest(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await resume_drained(replay)
        assert guest(world, 100).node != "pve3"
        await finish(replay, await world.call("DELETE", "/api/hosts/1/maintenance", expect=202))
        assert guest(world, 100).node == "pve3"
        assert world.cluster.read().ha_maintenance == []


@continued("move-drained", "decommission-drained")
async def test_a_node_goes_away_and_its_migrated_guest_keeps_running(tmp_path, file):
    async with replayed(tmp_path, file) as (world, replay):
        await resume_drained(replay)
        assert guest(world, 100).node != "pve3"
        assert world.node_states().get("pve3") is (False if file.stem == "move-drained" else None)
