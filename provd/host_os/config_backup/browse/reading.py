"""Lists and downloads the saved files of a host. They contain secrets, and their names are untrusted."""

from collections.abc import Callable, Iterator
from itertools import chain, islice

import trio
from attrs import frozen

from provd.domain.cluster.config_backup import Archive, ConfigBackup, FileOwner, RemovedHost
from provd.domain.errors import ContentDamaged, NotFound
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.archives import Archives
from provd.host_os.config_backup.storage.stored_files import ConfigBackupFiles
from provd.host_os.config_backup.storage.tar import Entry, as_tar, buffered, gzipped, is_below
from provd.store.host_os import config_backup

Saved = Archive | ConfigBackup

BATCH = 1000


@frozen
class Threaded[T]:
    """Adapts a blocking iterator to `async for`: it takes each item in a worker thread.

    It needs no closing.
    """

    _items: Iterator[T]

    def __aiter__(self) -> Threaded[T]:
        return self

    async def __anext__(self) -> T:
        item = await trio.to_thread.run_sync(next, self._items, None)
        if item is None:
            raise StopAsyncIteration
        return item


@frozen(eq=False)
class SavedFiles:
    """Read access to the files in the configuration backups and archives of hosts.

    Paths have no slash at either end. The folder `""` is everything. A configuration backup has the output of
    programs in the folder `provd`. A folder does not always have an entry.

    All methods and streams raise `StoreError`: `ContentDamaged` and `OtherSealingKey` say why.
    """

    _backup_files: ConfigBackupFiles
    _archives: Archives

    def config_backups(self, host: FileOwner) -> list[ConfigBackup]:
        """Return the configuration backups of a host, newest first."""
        select = config_backup.of_removed_host if isinstance(host, RemovedHost) else config_backup.history
        return self._backup_files.store.read(lambda db: select(db, host.id))

    def archives(self, host: FileOwner) -> list[Archive]:
        """Return the archives of a host, newest first. Their IDs are separate from those of backups."""
        owned = self._archives.with_owners(self._backup_files.store)
        return [archive for archive, owner in owned if owner is not None and owner.id == host.id]

    def entries(
        self, saved: Saved, folder: str = "", seen: set[bytes] | None = None
    ) -> Threaded[list[tuple[str, Entry]]]:
        """Stream the paths and entries of a folder and all below it, in batches and without content.

        An archive can have a million. See `trees.read` for `seen`.
        """
        return Threaded(_batches(self._below(saved, folder, seen)))

    def named(self, saved: Saved, is_wanted: Callable[[str], bool], seen: set[bytes]) -> Threaded[str]:
        """Stream the paths whose last part `is_wanted` accepts."""
        return Threaded(
            path for path, _ in self._below(saved, "", seen) if is_wanted(path.rpartition("/")[2])
        )

    async def entry(self, saved: Saved, path: str) -> Entry:
        """Return the entry with exactly this path in an archive or configuration backup.

        Raises `NotFound`.
        """
        found = (entry for name, entry in self._below(saved, path) if name == path)
        return await _first(found, path)

    def content(self, entry: Entry) -> Threaded[bytes]:
        """Stream the content of a file in pieces."""
        return Threaded(entry.pieces())

    async def tar(self, saved: Saved, folder: str = "", *, gzip: bool = False) -> Threaded[bytes]:
        """Stream a folder as a tar file with full paths, optionally gzipped.

        Raises `NotFound` if it has nothing.
        """
        entries = self._below(saved, folder)
        plain = as_tar(chain([await _first(entries, folder)], entries))
        return Threaded(buffered(gzipped(plain) if gzip else plain))

    async def verify(self, saved: Saved, folder: str = "") -> None:
        """Read all content below a folder, and raise `ContentDamaged` with the path of a damaged file.

        Call it before a download, so that damage is an error and does not break the download off.
        """

        def read() -> None:
            for path, entry in self._below(saved, folder):
                try:
                    for _ in entry.pieces():
                        trio.from_thread.check_cancelled()
                except ContentDamaged as exc:
                    raise ContentDamaged(f"{exc}, in /{one_line(path)}") from exc

        await trio.to_thread.run_sync(read)

    def _below(
        self, saved: Saved, folder: str, seen: set[bytes] | None = None
    ) -> Iterator[tuple[str, Entry]]:
        """Yield the path and entry of a folder and all below it. Blocks: iterate in a worker thread."""
        found = (
            self._archives.entries(saved, seen)
            if isinstance(saved, Archive)
            else self._backup_files.entries(saved, seen)
        )
        for path, entry in found:
            trio.from_thread.check_cancelled()
            if not folder or is_below(path, folder):
                yield path, entry


async def _first[T](items: Iterator[T], path: str) -> T:
    """Return the first item, taken in a worker thread. Raises `NotFound` for `path` if there is none."""
    async for item in Threaded(items):
        return item
    raise NotFound(f"/{one_line(path)} is not among the saved files")


def _batches[T](items: Iterator[T]) -> Iterator[list[T]]:
    while batch := list(islice(items, BATCH)):
        yield batch
