"""Writes backups of provd to the nodes and the directory: daily, and after important changes."""

import os
from collections.abc import Collection, Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from shutil import rmtree
from tempfile import TemporaryDirectory

import trio
from attrs import define, evolve, field

from provd.admin.self_backup import directory, nodes, swap
from provd.admin.self_backup.contents import Contents
from provd.admin.self_backup.distribute import BackupSurvey, spread
from provd.admin.self_backup.file_format import file_name
from provd.admin.self_backup.history import (
    ANYWHERE,
    BackupHistory,
    blocks_new_backups,
    discard_newer,
    remember,
)
from provd.admin.self_backup.jobs import COPIES, COPY_DIRECTORY
from provd.admin.self_backup.key import CopyKey
from provd.admin.self_backup.lockout import MESSAGE, Lockout
from provd.admin.self_backup.places import LocalBackup, place_of_directory, record_directory, record_nodes
from provd.admin.self_backup.survival import OUTDATED_ADVICE, outdated_message
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import Record
from provd.domain.errors import ClusterFailed, Conflict, Invalid, StoreError
from provd.domain.health import Contact
from provd.domain.versions import check_version, version_of
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.cluster.survey import read_guests
from provd.store.admin import self_backup
from provd.store.admin.self_backup import BackupState, DestinationKind, Place
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.store.monitoring import node_readings
from provd.system.own_machine import is_own
from provd.system.ssh.ssh_client import Session

NEARLY_DAILY = COPIES.every - timedelta(hours=1)
"""The age at which an attempt makes a new backup. Before, it only serves places that missed the last one."""
# A backup follows a change when no other one comes for the first time span, and at the latest after the
# second.
QUIET_SECONDS = 10.0
LONGEST_WAIT_SECONDS = 300.0

PAUSE_SECONDS = 2.0
FIRST_CHECK_SECONDS = 300.0
SURVEY_SECONDS = 120.0

IMPORTANT = (
    Event.SETTINGS_CHANGED,
    Event.CLUSTER_SCHEDULE_CHANGED,
    Event.DATABASE_RESTORED,
    Event.HOST_REGISTERED,
    Event.HOST_IMPORTED,
    Event.HOST_CONFIGURED,
    Event.HOST_REMOVED,
    Event.HOST_PROTECTED,
    Event.HOST_UNPROTECTED,
    Event.HOST_MACHINE_CONFIRMED,
    Event.OPERATION_DONE,
    Event.OPERATION_FAILED,
    Event.OPERATION_CANCELLED,
    Event.JOIN_VERIFIED,
    Event.KEY_REMOVED,
    Event.FORECAST_WORSE,
    Event.FORECAST_MARKED,
    Event.CLUSTER_CONNECTED,
    Event.CLUSTER_CREATED,
    Event.CLUSTER_TOKEN_RENEWED,
    Event.ACCESS_TOKEN_CREATED,
    Event.ACCESS_TOKEN_REVOKED,
    Event.ACCESS_ROLE_CHANGED,
    Event.RECOVERY_CHANGED,
    Event.RECOVERY_RESTORED,
    Event.RECOVERY_TAKEN_OVER,
)
"""The events that cause a new backup."""
_CONTEXT = "recovery/key"


