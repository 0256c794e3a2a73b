"""Archives of this computer's files, through a real SSH server."""

import os
import random
import socket
import subprocess
from datetime import timedelta
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import trio
from attrs import evolve

from provd.domain.errors import ProfileFailed, StoreError
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.host_os.config_backup import archives as module
from provd.host_os.config_backup import covered, transfer, unpackaged_files
from provd.host_os.config_backup.cleanup import SavedFilesCleanup, confirmed_time
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.spool import CHUNK
from provd.host_os.restore.coverage import Selection
from provd.proxmox.ssh.shell import shell
from provd.store import hosts, operations
from provd.store.background_jobs.scheduler import run_background_job
from provd.store.database import now, open_store
from provd.system.paramiko_session import ParamikoSession
from system.test_ssh import eventually
from system.test_ssh import sshd as sshd
from web.conftest import parts as parts
from web.page_lab import host_in

LARGE = random.Random(1).randbytes(9 * CHUNK)
EMPTY = CHUNK // 4
"""The most bytes of a file without archives."""


class Member:
    def __init__(self, parts, sshd, host, operation, root):
        self.parts, self.sshd, self.host, self.operation, self.root = parts, sshd, host, operation, root
        self.archives, self.prefix, self.reports = parts.host_os.system_reader.archives, f"{root}/"[1:], []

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
        return {path.removeprefix(self.prefix): one async for batch in batches for path, one in batch}

    def on_disk(self):
        return sum(file.stat().st_size for file in self.archives.path.parent.glob("archives.db*"))


@pytest.fixture
async def member(parts, sshd, tmp_path, monkeypatch):
    monkeypatch.setattr(module, "RESERVE", 1 << 20)
    host = await host_in(parts, State.READY)
    operation = await parts.store.write(lambda db: operations.open_(db, host, Kind.REBUILD, "a test", now()))
    return Member(parts, sshd, host, operation, tmp_path / "node")


async def test_a_tree_ends_only_at_the_mount_points(member):
    for name in ("srv/a/file", "srv/a* [b]/file", "srv/own/file"):
        member.put(name, b"text")
    taken = await member.take("srv/", "srv/own/", apart=["srv/a* [b]", "srv/own"])
    assert sorted(await member.entries(taken)) == ["srv", "srv/a", "srv/a/file", "srv/own", "srv/own/file"]
    assert taken.files == 2


def can_mount():
    return subprocess.run(["unshare", "--mount", "true"], capture_output=True, check=False).returncode == 0


@pytest.mark.skipif(not can_mount(), reason="needs root for a mount namespace")
async def test_files_beneath_a_mount_are_archived_beside_those_on_it(member, monkeypatch):
    for name in ("mnt/my %nas/notes", "mnt/my %nas/dump/large", "sys/kernel", "run/lock", "tmp/file"):
        member.put(name, b"beneath")
    os.truncate(member.root / "mnt/my %nas/dump/large", unpackaged_files.LARGE)

    def mounted(command):
        script = 'mount -t tmpfs nas "$1/$2" && echo on >"$1/$2/notes" && PROVD_ROOT="$1" sh -c "$3"'
        return f"unshare --mount {shell(script, str(member.root), 'mnt/my %nas', command)}"

    async def run(command, stdin=b""):
        async with member.sshd.connect() as session:
            return await session.run(mounted(command), stdin)

    system = SystemFiles(await transfer.read_facts(run, unpackaged_files._COVERED, "20", "mnt/my %nas"))
    tree = "run/provd-hidden/mnt/my %nas.hidden/"
    assert covered.sizes(system) == {tree: 7, f"{tree}dump/large": unpackaged_files.LARGE}

    member.prefix, open_stream = "", ParamikoSession.open_stream
    monkeypatch.setattr(
        ParamikoSession, "open_stream", lambda way, text, data: open_stream(way, mounted(text), data)
    )
    taken = await member.take(tree, "mnt/my %nas/", apart=unpackaged_files.separately_listed_paths(system))
    found = {path: one.content for path, one in (await member.entries(taken)).items() if not one.is_directory}
    assert found == {f"{tree}notes": b"beneath", "mnt/my %nas/notes": b"on\n"}
    with pytest.raises(ProfileFailed, match="mount"):
        await member.take("run/provd-hidden/mnt/gone.hidden/")


