"""Archives the files that a rebuild does not restore. Only archives of logs and state expire."""

import re
from collections.abc import Awaitable, Callable, Iterable, Iterator
from datetime import UTC, datetime
from functools import partial
from hashlib import sha256
from importlib.resources import files as resources
from pathlib import Path
from shutil import disk_usage

import trio
from attrs import define, evolve, field, frozen

from provd.domain.activity import Event, Level
from provd.domain.cluster.config_backup import Archive, FileOwner
from provd.domain.errors import ContentDamaged, ProfileFailed, StoreError
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.domain.text import wording
from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup.read import covered
from provd.host_os.config_backup.read.unpackaged_files import find_patterns
from provd.host_os.config_backup.storage import trees
from provd.host_os.config_backup.storage.tar import Entry, encode, members, parents, unreadable
from provd.host_os.config_backup.transfer import PACK, READERS, Incoming
from provd.host_os.restore.coverage import Selection
from provd.host_os.scripts import cause
from provd.proxmox.ssh.shell import shell
from provd.store import hosts
from provd.store.database import Store, now
from provd.store.host_os import archives, content, removed_hosts
from provd.store.host_os.content import ChunkReader, Writer
from provd.store.reserve import free_reserve
from provd.system.keys import Seal
from provd.system.small_files import exists
from provd.system.ssh.ssh_client import Completed, OutputStream, Session

RESERVE = 2 << 30
"""The bytes of provd's disk that archives leave free: enough for a new image and a backup of the database."""
USABLE = 0.9
"""The share of the other free space that an archive may use. Lists and database pages need the rest."""
MOST_ENTRIES = 1_000_000
MOST_SKIPPED = 1 << 30
"""How many bytes of files that do not fit provd reads and drops to reach the files after them."""
MOST_NAMED = 1000
SILENT_SECONDS = 300.0
PROGRESS_SECONDS = 30.0

_SEND = PACK + resources(__package__).joinpath("send.sh").read_text()
_UNCOVER = resources(__package__).joinpath("uncover.sh").read_text()

Report = Callable[[Event, str, Level], Awaitable[None]]


