"""What provd's records say about the disks of a host whose system it cannot read.

A record only blocks a rebuild, or tells the live system's look what to recognize. It never stands in for it.
"""

from contextlib import suppress
from datetime import timedelta
from itertools import starmap

from attrs import Factory, evolve, frozen

from provd.baremetal.installer.log import InstallerLog, parse_log
from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.old_system import OldSystem
from provd.domain.disks.clearance import Clearance
from provd.domain.disks.names import stable_names
from provd.domain.disks.recognition import is_called
from provd.domain.disks.resolution import UnclearDisk, resolve
from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import Host, Mac
from provd.domain.lifecycle import State
from provd.store import operations
from provd.store.baremetal import disk_selections, installed_systems, installer_logs
from provd.store.baremetal.installed_systems import Installation
from provd.store.cluster import way_back
from provd.store.database import Db, now

UNREAD_FOR = timedelta(days=1)
"""Without the live system: how long a system that was installed, but not set up, counts as unused."""


@frozen(kw_only=True)
class KnownSystem:
    """What the disks to erase have according to provd's records. The default is a new machine."""

    may_have_been_used: bool = False
    is_unfinished: bool = False
    """The last installation has taken them, and its system was never set up."""
    disks: tuple[Disk, ...] | None = None
    """All disks as that installation has seen them, with its own as the system disks."""
    clearance: Clearance = Factory(Clearance)
    """By what the live system can recognize them."""


NEW = KnownSystem()
USED = KnownSystem(may_have_been_used=True)


def known_system(db: Db, host: Host, names: tuple[str, ...], *, is_read: bool) -> KnownSystem:
    """Return what a rebuild finds on the disks with these names. `is_read`: it boots the live system."""
    known = _of_history(db, host, names, is_read=is_read)
    knows_system = not known.is_unfinished and _is_of_another_host(db, host, names)
    clearance = evolve(known.clearance, saved=_disabled_volumes(db, host), knows_system=knows_system)
    return evolve(known, clearance=clearance)


def _is_of_another_host(db: Db, host: Host, names: tuple[str, ...]) -> bool:
    """Whether a removed host has had its system on this machine, or any host on one of the named disks."""
    serials = stable_names(names)

    def is_here(mac: Mac, disks: list[Disk]) -> bool:
        if mac == host.mac:
            return not installed_systems.is_erased(db, host, None, disks)
        return any(is_called(disk, serial) for disk in disks for serial in serials)

    return any(starmap(is_here, installed_systems.of_other_hosts(db, host)))


def _of_history(db: Db, host: Host, names: tuple[str, ...], *, is_read: bool) -> KnownSystem:
    """Return what the host's installations and erasures have left on the disks with these names."""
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
    others = [] if was_set_up else [one for one in earlier if not _log_of(db, one).left_no_system]
    disks = [disk for one in (*others, last) for disk in _disks_of(db, one)]
    if installed_systems.is_erased(db, host, last, disks, has_no_others=was_set_up or is_first):
        return NEW
    if was_set_up or selection is None:
        return USED
    log = _log_of(db, last)
    is_settled = is_read or last.started_at >= now() - UNREAD_FOR
    if is_settled and (repeated := _repeated(selection, names)) is not None:
        return evolve(repeated, clearance=_of_attempt(selection, log))
    return NEW if is_first and not others and (is_settled or log.left_no_system) else USED


def _disks_of(db: Db, installation: Installation) -> tuple[Disk, ...]:
    selection = disk_selections.find(db, installation.operation_id)
    return selection.erased if selection is not None else ()


def _log_of(db: Db, installation: Installation) -> InstallerLog:
    return parse_log(installer_logs.of(db, installation.operation_id))


def _repeated(earlier: DiskSelection, names: tuple[str, ...]) -> KnownSystem | None:
    """Return the unfinished system of the `earlier` installation if `names` mean none but its disks."""
    taken = {disk.device for disk in earlier.erased}
    if not taken or earlier.boots_original:  # Its names alone have selected the disks.
        return KnownSystem(is_unfinished=True) if names == earlier.names else None
    others = [evolve(disk, system=False) for disk in earlier.latest.disks]
    disks = tuple(
        evolve(disk.without_contents(), system=True) if disk.device in taken else disk for disk in others
    )
    with suppress(UnclearDisk):
        # A kernel name prefers the system disk, but not if the owner has changed it since.
        found = resolve(names, disks if names == earlier.names else others)
        if taken.issuperset(disk.device for disk in found):
            return KnownSystem(is_unfinished=True, disks=disks)
    return None


def _of_attempt(selection: DiskSelection, log: InstallerLog) -> Clearance:
    """Return what an installer has written: the partition tables that the live system had not seen before it.

    Unless its log proves otherwise, it may have finished, even if it was cancelled.
    """
    if selection.seen is None or any(disk.contents is None for disk in selection.erased):
        return Clearance()
    before = {disk.table for disk in selection.seen.disks}
    tables = tuple(table for table in log.tables if table not in before)
    return Clearance(own_tables=tables, own_has_no_guests=log.left_no_system)


def _disabled_volumes(db: Db, host: Host) -> tuple[str, ...]:
    """Return the UUIDs of a system that an earlier rebuild has disabled, unless it has run since."""
    record = way_back.of(db, host.id)
    if record is None or record.state is not OldSystem.DISABLED:
        return ()
    selection = disk_selections.find(db, record.operation_id)
    return selection.clearance.saved if selection is not None and selection.clearance is not None else ()
