"""Archives of this computer's files, through a real SSH server."""

import os
import random
import shutil
import socket
import subprocess
from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import trio
from attrs import evolve

from package.system.ssh.ssh_server import sshd as sshd
from package.web.page_lab import host_in
from provd.domain.errors import ProfileFailed, StoreError
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.host_os.config_backup import archives as module
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.read import covered, unpackaged_files
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.cleanup import confirmed_time
from provd.host_os.config_backup.storage.spool import CHUNK
from provd.host_os.restore.coverage import Selection
from provd.proxmox.ssh.shell import shell
from provd.store import operations, reserve
from provd.store.database import now, open_store
from provd.store.host_os import removed_hosts
from provd.store.host_os.content import SWEEP_ROOM
from provd.system.ssh.paramiko_session import ParamikoSession
from support.disk_trouble import small_disk

LARGE = random.Random(1).randbytes(9 * CHUNK)
EMPTY = CHUNK // 4
"""The most bytes of a file without archives."""


class ClusterNode:
    def __init__(self, parts, sshd, host, operation, root):
        self.parts = parts
        self.sshd = sshd
        self.host = host
        self.operation = operation
        self.root = root
        self.archives = parts.host_os.system_reader.archives
        self.prefix = f"{root}/"[1:]
        self.reports = []

    def put(self, name, content):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_bytes(content)

    async def report(self, event, message, level):
        self.reports.append(message)

    async def take(self, *names, usual=(), room=1 << 30, apart=()):
        promised, usual, apart = ([self.prefix + name for name in some] for some in (names, usual, apart))
        wanted = Selection(promised=promised, usual=usual, unarchived=frozenset())
        async with self.sshd.connect() as session:
            return await self.archives.take(
                session, self.host, self.operation, wanted, room, self.report, apart
            )

    async def entries(self, archive):
        batches = self.parts.host_os.saved_files.entries(archive)
        return {path.removeprefix(self.prefix): entry async for batch in batches for path, entry in batch}

    def stored(self):
        return self.parts.host_os.saved_files.archives(self.host)

    def on_disk(self):
        return sum(file.stat().st_size for file in self.archives.path.parent.glob("archives.db*"))


@pytest.fixture
async def cluster_node(parts, sshd, tmp_path, monkeypatch):
    monkeypatch.setattr(module, "RESERVE", 1 << 20)
    host = await host_in(parts, State.READY)
    operation = await parts.store.write(lambda db: operations.open_(db, host, Kind.REBUILD, "a test", now()))
    return ClusterNode(parts, sshd, host, operation, tmp_path / "node")


async def test_a_tree_ends_only_at_the_mount_points(cluster_node):
    for name in ("srv/a/file", "srv/a* [b]/file", "srv/own/file"):
        cluster_node.put(name, b"text")
    taken = await cluster_node.take("srv/", "srv/own/", apart=["srv/a* [b]", "srv/own"])
    assert sorted(await cluster_node.entries(taken)) == [
        "srv",
        "srv/a",
        "srv/a/file",
        "srv/own",
        "srv/own/file",
    ]
    assert taken.files == 2


def can_mount():
    return subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode == 0