async def test_trees_and_single_files_are_archived(member, monkeypatch):
    monkeypatch.setattr(module, "PROGRESS_SECONDS", 0)
    for name in ("opt/large", "opt/odd \n\udcff\\n ", "srv/one", "srv/not", "home/not"):
        member.put(name, LARGE if name == "opt/large" else b"text")
    os.link(member.root / "opt/large", member.root / "opt/same")
    (member.root / "opt/link").symlink_to("/etc")
    os.mkfifo(member.root / "opt/pipe")
    with socket.socket(socket.AF_UNIX) as listener, pytest.MonkeyPatch.context() as patch:
        patch.chdir(member.root / "opt")
        listener.bind("socket")
    taken = await member.take("opt/", "srv/one", "home", "gone", "gone too/")
    found = await member.entries(taken)
    assert found.keys() == {
        "opt",
        "opt/large",
        "opt/same",
        "opt/odd \n\udcff\\n ",
        "opt/link",
        "srv/one",
        "home",
    }
    assert (found["opt/same"].content, found["opt/link"].link) == (LARGE, "/etc")
    assert found["srv/one"].modified == int((member.root / "srv/one").stat().st_mtime)
    assert (taken.files, taken.size) == (5, 2 * len(LARGE) + 8)
    assert member.on_disk() < len(LARGE) + EMPTY
    assert member.reports[-1].startswith("archiving: 1")


async def test_logs_that_have_outgrown_the_room_are_named(member, monkeypatch):
    for name, size in {"a": 60, "b": 60, "c": 40, "d": 1000, "e": 0}.items():
        member.put(name, bytes(size))
    monkeypatch.setattr(module, "MOST_SKIPPED", 1000)
    taken = await member.take("a", usual="bcde", room=100)
    assert list(await member.entries(taken)) == ["a", "c"]
    assert member.reports[-1].endswith(f": {member.root}/d and all files after it, {member.root}/b")


@pytest.mark.parametrize(("room", "entries"), [(100, 9), (200, 2)])
async def test_a_promised_file_without_room_fails_the_archive(member, monkeypatch, room, entries):
    monkeypatch.setattr(module, "MOST_ENTRIES", entries)
    for name in ("a", "srv/b"):
        member.put(name, bytes(60))
    with pytest.raises(ProfileFailed, match="srv/b no longer fits"):
        await member.take("a", "srv/", room=room)
    assert member.archives.of(member.host) == []


async def test_a_file_that_changes_while_it_is_read_is_named(member, monkeypatch):
    """SSH buffers less than this file."""
    monkeypatch.setattr(module, "PROGRESS_SECONDS", 0)
    member.put("db", bytes(64 * CHUNK))

    async def truncate(event, message, level):
        member.reports.append(message)
        if len(member.reports) == 4:
            os.truncate(member.root / "db", 1)

    member.report = truncate
    await member.take("db")
    assert member.reports[-1].endswith(f"may be broken: {member.root}/db")


async def test_cleaning_waits_for_an_archive_that_is_being_written(member, monkeypatch, nursery):
    monkeypatch.setattr(module, "PROGRESS_SECONDS", 0)
    member.put("a", LARGE)

    async def clean(*_):
        nursery.start_soon(member.archives.clean, member.parts.store, now())

    member.report = clean
    assert (await member.entries(await member.take("a")))["a"].content == LARGE


async def test_what_was_stored_is_verified(member, monkeypatch):
    monkeypatch.setattr("provd.store.host_os.content.ChunkReader.has", lambda *_: True)
    member.put("a", b"text")
    with pytest.raises(StoreError, match="is missing"):
        await member.take("a")


