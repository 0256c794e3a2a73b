"""The database file: migrations, transactions and errors."""

import sqlite3
import threading
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from functools import partial
from pathlib import Path

import pytest
import trio
import trio.testing
from attrs import define, field

from package.store.deleted_secret import deleted_under_reader, files_with_secret
from provd.domain.errors import StoreDamaged, StoreError, StoreUnavailable
from provd.store.database import (
    BUSY_MILLISECONDS,
    KEPT_LOG_BYTES,
    Db,
    Store,
    migrate,
    migrations,
    open_store,
    schema_version,
    statements,
    transaction,
)
from provd.store.read_only import open_read_only
from support.disk_trouble import damage, locked, small_disk
from support.timeouts import TIMEOUT

SIGHTING = """INSERT INTO sightings (mac, address, via, first_seen, last_seen, times)
              VALUES (?, '', '', 't', 't', 1)"""


def test_creates_a_private_file_with_the_current_schema(tmp_path: Path) -> None:
    """Readable only by its owner, with all migrations and WAL."""
    path = tmp_path / "deep" / "provd.db"
    with open_store(path) as store:
        assert store.read(schema_version) == len(migrations())
        assert store.read(lambda db: db.execute("PRAGMA journal_mode").fetchone()[0]) == "wal"
        assert store.read(lambda db: db.execute("PRAGMA foreign_key_check").fetchall()) == []
    assert path.stat().st_mode & 0o077 == 0


def test_opening_again_changes_nothing(tmp_path: Path) -> None:
    """Migrations are applied once."""
    for _ in range(2):
        with open_store(tmp_path / "provd.db") as store:
            tables = store.read(lambda db: db.execute("SELECT sql FROM sqlite_schema").fetchall())
    assert len(tables) > 10


def test_rejects_a_newer_database(tmp_path: Path) -> None:
    """The file is not changed, and the error names the reason."""
    with open_store(tmp_path / "provd.db"):
        pass
    with closing(sqlite3.connect(tmp_path / "provd.db")) as db:
        db.execute(f"PRAGMA user_version = {len(migrations()) + 1}")
    with pytest.raises(StoreError, match="newer provd"), open_store(tmp_path / "provd.db"):
        pass


def test_rejects_other_files(tmp_path: Path) -> None:
    """The file is not overwritten."""
    path = tmp_path / "provd.db"
    path.write_text("This is a shopping list, not a database, and it is long enough to be looked at.")
    with pytest.raises(StoreError, match="is damaged"), open_store(path):
        pass
    assert path.read_text().startswith("This is a shopping list")


def test_rolls_back_a_failed_migration(tmp_path: Path) -> None:
    """Including the earlier steps, so that the next attempt knows the first schema."""
    steps = ["CREATE TABLE first (a);\n", "CREATE TABLE second (a);\nCREATE TABLE first (a);\n"]
    with closing(sqlite3.connect(tmp_path / "x.db", isolation_level=None)) as db:
        with pytest.raises(sqlite3.OperationalError, match="already exists"):
            migrate(db, steps)
        assert schema_version(db) == 0
        assert db.execute("SELECT name FROM sqlite_schema").fetchall() == []


def test_splits_statements() -> None:
    """A semicolon inside a trigger does not end the statement."""
    script = (
        "CREATE TABLE t (a);\nCREATE TRIGGER x AFTER INSERT ON t\nBEGIN\n  SELECT 1;\n  SELECT 2;\nEND;\n"
    )
    assert len(list(statements(script))) == 2
    with pytest.raises(StoreError, match="middle of a statement"):
        list(statements("CREATE TABLE t ("))


async def test_an_exception_rolls_back_the_transaction(tmp_path: Path) -> None:
    """Including changes before the exception."""

    def half(db: sqlite3.Connection) -> None:
        db.execute(SIGHTING, ("u",))
        raise LookupError

    with open_store(tmp_path / "provd.db") as store:
        with pytest.raises(LookupError):
            await store.write(half)
        assert store.read(lambda db: db.execute("SELECT count(*) FROM sightings").fetchone()[0]) == 0


async def test_a_cancelled_write_is_complete(tmp_path: Path) -> None:
    """A running transaction is committed, and the caller gets its result."""
    started = trio.Event()

    def insert(db: sqlite3.Connection) -> None:
        trio.from_thread.run_sync(started.set)
        db.execute(SIGHTING, ("u",))

    with open_store(tmp_path / "provd.db") as store:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(store.write, insert)
            await started.wait()
            nursery.cancel_scope.cancel()
        assert store.read(lambda db: db.execute("SELECT count(*) FROM sightings").fetchone()[0]) == 1


