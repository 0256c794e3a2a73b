"""Keeps content in compressed, encrypted chunks. Equal chunks are stored once.

A *tree* is the set of chunks of one configuration backup or archive. Its *root* names the chunks that list
its files. A database has one `Writer` or `sweep` at a time, because a tree has no owner until it is finished.
"""

import secrets
import sqlite3
import threading
import weakref
import zlib
from collections import deque
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from hashlib import blake2b
from itertools import islice
from pathlib import Path
from shutil import disk_usage

import trio

from provd.domain.errors import ContentDamaged, OtherSealingKey, StoreError, StoreUnavailable
from provd.store.database import Db, Store, explain
from provd.system.keys import Seal

ID_BYTES = 16
BATCH_BYTES = 4 << 20
BATCH_CHUNKS = 1000
"""The limits for one transaction, so that other writes do not wait long."""
ROW_BYTES = 32 << 10
"""How much the deletion of a row adds to the log at most, apart from its content."""
SWEEP_ROOM = 3 << 19
"""The free bytes that `sweep` needs for its smallest transaction, which deletes one large chunk."""


def key_id(seal: Seal) -> str:
    """Return a text that identifies the sealing key without disclosing it."""
    return seal.token("content/key").reveal()


def root(db: Db, tree: int, seal: Seal) -> list[bytes]:
    """Return the IDs of the chunks that list a tree's files.

    Raises `ContentDamaged` and `OtherSealingKey`.
    """
    row = db.execute("SELECT key_id, sealed_root FROM trees WHERE id = ?", (tree,)).fetchone()
    if row is None or row["sealed_root"] is None:
        raise ContentDamaged("the list of the saved files is missing")
    try:
        ids = seal.open(row["sealed_root"], f"trees/{tree}")
    except StoreError as exc:
        if row["key_id"] != key_id(seal):
            raise OtherSealingKey("the saved files are encrypted with another database key") from exc
        raise ContentDamaged("the list of the saved files is damaged") from exc
    return [ids[start : start + ID_BYTES] for start in range(0, len(ids), ID_BYTES)]


def set_damaged(db: Db, tree: int, *, damaged: bool) -> None:
    db.execute("UPDATE trees SET damaged = ? WHERE id = ?", (damaged, tree))


class ChunkReader:
    """Reads and decrypts chunks. It blocks, so use it in worker threads.

    It has its own connection, for as long as something refers to it. All methods raise `StoreUnavailable`.
    """

    def __init__(self, path: Path, seal: Seal) -> None:
        self._path = path
        self._seal = seal
        self._lock = threading.Lock()
        self._db: Db | None = None

    def root(self, tree: int) -> list[bytes]:
        """Return the IDs of the chunks that list a tree's files.

        Raises `ContentDamaged` and `OtherSealingKey`.
        """
        return self._read(lambda db: root(db, tree, self._seal))

    def chunk(self, chunk_id: bytes) -> bytes:
        """Return the decrypted, decompressed content of a chunk. Raises `ContentDamaged`."""
        return zlib.decompress(self._open(chunk_id))

    def has(self, chunk_id: bytes) -> bool:
        """Whether the chunk is stored and intact."""
        try:
            self._open(chunk_id)
        except ContentDamaged:
            return False
        return True

    def damaged_trees(self) -> set[int]:
        """Return the trees with a missing or damaged part.

        Reads all chunks. Trees of another sealing key do not count.
        """
        query = "SELECT id FROM trees WHERE key_id = ?"
        own = key_id(self._seal)
        damaged = set()
        intact = set()
        for (tree,) in self._rows(query, own):
            try:
                self.root(tree)
                for (chunk_id,) in self._rows("SELECT chunk_id FROM tree_chunks WHERE tree_id = ?", tree):
                    if chunk_id not in intact:
                        trio.from_thread.check_cancelled()
                        self._open(chunk_id)
                        intact.add(chunk_id)
            except ContentDamaged:
                damaged.add(tree)
        return damaged

    def unused_chunks(self) -> list[sqlite3.Row]:
        """Return the ID and size of chunks that no tree has, a limited number per call."""
        return self._rows(
            """SELECT id, length(sealed) FROM chunks
                WHERE id NOT IN (SELECT chunk_id FROM tree_chunks) LIMIT ?""",
            50 * BATCH_CHUNKS,
        )

    def _open(self, chunk_id: bytes) -> bytes:
        """Return a chunk decrypted, but still compressed. Raises `ContentDamaged`."""
        rows = self._rows("SELECT sealed FROM chunks WHERE id = ?", chunk_id)
        if not rows:
            raise ContentDamaged("a part of the saved files is missing")
        try:
            return self._seal.open(rows[0][0], _context(chunk_id))
        except StoreError as exc:
            raise ContentDamaged("a part of the saved files is damaged") from exc

    def _rows(self, query: str, value: object) -> list[sqlite3.Row]:
        return self._read(lambda db: db.execute(query, (value,)).fetchall())

    def _read[T](self, query: Callable[[Db], T]) -> T:
        """Run `query` under the lock on the reader's connection, which is opened at its first use."""
        with self._lock:
            try:
                if self._db is None:  # The mode keeps SQLite from creating a file that was deleted.
                    uri = f"{self._path.absolute().as_uri()}?mode=rw"
                    self._db = sqlite3.connect(uri, uri=True, check_same_thread=False)
                    self._db.row_factory = sqlite3.Row
                    weakref.finalize(self, self._db.close)
                return query(self._db)
            except sqlite3.Error as exc:
                if (known := explain(self._path, exc, "cannot be read")) is None:
                    raise
                raise known from exc