@frozen(eq=False)
class Archives:
    """The encrypted database with the archives of files that rebuilds have not restored."""

    path: Path
    seal: Seal
    limit: int
    """The size limit of one archive, in bytes."""
    _writing: trio.Lock = field(init=False, factory=trio.Lock)

    def room(self) -> int:
        """Return how many bytes a new archive may have, given the limit and provd's free disk space."""
        return max(0, min(self.limit, int(self._free_bytes() * USABLE)))

    def advice_on_room(self) -> str:
        """Return how to delete an archive, if there is one and that would give a new one more room."""
        return deletion_advice(self.path) if self.room() < self.limit else ""

    def with_owners(self, main: Store) -> list[tuple[Archive, FileOwner | None]]:
        """Return all archives, newest first, each with its host. Raises `StoreError`.

        The host is None if the database does not know it, as after the restore of an older one. No archive
        of a removed host expires before its configuration backups.
        """
        if not (stored := self._stored()):
            return []
        registered = main.read(hosts.everyone)
        removed = main.read(removed_hosts.everyone)

        def with_owner(archive: Archive) -> tuple[Archive, FileOwner | None]:
            former = next(filter(archive.is_of, removed), None)
            if former is None:
                return archive, next(filter(archive.is_of, registered), None)
            expires_at = archive.expires_at and max(archive.expires_at, former.expires_at)
            return evolve(archive, expires_at=expires_at), next(filter(former.is_back_as, registered), former)

        return [with_owner(archive) for archive in stored]

    def entries(self, archive: Archive, seen: set[bytes] | None = None) -> Iterator[tuple[str, Entry]]:
        """Yield the path and entry of everything in an archive. See `trees.read` for `seen`.

        Blocks: iterate in a worker thread. Raises `StoreError`.
        """
        return trees.read(ChunkReader(self.path, self.seal), archive.tree, seen)

    def taken_by(self, host: Host, operation: Operation) -> Archive | None:
        """Return the archive that an operation has made of a host, or None. Raises `StoreError`."""
        of_host = (archive for archive in self._stored() if archive.is_of(host))
        return next((archive for archive in of_host if archive.is_from(operation)), None)

    async def take(
        self,
        session: Session,
        host: Host,
        operation: Operation,
        wanted: Selection,
        room: int,
        report: Report,
        apart: Iterable[str] = (),
    ) -> Archive:
        """Stream the `wanted` files from a host into a new archive of at most `room` bytes, and verify it.

        Only one archive is written at a time. The paths in `apart` are left out of the directories that
        contain them. `clean` deletes what an interrupted archive leaves.

        Raises `ProfileFailed`, also if a promised file does not fit, `SshFailed` and `StoreError`.
        """
        chosen = _Chosen(room, frozenset(path.rstrip("/") for path in wanted.promised))
        command = shell(_SEND, "\n".join(find_patterns(apart)))
        if covering := covered.mount_points(wanted.promised):
            command = f"unshare --mount --propagation private {shell(_UNCOVER, command, *covering)}"
        paths = encode("\0".join([*wanted.promised, *wanted.usual]))
        async with self._writing:
            at = await _later_clock(session)
            with archives.open_archives(self.path) as store:
                await content.sweep(store, self.seal, archives.trees)
                async with session.open_stream(command, paths) as stream:
                    entries = chosen.of(Incoming(_Transfer(stream, report).receive))
                    writer = Writer(store, self.seal, self._require_space)
                    tree = await trio.to_thread.run_sync(trees.write, writer, entries, limiter=READERS)
                await trio.to_thread.run_sync(self._verify, tree, chosen)
                if chosen.without_room:
                    names = wording.listed([one_line(name) for name in chosen.without_room], 20)
                    message = f"the archive's {wording.size(room)} are full. Lost logs and state: {names}"
                    await report(Event.ARCHIVE_INCOMPLETE, message, Level.WARNING)
                await store.write(
                    lambda db: archives.add(
                        db, host, operation, tree, chosen.files, chosen.size, at, expires=not wanted.promised
                    )
                )
        if (archive := self.taken_by(host, operation)) is None:
            raise StoreError(f"{self.path} was deleted meanwhile")
        return archive

    async def clean(self, main: Store, at: datetime | None) -> None:
        """Delete the archives that have expired by `at`, or are unfinished.

        If `at` is None, the time is in doubt, so none expires. Raises `StoreError`.
        """
        expired = [
            archive
            for archive, _ in self.with_owners(main)
            if at is not None and archive.expires_at is not None and archive.expires_at <= at
        ]
        await self.delete(*expired)

    async def delete(self, *unwanted: Archive) -> None:
        """Delete these archives, and free the space that no archive uses. Raises `StoreError`.

        On a full disk, it begins with the space that provd keeps in reserve.
        """
        if not exists(self.path):
            return
        async with self._writing:
            if unwanted and self._is_disk_full():
                free_reserve(self.path.parent)
                if self._is_disk_full():
                    raise StoreError(
                        f"nothing was deleted, because that needs {wording.size(content.SWEEP_ROOM)} of free "
                        f"space. Free that much, or delete all archives with `rm {self.path}`"
                    )
            with archives.open_archives(self.path) as store:
                for archive in store.read(archives.everything):
                    # The tree is random, while the ID repeats if the file is deleted meanwhile.
                    if any(archive.tree == other.tree for other in unwanted):
                        await store.write(partial(archives.remove, archive_id=archive.id))
                await content.sweep(store, self.seal, archives.trees)

    def _stored(self) -> list[Archive]:
        """Return all archives, newest first. Raises `StoreError`."""
        if not exists(self.path):
            return []
        try:
            with archives.open_archives(self.path) as store:
                return store.read(archives.everything)
        except StoreError:
            if not self._is_disk_full() or (found := archives.read_unopened(self.path)) is None:
                raise
            return found

    def _is_disk_full(self) -> bool:
        """Whether the disk lacks even the space that a deletion needs."""
        try:
            return disk_usage(self.path.parent).free < content.SWEEP_ROOM
        except OSError:
            return False

    def _free_bytes(self) -> int:
        """Return the free bytes on the disk of the archives, minus `RESERVE`, or 0 if they cannot be read."""
        try:
            return disk_usage(self.path.parent).free - RESERVE
        except OSError:
            return 0

    def _require_space(self) -> None:
        """Raise `StoreError` if the free space on provd's disk is down to `RESERVE`."""
        if self._free_bytes() <= 0:
            raise StoreError(f"the disk of {self.path} has less than {wording.size(RESERVE)} left")

    def _verify(self, tree: int, chosen: _Chosen) -> None:
        """Read a stored archive back.

        Raises `ContentDamaged` if a checksum, the file count or the size differs.
        """
        files = size = 0
        for _, entry in trees.read(ChunkReader(self.path, self.seal), tree):
            digest = sha256()
            for piece in entry.pieces():
                trio.from_thread.check_cancelled()
                digest.update(piece)
            if digest.hexdigest() != entry.digest:
                raise ContentDamaged("a stored file differs from what was received")
            files = files + (not entry.is_directory)
            size = size + entry.size
        if (files, size) != (chosen.files, chosen.size):
            raise ContentDamaged("not all files were stored")


