"""Opens, migrates, reads and writes the SQLite database.

One connection writes, in a worker thread, because an fsync can take a second on a worn SD card. Writes that
arrive during a commit go into the next transaction together and share one fsync. Another connection reads
in the event loop: a point query takes microseconds, a tenth of the cost of a thread.

`synchronous=FULL`, because committed data must survive a power failure. For example, "the answer file was
sent, never offer the installer again".
"""

import logging
import sqlite3
from collections.abc import Callable, Hashable, Iterator, Sequence
from contextlib import closing, contextmanager, nullcontext
from datetime import UTC, datetime
from functools import partial
from importlib import import_module
from importlib.resources import files
from pathlib import Path
from shutil import disk_usage
from typing import Any, Concatenate

import outcome
import trio
from attrs import define, field

from provd.domain.errors import StoreDamaged, StoreError, StoreUnavailable
from provd.store.backup import back_up
from provd.store.change_signal import ChangeSignal
from provd.store.read_transaction import begin_until_checkpoint
from provd.system import clock
from provd.system.small_files import exists

Db = sqlite3.Connection
Migration = str | Callable[[Db, int], None]
"""A script of SQL, or a function that also gets the schema with which the migration has begun."""

log = logging.getLogger("provd.store")

BUSY_MILLISECONDS = 5_000
"""How long to wait while another process, such as `provd token create`, is writing."""

KEPT_LOG_BYTES = 8 << 20
"""The size to which SQLite cuts the write-ahead log, after busy readers have let it grow."""

ROWS_KNOWN = 8192
"""The number of parsed rows to cache per table."""

MOST_CACHED = 256
"""The number of query results to cache. It is limited, because clients choose the arguments."""
MIN_FREE_BYTES = 1 << 16
"""The free bytes below which the disk counts as full."""

DAMAGED = frozenset({sqlite3.SQLITE_CORRUPT, sqlite3.SQLITE_NOTADB})
UNAVAILABLE = frozenset(
    {
        sqlite3.SQLITE_BUSY,
        sqlite3.SQLITE_CANTOPEN,
        sqlite3.SQLITE_FULL,
        sqlite3.SQLITE_IOERR,
        sqlite3.SQLITE_LOCKED,
        sqlite3.SQLITE_NOMEM,
        sqlite3.SQLITE_PERM,
        sqlite3.SQLITE_PROTOCOL,
        sqlite3.SQLITE_READONLY,
    }
)
"""Errors caused by the machine. All other SQLite errors are bugs."""


@define(eq=False)
class Write:
    """One caller's write request and its result."""

    work: Callable[[Db], Any]
    deletes_secrets: bool
    caller: trio.lowlevel.Task
    result: outcome.Outcome[Any] = field(init=False)


