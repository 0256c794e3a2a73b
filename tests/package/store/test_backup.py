"""Backups of the database, and what a restore changes."""

import sqlite3
from contextlib import closing
from datetime import timedelta
from pathlib import Path
from shutil import copyfile

import pytest

from provd.domain.errors import StoreError
from provd.domain.hosts import Host, HostOptions, Mac
from provd.domain.operations import Kind
from provd.store import activity, hosts, operations
from provd.store.admin import auth
from provd.store.backup import back_up
from provd.store.change_signal import ChangeSignal
from provd.store.database import Store, migrate, migrations, now, open_store, schema_version
from provd.store.host_changes import AppState, Change
from provd.store.restore import KEPT, restore
from support.disk_trouble import locked


async def arm(store: Store) -> Host:
    """A host that waits for its installation."""

    def write(change: Change) -> Host:
        mac = Mac("02:00:00:00:00:01")
        host = hosts.register(change.db, "nuc1", mac, "nuc", HostOptions(), change.at)
        operations.open_(change.db, host, Kind.REBUILD, "a test", change.at)
        change.offer_installer(host.id, change.at + timedelta(hours=1), "a test")
        return hosts.get(change.db, host.id)

    return await AppState(store, ChangeSignal()).change(write)


def save(store: Store, target: Path) -> None:
    store.read(lambda db: back_up(db, target))


async def test_a_restored_database_arms_no_host(store: Store, tmp_path: Path) -> None:
    """Its operations are paused and its browser sessions are over. The replaced database is kept."""
    host = await arm(store)
    assert host.is_armed(now())
    await store.write(lambda db: auth.add_session(db, b"hash", now(), auth.User()))
    save(store, tmp_path / "backup")
    await store.write(lambda db: hosts.remove(db, host.id))
    store.close()

    [paused] = restore(tmp_path / "backup", store.path)
    assert paused.hostname == "nuc1"
    assert paused.kind == Kind.REBUILD
    with open_store(store.path) as restored:
        [found] = restored.read(hosts.everyone)
        assert not found.is_armed(now())
        assert restored.read(operations.active)[0].paused == "the database was restored from a backup"
        assert restored.read(lambda db: auth.session(db, b"hash")) is None
        assert "was restored from" in restored.read(lambda db: activity.latest(db, 1))[0].message
    with open_store(store.path.with_name(KEPT)) as kept:
        assert kept.read(hosts.everyone) == []
    assert not list(tmp_path.glob("*restored*"))


async def test_a_backup_is_complete_while_others_write(store: Store, tmp_path: Path) -> None:
    """It is private, and replaces an older one."""
    await arm(store)
    for _ in range(2):
        with locked(store.path):
            save(store, tmp_path / "backup")
    assert (tmp_path / "backup").stat().st_mode & 0o777 == 0o600
    with open_store(tmp_path / "backup") as copy:
        assert copy.read(hosts.hostnames) == {"nuc1"}


def test_a_backup_that_fails_keeps_the_old_one(store: Store, tmp_path: Path) -> None:
    (tmp_path / "backup").mkdir()
    (tmp_path / "backup" / "old").touch()
    with pytest.raises(StoreError, match="cannot write the backup"):
        save(store, tmp_path / "backup")
    assert [file.name for file in tmp_path.glob("backup*")] == ["backup"]


@pytest.mark.parametrize("content", [b"", b"not a database" * 100])
def test_rejects_a_file_that_is_no_backup(store: Store, tmp_path: Path, content: bytes) -> None:
    """The database stays as it is."""
    (tmp_path / "other").write_bytes(content)
    before = store.path.read_bytes()
    with pytest.raises(StoreError, match="other"):
        restore(tmp_path / "other", store.path)
    assert store.path.read_bytes() == before
    assert not store.path.with_name(KEPT).exists()


async def test_replaces_a_database_that_was_not_closed(store: Store, tmp_path: Path) -> None:
    """As after kill -9: its write-ahead log stays with it."""
    save(store, tmp_path / "backup")
    await arm(store)
    killed = tmp_path / "killed"
    killed.mkdir()
    for file in tmp_path.glob("provd.db*"):
        copyfile(file, killed / file.name)
    assert (killed / "provd.db-wal").stat().st_size > 0
    restore(tmp_path / "backup", killed / "provd.db")
    for name, hostnames in (("provd.db", set()), (KEPT, {"nuc1"})):
        with open_store(killed / name) as found:
            found.check()
            assert found.read(hosts.hostnames) == hostnames


def test_replaces_a_damaged_database(store: Store, tmp_path: Path) -> None:
    save(store, tmp_path / "backup")
    store.close()
    store.path.write_bytes(b"damaged" * 1000)
    restore(tmp_path / "backup", store.path)
    with open_store(store.path) as restored:
        restored.check()


def test_copies_the_database_before_a_migration(tmp_path: Path) -> None:
    """Also restores a backup of an older schema."""
    path = tmp_path / "provd.db"
    steps = migrations()
    with closing(sqlite3.connect(path, isolation_level=None)) as db:
        migrate(db, steps[:-1])
    with open_store(path):
        pass
    copy = tmp_path / f"provd.schema-{len(steps) - 1}.db"
    with closing(sqlite3.connect(copy)) as db:
        assert schema_version(db) == len(steps) - 1
    restore(copy, path)
    with open_store(path) as store:
        assert store.read(schema_version) == len(steps)
    assert [file.name for file in tmp_path.glob("*schema*")] == [copy.name]


async def test_a_second_restore_keeps_the_database_from_before_the_first(store, tmp_path):
    save(store, tmp_path / "backup")
    await arm(store)
    store.close()
    for _ in range(2):
        restore(tmp_path / "backup", store.path)
    with open_store(tmp_path / "provd.before-restore.1.db") as first:
        assert first.read(hosts.hostnames) == {"nuc1"}
