"""Finds the data of a guest that is not among its disks, or that its backup leaves out of them."""

import re
from collections.abc import Sequence

from attrs import evolve

from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Replica
from provd.domain.recovery.forecast.expendable import EXCLUDE_PATH
from provd.domain.recovery.forecast.result import Cause, Failure, GapReason, Origin, VolumeForecast
from provd.proxmox.read.backup_jobs import read_jobs
from provd.proxmox.read.guest_config import holds_data, is_runtime_path
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.forecast.after_failure import RemainingData, SimulatedRecoveryReader
from provd.recovery.forecast.devices import DiskCarrier, NodeDevices, passed_through, read_devices, volumes_at

_HARMLESS = re.compile(
    r"(?i)(^|/)(\.?caches?|te?mp|logs?|lost\+found|__pycache__|node_modules|transcodes?)(/|[?*]*$)"
    r"|^/(proc|sys|dev|run|var/(run|lock|lib/apt/lists))(/|$)|\.(log|tmp|pid|sock)[.?*]*$"
)
_OF_THE_SYSTEM = re.compile(
    r"/(dev/(shm|dri|serial|bus|net)|tmp|proc|sys|(usr/)?lib/modules|etc/(localtime|timezone))(/|$)"
)


def has_no_data(path: str) -> bool:
    """Whether a path of the node holds no data to save: every system has it, or a reboot clears it."""
    return is_runtime_path(path) or _OF_THE_SYSTEM.match(path) is not None


async def unused_disks(
    moment: SimulatedRecoveryReader, guest: StoredGuest, replica: Replica | None
) -> list[VolumeForecast]:
    """Return the forecast for each of the guest's detached (`unusedN`) disks.

    No backup has such a disk, but replication copies it.
    """
    found = []
    for disk in (volume for volume in guest.config.volumes() if volume.key.startswith("unused")):
        left = await moment.remaining_data(disk.name, guest.node)
        if left.origin is Origin.NOTHING and replica is not None:
            left = await moment.in_replica(disk, replica.node)
        found.append(left.as_volume(disk.key, disk.name))
    return found


async def unsaved(moment: SimulatedRecoveryReader, guest: StoredGuest) -> list[VolumeForecast]:
    """Return the forecast for data in the guest's host paths, mappings and passed-through devices.

    No backup and no replica has these.
    """
    config = guest.config
    groups = tuple(f"/dev/{storage.vgname}/" for storage in moment.storages.values() if storage.vgname)
    paths = [
        path for path in config.paths() if not (path.is_common or path.is_mapped or has_no_data(path.path))
    ]
    places = [
        (path.key, path.path) for path in paths if holds_data(path.path) or path.path.startswith(groups)
    ]
    mapped = [path for path in config.paths() if path.is_mapped]
    devices = passed_through(config)
    found: list[VolumeForecast] = []
    if mapped or devices:
        node_devices = await _devices(moment, guest)
        if isinstance(node_devices, NoAnswer):
            keys = [*(mapping.key for mapping in mapped), *devices]
            found = [_unread(key, f"the devices and mappings of {guest.node}") for key in keys]
        else:
            places += [
                (mapping.key, path)
                for mapping in mapped
                for path in node_devices.mappings.get(mapping.path, ())
                if not has_no_data(path)
            ]
            found = [
                _in_device(moment, guest, holder).as_volume(key, f"{holder} {address}")
                for key in devices
                for holder, address in node_devices.holders(config, key)
            ]
    return [
        (await moment.remaining_data(name, guest.node)).as_volume(key, name) for key, name in places
    ] + found


async def excluded_paths(
    moment: SimulatedRecoveryReader, guest: StoredGuest, backup: str, volumes: Sequence[VolumeForecast]
) -> list[VolumeForecast]:
    """Return a lost entry for each path that `exclude-path` keeps out of a container's restored volumes.

    Caches, logs and the like are ignored. A backup does not record its exclusions, so the current ones count.
    If they cannot be read, the only entry says so.
    """
    if guest.kind != "lxc" or not backup:
        return []
    node_devices = await _devices(moment, guest)
    jobs = await moment.probe.ask_cluster(moment.death.today.view.online, read_jobs)
    if isinstance(node_devices, NoAnswer):
        return [_unread(EXCLUDE_PATH, f"/etc/vzdump.conf of {guest.node}")]
    if isinstance(jobs, NoAnswer):
        return [_unread(EXCLUDE_PATH, "the backup jobs")]
    storage = backup.partition(":")[0]
    makers = [job for job in jobs.of(guest.vmid) if job.storage in ("", storage)]
    makers = [job for job in makers if job.enabled and job.node in ("", guest.node)] or makers
    patterns = {path: job.id for job in makers for path in job.exclude_path}
    restored = {volume.key for volume in volumes if volume.origin is Origin.BACKUP}
    return [
        evolve(
            RemainingData(Origin.NOTHING).as_volume(EXCLUDE_PATH, path),
            cause=Cause(GapReason.PATHS, job, storage),
        )
        for path, job in (patterns | dict.fromkeys(node_devices.excluded, "")).items()
        if path and not _HARMLESS.search(path) and restored & volumes_at(guest, path)
    ]


def _in_device(moment: SimulatedRecoveryReader, guest: StoredGuest, holder: DiskCarrier) -> RemainingData:
    """Return what the failure would leave of the data on a device that is passed through to the guest.

    A node does not boot from such a device, so it survives the loss of the system disk.
    """
    if guest.node != moment.node:
        return RemainingData(Origin.SHARED)
    if moment.failure is Failure.SYSTEM_DISK:
        return RemainingData(Origin.DATA_DISK)
    return RemainingData(Origin.UNKNOWN if holder is DiskCarrier.USB_CONTROLLER else Origin.NOTHING)


async def _devices(moment: SimulatedRecoveryReader, guest: StoredGuest) -> NodeDevices | NoAnswer:
    """Query the guest's node for its devices, mappings and vzdump exclusions."""
    return await moment.probe.ask([guest.node], read_devices, guest.node)


def _unread(key: str, what: str) -> VolumeForecast:
    """Return a volume forecast of unknown origin, which says that `what` could not be read."""
    return VolumeForecast(
        key=key, name="not read", origin=Origin.UNKNOWN, cause=Cause(GapReason.UNSEEN, what)
    )