class Store:
    """The open database. It runs functions that take a connection, and each one's changes are atomic."""

    def __init__(self, path: Path, *, overwrites_deleted: bool = True) -> None:
        self.path = path
        self._writer = connect(path)
        if not overwrites_deleted:
            self._writer.execute("PRAGMA secure_delete = FAST")
        self._reader = connect(path)
        self._inode = path.stat().st_ino
        self.was_deleted = False
        """Whether the file was deleted while it was open, and `undelete` wrote it again."""
        self._thread = trio.CapacityLimiter(1)
        self.trouble = ""
        """Why the last write failed; empty if it succeeded."""
        self.written = ChangeSignal()
        """Notifies after each transaction, also after one that has failed."""
        self._waiting: list[Write] = []
        self._committing = False
        self._is_changing = False
        """Whether the writer's thread can commit at any moment."""
        self._is_log_blocked = False
        """Whether the log could not be emptied, so that the files may still contain deleted secrets."""
        self._has_waited_in_vain = False
        """Whether a write has already waited for the reader that blocks the log."""
        self._cached: dict[Hashable, Any] = {}
        self._cached_version = 0
        if overwrites_deleted:
            self._empty_log(waits=False)  # A reader may have blocked it until the last stop.

    async def write[T](self, work: Callable[[Db], T], *, deletes_secrets: bool = False) -> T:
        """Run `work` in a transaction and return when it is on disk.

        An exception from `work` rolls back its changes and propagates. Raises `StoreUnavailable` if the
        database cannot be written, for example on a full disk. `work` may run more than once, but only the
        last run counts. A running transaction cannot be cancelled: the caller gets the result, and the
        cancellation is raised at its next checkpoint. `deletes_secrets`: also empty the write-ahead log.
        """
        await trio.lowlevel.checkpoint_if_cancelled()
        write = Write(work, deletes_secrets, trio.lowlevel.current_task())
        self._waiting.append(write)
        if not self._committing:
            self._committing = True
            trio.lowlevel.spawn_system_task(self._commit_waiting)

        def abort(_: object) -> trio.lowlevel.Abort:
            """Cancel the write if its transaction has not begun."""
            if write not in self._waiting:
                return trio.lowlevel.Abort.FAILED
            self._waiting.remove(write)
            return trio.lowlevel.Abort.SUCCEEDED

        result: T = await trio.lowlevel.wait_task_rescheduled(abort)
        return result

    def read[T](self, query: Callable[[Db], T]) -> T:
        """Run a short query on the last committed data. Raises `StoreUnavailable`.

        No commit of this store shows between two reads without a checkpoint between them.
        """
        try:
            if self._is_changing:
                begin_until_checkpoint(self._reader)
            return query(self._reader)
        except sqlite3.Error as exc:
            if (known := explain(self.path, exc, "cannot be read")) is None:
                raise
            raise known from exc

    def read_cached[**P, T](
        self, query: Callable[Concatenate[Db, P], T], *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Like `read`, but cached until the next commit.

        All callers get the same object and must not change it.
        """
        version = self.read(_data_version)
        if version != self._cached_version or len(self._cached) >= MOST_CACHED:
            self._cached = {}
            self._cached_version = version
        cached = self._cached
        key = (query, args, *kwargs.items())
        if key not in cached:
            cached[key] = self.read(lambda db: query(db, *args, **kwargs))
        result: T = cached[key]
        return result

    def check(self) -> None:
        """Check the whole file. Raises `StoreDamaged`. Takes a second or two for a million activity rows."""
        found = self.read(lambda db: db.execute("PRAGMA quick_check(1)").fetchone()[0])
        if found != "ok":
            raise damaged(self.path, found)

    @property
    def was_replaced(self) -> bool:
        """Whether `path` is another file than the open one, whose changes will be lost."""
        return exists(self.path) and self.path.stat().st_ino != self._inode

    async def undelete(self) -> None:
        """If the file was deleted, write it again. SQLite still has the old one open, with all its data."""
        if exists(self.path):
            return

        def write_again() -> tuple[Db, Db]:
            """Copy the open database to its path, and return a new writer and reader for it."""
            for suffix in ("-wal", "-shm"):
                self.path.with_name(self.path.name + suffix).unlink(missing_ok=True)
            back_up(self._writer, self.path)
            return connect(self.path), connect(self.path)

        async with self._thread:  # no commits meanwhile
            try:
                new = await trio.to_thread.run_sync(write_again)
            except (OSError, sqlite3.Error, StoreError) as exc:
                self._note_trouble(f"the database {self.path} was deleted and cannot be written again: {exc}")
                return
            self.close()
            self._writer, self._reader = new
            self._inode = self.path.stat().st_ino
            self._cached = {}
            self.was_deleted = True
        log.error("the database %s was deleted while provd was running. provd wrote it again", self.path)

    async def erase_deleted_secrets(self) -> None:
        """Empty the write-ahead log if the last attempt has failed, as under a reader such as `sqlite3`."""
        if self._is_log_blocked:
            await trio.to_thread.run_sync(partial(self._empty_log, waits=False), limiter=self._thread)

    async def _commit_waiting(self) -> None:
        """Commit the queued writes in batches, and wake their callers, until none is left."""
        while self._waiting:
            writes = self._waiting
            self._waiting = []
            self._is_changing = True
            await trio.to_thread.run_sync(self._commit_batch, writes, limiter=self._thread)
            for write in writes:
                trio.lowlevel.reschedule(write.caller, write.result)
            self.written.notify()
        self._committing = False

    def _commit_batch(self, writes: Sequence[Write]) -> None:
        self._commit(writes)
        self._is_changing = False  # Further read transactions could keep the log from being emptied.
        if any(write.deletes_secrets and isinstance(write.result, outcome.Value) for write in writes):
            self._empty_log(waits=not self._has_waited_in_vain)

    def _commit(self, writes: Sequence[Write]) -> None:
        """Run the writes in one transaction, and set their results.

        If that fails, as on a full disk, commit each separately.
        """
        try:
            with transaction(self._writer):
                for write in writes:
                    write.result = self._run(write.work)
        except sqlite3.Error as exc:
            if len(writes) > 1 and _code(exc) != sqlite3.SQLITE_BUSY:
                for write in writes:
                    self._commit([write])
                return
            errors = [explain(self.path, exc, "cannot be written") or exc for _ in writes]
            for write, error in zip(writes, errors, strict=True):
                write.result = outcome.Error(error)
            self._note_trouble(str(errors[0]))
            return
        self._note_trouble("")

    def _note_trouble(self, trouble: str) -> None:
        """Record why the last write failed (empty: it succeeded). Log when failures begin and end."""
        if trouble and not self.trouble:
            log.error("%s", trouble)
        if self.trouble and not trouble:
            log.info("the database %s is writable again", self.path)
        self.trouble = trouble

    def _run[T](self, work: Callable[[Db], T]) -> outcome.Outcome[T]:
        """Run `work`; roll back its changes if it fails. Raises if SQLite aborted the whole transaction."""
        self._writer.execute("SAVEPOINT work")
        result = outcome.capture(work, self._writer)
        if isinstance(result, outcome.Error):
            if isinstance(result.error, sqlite3.Error) and _code(result.error) in DAMAGED | UNAVAILABLE:
                raise result.error
            self._writer.execute("ROLLBACK TO work")
        self._writer.execute("RELEASE work")
        return result

    def _empty_log(self, *, waits: bool) -> None:
        """Checkpoint and truncate the write-ahead log, so that it contains no wiped secrets.

        While it `waits` for a reader, all writes wait too.
        """
        try:
            with nullcontext() if waits else _without_waiting(self._writer):
                is_busy = self._writer.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()[0]["busy"]
            obstacle = "another connection uses it" if is_busy else ""
        except sqlite3.Error as exc:
            obstacle = str(exc)
        if obstacle and not self._is_log_blocked:
            log.info("cannot truncate the write-ahead log now: %s. provd will try again", obstacle)
        self._is_log_blocked = bool(obstacle)
        self._has_waited_in_vain = self._is_log_blocked and (waits or self._has_waited_in_vain)

    def close(self) -> None:
        self._reader.close()
        self._writer.close()


@contextmanager
def open_store(path: Path) -> Iterator[Store]:
    """Open the database at `path`; create or migrate it if necessary. Raises `StoreError`.

    A copy from before the migration stays beside it.
    """
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.touch(mode=0o600)
        with closing(connect(path)) as db:
            _forget_unkeyed_requests(db)
            steps = migrations()
            if 0 < (version := schema_version(db)) < len(steps):
                back_up(db, copy_before_update(path, version))
            migrate(db, steps)
        store = Store(path)
    except OSError as exc:
        raise StoreError(f"cannot open the database {path}: {exc}") from exc
    except sqlite3.Error as exc:
        if (known := explain(path, exc, "cannot be opened")) is None:
            raise
        raise known from exc
    with closing(store):
        yield store


@contextmanager
def _without_waiting(db: Db) -> Iterator[None]:
    db.execute("PRAGMA busy_timeout = 0")
    try:
        yield
    finally:
        db.execute(f"PRAGMA busy_timeout = {BUSY_MILLISECONDS}")


def _forget_unkeyed_requests(db: Db) -> None:
    """Blank the request hashes without a secret key that old releases stored with idempotency keys. Before
    0.6.0, provd stored the plain SHA-256 of requests, which can have a password.

    This is no migration, because the copy from before the migrations must not have them either.
    """
    if not db.execute("SELECT 1 FROM sqlite_schema WHERE name = 'idempotency_keys'").fetchall():
        return
    if db.execute("SELECT 1 FROM idempotency_keys WHERE length(request) = 64").fetchall():
        db.execute("UPDATE idempotency_keys SET request = '' WHERE length(request) = 64")
        db.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchall()


def copy_before_update(path: Path, schema: int) -> Path:
    """Return the path of the copy that is made before a database with this schema is migrated."""
    return path.with_name(f"provd.schema-{schema}.db")


@contextmanager
def transaction(db: Db) -> Iterator[None]:
    """Run the block in a write transaction: commit at its end, or roll back on any exception."""
    db.execute("BEGIN IMMEDIATE")
    try:
        yield
        db.execute("COMMIT")
    except BaseException:
        if db.in_transaction:
            db.execute("ROLLBACK")
        raise


def migrate(db: Db, steps: Sequence[Migration]) -> None:
    """Migrate the schema to this version of provd in one transaction, so that it is whole after any failure.

    `executescript` would commit the open transaction, so the statements are executed one by one.
    """
    version = schema_version(db)
    if version > len(steps):
        raise StoreDamaged(
            f"the database has schema {version}, but this provd supports only {len(steps)}: "
            "it was written by a newer provd. Install that version, or run `provd restore` with an older "
            f"backup. The copy from before the update is provd.schema-{len(steps)}.db in the state directory"
        )
    if version == len(steps):
        return
    db.row_factory = sqlite3.Row
    with transaction(db):
        for step in steps[version:]:
            if isinstance(step, str):
                for statement in statements(step):
                    db.execute(statement)
            else:
                step(db, version)
        db.execute(f"PRAGMA user_version = {len(steps)}")


def schema_version(db: Db) -> int:
    version: int = db.execute("PRAGMA user_version").fetchone()[0]
    return version


def migrations() -> list[Migration]:
    """Return the steps in `provd/store/migrations`, in order."""
    package = "provd.store.migrations"
    names = sorted(file.name for file in files(package).iterdir() if file.name[:4].isdecimal())
    return [
        files(package).joinpath(name).read_text(encoding="utf-8")
        if name.endswith(".sql")
        else import_module(f"{package}.{name.removesuffix('.py')}").migrate
        for name in names
        if name.endswith((".sql", ".py"))
    ]


def statements(script: str) -> Iterator[str]:
    """Split SQL text into statements. Semicolons inside a trigger do not end one."""
    statement = ""
    for line in script.splitlines(keepends=True):
        statement += line
        if sqlite3.complete_statement(statement):
            yield statement
            statement = ""
    if statement.strip():
        raise StoreError(f"a migration ends in the middle of a statement: {statement.strip()[:60]!r}")


def explain(path: Path, exc: sqlite3.Error, what: str) -> StoreUnavailable | None:
    """Convert an SQLite error to a message for the operator. None for a bug in a query."""
    if _code(exc) in DAMAGED:
        return damaged(path, str(exc))
    if _code(exc) in UNAVAILABLE:
        reason = "the disk is full" if is_full(path.parent) else exc
        return StoreUnavailable(f"the database {path} {what}, nothing has changed: {reason}")
    return None


def is_full(directory: Path) -> bool:
    """Whether the disk of `directory` is full.

    False if the directory is not accessible. SQLite may report a full disk as an I/O error.
    """
    try:
        return disk_usage(directory).free < MIN_FREE_BYTES
    except OSError:
        return False


def damaged(path: Path, found: str) -> StoreDamaged:
    """Return the error for a damaged database, with what SQLite has `found` and how to recover."""
    return StoreDamaged(
        f"the database {path} is damaged ({' '.join(found.split())}). Stop provd. Restore a backup, or save"
        f" the readable data: sqlite3 {path} .recover | sqlite3 {path}.new"
    )


def _code(exc: sqlite3.Error) -> int:
    """Return the primary result code of an error (sqlite.org/rescode.html)."""
    return getattr(exc, "sqlite_errorcode", sqlite3.SQLITE_ERROR) & 0xFF


def timestamp(at: datetime) -> str:
    """Format a time as the database stores it: ISO 8601 in UTC, with milliseconds."""
    return at.astimezone(UTC).isoformat(timespec="milliseconds")


def parse_timestamp(text: str) -> datetime:
    """Parse a stored ISO 8601 time."""
    return datetime.fromisoformat(text)


def parse_optional_timestamp(text: str | None) -> datetime | None:
    """Parse a stored ISO 8601 time. None stays None."""
    return None if text is None else parse_timestamp(text)


def now() -> datetime:
    """The current time in UTC, with the precision of the database."""
    return parse_timestamp(timestamp(clock.now()))


def _data_version(db: Db) -> int:
    """A number that changes after each commit by another connection or process (sqlite.org/pragma.html)."""
    version: int = db.execute("PRAGMA data_version").fetchone()[0]
    return version


def connect(path: Path) -> Db:
    """Open a connection in WAL mode, with full syncs, foreign keys and no implicit transactions."""
    db = sqlite3.connect(path, isolation_level=None, check_same_thread=False)
    try:
        db.row_factory = sqlite3.Row
        db.execute(f"PRAGMA busy_timeout = {BUSY_MILLISECONDS}")
        db.execute("PRAGMA journal_mode = WAL")
        db.execute("PRAGMA synchronous = FULL")
        db.execute(f"PRAGMA journal_size_limit = {KEPT_LOG_BYTES}")
        db.execute("PRAGMA foreign_keys = ON")
        db.execute("PRAGMA trusted_schema = OFF")
        # Overwrite deleted keys on disk.
        db.execute("PRAGMA secure_delete = ON")
    except BaseException:
        db.close()
        raise
    return db
