"""Chooses the disks for the pools that a profile asks for."""

from collections.abc import Mapping, Sequence
from itertools import batched

from attrs import evolve, frozen

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import in_words
from provd.domain.disks.names import NameForm, form_of
from provd.domain.disks.recognition import is_called, stable_name
from provd.domain.disks.resolution import UnclearDisk, UnusableDisk, resolve
from provd.domain.provisioning.profile_storage import ProfileStorage
from provd.domain.text.wording import listed

OTHER_DISKS = "Name blank disks by their serial numbers in `disks` of the storage"
ZFS_TOLERANCE = 16 << 20
"""By how many bytes the disks of a vdev may differ without `-f`, which Proxmox VE does not pass."""


@frozen
class PoolPlan:
    """The disks on which provd would create the pool of a storage."""

    storage: ProfileStorage
    disks: tuple[Disk, ...] = ()
    obstacle: str = ""
    """Why provd does not create it, and what the owner can do."""
    to_confirm: tuple[str, ...] = ()
    """The serial numbers, or else devices, of those disks that the profile does not name for certain."""

    @property
    def described(self) -> str:
        """The pool with its disks, like `ZFS pool on /dev/sda (WDC WD40EFRX, serial WX1), 3726 GiB`."""
        disks = [disk.detailed for disk in self.disks] or self.storage.disks or ()
        return f"{self.storage.new_pool} on {' and '.join(disks)}"


def plan_pools(storages: Sequence[ProfileStorage], disks: Sequence[Disk]) -> Mapping[str, PoolPlan]:
    """Return a plan for each storage with `disks` whose pool is on none of the machine's disks, by its ID.

    A rule chooses among the disks that belong neither to the system nor to another pool of the profile.
    """
    reserved = {
        disk.device
        for disk in disks
        if disk.system or any(_is_named(disk, storage) or _holds(disk, storage) for storage in storages)
    }
    plans: dict[str, PoolPlan] = {}
    for storage in storages:
        if storage.disks and not any(_holds(disk, storage) for disk in disks):
            offered = [disk for disk in disks if disk.device not in reserved or _is_named(disk, storage)]
            taken = [disk for plan in plans.values() if not plan.obstacle for disk in plan.disks]
            plans[storage.id] = _plan(storage, offered, taken, disks)
            reserved |= {disk.device for disk in plans[storage.id].disks}
    return plans


def _plan(
    storage: ProfileStorage, offered: Sequence[Disk], taken: Sequence[Disk], every: Sequence[Disk]
) -> PoolPlan:
    """Find the storage's disks among the `offered` ones, and check that they are blank and not `taken`."""
    try:
        # A kernel name would prefer a system disk.
        found = resolve(storage.disks or (), [evolve(disk, system=False) for disk in offered])
    except UnusableDisk:
        return PoolPlan(storage, obstacle=f"Proxmox VE creates no pool on an eMMC or SD card. {OTHER_DISKS}")
    except UnclearDisk as exc:
        return PoolPlan(storage, obstacle=f"{exc}. {OTHER_DISKS}")
    chosen = tuple(next(disk for disk in offered if disk.device == match.device) for match in found)
    for disk in chosen:
        if disk.system or disk in taken:
            use = "a system disk" if disk.system else "a disk of another pool"
            return PoolPlan(storage, chosen, f"{disk.described} is {use}. {OTHER_DISKS}")
        if not disk.blank:
            return PoolPlan(storage, chosen, not_blank(disk, in_words(disk.contents or ()) or "unknown data"))
    if unequal := _unequal(storage, chosen):
        return PoolPlan(storage, chosen, unequal)
    certain = [name for name in storage.disks or () if is_certain(name)]
    open_choices = [disk for disk in chosen if not any(is_called(disk, name) for name in certain)]
    return PoolPlan(
        storage, chosen, "", tuple(stable_name(disk, every) or disk.device for disk in open_choices)
    )


def _unequal(storage: ProfileStorage, disks: Sequence[Disk]) -> str:
    """Return the obstacle if the disks of a mirror or RAIDZ differ in size, or an empty text."""
    for group in batched(disks, 2 if storage.raid == "raid10" else len(disks), strict=False):
        sizes = [disk.size for disk in group if disk.size]
        if sizes and max(sizes) - min(sizes) > ZFS_TOLERANCE:
            return (
                f"{listed([disk.described for disk in group])} differ in size, which Proxmox VE refuses. "
                f"Name disks of one size. Or create the pool {storage.pool} on the node with "
                "`zpool create -f -o ashift=12` and their links in /dev/disk/by-id, and apply the profile"
            )
    return ""


def is_certain(name: str) -> bool:
    """Whether a disk's name has its serial number, so that it needs no confirmation."""
    return form_of(name) in (NameForm.SERIAL, NameForm.LINK)


def not_again(storage: ProfileStorage, evidence: str) -> PoolPlan:
    """Return the plan for a missing pool that the host has had, as `evidence` says."""
    page = "ZFS" if storage.pool is not None else "LVM-Thin"
    obstacle = (
        f"{evidence}, and an empty one would hide that its data is missing. Connect its disks. If they are "
        f"lost, create it in Proxmox VE: select the node, then Disks → {page}, without Add Storage"
    )
    return PoolPlan(storage, obstacle=obstacle)


def not_blank(disk: Disk, contents: str) -> str:
    """Return the obstacle for a disk with these contents."""
    return (
        f"{disk.described} is not blank: it has {contents}. {OTHER_DISKS}. Or, if you need nothing on that "
        "disk, erase it in Proxmox VE: select the node, then Disks → Wipe Disk"
    )


def without_pool_disks(
    disks: Sequence[Disk], storages: Sequence[ProfileStorage], system: Sequence[str]
) -> tuple[Disk, ...]:
    """Return the disks that no storage names for its pool. Those with the names in `system` stay."""
    return tuple(
        disk
        for disk in disks
        if any(is_called(disk, name) for name in system)
        or not any(_is_named(disk, storage) for storage in storages)
    )


def _is_named(disk: Disk, storage: ProfileStorage) -> bool:
    return any(form_of(name) is not NameForm.RULE and is_called(disk, name) for name in storage.disks or ())


def _holds(disk: Disk, storage: ProfileStorage) -> bool:
    return storage.on_disk in (disk.contents or ())