@pytest.mark.skipif(not can_mount(), reason="needs root for a mount namespace")
async def test_files_beneath_a_mount_are_archived_beside_those_on_it(cluster_node, monkeypatch):
    for name in ("mnt/my %nas/notes", "mnt/my %nas/dump/large", "sys/kernel", "run/lock", "tmp/file"):
        cluster_node.put(name, b"beneath")
    os.truncate(cluster_node.root / "mnt/my %nas/dump/large", unpackaged_files.LARGE)

    def mounted(command):
        script = 'mount -t tmpfs nas "$1/$2" && echo on >"$1/$2/notes" && PROVD_ROOT="$1" sh -c "$3"'
        return f"unshare --mount {shell(script, str(cluster_node.root), 'mnt/my %nas', command)}"

    async def run(command, stdin=b""):
        async with cluster_node.sshd.connect() as session:
            return await session.run(mounted(command), stdin)

    system = SystemFiles(await transfer.read_facts(run, unpackaged_files._COVERED, "20", "mnt/my %nas"))
    tree = "run/provd-hidden/mnt/my %nas.hidden/"
    assert covered.sizes(system) == {tree: 7, f"{tree}dump/large": unpackaged_files.LARGE}

    cluster_node.prefix = ""
    open_stream = ParamikoSession.open_stream
    monkeypatch.setattr(
        ParamikoSession, "open_stream", lambda way, text, data: open_stream(way, mounted(text), data)
    )
    taken = await cluster_node.take(
        tree, "mnt/my %nas/", apart=unpackaged_files.separately_listed_paths(system)
    )
    found = {
        path: entry.content
        for path, entry in (await cluster_node.entries(taken)).items()
        if not entry.is_directory
    }
    assert found == {f"{tree}notes": b"beneath", "mnt/my %nas/notes": b"on\n"}
    with pytest.raises(ProfileFailed, match="mount"):
        await cluster_node.take("run/provd-hidden/mnt/gone.hidden/")


async def test_trees_and_single_files_are_archived(cluster_node, monkeypatch):
    monkeypatch.setattr(module, "PROGRESS_SECONDS", 0)
    for name in ("opt/large", "opt/odd \n\udcff\\n ", "srv/one", "srv/not", "home/not"):
        cluster_node.put(name, LARGE if name == "opt/large" else b"text")
    os.link(cluster_node.root / "opt/large", cluster_node.root / "opt/same")
    (cluster_node.root / "opt/link").symlink_to("/etc")
    os.mkfifo(cluster_node.root / "opt/pipe")
    with socket.socket(socket.AF_UNIX) as listener, pytest.MonkeyPatch.context() as patch:
        patch.chdir(cluster_node.root / "opt")
        listener.bind("socket")
    taken = await cluster_node.take("opt/", "srv/one", "home", "gone", "gone too/")
    found = await cluster_node.entries(taken)
    assert found.keys() == {
        "opt",
        "opt/large",
        "opt/same",
        "opt/odd \n\udcff\\n ",
        "opt/link",
        "srv/one",
        "home",
    }
    assert found["opt/same"].content == LARGE
    assert found["opt/link"].link == "/etc"
    assert found["srv/one"].modified == int((cluster_node.root / "srv/one").stat().st_mtime)
    assert taken.files == 5
    assert taken.size == 2 * len(LARGE) + 8
    assert cluster_node.on_disk() < len(LARGE) + EMPTY
    assert cluster_node.reports[-1].startswith("archiving: 1")


async def test_logs_that_have_outgrown_the_room_are_named(cluster_node, monkeypatch):
    for name, size in {"a": 60, "b": 60, "c": 40, "d": 1000, "e": 0}.items():
        cluster_node.put(name, bytes(size))
    monkeypatch.setattr(module, "MOST_SKIPPED", 1000)
    taken = await cluster_node.take("a", usual="bcde", room=100)
    assert list(await cluster_node.entries(taken)) == ["a", "c"]
    assert cluster_node.reports[-1].endswith(
        f": {cluster_node.root}/d and all files after it, {cluster_node.root}/b"
    )


@pytest.mark.parametrize(("room", "entries"), [(100, 9), (200, 2)])
async def test_a_promised_file_without_room_fails_the_archive(cluster_node, monkeypatch, room, entries):
    monkeypatch.setattr(module, "MOST_ENTRIES", entries)
    for name in ("a", "srv/b"):
        cluster_node.put(name, bytes(60))
    with pytest.raises(ProfileFailed, match="srv/b no longer fits"):
        await cluster_node.take("a", "srv/", room=room)
    assert cluster_node.stored() == []


async def test_a_file_that_changes_while_it_is_read_is_named(cluster_node, monkeypatch):
    """SSH buffers less than this file."""
    monkeypatch.setattr(module, "PROGRESS_SECONDS", 0)
    cluster_node.put("db", bytes(64 * CHUNK))

    async def truncate(event, message, level):
        cluster_node.reports.append(message)
        if len(cluster_node.reports) == 4:
            os.truncate(cluster_node.root / "db", 1)

    cluster_node.report = truncate
    await cluster_node.take("db")
    assert cluster_node.reports[-1].endswith(f"may be broken: {cluster_node.root}/db")