def test_any_exception_ends_the_transaction(tmp_path: Path) -> None:
    """Including KeyboardInterrupt. The next write works."""
    with (
        open_store(tmp_path / "provd.db"),
        closing(sqlite3.connect(tmp_path / "provd.db", isolation_level=None)) as db,
    ):
        with pytest.raises(KeyboardInterrupt), transaction(db):
            raise KeyboardInterrupt
        with transaction(db):
            pass


# --- many writers ---


@define
class Queue:
    """Writes that wait behind one that is held up."""

    store: Store
    ended: dict[str, object] = field(factory=dict)

    async def write(self, mac: str, work: Callable[[sqlite3.Connection], object]) -> None:
        def insert(db: sqlite3.Connection) -> object:
            db.execute(SIGHTING, (mac,))
            return work(db)

        try:
            self.ended[mac] = await self.store.write(insert)
        except (LookupError, StoreError) as exc:
            self.ended[mac] = exc

    def kept(self) -> list[str]:
        rows = self.store.read(lambda db: db.execute("SELECT mac FROM sightings ORDER BY mac").fetchall())
        return [row["mac"] for row in rows]


@contextmanager
def traced(store: Store, statement: str) -> Iterator[list[str]]:
    """How often the writer ran `statement`."""
    seen: list[str] = []
    store._writer.set_trace_callback(lambda sql: seen.append(sql) if sql == statement else None)
    yield seen
    store._writer.set_trace_callback(None)


@asynccontextmanager
async def held_up(store: Store) -> AsyncIterator[tuple[Queue, trio.Nursery]]:
    """What is started in the nursery waits until the body ends; then all of it is written."""
    queue = Queue(store)
    started = trio.Event()
    go_on = threading.Event()

    def hold(db: sqlite3.Connection) -> None:
        trio.from_thread.run_sync(started.set)
        go_on.wait()

    try:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(store.write, hold)
            await started.wait()
            yield queue, nursery
            await trio.testing.wait_all_tasks_blocked()
            go_on.set()
    finally:
        go_on.set()


async def test_waiting_writes_share_one_commit(tmp_path: Path) -> None:
    """A hundred writes need one fsync. Each caller gets its own result."""
    with open_store(tmp_path / "provd.db") as store, traced(store, "COMMIT") as commits:
        async with held_up(store) as (queue, nursery):
            for number in range(100):
                nursery.start_soon(queue.write, f"{number:02}", lambda db, number=number: number)
        assert queue.ended == {f"{number:02}": number for number in range(100)}
        assert len(queue.kept()) == 100
        assert len(commits) == 2


async def test_an_exception_rolls_back_only_its_own_write(tmp_path: Path) -> None:
    """Other writes in the same commit are kept."""

    def fail(_: sqlite3.Connection) -> None:
        raise LookupError

    with open_store(tmp_path / "provd.db") as store:
        async with held_up(store) as (queue, nursery):
            nursery.start_soon(queue.write, "a", lambda db: None)
            nursery.start_soon(queue.write, "b", fail)
            nursery.start_soon(queue.write, "c", lambda db: None)
        assert queue.kept() == ["a", "c"]
        assert isinstance(queue.ended["b"], LookupError)


async def test_a_waiting_write_can_be_cancelled(tmp_path: Path) -> None:
    """Other writes are not affected."""
    with open_store(tmp_path / "provd.db") as store:
        async with held_up(store) as (queue, nursery):
            nursery.start_soon(queue.write, "a", lambda db: None)
            with trio.move_on_after(0):
                await queue.write("b", lambda db: None)
        assert queue.kept() == ["a"]


async def test_on_a_full_disk_only_the_large_write_fails(tmp_path: Path) -> None:
    """Small writes in the same commit are kept."""
    with open_store(tmp_path / "provd.db") as store:
        pages = await store.write(lambda db: db.execute("PRAGMA page_count").fetchone()[0])
        await store.write(lambda db: db.execute(f"PRAGMA max_page_count = {pages + 4}").fetchone())
        async with held_up(store) as (queue, nursery):
            nursery.start_soon(queue.write, "a", lambda db: None)
            nursery.start_soon(queue.write, "b" * 100_000, lambda db: None)
            nursery.start_soon(queue.write, "c", lambda db: None)
        assert queue.kept() == ["a", "c"]
        assert isinstance(queue.ended["b" * 100_000], StoreUnavailable)


# --- a database that cannot be used ---


