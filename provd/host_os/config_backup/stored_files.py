"""The files of snapshots, in provd's database."""

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, suppress
from functools import partial

import trio
from attrs import evolve, field, frozen

from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import ContentDamaged, ProfileFailed, StoreError, StoreUnavailable
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import paths, trees
from provd.host_os.config_backup.paths import Topic
from provd.host_os.config_backup.saved_system import Settings, listing
from provd.host_os.config_backup.spool import CHUNK, IN_MEMORY
from provd.host_os.config_backup.tar import Entry, in_order, unpack
from provd.store.database import Db, Store
from provd.store.host_os import config_backup, content
from provd.store.host_os.content import Reader, Writer
from provd.system.keys import Seal


@frozen(eq=False)
class ConfigBackupFiles:
    store: Store
    seal: Seal
    _writing: trio.Lock = field(init=False, factory=trio.Lock)

    @asynccontextmanager
    async def saving(self, system: Settings) -> AsyncIterator[int]:
        """Store the files. The block has to give their tree to a snapshot, or they are deleted again."""
        entries = (
            (path, one, trees.list_pieces(one.pieces()) if path.startswith("provd/") else one.pieces())
            for path, one in in_order(system.entries)
        )
        async with self._writing:
            yield await trio.to_thread.run_sync(trees.write, Writer(self.store, self.seal), entries)

    def entries(self, snapshot: ConfigBackup, seen: set[bytes] | None = None) -> Iterator[tuple[str, Entry]]:
        """Blocks: iterate in a worker thread of Trio. Raises `StoreError` and `ProfileFailed`."""
        files = trio.from_thread.run_sync(self.store.read, lambda db: config_backup.files(db, snapshot.id))
        if isinstance(files, int):
            yield from trees.read(Reader(self.store.path, self.seal), files, seen)
        else:
            yield from in_order(unpack(self.seal.open(*files)))

    async def open(self, snapshot: ConfigBackup) -> Settings:
        """Verifies all content. Additions that are damaged are left out, and listed in `provd/damaged`.

        Snapshots share their content, so an older one would rarely have them.
        Raises `StoreError` and `ProfileFailed`.
        """
        try:
            system = await trio.to_thread.run_sync(self._load, snapshot)
        except ContentDamaged:
            with trio.CancelScope(shield=True):
                await self._note_damage(snapshot)
            raise
        if system.sizes("damaged"):
            await self._note_damage(snapshot)
        return system

    async def _note_damage(self, snapshot: ConfigBackup) -> None:
        if snapshot.tree is not None and not snapshot.damaged:
            with suppress(StoreUnavailable):
                await self.store.write(partial(content.set_damaged, tree=snapshot.tree, damaged=True))

    def _load(self, snapshot: ConfigBackup) -> Settings:
        files, room, damaged = dict(self.entries(snapshot)), IN_MEMORY, {}
        for path, entry in sorted(files.items(), key=lambda item: item[1].size):
            try:
                if entry.size <= min(CHUNK, room):
                    files[path], room = evolve(entry, content=entry.content), room - entry.size
                    continue
                for _ in entry.pieces():
                    trio.from_thread.check_cancelled()
            except ContentDamaged:
                if path.startswith("provd/"):
                    raise
                damaged[path] = files.pop(path).size
        if not damaged:
            return Settings(files)
        topics = paths.topics(system := Settings({**files, "provd/damaged": listing(damaged)}))
        for path in damaged:
            if topics.get(path, paths.topic_of(path)) not in (Topic.ADDITIONS, Topic.INSTALLATION):
                raise ContentDamaged(f"the copy of /{one_line(path)} is damaged")
        return system

    async def sweep(self) -> None:
        """Delete the content that no snapshot has."""
        async with self._writing:
            await content.sweep(self.store, self.seal, config_backup.trees)

    async def convert(self) -> None:
        """Give the readable snapshots of earlier releases a tree. Their tar.gz file only opens as a whole."""
        for snapshot in self.store.read(config_backup.of_earlier_releases):
            try:
                system = await self.open(snapshot)
            except StoreUnavailable:
                raise
            except (StoreError, ProfileFailed):
                continue
            async with self.saving(system) as tree:
                await self.store.write(partial(config_backup.set_tree, snapshot_id=snapshot.id, tree=tree))

    async def verify(self) -> None:
        """Read all content, and record which snapshots are damaged."""

        def record(db: Db) -> None:
            for tree in config_backup.trees(db):
                content.set_damaged(db, tree, damaged=tree in damaged)

        if not self.store.read(config_backup.trees):
            return
        async with self._writing:
            damaged = await trio.to_thread.run_sync(Reader(self.store.path, self.seal).damaged_trees)
            await self.store.write(record)
