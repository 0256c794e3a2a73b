"""Stores the files of configuration backups in provd's database."""

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, suppress
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ContentDamaged, ProfileFailed, StoreError, StoreUnavailable
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.saved_system import SystemFiles, listing
from provd.host_os.config_backup.storage import trees
from provd.host_os.config_backup.storage.spool import CHUNK, IN_MEMORY
from provd.host_os.config_backup.storage.tar import Entry, in_order, unpack
from provd.store.database import Db, Store
from provd.store.host_os import config_backup, content
from provd.store.host_os.content import ChunkReader, Writer
from provd.system.keys import Seal


@frozen(eq=False)
class ConfigBackupFiles:
    """Stores, loads and verifies the encrypted files of configuration backups."""

    store: Store
    seal: Seal
    _writing: trio.Lock = field(init=False, factory=trio.Lock)

    @asynccontextmanager
    async def saving(self, system: SystemFiles) -> AsyncIterator[int]:
        """Store the files of a system, and yield the ID of their tree while holding the write lock.

        The block has to assign the tree to a configuration backup, or the files are deleted again.
        """
        entries = (
            (path, entry, trees.list_pieces(entry.pieces()) if path.startswith("provd/") else entry.pieces())
            for path, entry in in_order(system.entries)
        )
        async with self._writing:
            yield await trio.to_thread.run_sync(trees.write, Writer(self.store, self.seal), entries)

    def entries(self, backup: ConfigBackup, seen: set[bytes] | None = None) -> Iterator[tuple[str, Entry]]:
        """Yield the path and entry of everything in a configuration backup. See `trees.read` for `seen`.

        Blocks: iterate in a worker thread of Trio. Raises `StoreError` and `ProfileFailed`.
        """
        files = trio.from_thread.run_sync(self.store.read, lambda db: config_backup.files(db, backup.id))
        if isinstance(files, int):
            yield from trees.read(ChunkReader(self.store.path, self.seal), files, seen)
        else:
            yield from in_order(unpack(self.seal.open(*files)))

    async def open(self, backup: ConfigBackup) -> SystemFiles:
        """Load a configuration backup, verify all its content, and record any damage.

        Additions that are damaged are left out, and listed in `provd/damaged`. Backups share their content,
        so an older one would rarely have them. Raises `StoreError` and `ProfileFailed`.
        """
        try:
            system = await trio.to_thread.run_sync(self._load, backup)
        except ContentDamaged:
            with trio.CancelScope(shield=True):
                await self._note_damage(backup)
            raise
        if system.sizes("damaged"):
            await self._note_damage(backup)
        return system

    async def _note_damage(self, backup: ConfigBackup) -> None:
        """Mark a configuration backup as damaged, unless the database is unavailable."""
        if backup.tree is not None and not backup.damaged:
            with suppress(StoreUnavailable):
                await self.store.write(partial(content.set_damaged, tree=backup.tree, damaged=True))

    def _load(self, backup: ConfigBackup) -> SystemFiles:
        """Read and verify all files of a configuration backup, and keep the smallest ones in memory. Blocks.

        Raises `ContentDamaged` if a fact or an essential file is damaged. Other damaged files are left out,
        and listed in `provd/damaged`.
        """
        files = dict(self.entries(backup))
        room = IN_MEMORY
        damaged = {}
        for path, entry in sorted(files.items(), key=lambda item: item[1].size):
            try:
                if entry.size <= min(CHUNK, room):
                    files[path] = evolve(entry, content=entry.content)
                    room = room - entry.size
                    continue
                for _ in entry.pieces():
                    trio.from_thread.check_cancelled()
            except ContentDamaged:
                if path.startswith("provd/"):
                    raise
                damaged[path] = files.pop(path).size
        if not damaged:
            return SystemFiles(files)
        topics = paths.topics(system := SystemFiles({**files, "provd/damaged": listing(damaged)}))
        for path in damaged:
            if topics.get(path, paths.topic_of(path)) not in (FileTopic.ADDITIONS, FileTopic.INSTALLATION):
                raise ContentDamaged(f"the copy of /{one_line(path)} is damaged")
        return system

    async def sweep(self) -> None:
        """Delete the stored content that no configuration backup uses."""
        async with self._writing:
            await content.sweep(self.store, self.seal, config_backup.trees)

    async def convert(self) -> None:
        """Convert the readable configuration backups of earlier releases from tar.gz to a tree of chunks.

        A tar.gz file only opens as a whole.
        """
        for backup in self.store.read(config_backup.of_earlier_releases):
            try:
                system = await self.open(backup)
            except StoreUnavailable:
                raise
            except (StoreError, ProfileFailed):
                continue
            async with self.saving(system) as tree:
                await self.store.write(partial(config_backup.set_tree, config_backup_id=backup.id, tree=tree))

    async def verify(self) -> None:
        """Read all stored content, and record which configuration backups are damaged."""

        def record(db: Db) -> None:
            for tree in config_backup.trees(db):
                content.set_damaged(db, tree, damaged=tree in damaged)

        if not self.store.read(config_backup.trees):
            return
        async with self._writing:
            damaged = await trio.to_thread.run_sync(ChunkReader(self.store.path, self.seal).damaged_trees)
            await self.store.write(record)