def deletion_advice(path: Path) -> str:
    """Return the sentence that says how to delete an archive, or an empty text if the file has none."""
    if not archives.has_any(path):
        return ""
    return "`provd host files` lists the archives, and `provd host files --delete SOURCE` deletes one."


async def _later_clock(session: Session) -> datetime:
    """Return the later of provd's time and the host's time, as the date of an archive.

    An archive that a slow clock has dated would expire as soon as that clock is set.
    """
    seconds = (await session.run("date +%s")).stdout.strip()
    is_time = re.fullmatch(r"[0-9]{1,10}", seconds)
    return max(now(), datetime.fromtimestamp(int(seconds), UTC)) if is_time else now()


def does_not_fit_error(paths: Iterable[str], room: int) -> ProfileFailed:
    """Return the error for files that fitted into the archive during the checks, but do not fit any more."""
    names = wording.listed([one_line(f"/{covered.on_disk(path)}") for path in sorted(paths)])
    return ProfileFailed(f"since the checks, {names} no longer fits into the archive of {wording.size(room)}")


@define
class _Transfer:
    """The download of an archive from a host. It reports the progress, and fails if the host does."""

    stream: OutputStream
    report: Report
    _received: int = 0
    _has_ended: bool = False
    _reported_at: float = field(factory=trio.current_time)

    async def receive(self) -> bytes:
        """Return the next bytes from the host, or no bytes at the end, and report the progress periodically.

        Raises `ProfileFailed` if the command fails, or sends nothing for `SILENT_SECONDS`.
        """
        if trio.current_time() - self._reported_at >= PROGRESS_SECONDS:
            self._reported_at = trio.current_time()
            await self.report(
                Event.ARCHIVE_PROGRESS, f"archiving: {wording.size(self._received)}", Level.INFO
            )
        with trio.move_on_after(SILENT_SECONDS):
            piece = await self.stream.receive()
            if not piece:
                await self._finish(await self.stream.result())
            self._received += len(piece)
            return piece
        raise ProfileFailed(f"the host has sent nothing for {wording.duration(SILENT_SECONDS)}")

    async def _finish(self, done: Completed) -> None:
        """Raise `ProfileFailed` if the command failed.

        Otherwise warn once of files that changed meanwhile.
        """
        if done.exit_status != 0:
            raise ProfileFailed(cause(done))
        changed = [f"/{one_line(name)}" for name in re.findall(r"(?m)^changed (.*)", done.stderr)]
        if changed and not self._has_ended:
            names = wording.listed(changed, 20)
            message = f"these files changed while they were archived, so their copies may be broken: {names}"
            await self.report(Event.ARCHIVE_INCOMPLETE, message, Level.WARNING)
        self._has_ended = True


@define
class _Chosen:
    """Selects the entries of a tar stream that fit into the archive, and counts them."""

    room: int
    promised: frozenset[str]
    files: int = 0
    size: int = 0
    without_room: list[str] = field(factory=list)

    def of(self, stream: Incoming) -> Iterator[tuple[str, Entry, Iterator[bytes]]]:
        """Yield the path, entry and content of each file in the tar stream that fits, and record the others.

        Raises `ProfileFailed` if a promised file does not fit, or a path leads through a symbolic link.
        """
        skipped = 0
        links = set[int]()
        for count, (path, entry, size, pieces) in enumerate(members(stream.read)):
            if any(hash(parent) in links for parent in parents(path)):  # A download could write anywhere.
                raise unreadable(f"{path} is not in a directory")
            fits = self.size + size <= self.room
            skipped += 0 if fits else size
            if (count >= MOST_ENTRIES or not fits) and not self.promised.isdisjoint((path, *parents(path))):
                raise does_not_fit_error([path], self.room)
            if count >= MOST_ENTRIES or skipped > MOST_SKIPPED or len(self.without_room) >= MOST_NAMED:
                self.without_room.insert(0, f"/{path} and all files after it")
                return
            if not fits:
                self.without_room.append(f"/{path}")
                continue
            if entry.link:
                links.add(hash(path))
            self.files = self.files + (not entry.is_directory)
            self.size = self.size + size
            yield path, entry, pieces
