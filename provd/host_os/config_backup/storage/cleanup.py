"""Deletes the saved files that are no longer needed, and checks the others for damage."""

from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta

from attrs import field, frozen

from provd.domain.background_jobs import BackgroundJob, Record
from provd.host_os.config_backup.archives import Archives
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.store import operations
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db, now
from provd.system.small_files import exists

CLEAN = BackgroundJob(
    name="saved_files",
    done="deleted the saved files that it no longer needs",
    every=timedelta(hours=1),
    retry=timedelta(minutes=1),
    deadline=timedelta(hours=1),
    overdue_after=timedelta(days=1),
)
VERIFY = BackgroundJob(
    name="verification",
    done="checked its configuration backups for damage",
    every=timedelta(days=1),
    deadline=timedelta(hours=1),
    overdue_after=timedelta(days=2),
)
PAUSE_SECONDS = 1.0
"""The pause after a change, so that many changes cost one query."""


@frozen(eq=False)
class SavedFilesCleanup:
    """The background jobs that clean up configuration backups and archives, and verify the backups."""

    backup_files: ConfigBackupFiles
    archives: Archives
    clock_doubt: Callable[[], Awaitable[str]]
    """Returns why provd's clock may be wrong, or an empty text."""
    _seen: set[int] = field(init=False, factory=set)

    @property
    def scheduled_jobs(self) -> list[ScheduledJob]:
        return [
            ScheduledJob(
                CLEAN, self._clean, is_wanted=self._is_cleanup_due, pause=PAUSE_SECONDS, at_start=True
            ),
            # Nothing else reads the backups of a dead node before they are needed.
            ScheduledJob(VERIFY, lambda _: self.backup_files.verify(), at_start=True),
        ]

    async def _clean(self, _: str) -> None:
        """Delete the content that no configuration backup uses, and the archives due for deletion."""
        store = self.backup_files.store
        self._seen.clear()
        self._seen.update(store.read(_active_operations))
        await self.backup_files.sweep()
        if exists(self.archives.path):
            await self.archives.clean(store, await confirmed_time(self.clock_doubt))

    def _is_cleanup_due(self, _subject: str, _record: Record) -> bool:
        """Whether an operation has ended since the last clean-up."""
        present = self.backup_files.store.read(_active_operations)
        self._seen.update(present)
        return self._seen != present


async def confirmed_time(clock_doubt: Callable[[], Awaitable[str]]) -> datetime | None:
    """Return the current time for deciding what has expired, or None if provd's clock is in doubt.

    The clock can be set during the check, so this is the earlier of the times before and after it.
    """
    before = now()
    return None if await clock_doubt() else min(before, now())


def _active_operations(db: Db) -> set[int]:
    """Return the IDs of the active operations. When one ends, it may leave content that nothing uses."""
    return {operation.id for operation in operations.active(db)}