@pytest.mark.full
async def test_a_full_disk_rolls_back_the_write(tmp_path: Path) -> None:
    """It raises `StoreUnavailable`. The write succeeds later, when there is free space."""
    with small_disk(tmp_path / "disk") as disk, open_store(disk.path / "provd.db") as store:
        with disk.full():
            for _ in range(2):
                with pytest.raises(StoreUnavailable, match="nothing has changed"):
                    await store.write(lambda db: db.execute(SIGHTING, ("u" * 100_000,)))
            assert store.read(lambda db: db.execute("SELECT count(*) FROM sightings").fetchone()[0]) == 0
        await store.write(lambda db: db.execute(SIGHTING, ("u" * 100_000,)), deletes_secrets=True)
        assert store.read(lambda db: db.execute("PRAGMA integrity_check").fetchone()[0]) == "ok"


async def test_a_locked_database_fails_all_waiting_writes(tmp_path: Path) -> None:
    """After one common timeout, not one after the other."""
    with open_store(tmp_path / "provd.db") as store:
        store._writer.execute("PRAGMA busy_timeout = 10")
        queue = Queue(store)
        with locked(store.path), traced(store, "BEGIN IMMEDIATE") as tries:
            async with trio.open_nursery() as nursery:
                for number in range(20):
                    nursery.start_soon(queue.write, str(number), lambda db: None)
        assert len(tries) == 1
        assert [type(end) for end in queue.ended.values()] == [StoreUnavailable] * 20
        await store.write(lambda db: db.execute(SIGHTING, ("a",)))
        assert queue.kept() == ["a"]


async def test_reports_an_error_although_the_directory_is_gone(tmp_path: Path) -> None:
    """For example, after its file system was unmounted."""
    state = tmp_path / "state"
    with open_store(state / "provd.db") as store:
        store._writer.execute("PRAGMA busy_timeout = 10")
        with locked(store.path):
            state.rename(tmp_path / "moved")
            with pytest.raises(StoreUnavailable, match="locked"):
                await store.write(lambda db: None)


async def test_a_deleted_database_is_written_again(tmp_path: Path) -> None:
    """With all data, also what was only in the write-ahead log. Later writes go to the new file."""
    with open_store(tmp_path / "provd.db") as store:
        await store.write(lambda db: db.execute(SIGHTING, ("a",)))
        assert store.read_cached(count_sightings) == 1
        for file in tmp_path.iterdir():
            file.unlink()
        await store.undelete()
        assert store.was_deleted
        await store.write(lambda db: db.execute(SIGHTING, ("b",)))
        assert store.read_cached(count_sightings) == 2
    with open_store(tmp_path / "provd.db") as store:
        assert store.read(count_sightings) == 2
        assert not store.was_replaced
        (tmp_path / "other").touch()
        (tmp_path / "other").replace(store.path)
        assert store.was_replaced


def count_sightings(db: Db) -> int:
    count: int = db.execute("SELECT count(*) FROM sightings").fetchone()[0]
    return count


async def test_the_error_for_a_damaged_page_explains_the_recovery(tmp_path: Path) -> None:
    """For reads and writes. Undamaged data can still be used."""
    path = tmp_path / "provd.db"
    with open_store(path):
        pass
    damage(path, "sightings")
    with open_store(path) as store:
        with pytest.raises(StoreUnavailable, match=r"damaged.*Restore a backup.*\.recover"):
            store.read(lambda db: db.execute("SELECT * FROM sightings").fetchall())
        with pytest.raises(StoreUnavailable, match=r"damaged.*Restore a backup.*\.recover"):
            await store.write(lambda db: db.execute(SIGHTING, ("u",)))
        await store.write(lambda db: db.execute("DELETE FROM sessions"))


def test_check_finds_a_damaged_page(tmp_path: Path) -> None:
    """At any position, with the same error."""
    path = tmp_path / "provd.db"
    with open_store(path) as store:
        store.check()
    damage(path, "activity_by_host")
    with open_store(path) as store, pytest.raises(StoreDamaged, match=r"Restore a backup.*\.recover"):
        store.check()


async def test_a_bug_in_a_query_raises_the_sqlite_error(tmp_path: Path) -> None:
    """It is not reported as an unavailable database."""

    def misspelt(db: sqlite3.Connection) -> object:
        return db.execute("SELECT * FROM no_table")

    with open_store(tmp_path / "provd.db") as store:
        with pytest.raises(sqlite3.OperationalError, match="no such table"):
            store.read(misspelt)
        with pytest.raises(sqlite3.OperationalError, match="no such table"):
            await store.write(misspelt)


