"""Notices a database that is older than it should be: a restored copy, a snapshot, a replica.

Such a database may list a host as waiting for its installation, although it is in production again. So provd
notes its latest activity row in a file in memory, outside the state directory. No copy of the state directory
has this file, and a restart of the machine deletes it. At the next start, the database is trusted only if the
file exists, is a few minutes old at most, and names a row of the database.

A container also restarts when it moves to another node, or when HA recovers it there. So in a container,
provd also notes in the state directory each minute that it runs, and at the end that it stopped. A container
has the clock of its node, so provd can tell how old this note is. Other machines may start with a wrong one.
"""

import json
import logging
import os
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

import trio
from attrs import frozen

from provd.domain.disks.file_systems import mount_of
from provd.domain.hosts import CLOCK_TOLERANCE
from provd.domain.lifecycle import ALL_STATES, ANSWERED, State
from provd.domain.operations import Kind
from provd.domain.text.wording import duration
from provd.store import activity, operations
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, timestamp
from provd.system import clock
from provd.system.clock import boot_seconds
from provd.system.files import sync_path
from provd.system.small_files import exists

log = logging.getLogger("provd.store")

LONGEST_DOWNTIME = 300.0
"""The seconds of downtime after which provd does not continue without an operator."""
FASTEST_FAILOVER = 100.0
"""The seconds before which no replica of a failed node's guest starts. HA waits longer, and an owner has to
notice the failure and switch the node off."""
SAVE_SECONDS = 10.0
NOTE_SECONDS = 60.0

CONTAINER = Path("/run/systemd/container")
"""systemd writes the kind of a container, for example `lxc`, to this file."""

MOUNTS = Path("/proc/self/mounts")
_ERASING = (Kind.REBUILD, Kind.REPLACE, Kind.DECOMMISSION, Kind.WIPE)

SHARED_MEMORY = Path("/dev/shm")  # noqa: S108  # `runtime_dir` checks who owns the directory in it


def runtime_dir(environ: Mapping[str, str]) -> Path:
    """Return a directory in memory: systemd's RuntimeDirectory=, or else one for this user in /dev/shm."""
    if given := environ.get("RUNTIME_DIRECTORY"):
        return Path(given.partition(":")[0])
    return SHARED_MEMORY / f"provd-{os.geteuid()}"


@frozen
class StateDoubt:
    """Why the database may be out of date."""

    reason: str
    paused: frozenset[State] = ALL_STATES
    """Operations on hosts in these states wait for an operator."""


