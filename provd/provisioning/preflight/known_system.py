"""Decides from provd's records what a rebuild finds on a host that provd cannot read.

The system of an unfinished installation is no data of the owner. That holds only for the disks which it has
taken, and only until there was time to use it.
"""

from contextlib import suppress
from datetime import datetime, timedelta

from attrs import evolve, frozen

from provd.baremetal.installer.log import parse_log
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.resolution import UnclearDisk, resolve
from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.store import operations
from provd.store.baremetal import disk_selections, installed_systems, installer_logs
from provd.store.baremetal.installed_systems import Installation
from provd.store.database import Db

UNUSED_FOR = timedelta(days=1)
"""How long a system that was installed, but not set up, counts as unused."""


@frozen(kw_only=True)
class KnownSystem:
    """What the disks to erase have according to provd's records. The default is a new machine."""

    may_have_been_used: bool = False
    is_unused: bool = False
    """They have only a system that provd has just failed to set up."""
    disks: tuple[Disk, ...] | None = None
    """All disks as that installation has seen them, with its own as the system disks."""


NEW = KnownSystem()
USED = KnownSystem(may_have_been_used=True)


def known_system(db: Db, host: Host, at: datetime, names: tuple[str, ...]) -> KnownSystem:
    """Return what a rebuild finds at the time `at` on the disks with these names."""
    if host.state is State.READY:
        return USED
    if not (installations := installed_systems.installations(db, host)):
        is_new = host.state is State.REGISTERED or operations.has_only_failed_installations(db, host.id)
        has_system = not is_new or installed_systems.was_node(db, host)
        return USED if has_system and not installed_systems.is_erased(db, host, None, ()) else NEW
    *earlier, last = installations
    selection = disk_selections.find(db, last.operation_id)
    was_set_up = installed_systems.was_set_up(db, host, last)
    is_first = operations.get(db, last.operation_id).is_first_installation
    others = [] if was_set_up else [one for one in earlier if not _has_left_no_system(db, one)]
    disks = [disk for one in (*others, last) for disk in _disks_of(db, one)]
    if installed_systems.is_erased(db, host, last, disks, has_no_others=was_set_up or is_first):
        return NEW
    if was_set_up or selection is None:
        return USED
    is_recent = last.started_at >= at - UNUSED_FOR
    if is_recent and (repeated := _repeated(selection, names)) is not None:
        return repeated
    return NEW if is_first and not others and (is_recent or _has_left_no_system(db, last)) else USED


def _disks_of(db: Db, installation: Installation) -> tuple[Disk, ...]:
    selection = disk_selections.find(db, installation.operation_id)
    return selection.erased if selection is not None else ()


def _has_left_no_system(db: Db, installation: Installation) -> bool:
    """Whether the installer's log proves that. Otherwise it may have finished, even if cancelled."""
    return parse_log(installer_logs.of(db, installation.operation_id)).left_no_system


def _repeated(earlier: DiskSelection, names: tuple[str, ...]) -> KnownSystem | None:
    """Return the unused system of the `earlier` installation if `names` mean none but its disks."""
    taken = {disk.device for disk in earlier.erased}
    if not taken or earlier.boots_original:  # Its names alone have selected the disks.
        return KnownSystem(is_unused=True) if names == earlier.names else None
    others = [evolve(disk, system=False) for disk in earlier.latest.disks]
    disks = tuple(
        evolve(disk, system=True, contents=None, root_pool=()) if disk.device in taken else disk
        for disk in others
    )
    with suppress(UnclearDisk):
        # A kernel name prefers the system disk, but not if the owner has changed it since.
        found = resolve(names, disks if names == earlier.names else others)
        if taken.issuperset(disk.device for disk in found):
            return KnownSystem(is_unused=True, disks=disks)
    return None