@pytest.mark.parametrize("deletes_secrets", [False, True])
async def test_a_task_sees_no_commit_between_two_checkpoints(tmp_path, deletes_secrets):
    has_begun = trio.Event()
    may_commit = threading.Event()

    def count(db):
        return db.execute("SELECT count(*) FROM sightings").fetchone()[0]

    def insert(db):
        db.execute(SIGHTING, ("a",))
        trio.from_thread.run_sync(has_begun.set)
        may_commit.wait(TIMEOUT)

    path = tmp_path / "provd.db"
    with open_store(path) as store, closing(sqlite3.connect(path)) as other:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(partial(store.write, insert, deletes_secrets=deletes_secrets))
            await has_begun.wait()
            before = store.read(count)
            may_commit.set()
            deadline = trio.current_time() + TIMEOUT
            while not count(other):
                assert trio.current_time() < deadline
            assert store.read(count) == before
            assert store.read_cached(count) == before
        assert store.read_cached(count) == 1
        assert (path.with_name("provd.db-wal").stat().st_size == 0) == deletes_secrets


async def test_no_read_holds_a_lock_while_the_log_is_emptied(tmp_path):
    held = []

    def read_meanwhile(statement):
        if "wal_checkpoint" in statement:
            held.append(trio.from_thread.run_sync(store.read, lambda db: db.in_transaction))

    with open_store(tmp_path / "provd.db") as store:
        store._writer.set_trace_callback(read_meanwhile)
        await store.write(lambda db: db.execute(SIGHTING, ("a",)), deletes_secrets=True)
    assert held == [False]


async def test_a_deleted_secret_is_erased_when_another_reader_has_ended(tmp_path, caplog):
    caplog.set_level("INFO")
    with open_store(tmp_path / "provd.db") as store:
        with await deleted_under_reader(store):
            await store.erase_deleted_secrets()
            assert files_with_secret(store.path)
        await store.erase_deleted_secrets()
        assert files_with_secret(store.path) == []
        assert store._writer.execute("PRAGMA busy_timeout").fetchone()[0] == BUSY_MILLISECONDS
    assert caplog.text.count("cannot truncate the write-ahead log") == 1


async def test_a_deleted_secret_is_erased_when_a_reader_has_outlasted_a_restart(tmp_path, caplog):
    with open_store(tmp_path / "provd.db") as store:
        reader = await deleted_under_reader(store)
    caplog.set_level("INFO")
    with reader as db, open_store(tmp_path / "provd.db") as store:
        assert "cannot truncate the write-ahead log" in caplog.text
        db.rollback()
        assert files_with_secret(store.path)
        await store.erase_deleted_secrets()
        assert files_with_secret(store.path) == []


async def test_only_the_first_deletion_after_a_start_waits_for_another_reader(tmp_path):
    async def deletion_waits(store):
        statements = []
        store._writer.execute("PRAGMA busy_timeout = 10")
        store._writer.set_trace_callback(statements.append)
        await store.write(lambda db: db.execute("DELETE FROM sightings"), deletes_secrets=True)
        return "PRAGMA busy_timeout = 0" not in statements

    with open_store(tmp_path / "provd.db") as store:
        reader = await deleted_under_reader(store)
    with reader, open_store(tmp_path / "provd.db") as store:
        assert await deletion_waits(store)
        assert not await deletion_waits(store)


async def test_the_log_shrinks_after_a_reader_has_let_it_grow(tmp_path):
    log = tmp_path / "provd.db-wal"
    with open_store(tmp_path / "provd.db") as store:
        with open_read_only(store.path):
            await store.write(lambda db: db.execute(SIGHTING, ("u" * KEPT_LOG_BYTES,)))
            assert log.stat().st_size > KEPT_LOG_BYTES
        await store.write(lambda db: db.execute(SIGHTING, ("a",)))
        await store.write(lambda db: db.execute(SIGHTING, ("b",)))
        assert log.stat().st_size <= KEPT_LOG_BYTES


async def test_a_cached_query_runs_again_after_a_commit(tmp_path: Path) -> None:
    """By any process. Until then all callers get the same object."""
    ran = 0

    def count(db: sqlite3.Connection, via: str) -> int:
        nonlocal ran
        ran += 1
        found: int = db.execute("SELECT count(*) FROM sightings WHERE via = ?", (via,)).fetchone()[0]
        return found

    path = tmp_path / "provd.db"
    with open_store(path) as store, closing(sqlite3.connect(path, isolation_level=None)) as other:
        assert [store.read_cached(count, via) for via in ("", "x", "", "x")] == [0, 0, 0, 0]
        assert ran == 2
        await store.write(lambda db: db.execute(SIGHTING, ("a",)))
        assert store.read_cached(count, "") == 1
        other.execute(SIGHTING, ("b",))
        assert store.read_cached(count, "") == 2
        assert store.read_cached(count, "") == 2
        assert ran == 4