async def test_cleaning_waits_for_an_archive_that_is_being_written(cluster_node, monkeypatch, nursery):
    monkeypatch.setattr(module, "PROGRESS_SECONDS", 0)
    cluster_node.put("a", LARGE)

    async def clean(*_):
        nursery.start_soon(cluster_node.archives.clean, cluster_node.parts.store, now())

    cluster_node.report = clean
    assert (await cluster_node.entries(await cluster_node.take("a")))["a"].content == LARGE


async def test_what_was_stored_is_verified(cluster_node, monkeypatch):
    monkeypatch.setattr("provd.store.host_os.content.ChunkReader.has", lambda *_: True)
    cluster_node.put("a", b"text")
    with pytest.raises(StoreError, match="is missing"):
        await cluster_node.take("a")


@pytest.mark.parametrize(
    ("name", "error"), [("loop/file", "Too many levels"), ("link/a", "not in a directory")]
)
async def test_a_failed_archive_leaves_nothing(cluster_node, name, error):
    cluster_node.put("a", LARGE)
    (cluster_node.root / "loop").symlink_to("loop")
    (cluster_node.root / "link").symlink_to(".")
    with pytest.raises(ProfileFailed, match=error):
        await cluster_node.take("a", "link", name)
    await cluster_node.archives.clean(cluster_node.parts.store, now())
    assert cluster_node.stored() == []
    assert cluster_node.on_disk() < EMPTY


async def test_the_reserve_of_the_disk_is_neither_offered_nor_used(cluster_node, monkeypatch):
    def usage(_):
        return SimpleNamespace(free=module.RESERVE + 2 * CHUNK - cluster_node.on_disk())

    assert evolve(cluster_node.archives, limit=5).room() == 5
    monkeypatch.setattr(module, "disk_usage", usage)
    assert CHUNK < cluster_node.archives.room() < 2 * CHUNK
    cluster_node.put("a", LARGE)
    with pytest.raises(StoreError, match="has less than"):
        await cluster_node.take("a")
    assert cluster_node.archives.room() == 0


async def test_an_archive_of_logs_is_kept_for_30_days_and_then_frees_its_space(cluster_node):
    for content in (LARGE, b"text"):
        cluster_node.put("a", content)
        await cluster_node.take(usual=["a"])
        cluster_node.operation = evolve(cluster_node.operation, id=2)
    second, first = cluster_node.stored()
    await cluster_node.archives.clean(cluster_node.parts.store, first.taken_at + timedelta(days=29))
    assert (await cluster_node.entries(first))["a"].content == LARGE
    await cluster_node.archives.clean(cluster_node.parts.store, first.taken_at + timedelta(days=30))
    assert cluster_node.stored() == [second]
    assert cluster_node.on_disk() < EMPTY


@pytest.mark.parametrize(
    ("weeks", "doubt", "kept"), [((6, 6), "it differs", 1), ((6, 0), "", 1), ((0, 6), "", 1), ((6, 6), "", 0)]
)
async def test_only_a_time_that_the_cluster_confirms_ends_an_archive(
    cluster_node, monkeypatch, weeks, doubt, kept
):
    """The clock is ahead by `weeks`, before and after the question."""
    cluster_node.put("a", b"text")
    await cluster_node.take(usual=["a"])
    times = (now() + timedelta(weeks=week) for week in weeks)
    monkeypatch.setattr("provd.host_os.config_backup.storage.cleanup.now", lambda: next(times))
    await cluster_node.archives.clean(
        cluster_node.parts.store, await confirmed_time(AsyncMock(return_value=doubt))
    )
    assert len(cluster_node.stored()) == kept


