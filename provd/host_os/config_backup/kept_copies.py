"""Lists and deletes the copies that do not rotate: archives, and configuration backups of removed hosts."""

from functools import partial

from attrs import frozen

from provd.domain.activity import Event, NewActivity
from provd.domain.cluster.config_backup import Archive, FileOwner
from provd.domain.errors import Conflict, NotFound
from provd.domain.hosts import Host
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.archives import Archives
from provd.host_os.config_backup.browse.browsing import from_label, label_of, name_of
from provd.host_os.config_backup.browse.reading import Saved
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.store import operations
from provd.store.host_changes import AppState
from provd.store.host_os import config_backup, removed_hosts


@frozen(eq=False)
class KeptCopies:
    """The archives of all hosts, and the configuration backups of removed hosts."""

    _app_state: AppState
    _backup_files: ConfigBackupFiles
    _archives: Archives

    def archives(self) -> list[tuple[Archive, FileOwner | None]]:
        """Return all archives with their hosts, as `Archives.with_owners` does."""
        return self._archives.with_owners(self._app_state.store)

    def config_backups(self) -> list[tuple[Saved, FileOwner | None]]:
        """Return the configuration backups of all removed hosts, each with its host."""
        read = self._app_state.store.read
        return [
            (backup, removed)
            for removed in read(removed_hosts.everyone)
            for backup in read(partial(config_backup.of_removed_host, host_id=removed.id))
        ]

    async def delete(self, name: str, by: str) -> None:
        """Delete the copy with a name such as `archive-3`, and free its space.

        Raises `NotFound`, `StoreError`, and `Conflict` while an operation of its host runs.
        """
        saved, owner = self._find(name)
        store = self._app_state.store
        host = owner if isinstance(owner, Host) else None
        if host is not None and (busy := store.read(partial(operations.busy, host=host))):
            raise Conflict(busy)
        if isinstance(saved, Archive):
            await self._archives.delete(saved)
        else:
            await store.write(partial(config_backup.remove_detached, config_backup_id=saved.id))
            await self._backup_files.sweep()
        deleted = NewActivity(
            event=Event.ARCHIVE_DELETED,
            message=f"{label_of(saved)} of {owner.hostname if owner else 'an unknown host'} deleted by {by}",
            host_id=host.id if host else None,
        )
        await self._app_state.change(lambda change: change.note(deleted))

    def _find(self, name: str) -> tuple[Saved, FileOwner | None]:
        """Return the copy with this name, and its host. Raises `NotFound`."""
        for saved, owner in self.archives() if name.startswith("archive") else self.config_backups():
            if name_of(saved) == from_label(name):
                return saved, owner
        raise NotFound(
            f"{one_line(name)} is no archive, and no configuration backup of a removed host. "
            "`provd host files` lists them"
        )
