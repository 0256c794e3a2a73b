"""The configurations inside backups."""

from datetime import UTC, datetime

from provd.cluster.guests.restore_volumes.slots import backup_of
from provd.proxmox.read.backups import BackupContent, ListedBackup
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StoredGuest

ARCHIVE = "nas:backup/a b.tar.zst"
CONTAINER = "rootfs: ssd:vm-101-disk-0,size=8G\nmp0: tank:subvol-101-disk-0,mp=/srv,backup=1,size=3T\n"


def opened(today, saved=None, volume=ARCHIVE):
    """The guest, and a backup of all disks in `saved`."""
    now, then = (GuestConfig.parse(text.replace("\n", "\t")) for text in (today, saved or today))
    kind = "lxc" if "rootfs" in today else "qemu"
    guest = StoredGuest(vmid=101, kind=kind, node="pve3", config=now, checksum="1 2")
    listed = ListedBackup(volume=volume, kind=kind, vmid=101, at=datetime.fromtimestamp(0, UTC), defect="")
    held = frozenset(volume.key for volume in then.volumes() if not volume.is_cdrom)
    return guest, backup_of(guest, listed, BackupContent(then, held))
