"""Tells whether a backup that the forecast would advise could fill its storage.

provd does not see how much of a disk a guest uses, so the whole size counts.
"""

from provd.domain.failures import NoAnswer
from provd.proxmox.read.backup_jobs import read_jobs
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.placement.resources import read_offers
from provd.recovery.forecast.assume_dead import AssumedDeath
from provd.recovery.rescue.sources import backed_up


def excluded(guest: StoredGuest) -> list[Volume]:
    """Return the disks that the option `backup` would add to the guest's backups."""
    included = backed_up(guest)
    return [
        disk for disk in guest.disks if disk.key not in included and (disk.storage or guest.kind == "qemu")
    ]


async def too_small_to_include(death: AssumedDeath, guest: StoredGuest, disk: Volume, advised: str) -> str:
    """Return a storage that may lack the room for an excluded disk, or an empty string.

    Each job of the guest would save it too. The advice for smaller excluded disks takes its room first.
    """
    shared = {name for name, storage in death.today.storages.items() if storage.is_shared}
    is_unlimited = not disk.size and (not disk.storage or "size" in guest.config.options(disk.key))
    for name in sorted(await _job_storages(death, guest) | {advised} - {""}):
        needed = disk.size
        for other in death.guests:
            if name not in shared and other.node != guest.node:
                continue
            if name == advised or name in await _job_storages(death, other):
                rivals = (rival for rival in excluded(other) if rival != disk and rival.storage not in shared)
                needed += sum(rival.size for rival in rivals if rival.size <= disk.size)
        free = await _free(death, guest.node, name)
        if is_unlimited or free is None or needed > free:
            return name
    return ""


async def has_oversized_disk(death: AssumedDeath, guest: StoredGuest, storage: str) -> bool:
    """Whether one disk of the guest's backup is known to be larger than the free space of the storage."""
    free = await _free(death, guest.node, storage)
    included = backed_up(guest)
    return free is not None and any(disk.size > free for disk in guest.disks if disk.key in included)


async def _job_storages(death: AssumedDeath, guest: StoredGuest) -> set[str]:
    """Return the storages to which enabled backup jobs save the guest. Empty if the jobs are unreadable."""
    jobs = await death.today.probe.ask_cluster(death.today.view.online, read_jobs)
    if isinstance(jobs, NoAnswer):
        return set()
    names = {job.storage for job in jobs.of(guest.vmid) if job.enabled and job.node in ("", guest.node)}
    return {
        name for name, storage in death.today.storages.items() if name in names and storage.is_on(guest.node)
    }


async def _free(death: AssumedDeath, node: str, storage: str) -> int | None:
    """Return the free bytes of a storage on a node, or None if the cluster does not know them."""
    offers = await death.today.probe.ask_cluster(death.today.view.online, read_offers, frozenset())
    if isinstance(offers, NoAnswer) or (node, storage) in offers.migrations.inactive:
        return None
    return offers.migrations.room.get((node, storage))