@pytest.mark.parametrize(
    ("name", "error"), [("loop/file", "Too many levels"), ("link/a", "not in a directory")]
)
async def test_a_failed_archive_leaves_nothing(member, name, error):
    member.put("a", LARGE)
    (member.root / "loop").symlink_to("loop")
    (member.root / "link").symlink_to(".")
    with pytest.raises(ProfileFailed, match=error):
        await member.take("a", "link", name)
    await member.archives.clean(member.parts.store, now())
    assert (member.archives.of(member.host), member.on_disk() < EMPTY) == ([], True)


async def test_the_reserve_of_the_disk_is_neither_offered_nor_used(member, monkeypatch):
    def usage(_):
        return SimpleNamespace(free=module.RESERVE + 2 * CHUNK - member.on_disk())

    assert evolve(member.archives, limit=5).room() == 5
    monkeypatch.setattr(module, "disk_usage", usage)
    assert CHUNK < member.archives.room() < 2 * CHUNK
    member.put("a", LARGE)
    with pytest.raises(StoreError, match="has less than"):
        await member.take("a")
    assert member.archives.room() == 0


async def test_each_archive_is_kept_for_30_days_and_then_frees_its_space(member):
    for content in (LARGE, b"text"):
        member.put("a", content)
        await member.take("a")
        member.operation = evolve(member.operation, id=2)
    second, first = member.archives.of(member.host)
    await member.archives.clean(member.parts.store, first.taken_at + timedelta(days=29))
    assert (await member.entries(first))["a"].content == LARGE
    await member.archives.clean(member.parts.store, first.taken_at + timedelta(days=30))
    assert (member.archives.of(member.host), member.on_disk() < EMPTY) == ([second], True)


@pytest.mark.parametrize(
    ("weeks", "doubt", "kept"), [((6, 6), "it differs", 1), ((6, 0), "", 1), ((0, 6), "", 1), ((6, 6), "", 0)]
)
async def test_only_a_time_that_the_cluster_confirms_ends_an_archive(member, monkeypatch, weeks, doubt, kept):
    """The clock is ahead by `weeks`, before and after the question."""
    member.put("a", b"text")
    await member.take("a")
    times = (now() + timedelta(weeks=one) for one in weeks)
    monkeypatch.setattr("provd.host_os.config_backup.cleanup.now", lambda: next(times))
    await member.archives.clean(member.parts.store, await confirmed_time(AsyncMock(return_value=doubt)))
    assert len(member.archives.of(member.host)) == kept


async def test_an_archive_outlives_the_correction_of_a_slow_clock(member, monkeypatch):
    monkeypatch.setattr(module, "now", lambda: now() - timedelta(weeks=6))
    member.put("a", b"text")
    archive = await member.take("a")
    await member.archives.clean(member.parts.store, now())
    assert member.archives.of(member.host) == [archive]


async def test_archives_are_deleted_with_their_host(member, nursery):
    parts = member.parts
    member.put("a", b"text")
    await member.take("a")
    doubt = AsyncMock(return_value="no node answers")
    clean, _ = SavedFilesCleanup(parts.host_os.system_reader.snapshots, member.archives, doubt).scheduled_jobs
    parts.fleet.background_jobs.add(clean)
    nursery.start_soon(run_background_job, parts.fleet, clean)
    await trio.testing.wait_all_tasks_blocked()
    await parts.fleet.change(lambda change: hosts.remove(change.db, member.host.id))
    await eventually(lambda: not member.archives.of(member.host))


async def test_another_database_or_a_lost_file_confuses_nothing(member, tmp_path):
    archives, host, operation, later = member.archives, member.host, member.operation, now() + timedelta(1)
    member.put("a", b"text")
    archive = await member.take("a")
    with open_store(tmp_path / "new/provd.db") as new:
        await archives.clean(new, now())
    assert archives.taken_by(host, operation) == archive
    assert archives.taken_by(host, evolve(operation, started_at=later)) is None
    assert archives.of(evolve(host, registered_at=later)) == []
    archives.path.write_bytes(b"x" * 9999)
    with pytest.raises(StoreError, match="Delete it"):
        archives.of(host)
    archives.path.unlink()
    assert archives.of(host) == []
    assert (await member.take("a")).files == 1