@define(kw_only=True, eq=False)
class BackupWriter:
    """Makes the backups of provd, distributes them, and notices backups of a later state."""

    contents: Contents
    connection: ClusterConnection
    admin: ClusterAdmin
    lockout: Lockout
    app_state: AppState
    lock: trio.Lock = field(init=False, factory=trio.Lock)
    """Serializes backups and restores.

    Nothing that holds it waits long for the directory, except for a recovery.
    """
    _latest: LocalBackup | None = field(init=False, default=None)
    """The latest backup.

    All places get the same file, so a recovery from one of them finds nothing newer in another.
    """
    _offered: LocalBackup | None = field(init=False, default=None)
    """The backup that was last offered to the directory."""
    _tried: tuple[str, frozenset[str]] | None = field(init=False, default=None)
    """The change marker, and the nodes that were online, at the last attempt."""

    def __attrs_post_init__(self) -> None:
        """Register the background jobs that save backups on the nodes and in the directory."""
        assign = partial(ScheduledJob, pause=PAUSE_SECONDS, at_start=True)
        self.app_state.background_jobs.add(
            assign(
                COPIES,
                self._serve_nodes,
                subjects=lambda: [""] if self.key and (self.nodes or self.state.directory) else [],
                deferral=self._deferral,
                is_wanted=self._is_wanted,
            )
        )
        self.app_state.background_jobs.add(
            assign(
                COPY_DIRECTORY,
                partial(self._serve_directory, seconds=directory.SECONDS),
                subjects=lambda: [self.state.directory] if self.key and self.state.directory else [],
                deferral=self._deferral,
                is_wanted=lambda _path, _record: self._latest not in (None, self._offered),
            )
        )

    @property
    def state(self) -> BackupState:
        """The stored settings and status of provd's backups."""
        return self.app_state.store.read_cached(self_backup.state)

    @property
    def key(self) -> CopyKey | None:
        """The key that encrypts the backups, or None if backups are off or the sealing key is lost."""
        with suppress(StoreError):
            if (sealed := self.state.sealed_key) is not None:
                return CopyKey(self.contents.seal.open(sealed, _CONTEXT))
        return None

    @property
    def owner(self) -> str:
        """The ID of this provd in the names of its backups. It stays after a recovery from the nodes."""
        return self.contents.seal.token(f"recovery/copies/{self.state.lineage}").reveal()[:8]

    @property
    def history(self) -> BackupHistory:
        """The record of the backups that this state of provd knows."""
        return self.app_state.store.read_cached(BackupHistory.read, self.owner)

    @property
    def _online(self) -> frozenset[str]:
        """The nodes that count as online: all except those whose last reading says otherwise."""
        readings = self.app_state.store.read_cached(node_readings.everyone)
        away = {name for name, reading in readings.items() if reading.contact is not Contact.ONLINE}
        return frozenset(name for name in self.nodes if name.lower() not in away)

    @property
    def nodes(self) -> list[str]:
        """The sorted names of the nodes that the cluster listed last."""
        return sorted(node.name for node in self.connection.known.listed_last())

    @property
    def places(self) -> list[Place]:
        """The recorded backup places, updated with which nodes are offline, without nodes that have left.

        The node on which provd's own guest runs does not count as another machine; it may have moved since
        the last backup.
        """
        places = self.app_state.store.read_cached(self_backup.places)
        nodes = self.nodes
        guest = self.connection.own_guest.last
        readings = self.app_state.store.read_cached(node_readings.everyone)
        away = {
            name for name, reading in readings.items() if reading.contact in (Contact.OFFLINE, Contact.SILENT)
        }
        places = [place.offline() if place.name.lower() in away else place for place in places]
        return [
            evolve(place, is_elsewhere=False) if guest is not None and guest.node == place.name else place
            for place in places
            if place.kind is not DestinationKind.NODE or place.name in nodes
        ]

    @property
    def _holders(self) -> list[str]:
        """The names of the nodes that have a whole backup."""
        return [place.name for place in self.places if place.kind is DestinationKind.NODE and place.taken_at]

    def remains(self) -> list[str]:
        """Return a note on which nodes keep backups of provd after it disconnects, or an empty list."""
        where = f"in {nodes.DIRECTORY} on {', '.join(self._holders)}"
        return [f"Encrypted backups of provd stay {where}. You can delete them"] if self._holders else []

    # --- the owner's decisions ---

    async def turn_on(self, key: CopyKey, by: str) -> None:
        """Turn backups on with this key, and make one. Raises `Conflict` if provd is locked out."""

        def write(change: Change) -> None:
            sealed = self.contents.seal.seal(key.secret, _CONTEXT)
            keyed_at = self._next_time()
            self_backup.update(change.db, sealed_key=sealed, keyed_at=keyed_at, declined=False, tried_at=None)
            self_backup.forget_places(change.db)
            _note(change, f"{by} saved a new recovery key, and backups of provd are on")

        async with self.lock:
            if key != self.key:
                await self.app_state.change(write, deletes_secrets=True)
                self._drop_latest()
        await self._make_everywhere()
        if self.lockout.is_locked_out:
            raise Conflict(MESSAGE)

    async def keep_state(self, by: str) -> None:
        """Go on with an outdated state, whose backups then replace the newer ones.

        Raises `Conflict` if it is not outdated.
        """

        def write(change: Change) -> None:
            if not self_backup.state(change.db).is_outdated:
                raise Conflict("provd has found no backup that is newer than its state")
            discard_newer(change.db)
            _note(change, f"{by} kept this state of provd, and discarded the newer backups", Level.WARNING)

        async with self.lock:
            await self.app_state.change(write)
        await self._make_everywhere()

    async def decline(self, by: str) -> Mapping[str, str]:
        """Turn backups off, and remove them from the nodes.

        Return the nodes on which some may remain, with the error.
        """

        def write(change: Change) -> None:
            self_backup.update(change.db, sealed_key=None, keyed_at=None, declined=True)
            self_backup.forget_places(change.db)
            _note(change, f"{by} declined backups: provd is lost if its machine dies", Level.WARNING)

        async def remove(node: str, session: Session) -> None:
            """Delete the backups of this state from the node."""
            await nodes.remove_copies(session, self.history.own(await nodes.list_copies(session), node))

        async with self.lock:
            holders = self.nodes if self.state.named_at is not None else []  # Also with a former key.
            await self.app_state.change(write, deletes_secrets=True)
            self._drop_latest()
            work = {node: partial(remove, node) for node in holders}
            return (await nodes.on_named(self.admin.open_node, work, nodes.BRIEF_SECONDS))[1]

    async def set_directory(self, path: str, by: str, if_match: str | None = None) -> None:
        """Set the directory for backups and save one there.

        An empty path means none. Backups in the former directory stay. Raises `Invalid` and `Changed`.
        """
        if path:
            if not path.startswith("/") or not path.isprintable():
                raise Invalid("must be a full path on provd's machine, like /mnt/nas/provd", "directory")
            try:
                await directory.prepare(Path(path))
            except StoreError as exc:
                raise Invalid(f"{path}: {exc}", "directory") from exc

        def write(change: Change) -> None:
            check_version(if_match, version_of(self_backup.state(change.db).directory))
            self_backup.update(change.db, directory=path)
            self_backup.forget_places(change.db, DestinationKind.DIRECTORY)
            _note(change, f"{by} set the directory for backups of provd to {path or 'none'}")

        await self.app_state.change(write)
        if path:
            await self._make_everywhere()

    # --- noticing an outdated state ---

    async def observe(self, survey_seconds: float = SURVEY_SECONDS) -> BackupSurvey:
        """List the backup files on the online nodes and in the directory, and return what the nodes have.

        Afterwards `state.is_outdated` says whether a place has backups of a later state.
        """

        async def in_directory(path: str) -> None:
            """Record any backups of a later state in the directory. Errors are ignored."""
            with suppress(StoreError):  # Its background job reports that, and tries again.
                await self._record_newer(
                    path, await directory.list_copies(Path(path), directory.FIRST_SECONDS)
                )

        async def on_node(node: str, session: Session) -> dict[str, int]:
            """List the node's backup files, record any of a later state, and return their sizes by name."""
            sizes = await nodes.list_copies(session)
            with suppress(StoreError):  # At once, because the caller may not wait for the slowest place.
                await self._record_newer(node, sizes)
            return sizes

        online, elsewhere = await self._survey(survey_seconds)
        names = [] if self.lockout.is_locked_out else [node for node in self.nodes if node in online]
        async with trio.open_nursery() as nursery:
            if self.state.directory:
                nursery.start_soon(in_directory, self.state.directory)
            work = {node: partial(on_node, node) for node in names}
            files, problems = await nodes.on_named(self.admin.open_node, work, nodes.BRIEF_SECONDS)
        for node, sizes in files.items():  # Here an error of the database reaches the caller.
            await self._record_newer(node, sizes)
        return BackupSurvey(files=files, problems=problems, elsewhere=elsewhere)

    async def search_while_off(self) -> None:
        """Search once for backups of a later state, a few minutes after the start, if backups are off.

        The state may be from before they were turned on.
        """
        await trio.sleep(FIRST_CHECK_SECONDS)
        if self.key is None and self.admin.key is not None:
            await self.observe()

    async def _record_newer(self, place: str, names: Collection[str]) -> None:
        """Record those of a place's files that a later state of provd wrote.

        Log a warning when that first shows that this state is outdated.
        """

        def write(change: Change) -> None:
            history = BackupHistory.read(change.db, owner)
            self_backup.update(change.db, newer={**history.state.newer, **history.newer(files)})
            if (state := self_backup.state(change.db)).is_outdated and not history.state.is_outdated:
                message = outdated_message(state)
                change.note(NewActivity(event=Event.RECOVERY_FOUND, message=message, level=Level.WARNING))

        owner = self.owner
        files = {place: names}
        if self.history.newer(files).get(place) not in (None, self.state.newer.get(place)):
            await self.app_state.change(write)

    # --- making backups ---

    async def make(self) -> None:
        """Make a backup now and send it to the nodes and the directory.

        `places` has the results. Raises `Conflict` if backups are off or not allowed.
        """
        self._require_key()
        await self._make_everywhere()
        if refusal := self._refusal():
            raise Conflict(refusal)

    async def secure(self) -> str:
        """Make a backup before a step that cannot be undone.

        Return why no place has it, or an empty text if one has or backups are off.
        """
        if self.key is None:
            return ""
        before = self._latest
        await self._make_everywhere(directory.FIRST_SECONDS)
        if self._latest is not before and any(place.taken_at == self.state.tried_at for place in self.places):
            return ""
        problems = {place.name: place.problem for place in self.places if place.problem}
        return self._refusal() or _in_words(problems) or "no place has taken it in time"

    async def _make_everywhere(self, directory_seconds: float = directory.SECONDS) -> None:
        """Make a backup, send it to the nodes and then the directory, and report to their background jobs.

        It waits `directory_seconds` at most for the directory.
        """
        with trio.CancelScope() as waiting:
            try:
                error = await self._make(is_forced=True)
                if self._refusal():
                    return
                self._offered = self._latest
                await self.app_state.background_jobs.report(COPIES, error=error)
                if path := self.state.directory:
                    waiting.relative_deadline = directory_seconds
                    error = await self._serve_directory(path, seconds=directory.FIRST_SECONDS)
                    await self.app_state.background_jobs.report(COPY_DIRECTORY, path, error=error)
            except trio.Cancelled:
                self._tried = self._offered = None  # The background jobs finish it.
                self.app_state.change_signal.notify()
                raise

    def _refusal(self) -> str:
        """Return why no backup may be made (provd is locked out or outdated, or backups are off), or ""."""
        if self.lockout.is_locked_out:
            return MESSAGE
        if blocks_new_backups(self.state):
            return f"{outdated_message(self.state)}. {OUTDATED_ADVICE}"
        return "backups are off" if self.key is None else ""

    def _deferral(self, _subject: str) -> str:
        """Return why the backup jobs have to wait (backups are not allowed, or there is no online node and no
        directory), or an empty text.
        """
        return self._refusal() or ("" if self._online or self.state.directory else "no node is online")

    def _is_wanted(self, _subject: str, record: Record) -> bool:
        """Whether the backup job should run before its time: after a start, an important change or a change
        of the online nodes, or if the last backup is a day old.
        """
        if self._tried is None:  # provd has just started, or an attempt was cancelled.
            return not record.failures
        has_changed = self._tried != (self._mark(), self._online)
        return has_changed or (not record.failures and self._is_older_than(COPIES.every))

    def _is_older_than(self, age: timedelta) -> bool:
        """Whether the last backup is at least this old.

        It also is if there is none, or its time is in the future.
        """
        at = self.state.tried_at
        return at is None or not timedelta() <= now() - at < age

    async def _serve_nodes(self, _subject: str) -> str:
        """Run the background job for the nodes: let recent changes settle, then update their backups.

        Return the error, or an empty text.
        """
        if self._tried is not None and self._mark() != self.state.mark:
            await self._settle()
        return await self._make(is_forced=False)

    async def _settle(self) -> None:
        """Wait until no important change has come for `QUIET_SECONDS`, but `LONGEST_WAIT_SECONDS` at most."""
        with trio.move_on_after(LONGEST_WAIT_SECONDS):
            while True:
                mark = self._mark()
                await trio.sleep(QUIET_SECONDS)
                if mark == self._mark():
                    return

    def _mark(self) -> str:
        """Return a marker that changes whenever a new backup is needed: with an important event, a YAML file,
        or an outdated state.
        """
        mark = f"{self.app_state.store.read_cached(self_backup.newest, IMPORTANT)} {self.contents.version}"
        return f"{mark} outdated" if self.state.is_outdated else mark

    def _next_time(self) -> datetime:
        """Return the time for the name of the next backup.

        It always grows, because the name says which backup is the newest.
        """
        at = now().replace(microsecond=0)
        last = self.state.named_at
        return max(at, self.state.keyed_at or at, last + timedelta(seconds=1) if last else at)

    @property
    def _work(self) -> Path:
        """The directory for temporary files, which the next start deletes."""
        return swap.work_dir(self.contents.config.paths.state_dir)

    async def _write(self, folder: Path) -> Path:
        """Write a new backup into `folder` and return its path. Raises `Conflict`, `StoreError` and
        `OSError`.

        Its name is recorded first, so that the state in the backup knows it.
        """
        key = self._require_key()
        name = file_name(self._next_time(), self.owner)
        await self.app_state.store.write(lambda db: remember(db, [(name, ANYWHERE)]))
        with TemporaryDirectory(dir=self._work) as work:
            await self.contents.write(Path(work, name), key, now())
            await trio.Path(folder).mkdir(exist_ok=True)
            return Path(await trio.Path(work, name).replace(folder / name))

    def _drop_latest(self) -> None:
        """Forget the latest backup and delete its file on provd's own disk."""
        self._latest = None
        rmtree(self._work / "latest", ignore_errors=True)

    def _require_key(self) -> CopyKey:
        """Return the key of the backups. Raises `Conflict` if they are off."""
        if (key := self.key) is None:
            raise Conflict("backups are off. Turn them on first, to get a recovery key")
        return key

    async def _make(self, *, is_forced: bool) -> str:
        """Bring the backups on the nodes up to date, with a new one if it is forced or due.

        Return why that was no complete success, or an empty text.
        """
        async with self.lock:
            if self.key is None:
                return self._refusal()
            online = self._online
            self._tried = self._mark(), online
            survey = await self.observe()
            if refusal := self._refusal():
                return refusal
            self._tried = (mark := self._mark()), online
            if is_due := is_forced or mark != self.state.mark or self._is_older_than(NEARLY_DAILY):
                self._drop_latest()
            problems = survey.problems
            has_missed = any(place.problem and place.name in survey.files for place in self._stored_places)
            if is_due or has_missed or not survey.is_served(self.history):
                problems = await self._distribute(survey, mark)
            unseen = dict.fromkeys(sorted(self._online - survey.files.keys()), "it is offline")
            return _in_words({**unseen, **problems})

    @property
    def _stored_places(self) -> list[Place]:
        """The places of backups as the database has them, without the corrections of `places`."""
        return self.app_state.store.read_cached(self_backup.places)

    async def _distribute(self, survey: BackupSurvey, mark: str) -> Mapping[str, str]:
        """Send the latest backup to the nodes, writing one first if there is none, and record the result.

        Return the errors by place.
        """
        copy = self._latest
        nodes = self.nodes
        try:
            if copy is None:
                self._drop_latest()
                copy = LocalBackup(await self._write(self._work / "latest"), now(), mark)
        except (StoreError, OSError) as exc:
            holders = list[str]()
            problems = dict.fromkeys([*survey.files, *survey.problems], str(exc))
            if not problems:
                problems = {"this machine": str(exc)}
        else:
            present = [place.name for place in self._stored_places if not place.problem]
            holders, problems = await spread(self.admin.open_node, copy.file, survey, self.history, present)

        await self.app_state.change(partial(record_nodes, copy, nodes, survey, holders, problems))
        self._latest = copy
        return problems

    async def _serve_directory(self, path: str, *, seconds: float) -> str:
        """Save the latest backup in the directory if it lacks it, and record the result. Return the error, or
        an empty text.

        `seconds` is the time limit for its first response.
        """
        self._offered = self._latest
        new = None
        try:
            names = await directory.list_copies(Path(path), seconds)
            await self._record_newer(path, names)
            new = await self._put_in_directory(path, names)
            problem = ""
        except Conflict as exc:
            return str(exc)
        except (StoreError, OSError) as exc:
            problem = str(exc)

        if new or problem:
            await self.app_state.change(partial(record_directory, path, new, problem))
        return problem

    async def _put_in_directory(self, path: str, names: Collection[str]) -> Place | None:
        """Copy the latest backup to the directory, and return its new record, or None if it has it already.

        `names` are the files there. Raises `Conflict`, `StoreError` and `OSError`.
        """
        async with self.lock:  # A backup that is under way comes first.
            place = place_of_directory(self._stored_places, path)
            is_current = place.taken_at == self.state.tried_at and not self._is_older_than(COPIES.every)
        if is_current and not place.problem and self.history.own(names, path):
            return None
        if path != self.state.directory:
            raise Conflict("it is no longer the directory for backups")
        error = await self._make(is_forced=True) if self._latest is None else ""
        if refusal := self._refusal():
            raise Conflict(refusal)
        if (copy := self._latest) is None:
            raise StoreError(error or "a newer backup is under way")
        self._offered = copy
        with TemporaryDirectory(dir=self._work) as work:
            file = Path(work, copy.file.name)
            os.link(copy.file, file)  # The next backup deletes the other name.
            is_remote = await directory.put_copy(
                Path(path), file, self.history.replaced(file.name, path, names)
            )
        return evolve(place, taken_at=copy.taken_at, is_elsewhere=is_remote, problem="")

    async def _survey(self, seconds: float) -> tuple[set[str], set[str]]:
        """Return the nodes that may be online, and those on which provd is known not to run.

        If the cluster does not respond within `seconds`, it checks for a lockout, and all nodes may be
        online.
        """
        if not self.contents.access.exists:
            return set(), set()
        with suppress(ClusterFailed), trio.move_on_after(seconds):
            reached = await self.connection.reach()
            api = reached.api
            listed = reached.status.nodes
            await self.connection.own_guest.update(api, await read_guests(api))
            guest = self.connection.own_guest.last
            others = {node.name for node in listed if node.ip is not None and not is_own(node.ip)}
            if self.connection.own_guest.doubt and len(listed) == 1:  # Of two nodes, one is elsewhere.
                others.clear()
            return {node.name for node in listed if node.online}, others - {guest.node if guest else ""}
        await self.lockout.observe()
        return set(self.nodes), set()

    # --- a file for the owner ---

    async def export(self) -> Path:
        """Write a new backup for a download and return its path.

        The caller deletes it. Raises `Conflict` and `StoreError`.
        """
        async with self.lock:
            return await self._write(self._work)

    async def exported(self, by: str, *, is_elsewhere: bool) -> None:
        """Log that a backup was downloaded completely.

        If it went to another machine, record it as a place.
        """

        def write(change: Change) -> None:
            if is_elsewhere:
                place = Place(
                    name="downloaded file", kind=DestinationKind.FILE, taken_at=change.at, is_elsewhere=True
                )
                self_backup.put_place(change.db, place)
            change.note(
                NewActivity(event=Event.RECOVERY_COPIED, message=f"{by} downloaded a backup of provd")
            )

        await self.app_state.change(write)


def _note(change: Change, message: str, level: Level = Level.INFO) -> None:
    change.note(NewActivity(event=Event.RECOVERY_CHANGED, message=message, level=level))


def _in_words(problems: Mapping[str, str]) -> str:
    """Join the problems into one text, each as "name: problem"."""
    return "; ".join(f"{name}: {problem}" for name, problem in problems.items())
