"""The backup through which a guest sits out the installation of its node."""

import pytest
from attrs import evolve

from components.contract.backends import ROOT
from components.contract.scratch import SIZE
from provd.cluster.final_backup import commands
from provd.cluster.guests.restore import restore
from provd.cluster.guests.restore_volumes.slots import backup_of
from provd.cluster.guests.transfer_progress import BACKUP_PROBE, read_progress
from provd.domain.errors import ClusterFailed
from provd.domain.guests.final_backup import BackedUpGuest
from provd.proxmox.read.backups import read_backups, read_content
from provd.proxmox.read.guests import is_running


async def through_a_backup(pve, scratch, erased):
    """Each volume gets a marker. Those with the keys `erased` are backed up, freed and restored."""
    (node, other, _) = pve.nodes
    guest = await scratch.stored()
    volumes = {disk.key: disk for disk in guest.disks if disk.storage}
    for key, listed_volume in volumes.items():
        await scratch.write(node, listed_volume.name, key)
    older = await read_backups(node.run, pve.shared, [guest.vmid])
    scratch.afterwards(node.output, f"rm -f {ROOT}/run/provd-backup/{guest.vmid}-*")

    volume = await commands.back_up(node.run, guest, erased, pve.shared, "first")
    assert await commands.back_up(node.run, guest, erased, pve.shared, "first") == volume
    before = guest
    guest = await scratch.stored()
    assert guest.config == before.config
    await commands.require_complete(other.run, guest, erased, volume)
    await commands.read_through(other.run, volume)
    *rest, listed = sorted(
        await read_backups(node.run, pve.shared, [guest.vmid]), key=lambda backup: backup.at
    )
    content = await read_content(node.run, listed)
    assert rest == older
    assert listed.volume == volume
    assert content.holds == erased
    assert [backup.volume for backup in (*rest, listed) if backup.is_final] == [volume]

    for key in erased:
        await node.output(f"pvesm free {volumes[key].name}")
    storages = {key: volumes[key].storage for key in erased}
    await restore(node.run, guest, backup_of(guest, listed, content), storages=storages, is_home=True)
    after = await scratch.stored()
    assert {disk.key: await scratch.read(node, disk.name) for disk in after.disks if disk.storage} == {
        key: key for key in volumes
    }
    for key in volumes:
        assert after.config.options(key).get("backup") == before.config.options(key).get("backup")
    return volume


async def test_a_protected_container_with_a_bind_mount_comes_back_whole(pve, scratch):
    node = pve.nodes[0]
    films = f"/srv/contract-{scratch.vmid}"
    scratch.afterwards(node.output, f"rm -rf {ROOT}{films}")
    await node.output(f"mkdir -p {ROOT}{films} && echo film >{ROOT}{films}/marker")
    await scratch.container(
        f"--rootfs {pve.pool}:1 --mp0 {films},mp=/films --mp1 {pve.pool}:1,mp=/srv "
        f"--mp2 {pve.pool}:1,mp=/opt,backup=1 --protection 1"
    )
    backed_up_guest = BackedUpGuest(vmid=scratch.vmid, kind="lxc", ran=True)

    await through_a_backup(pve, scratch, {"rootfs", "mp1"})

    guest = await scratch.stored()
    assert guest.config.settings["mp0"] == f"{films},mp=/films"
    assert await node.output(f"cat {ROOT}{films}/marker") == "film"
    earlier = await commands.read_last_start(node.run, guest)
    assert await commands.resume(node.run, [backed_up_guest], starts=True) == {}
    assert await commands.read_last_start(node.run, guest) not in ("", earlier)
    with pytest.raises(ClusterFailed, match="started again"):
        await commands.back_up(node.run, guest, {"rootfs"}, pve.shared, "second")
    await commands.shut_down(node.run, backed_up_guest)
    assert await commands.resume(node.run, [evolve(backed_up_guest, ran=False)], starts=True) == {}
    assert not await is_running(node.run, "lxc", scratch.vmid)


async def test_a_machine_gets_an_excluded_disk_back_and_no_backup_is_pruned(pve, scratch):
    node = pve.nodes[0]
    defaults = f"{ROOT}/etc/vzdump.conf"
    await scratch.machine(f"--scsi0 {pve.local}:{SIZE},backup=0 --scsi1 {pve.pool}:{SIZE}")
    older = await scratch.backup()
    guest = await scratch.stored()
    with pytest.raises(ClusterFailed, match="it lacks scsi0"):
        await commands.require_complete(node.run, guest, ["scsi0"], older.volume)
    assert not await commands.has_exclusions(node.run)
    scratch.afterwards(node.output, f"sed -i '/^# contract/,$d' {defaults}")
    await node.output(
        f"printf '# contract\\nprune-backups: keep-last=1\\nexclude-path: /srv\\n' >>{defaults}"
    )
    assert await commands.has_exclusions(node.run)
    assert await commands.read_free_bytes(node.run, node.name, pve.shared) > 0
    last_start = await commands.read_last_start(node.run, guest)

    volume = await through_a_backup(pve, scratch, {"scsi0"})

    assert await commands.read_last_start(node.run, guest) == last_start
    path = f"/nodes/{node.name}/storage/{pve.shared}/content/{volume}"
    scratch.afterwards(node.output, f"pvesh set {path} --protected 0")
    await commands.protect(node.run, node.name, volume)
    await node.output(f"vzdump {scratch.vmid} --storage {pve.shared} --prune-backups keep-last=1")
    left = {backup.volume for backup in await read_backups(node.run, pve.shared, [scratch.vmid])}
    assert left & {volume, older.volume} == {volume}


async def test_a_backup_has_progress_only_while_its_lock_is_held(pve, scratch):
    node = pve.nodes[0]
    work = f"{ROOT}/run/provd-backup"
    await scratch.machine(f"--scsi0 {pve.local}:{SIZE}")
    scratch.afterwards(node.output, f"rm -f {work}/{scratch.vmid}-*")
    await commands.back_up(node.run, await scratch.stored(), {"scsi0"}, pve.shared, "first")
    assert await read_progress(node.run, BACKUP_PROBE) is None

    # A running backup could end before the probe, so flock holds the lock in its place.
    progress = await read_progress(node.run, f"flock {work}/lock {BACKUP_PROBE}")
    assert progress.moved_bytes > 0
    assert progress.log_bytes > 0
