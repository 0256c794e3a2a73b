"""Rescues onto storages that fill up or drop out."""

from deploy.lab.cluster.commands import backups
from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.cluster.storage import contents
from deploy.lab.runtime import true_time
from scenarios.recovery.faulty_programs import faulty
from scenarios.recovery.guest_tasks import guest, order, replace_steps

SURVIVOR = "media:120/vm-120-disk-0.raw"


def add_guest(world, kind, config, backup_type, **used):
    """Add guest 120 and its backup. `used` has the GiB of data in its volumes."""
    with world.cluster.edit() as state:
        state.guests.append(Guest(vmid=120, node="pve3", type=kind, config=config | {"memory": "64"}))
        dump = Storage(storage="dump", type=backup_type, content="backup", shared=True)
        pool = Storage(storage="pool", type="zfspool", nodes=["pve3"])
        state.storages += [dump, pool, Storage(storage="media", type="nfs", shared=True)]
        backup = backups.add(dump, state.guests[-1], true_time() - 60, is_compressed=True)
        dump.backup_details[backup]["used"] = {key: size << 30 for key, size in used.items()}
        contents.write(state, "pve3", SURVIVOR, "current data")


async def rescued_data(world):
    ended = await order(world, 120, "rescue")
    assert ended["outcome"] == "done", ended["cause"]
    rescued = guest(world, 120)
    assert rescued.status == "running"
    return sorted(volume.data for volume in contents.owned_by(world.cluster.read(), rescued.node, 120))


async def test_a_large_disk_that_has_survived_does_not_keep_its_vm_down(tmp_path):
    async with replace_steps(tmp_path) as (world, _, _):
        config = {"scsi0": "local-lvm:vm-120-disk-0,size=8G", "scsi1": f"{SURVIVOR},size=4T"}
        add_guest(world, "qemu", config, "nfs", scsi1=3000)
        assert await rescued_data(world) == ["current data", "data of local-lvm:vm-120-disk-0"]


async def test_a_container_comes_up_with_the_storage_that_the_plan_asks_for(tmp_path):
    async with replace_steps(tmp_path) as (world, _, _):
        config = {"rootfs": "local-lvm:vm-120-disk-0,size=8G", "mp0": f"{SURVIVOR},mp=/a,backup=1,size=4T"}
        add_guest(world, "lxc", config, "pbs", mp0=3500)
        plan = await world.call("POST", "/api/hosts/1/rescue?dry_run=true", {})
        [row] = (row for row in plan["guests"] if row["vmid"] == 120)
        assert "4096 GiB on media, which lacks 3123 GiB" in row["message"]
        assert "another storage for containers" in (await order(world, 120, "rescue"))["cause"]
        with world.cluster.edit() as state:
            state.storages.append(Storage(storage="usb", nodes=[row["target"]], size=5 << 40))
        assert await rescued_data(world) == ["current data", "data of local-lvm:vm-120-disk-0"]


async def test_a_container_from_zfs_gets_room_for_its_uncompressed_files(tmp_path):
    async with replace_steps(tmp_path) as (world, _, _):
        add_guest(world, "lxc", {"rootfs": "pool:subvol-120-disk-0,size=0T"}, "nfs", rootfs=12)
        with world.cluster.edit() as state:
            for storage in (storage for storage in state.storages if storage.type == "zfspool"):
                storage.nodes = ["pve3"]
        assert await rescued_data(world) == ["current data", "data of pool:subvol-120-disk-0"]
        assert contents.size_of(guest(world, 120).config["rootfs"]) >= 15 << 30


async def test_the_stub_of_a_failed_restore_does_not_pass_for_the_vm_on_93(tmp_path):
    """The storage drops out during the restore, so the clean-up cannot list it either."""
    async with replace_steps(tmp_path) as (world, _, _):
        add_guest(world, "qemu", {"scsi0": "local-lvm:vm-120-disk-0,size=8G", "scsi1": SURVIVOR}, "nfs")
        with world.cluster.edit() as state:
            state.profile = "pve93"
            [backup] = contents.storage_of(state, "dump:").backup_details.values()
            backup["damaged"] = True
        is_restoring = 'ls "$PROVD_ROOT"/etc/pve/nodes/*/*/120.conf.restoring >/dev/null 2>&1'
        with faulty(world.nodes["pve2"].root, "pvesm", "list*", f"! {is_restoring} || exit 1"):
            assert "could not clean up" in (await order(world, 120, "rescue", target="pve2"))["cause"]
        stub = world.cluster.pve / "nodes/pve2/qemu-server/120.conf"
        assert stub.read_text() == backups.STUB_WITH_IDENTITY
        with world.cluster.edit() as state:
            [backup] = contents.storage_of(state, "dump:").backup_details.values()
            backup["damaged"] = False
        await order(world, 120, "rescue")
        assert await world.verdict() == []
        rescued = guest(world, 120)
        assert rescued.status == "running"
        assert sorted(contents.named(rescued)) == ["scsi0", "scsi1"]
