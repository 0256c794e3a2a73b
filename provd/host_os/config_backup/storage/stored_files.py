"""Stores the files of configuration backups in provd's database."""

from collections.abc import AsyncIterator, Iterable, Iterator
from contextlib import asynccontextmanager, suppress
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ContentDamaged, StoreUnavailable
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.saved_system import SystemFiles, listing
from provd.host_os.config_backup.storage import trees
from provd.host_os.config_backup.storage.spool import CHUNK, IN_MEMORY
from provd.host_os.config_backup.storage.tar import Entry, in_order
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

        Blocks: iterate in a worker thread of Trio. Raises `StoreError`.
        """
        tree = trio.from_thread.run_sync(self.store.read, lambda db: config_backup.tree_of(db, backup.id))
        yield from self.entries_of_tree(tree, seen)

    def entries_of_tree(self, tree: int, seen: set[bytes] | None = None) -> Iterator[tuple[str, Entry]]:
        return trees.read(ChunkReader(self.store.path, self.seal), tree, seen)

    async def open(self, backup: ConfigBackup) -> SystemFiles:
        """Load a configuration backup, verify all its content, and record any damage.

        Additions that are damaged are left out, and listed in `provd/damaged`. Backups share their content,
        so an older one would rarely have them. Raises `StoreError`.
        """
        try:
            system = await trio.to_thread.run_sync(self.load, self.entries(backup))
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

    def load(self, entries: Iterable[tuple[str, Entry]]) -> SystemFiles:
        """Read and verify all files of a configuration backup, and keep the smallest ones in memory. Blocks.

        Raises `ContentDamaged` if a fact or an essential file is damaged. Other damaged files are left out,
        and listed in `provd/damaged`.
        """
        files = dict(entries)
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
