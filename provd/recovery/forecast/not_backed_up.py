"""Finds the data of a guest that is not among its disks, or that its backup leaves out of them."""

import re
from collections.abc import Sequence

from attrs import evolve

from provd.domain.guests.recovery_options import Replica
from provd.domain.recovery.forecast.expendable import EXCLUDE_PATH
from provd.domain.recovery.forecast.result import Cause, Failure, Origin, Reason, VolumeForecast
from provd.proxmox.read.backup_jobs import read_jobs
from provd.proxmox.read.guest_config import holds_data, is_runtime_path
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import NoAnswer
from provd.recovery.forecast.after_failure import Aftermath, Left
from provd.recovery.forecast.devices import Holder, NodeDevices, passed_through, read_devices, volumes_at

_HARMLESS = re.compile(
    r"(?i)(^|/)(\.?caches?|te?mp|logs?|lost\+found|__pycache__|node_modules|transcodes?)(/|[?*]*$)"
    r"|^/(proc|sys|dev|run|var/(run|lock|lib/apt/lists))(/|$)|\.(log|tmp|pid|sock)[.?*]*$"
)
_OF_THE_SYSTEM = re.compile(
    r"/(dev/(shm|dri|serial|bus|net)|tmp|proc|sys|(usr/)?lib/modules|etc/(localtime|timezone))(/|$)"
)


def has_no_data(path: str) -> bool:
    """For a path of the node: each system has it, or its files do not outlast a reboot."""
    return is_runtime_path(path) or _OF_THE_SYSTEM.match(path) is not None


async def unused(moment: Aftermath, guest: StoredGuest, replica: Replica | None) -> list[VolumeForecast]:
    """No backup has a disk that is not attached, but replication copies it."""
    found = []
    for one in (it for it in guest.config.volumes() if it.key.startswith("unused")):
        left = await moment.left_of(one.name, guest.node)
        if left.origin is Origin.NOTHING and replica is not None:
            left = await moment.in_replica(one, replica.node)
        found.append(left.as_volume(one.key, one.name))
    return found


async def unsaved(moment: Aftermath, guest: StoredGuest) -> list[VolumeForecast]:
    """No backup and no replica has these."""
    config = guest.config
    groups = tuple(f"/dev/{one.vgname}/" for one in moment.storages.values() if one.vgname)
    paths = [one for one in config.paths() if not (one.is_common or one.is_mapped or has_no_data(one.path))]
    places = [(one.key, one.path) for one in paths if holds_data(one.path) or one.path.startswith(groups)]
    mapped, devices = [one for one in config.paths() if one.is_mapped], passed_through(config)
    found: list[VolumeForecast] = []
    if mapped or devices:
        equipment = await _devices(moment, guest)
        if isinstance(equipment, NoAnswer):
            keys = [*(one.key for one in mapped), *devices]
            found = [_unread(key, f"the devices and mappings of {guest.node}") for key in keys]
        else:
            places += [
                (one.key, path)
                for one in mapped
                for path in equipment.mappings.get(one.path, ())
                if not has_no_data(path)
            ]
            found = [
                _in_device(moment, guest, holder).as_volume(key, f"{holder} {address}")
                for key in devices
                for holder, address in equipment.holders(config, key)
            ]
    return [(await moment.left_of(name, guest.node)).as_volume(key, name) for key, name in places] + found


async def left_out(
    moment: Aftermath, guest: StoredGuest, backup: str, volumes: Sequence[VolumeForecast]
) -> list[VolumeForecast]:
    """A backup does not record its exclusions, so those of today count."""
    if guest.kind != "lxc" or not backup:
        return []
    equipment = await _devices(moment, guest)
    jobs = await moment.probe.ask(moment.death.today.view.online, read_jobs)
    if isinstance(equipment, NoAnswer):
        return [_unread(EXCLUDE_PATH, f"/etc/vzdump.conf of {guest.node}")]
    if isinstance(jobs, NoAnswer):
        return [_unread(EXCLUDE_PATH, "the backup jobs")]
    storage = backup.partition(":")[0]
    makers = [one for one in jobs.of(guest.vmid) if one.storage in ("", storage)]
    makers = [one for one in makers if one.enabled and one.node in ("", guest.node)] or makers
    patterns = {path: one.id for one in makers for path in one.exclude_path}
    restored = {one.key for one in volumes if one.origin is Origin.BACKUP}
    return [
        evolve(Left(Origin.NOTHING).as_volume(EXCLUDE_PATH, path), cause=Cause(Reason.PATHS, job, storage))
        for path, job in (patterns | dict.fromkeys(equipment.excluded, "")).items()
        if path and not _HARMLESS.search(path) and restored & volumes_at(guest, path)
    ]


def _in_device(moment: Aftermath, guest: StoredGuest, holder: Holder) -> Left:
    """A node does not run from a device that it has given to a guest."""
    if guest.node != moment.node:
        return Left(Origin.SHARED)
    if moment.failure is Failure.SYSTEM_DISK:
        return Left(Origin.DATA_DISK)
    return Left(Origin.UNKNOWN if holder is Holder.USB_CONTROLLER else Origin.NOTHING)


async def _devices(moment: Aftermath, guest: StoredGuest) -> NodeDevices | NoAnswer:
    return await moment.probe.ask([guest.node], read_devices, guest.node)


def _unread(key: str, what: str) -> VolumeForecast:
    return VolumeForecast(key=key, name="not read", origin=Origin.UNKNOWN, cause=Cause(Reason.UNSEEN, what))
