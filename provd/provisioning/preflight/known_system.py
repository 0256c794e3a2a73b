"""Decides from provd's records what a rebuild finds on a host that provd cannot read.

The system of an unfinished installation is no data of the owner. That holds only for the disks which it has
taken, so a repetition takes exactly those again.
"""

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from attrs import evolve, frozen

from provd.baremetal.installer.log import parse_log
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.recognition import stable_name
from provd.domain.disks.resolution import UnclearDisk, resolve
from provd.domain.disks.selection import DiskSelection
from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.store import operations
from provd.store.baremetal import disk_selections, installed_systems, installer_logs
from provd.store.database import Db

UNUSED_FOR = timedelta(days=1)
"""How long a system that was installed, but not set up, counts as unused."""


@frozen(kw_only=True)
class Repetition:
    """The disks of an unfinished installation, for the rebuild that repeats it."""

    names: tuple[str, ...]
    disks: tuple[Disk, ...] | None = None
    """All disks that it has seen, with its own as the system disks. None: it has seen none."""
    is_recent: bool = True
    """False: there was time to install another system on them by hand."""


@frozen(kw_only=True)
class KnownSystem:
    """What a host has according to provd's records. The default is a new machine."""

    may_have_been_used: bool = False
    repetition: Repetition | None = None

    @property
    def is_unused(self) -> bool:
        """Whether the disks to erase have only a system that provd has just failed to set up."""
        return self.repetition is not None and self.repetition.is_recent


NEW = KnownSystem()
USED = KnownSystem(may_have_been_used=True)


def known_system(
    db: Db, host: Host, at: datetime, configured: Sequence[str] = (), requested: Sequence[str] = ()
) -> KnownSystem:
    """Return what a rebuild finds at the time `at` on the `requested` disks, or else the `configured`."""
    if host.state is State.READY:
        return USED
    installation = installed_systems.last_installation(db, host)
    if installation is None:
        is_new = host.state is State.REGISTERED or operations.has_only_failed_installations(db, host.id)
        has_system = not is_new or installed_systems.was_node(db, host)
        return USED if has_system and not installed_systems.is_erased(db, host, None, ()) else NEW
    selection = disk_selections.find(db, installation.operation_id)
    was_set_up = installed_systems.was_set_up(db, host, installation)
    is_first = operations.get(db, installation.operation_id).is_first_installation
    # Otherwise an earlier system may be on another disk.
    system_disks = selection.erased if selection is not None and (was_set_up or is_first) else ()
    if installed_systems.is_erased(db, host, installation, system_disks):
        return NEW
    log = parse_log(installer_logs.of(db, installation.operation_id))
    is_recent = installation.started_at >= at - UNUSED_FOR
    # An installer without an error may have finished, also after a cancellation.
    if was_set_up or selection is None or not (is_recent or log.error):
        return USED
    if (is_recent or log.percent) and _is_repeated(selection, configured, requested):
        return KnownSystem(repetition=_repetition(selection, is_recent=is_recent))
    return NEW if is_first else USED


def _is_repeated(earlier: DiskSelection, configured: Sequence[str], requested: Sequence[str]) -> bool:
    """Whether the owner has named no other disks since the `earlier` installation."""
    if not requested and tuple(configured) == (earlier.configured or earlier.names):
        return True
    names = tuple(requested or configured)
    if not earlier.erased:
        return names == earlier.names
    with suppress(UnclearDisk):
        found = resolve(names, [evolve(disk, system=False) for disk in earlier.latest.disks])
        return {disk.device for disk in found} == {disk.device for disk in earlier.erased}
    return False


def _repetition(earlier: DiskSelection, *, is_recent: bool) -> Repetition:
    if not (taken := earlier.erased):
        return Repetition(names=earlier.names, is_recent=is_recent)
    seen = earlier.latest.disks
    return Repetition(
        names=tuple(stable_name(disk, seen) or disk.device for disk in taken),
        disks=tuple(
            evolve(disk, system=True, contents=None, root_pool=())
            if disk in taken
            else evolve(disk, system=False)
            for disk in seen
        ),
        is_recent=is_recent,
    )