async def test_an_archive_outlives_the_correction_of_a_slow_clock(cluster_node, monkeypatch):
    monkeypatch.setattr(module, "now", lambda: now() - timedelta(weeks=6))
    cluster_node.put("a", b"text")
    archive = await cluster_node.take(usual=["a"])
    await cluster_node.archives.clean(cluster_node.parts.store, now())
    assert cluster_node.stored() == [archive]


async def test_an_archive_with_the_owners_files_stays_until_it_is_deleted(cluster_node):
    cluster_node.put("a", LARGE)
    archive = await cluster_node.take("a")
    await cluster_node.archives.clean(cluster_node.parts.store, now() + timedelta(days=9999))
    assert cluster_node.stored() == [archive]
    await cluster_node.archives.delete(archive)
    assert cluster_node.stored() == []
    assert cluster_node.on_disk() < EMPTY


async def test_a_removed_host_keeps_its_logs_for_30_days_and_the_owners_files_for_good(cluster_node):
    store = cluster_node.parts.store
    cluster_node.put("a", b"text")
    own = await cluster_node.take("a")
    cluster_node.operation = evolve(cluster_node.operation, id=2)
    await cluster_node.take(usual=["a"])
    removed_at = now() + timedelta(days=20)
    await store.write(lambda db: removed_hosts.remove(db, cluster_node.host, removed_at))
    await cluster_node.archives.clean(store, removed_at + timedelta(days=29))
    assert len(cluster_node.stored()) == 2
    await cluster_node.archives.clean(store, removed_at + timedelta(days=31))
    assert cluster_node.stored() == [own]


async def test_another_database_or_a_lost_file_confuses_nothing(cluster_node, tmp_path):
    archives = cluster_node.archives
    host = cluster_node.host
    operation = cluster_node.operation
    later = now() + timedelta(1)
    cluster_node.put("a", b"text")
    archive = await cluster_node.take("a")
    with open_store(tmp_path / "new/provd.db") as new:
        await archives.clean(new, now())
        assert archives.with_owners(new) == [(archive, None)]
    assert archives.taken_by(host, operation) == archive
    assert archives.taken_by(host, evolve(operation, started_at=later)) is None
    assert archives.taken_by(evolve(host, registered_at=later), operation) is None
    archives.path.write_bytes(b"x" * 9999)
    with pytest.raises(StoreError, match="Delete it"):
        cluster_node.stored()
    archives.path.unlink()
    assert cluster_node.stored() == []
    assert (await cluster_node.take("a")).files == 1


@pytest.mark.skipif(not can_mount(), reason="needs root to mount a small disk")
@pytest.mark.parametrize(("free", "reserved"), [(2 << 20, 0), (0, reserve.RESERVED), (0, 0)])
async def test_a_deletion_frees_its_space_on_a_full_disk(cluster_node, tmp_path, free, reserved):
    """Without any space, the archive stays, and the advice works."""
    with small_disk(tmp_path / "disk", 96 << 20) as disk:
        archives = cluster_node.archives = evolve(cluster_node.archives, path=disk.path / "archives.db")
        cluster_node.put("first/large", LARGE)
        for number in range(3000):
            cluster_node.put(f"first/{number}", str(number).encode())
        first = await cluster_node.take("first/")
        cluster_node.put("second", kept := random.Random(2).randbytes(9 * CHUNK))
        cluster_node.operation = evolve(cluster_node.operation, id=99)
        second = await cluster_node.take("second")
        (disk.path / reserve.FILE).write_bytes(bytes(reserved))
        (spare := disk.path / "spare").write_bytes(bytes(free or SWEEP_ROOM))

        def listed():
            return [archive for archive, _ in archives.with_owners(cluster_node.parts.store)]

        with disk.full():
            assert listed() == [second, first]
            if not (free or reserved):
                with pytest.raises(StoreError, match="nothing was deleted"):
                    await archives.delete(first)
                assert listed() == [second, first]
            if not reserved:
                spare.unlink()
            await archives.delete(first)
            assert shutil.disk_usage(disk.path).free >= free + len(LARGE)
            assert listed() == [second]
            read = await trio.to_thread.run_sync(lambda: [one.content for _, one in archives.entries(second)])
            assert read == [kept]