class RunMarker:
    """The files with which the next start can tell whether the database is current."""

    def __init__(self, directory: Path, store: Store) -> None:
        name = sha256(bytes(store.path.resolve())).hexdigest()[:16]
        self._path = directory / f"{name}.json"
        self._note = store.path.with_name("last-run.json")
        self._store = store
        self._last: Mapping[str, object] = {}
        self._trouble = False

    def doubt(self) -> StateDoubt | None:
        """Return why the database may be out of date, or None if provd used this one minutes ago."""
        try:
            if self._path.parent.stat().st_uid != os.geteuid():
                raise PermissionError(f"{self._path.parent} belongs to another user")
            last = json.loads(self._path.read_text())
            absent = boot_seconds() - last["boot_seconds"]
            row = last["row"]
            at = last["at"]
            if absent < 0:
                raise ValueError("it is from before the last restart of this machine")
        except (OSError, ValueError, LookupError, TypeError) as exc:
            if not isinstance(exc, FileNotFoundError):  # as at the first start
                log.info("no usable record of the last run: %s", exc)
            return self._doubt_after_restart()
        if absent > LONGEST_DOWNTIME:
            return StateDoubt(f"provd was not running for {duration(absent)}")
        if not self._has(row, at):
            return StateDoubt("the database is older than the one that provd used last")
        return None

    def _doubt_after_restart(self) -> StateDoubt | None:
        """Like `doubt`, without a marker in memory: read and delete the note in the state directory.

        Only a recent note in a container is trusted, and fully only after a clean shutdown.
        """
        try:
            last = json.loads(self._note.read_text())
            # From now on, a copy of the state directory has no note.
            self._note.unlink()
            sync_path(self._note.parent)
            absent = clock.time() - last["time"]
            stopped = last["stopped"]
            recent = -CLOCK_TOLERANCE.total_seconds() <= absent <= LONGEST_DOWNTIME
            if exists(CONTAINER) and recent and self._has(last["row"], last["at"]):
                if not stopped:  # It may be a replica that lacks the last minutes.
                    return StateDoubt(
                        "provd's container was restarted without a shutdown", ALL_STATES - ANSWERED
                    )
                if absent > FASTEST_FAILOVER and self._may_erase_from_replica():
                    return StateDoubt(
                        "provd's container may have started from a replica", ALL_STATES - ANSWERED
                    )
                return None
        except (OSError, ValueError, LookupError, TypeError) as exc:
            log.debug("no usable note of the last run: %s", exc)
        return StateDoubt("provd's machine was restarted, or the database was copied from elsewhere")

    def _may_erase_from_replica(self) -> bool:
        """Whether an operation that erases disks is active, and the database is on ZFS. Raises `OSError`.

        The migration of a replicated container leaves a replica with the note of a clean shutdown.
        """
        erases = any(operation.kind in _ERASING for operation in self._store.read(operations.active))
        return erases and mount_of(self._note.resolve(), MOUNTS.read_text(errors="replace"))[2] == "zfs"

    def _has(self, row: int, at: str) -> bool:
        """Whether the activity log has the row with this id and time. True for the id 0 of an empty log."""
        newest = self._store.read(lambda db: activity.after(db, row - 1, 1))
        return not row or [(line.id, timestamp(line.at)) for line in newest] == [(row, at)]

    def save(self) -> None:
        """Write the id and time of the latest activity row to the marker file in memory."""
        newest = self._store.read(lambda db: activity.latest(db, 1))
        row, at = (newest[0].id, timestamp(newest[0].at)) if newest else (0, "")
        self._last = {"row": row, "at": at}
        self._write(self._path, {**self._last, "boot_seconds": boot_seconds()})

    def _write_note(self, *, stopped: bool = False) -> None:
        """In a container, write the last saved marker and the time to the state directory."""
        if exists(CONTAINER):
            self._write(self._note, {**self._last, "time": clock.time(), "stopped": stopped})

    def _write(self, path: Path, content: Mapping[str, object]) -> None:
        """Replace a JSON file atomically. If that fails, log it once and delete the outdated file."""
        new = path.with_suffix(".new")
        try:
            path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
            new.write_text(json.dumps(content))
            new.replace(path)
            self._trouble = False
        except OSError as exc:
            if not self._trouble:
                log.warning("cannot write %s, so the next start pauses all running operations: %s", new, exc)
            self._trouble = True
            with suppress(OSError):
                path.unlink()

    async def serve(self, change_signal: ChangeSignal, on_doubt: Callable[[str], Awaitable[None]]) -> None:
        """Save the marker after each change, until cancelled.

        Calls `on_doubt` if the clock jumps, as after the rollback of a running VM.
        """
        offset = clock.time() - boot_seconds()
        next_note = boot_seconds()
        try:
            while True:
                changed = change_signal.next()
                self.save()
                if boot_seconds() >= next_note:
                    self._write_note()
                    next_note = boot_seconds() + NOTE_SECONDS
                with trio.move_on_after(SAVE_SECONDS):
                    await changed.wait()
                before = offset
                offset = clock.time() - boot_seconds()
                if abs(offset - before) > CLOCK_TOLERANCE.total_seconds():
                    await on_doubt(f"the clock of provd's machine jumped by {duration(abs(offset - before))}")
        except trio.Cancelled:
            self._write_note(stopped=True)
            raise