class Writer:
    """Writes one tree. Blocks: use it in a worker thread of Trio. All methods raise `StoreUnavailable`."""

    def __init__(self, store: Store, seal: Seal, before_write: Callable[[], None] = lambda: None) -> None:
        self._store = store
        self._seal = seal
        self._before_write = before_write
        self._reader = ChunkReader(store.path, seal)
        self._hash_key = seal.token("content/ids").reveal().encode()
        self._tree = secrets.randbits(63)
        self._batch: dict[bytes, bytes | None] = {}
        self._batch_bytes = 0

    def put(self, content: bytes) -> bytes:
        """Add a chunk to the tree, and return its ID. A damaged copy is replaced, which also repairs the
        older trees.
        """
        trio.from_thread.check_cancelled()
        chunk_id = blake2b(content, digest_size=ID_BYTES, key=self._hash_key).digest()
        if chunk_id in self._batch or self._reader.has(chunk_id):
            self._batch.setdefault(chunk_id, None)
        else:
            sealed = self._batch[chunk_id] = self._seal.seal(zlib.compress(content, 1), _context(chunk_id))
            self._batch_bytes += len(sealed)
        if self._batch_bytes >= BATCH_BYTES or len(self._batch) >= BATCH_CHUNKS:
            self._flush(None)
        return chunk_id

    def finish(self, root_ids: Sequence[bytes]) -> int:
        """Write the remaining chunks and the root, and return the ID of the tree."""
        self._flush(self._seal.seal(b"".join(root_ids), f"trees/{self._tree}"))
        return self._tree

    def _flush(self, sealed_root: bytes | None) -> None:
        """Commit the collected chunks and the tree's row. `sealed_root` is None until the last call."""

        def write(db: Db) -> None:
            db.execute(
                """INSERT INTO trees (id, key_id, sealed_root) VALUES (?, ?, ?)
                   ON CONFLICT DO UPDATE SET sealed_root = excluded.sealed_root""",
                (self._tree, key_id(self._seal), sealed_root),
            )
            new = [(chunk_id, sealed) for chunk_id, sealed in self._batch.items() if sealed is not None]
            db.executemany("INSERT OR REPLACE INTO chunks VALUES (?, ?)", new)
            used = [(self._tree, chunk_id) for chunk_id in self._batch]
            db.executemany("INSERT OR IGNORE INTO tree_chunks VALUES (?, ?)", used)

        self._before_write()
        trio.from_thread.run(self._store.write, write)
        self._batch = {}
        self._batch_bytes = 0


async def sweep(store: Store, seal: Seal, owned_trees: Callable[[Db], Collection[int]]) -> None:
    """Delete all trees except `owned_trees`, and then the chunks that no tree has.

    SQLite logs a deletion before it frees anything, so each transaction is sized to the free disk space. On a
    nearly full disk, they begin small and grow.
    """
    trees = {row["id"] for row in store.read(lambda db: db.execute("SELECT id FROM trees").fetchall())}
    for tree in trees.difference(store.read(owned_trees)):
        while await _write_within_room(store, partial(_release_chunks, tree)):
            pass
        await store.write(partial(_delete, "trees", [tree]))
    reader = ChunkReader(store.path, seal)
    while unused := deque(await trio.to_thread.run_sync(reader.unused_chunks)):
        while unused:
            for _ in range(await _write_within_room(store, partial(_delete_first_chunks, unused))):
                unused.popleft()
        await store.write(lambda _: None, deletes_secrets=True)


async def _write_within_room(store: Store, work: Callable[[int, Db], int]) -> int:
    """Run `work` with the number of bytes that it may log, and return its result."""
    try:
        room = disk_usage(store.path.parent).free // 2
    except OSError as exc:
        raise StoreUnavailable(f"cannot read the free space beside {store.path}: {exc.strerror}") from exc
    # Only emptying the log gives space back.
    return await store.write(partial(work, room), deletes_secrets=room < BATCH_CHUNKS * ROW_BYTES)


def _rows_within(room: int) -> int:
    return max(1, min(BATCH_CHUNKS, room // ROW_BYTES))


def _release_chunks(tree: int, room: int, db: Db) -> int:
    """Take some chunks out of a tree, and return how many."""
    return db.execute(
        """DELETE FROM tree_chunks WHERE tree_id = ?1
              AND chunk_id IN (SELECT chunk_id FROM tree_chunks WHERE tree_id = ?1 LIMIT ?2)""",
        (tree, _rows_within(room)),
    ).rowcount


def _delete_first_chunks(unused: Iterable[sqlite3.Row], room: int, db: Db) -> int:
    """Delete at least the first of these chunks, each given with its size, and return how many."""
    batch: list[bytes] = []
    total = 0
    for chunk_id, size in islice(unused, _rows_within(room // 2)):
        total += size
        if batch and total > min(BATCH_BYTES, room // 2):
            break
        batch.append(chunk_id)
    _delete("chunks", batch, db)
    return len(batch)


def _delete(table: str, ids: Sequence[object], db: Db) -> None:
    db.executemany(f"DELETE FROM {table} WHERE id = ?", [(row_id,) for row_id in ids])


def _context(chunk_id: bytes) -> str:
    """Return the context that binds an encrypted chunk to its ID."""
    return f"chunks/{chunk_id.hex()}"
