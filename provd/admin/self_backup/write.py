"""Writes copies to the nodes and the directory: daily, and after important changes."""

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
from provd.admin.self_backup.distribute import Survey, spread
from provd.admin.self_backup.file_format import file_name
from provd.admin.self_backup.history import ANYWHERE, History, discard_newer, holds_back, remember
from provd.admin.self_backup.jobs import COPIES, COPY_DIRECTORY
from provd.admin.self_backup.key import CopyKey
from provd.admin.self_backup.lockout import MESSAGE, Lockout
from provd.admin.self_backup.places import Copy, place_of_directory, record_directory, record_nodes
from provd.admin.self_backup.survival import OUTDATED_ADVICE, outdated_message
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import Record
from provd.domain.errors import ClusterFailed, Conflict, Invalid, StoreError
from provd.domain.health import Contact
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.read.survey import read_guests
from provd.store.admin import self_backup
from provd.store.admin.self_backup import Kind, Place, State
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import Change, Fleet
from provd.store.monitoring import node_readings
from provd.system.own_machine import is_own
from provd.system.ssh import Session

NEARLY_DAILY = COPIES.every - timedelta(hours=1)
"""An attempt makes a new copy if the last one is this old. Before, it only serves places that missed it."""
QUIET_SECONDS, LONGEST_WAIT_SECONDS = 10.0, 300.0
"""A copy follows a change when no other one comes for so long, and at the latest after that."""
PAUSE_SECONDS = 2.0
FIRST_LOOK_SECONDS = 300.0
SURVEY_SECONDS = 120.0

IMPORTANT = (
    *(Event.SETTINGS_CHANGED, Event.CLUSTER_SCHEDULE_CHANGED, Event.DATABASE_RESTORED),
    *(Event.HOST_REGISTERED, Event.HOST_IMPORTED, Event.HOST_CONFIGURED, Event.HOST_REMOVED),
    *(Event.HOST_PROTECTED, Event.HOST_UNPROTECTED, Event.HOST_MACHINE_CONFIRMED),
    *(Event.OPERATION_DONE, Event.OPERATION_FAILED, Event.OPERATION_CANCELLED),
    *(Event.JOIN_VERIFIED, Event.KEY_REMOVED),
    *(Event.FORECAST_WORSE, Event.FORECAST_MARKED),
    *(Event.CLUSTER_CONNECTED, Event.CLUSTER_CREATED, Event.CLUSTER_TOKEN_RENEWED),
    *(Event.ACCESS_TOKEN_CREATED, Event.ACCESS_TOKEN_REVOKED, Event.ACCESS_ROLE_CHANGED),
    *(Event.RECOVERY_CHANGED, Event.RECOVERY_RESTORED, Event.RECOVERY_TAKEN_OVER),
)
_CONTEXT = "recovery/key"


@define(kw_only=True, eq=False)
class Copies:
    contents: Contents
    connection: ClusterConnection
    admin: ClusterAdmin
    lockout: Lockout
    fleet: Fleet
    lock: trio.Lock = field(init=False, factory=trio.Lock)
    """Nothing that holds it waits long for the directory, except for a recovery."""
    _latest: Copy | None = field(init=False, default=None)
    """All places get the same file, so a recovery from one of them finds nothing newer in another."""
    _offered: Copy | None = field(init=False, default=None)
    """To the directory."""
    _tried: tuple[str, frozenset[str]] | None = field(init=False, default=None)
    """The mark, and the nodes that were online, at the last attempt."""

    def __attrs_post_init__(self) -> None:
        assign = partial(ScheduledJob, pause=PAUSE_SECONDS, at_start=True)
        self.fleet.background_jobs.add(
            assign(
                COPIES,
                self._serve_nodes,
                subjects=lambda: [""] if self.key and (self.members or self.state.directory) else [],
                deferral=self._deferral,
                is_wanted=self._is_wanted,
            )
        )
        self.fleet.background_jobs.add(
            assign(
                COPY_DIRECTORY,
                partial(self._serve_directory, seconds=directory.SECONDS),
                subjects=lambda: [self.state.directory] if self.key and self.state.directory else [],
                deferral=self._deferral,
                is_wanted=lambda _path, _record: self._latest not in (None, self._offered),
            )
        )

    @property
    def state(self) -> State:
        return self.fleet.store.read_cached(self_backup.state)

    @property
    def key(self) -> CopyKey | None:
        """None: copies are off, or the sealing key is lost."""
        with suppress(StoreError):
            if (sealed := self.state.sealed_key) is not None:
                return CopyKey(self.contents.seal.open(sealed, _CONTEXT))
        return None

    @property
    def owner(self) -> str:
        """The ID in the names of provd's copies. It stays after a recovery from the nodes."""
        return self.contents.seal.token(f"recovery/copies/{self.state.lineage}").reveal()[:8]

    @property
    def history(self) -> History:
        return self.fleet.store.read_cached(History.read, self.owner)

    @property
    def _online(self) -> frozenset[str]:
        """The members of which provd has heard nothing else."""
        readings = self.fleet.store.read_cached(node_readings.everyone)
        away = {name for name, one in readings.items() if one.contact is not Contact.ONLINE}
        return frozenset(name for name in self.members if name.lower() not in away)

    @property
    def members(self) -> list[str]:
        return sorted(one.name for one in self.connection.known.listed_last())

    @property
    def places(self) -> list[Place]:
        """Without nodes that have left. provd's own guest may have moved since the last copy."""
        found = self.fleet.store.read_cached(self_backup.places)
        members, guest = self.members, self.connection.own_guest.last
        readings = self.fleet.store.read_cached(node_readings.everyone)
        away = {name for name, one in readings.items() if one.contact in (Contact.OFFLINE, Contact.SILENT)}
        found = [one.offline() if one.name.lower() in away else one for one in found]
        return [
            evolve(one, is_elsewhere=False) if guest is not None and guest.node == one.name else one
            for one in found
            if one.kind is not Kind.NODE or one.name in members
        ]

    @property
    def _holders(self) -> list[str]:
        return [one.name for one in self.places if one.kind is Kind.NODE and one.taken_at]

    def remains(self) -> list[str]:
        """What stays on the nodes when provd disconnects."""
        where = f"in {nodes.DIRECTORY} on {', '.join(self._holders)}"
        return [f"Encrypted copies of provd stay {where}. You can delete them"] if self._holders else []

    # --- the owner's decisions ---

    async def turn_on(self, key: CopyKey, by: str) -> None:
        """Use this key from now on, and make a copy."""

        def write(change: Change) -> None:
            sealed = self.contents.seal.seal(key.secret, _CONTEXT)
            keyed_at = self._next_time()
            self_backup.update(change.db, sealed_key=sealed, keyed_at=keyed_at, declined=False, tried_at=None)
            self_backup.forget_places(change.db)
            _note(change, f"{by} saved a new recovery key, and copies of provd are on")

        async with self.lock:
            if key != self.key:
                await self.fleet.change(write, deletes_secrets=True)
                self._drop_latest()
        await self._make_everywhere()
        if self.lockout.is_locked_out:
            raise Conflict(MESSAGE)

    async def keep_state(self, by: str) -> None:
        """Go on with an outdated state, whose copies then replace the newer ones. Raises `Conflict`."""

        def write(change: Change) -> None:
            if not self_backup.state(change.db).is_outdated:
                raise Conflict("provd has found no copy that is newer than its state")
            discard_newer(change.db)
            _note(change, f"{by} kept this state of provd, and gave up the newer copies", Level.WARNING)

        async with self.lock:
            await self.fleet.change(write)
        await self._make_everywhere()

    async def decline(self, by: str) -> Mapping[str, str]:
        """Turn copies off, and remove them from the nodes. Returns the nodes on which some may remain."""

        def write(change: Change) -> None:
            self_backup.update(change.db, sealed_key=None, keyed_at=None, declined=True)
            self_backup.forget_places(change.db)
            _note(change, f"{by} declined copies: provd will not survive its machine", Level.WARNING)

        async def remove(node: str, session: Session) -> None:
            await nodes.remove_copies(session, self.history.own(await nodes.list_copies(session), node))

        async with self.lock:
            holders = self.members if self.state.named_at is not None else []  # Also with a former key.
            await self.fleet.change(write, deletes_secrets=True)
            self._drop_latest()
            work = {node: partial(remove, node) for node in holders}
            return (await nodes.on_named(self.admin.open_node, work, nodes.BRIEF_SECONDS))[1]

    async def set_directory(self, path: str, by: str) -> None:
        """Empty: none. Its copies stay. Raises `Invalid`."""
        if path:
            if not path.startswith("/") or not path.isprintable():
                raise Invalid("must be a full path on provd's machine, like /mnt/nas/provd", "directory")
            try:
                await directory.prepare(Path(path))
            except StoreError as exc:
                raise Invalid(f"{path}: {exc}", "directory") from exc

        def write(change: Change) -> None:
            self_backup.update(change.db, directory=path)
            self_backup.forget_places(change.db, Kind.DIRECTORY)
            _note(change, f"{by} set the directory for copies of provd to {path or 'none'}")

        await self.fleet.change(write)
        if path:
            await self._make_everywhere()

    # --- noticing an outdated state ---

    async def look(self, survey_seconds: float = SURVEY_SECONDS) -> Survey:
        """List the places that answer. Afterwards `state.is_outdated` says whether one has newer copies."""

        async def in_directory(path: str) -> None:
            with suppress(StoreError):  # Its duty reports that, and looks again.
                await self._notice(path, await directory.list_copies(Path(path), directory.FIRST_SECONDS))

        async def on_node(node: str, session: Session) -> dict[str, int]:
            found = await nodes.list_copies(session)
            with suppress(StoreError):  # At once, because the caller may not wait for the slowest place.
                await self._notice(node, found)
            return found

        online, elsewhere = await self._survey(survey_seconds)
        names = [] if self.lockout.is_locked_out else [one for one in self.members if one in online]
        async with trio.open_nursery() as nursery:
            if self.state.directory:
                nursery.start_soon(in_directory, self.state.directory)
            work = {node: partial(on_node, node) for node in names}
            files, problems = await nodes.on_named(self.admin.open_node, work, nodes.BRIEF_SECONDS)
        for node, found in files.items():  # Here an error of the database reaches the caller.
            await self._notice(node, found)
        return Survey(files=files, problems=problems, elsewhere=elsewhere)

    async def search_while_off(self) -> None:
        """Once after the start, because the state may be from before copies were turned on."""
        await trio.sleep(FIRST_LOOK_SECONDS)
        if self.key is None and self.admin.key is not None:
            await self.look()

    async def _notice(self, place: str, names: Collection[str]) -> None:
        def write(change: Change) -> None:
            history = History.read(change.db, owner)
            self_backup.update(change.db, newer={**history.state.newer, **history.newer(files)})
            if (state := self_backup.state(change.db)).is_outdated and not history.state.is_outdated:
                message = outdated_message(state)
                change.note(NewActivity(event=Event.RECOVERY_FOUND, message=message, level=Level.WARNING))

        owner, files = self.owner, {place: names}
        if self.history.newer(files).get(place) not in (None, self.state.newer.get(place)):
            await self.fleet.change(write)

    # --- making copies ---

    async def make(self) -> None:
        """`places` has the results. Raises `Conflict`."""
        self._require_key()
        await self._make_everywhere()
        if refusal := self._refusal():
            raise Conflict(refusal)

    async def secure(self) -> str:
        """Make a copy before a step that cannot be undone. Returns why no place has it, if copies are on."""
        if self.key is None:
            return ""
        before = self._latest
        await self._make_everywhere(directory.FIRST_SECONDS)
        if self._latest is not before and any(one.taken_at == self.state.tried_at for one in self.places):
            return ""
        problems = {one.name: one.problem for one in self.places if one.problem}
        return self._refusal() or _in_words(problems) or "no place has taken it in time"

    async def _make_everywhere(self, directory_seconds: float = directory.SECONDS) -> None:
        with trio.CancelScope() as waiting:
            try:
                error = await self._make(is_forced=True)
                if self._refusal():
                    return
                self._offered = self._latest
                await self.fleet.background_jobs.report(COPIES, error=error)
                if path := self.state.directory:
                    waiting.relative_deadline = directory_seconds
                    error = await self._serve_directory(path, seconds=directory.FIRST_SECONDS)
                    await self.fleet.background_jobs.report(COPY_DIRECTORY, path, error=error)
            except trio.Cancelled:
                self._tried = self._offered = None  # The duties finish it.
                self.fleet.change_signal.notify()
                raise

    def _refusal(self) -> str:
        if self.lockout.is_locked_out:
            return MESSAGE
        if holds_back(self.state):
            return f"{outdated_message(self.state)}. {OUTDATED_ADVICE}"
        return "copies are off" if self.key is None else ""

    def _deferral(self, _subject: str) -> str:
        return self._refusal() or ("" if self._online or self.state.directory else "no node is online")

    def _is_wanted(self, _subject: str, record: Record) -> bool:
        if self._tried is None:  # provd has just started, or an attempt was cancelled.
            return not record.failures
        has_changed = self._tried != (self._mark(), self._online)
        return has_changed or (not record.failures and self._is_older_than(COPIES.every))

    def _is_older_than(self, age: timedelta) -> bool:
        at = self.state.tried_at
        return at is None or not timedelta() <= now() - at < age

    async def _serve_nodes(self, _subject: str) -> str:
        if self._tried is not None and self._mark() != self.state.mark:
            await self._settle()
        return await self._make(is_forced=False)

    async def _settle(self) -> None:
        with trio.move_on_after(LONGEST_WAIT_SECONDS):
            while True:
                mark = self._mark()
                await trio.sleep(QUIET_SECONDS)
                if mark == self._mark():
                    return

    def _mark(self) -> str:
        """It changes with everything that deserves a copy."""
        mark = f"{self.fleet.store.read_cached(self_backup.newest, IMPORTANT)} {self.contents.version}"
        return f"{mark} outdated" if self.state.is_outdated else mark

    def _next_time(self) -> datetime:
        """For a name. It always grows, because the name says which copy is the newest."""
        at, last = now().replace(microsecond=0), self.state.named_at
        return max(at, self.state.keyed_at or at, last + timedelta(seconds=1) if last else at)

    @property
    def _work(self) -> Path:
        return swap.work_dir(self.contents.config.paths.state_dir)

    async def _write(self, folder: Path) -> Path:
        """The copy knows its own name. Raises `Conflict`, `StoreError` and `OSError`."""
        key, name = self._require_key(), file_name(self._next_time(), self.owner)
        await self.fleet.store.write(lambda db: remember(db, [(name, ANYWHERE)]))
        with TemporaryDirectory(dir=self._work) as work:
            await self.contents.write(Path(work, name), key, now())
            await trio.Path(folder).mkdir(exist_ok=True)
            return Path(await trio.Path(work, name).replace(folder / name))

    def _drop_latest(self) -> None:
        self._latest = None
        rmtree(self._work / "latest", ignore_errors=True)

    def _require_key(self) -> CopyKey:
        if (key := self.key) is None:
            raise Conflict("copies are off. Turn them on first, to get a recovery key")
        return key

    async def _make(self, *, is_forced: bool) -> str:
        """Bring the nodes up to date. Returns why that was no complete success."""
        async with self.lock:
            if self.key is None:
                return self._refusal()
            online = self._online
            self._tried = self._mark(), online
            survey = await self.look()
            if refusal := self._refusal():
                return refusal
            self._tried = (mark := self._mark()), online
            if is_due := is_forced or mark != self.state.mark or self._is_older_than(NEARLY_DAILY):
                self._drop_latest()
            problems = survey.problems
            has_missed = any(one.problem and one.name in survey.files for one in self._stored_places)
            if is_due or has_missed or not survey.is_served(self.history):
                problems = await self._distribute(survey, mark)
            unseen = dict.fromkeys(sorted(self._online - survey.files.keys()), "it is offline")
            return _in_words({**unseen, **problems})

    @property
    def _stored_places(self) -> list[Place]:
        return self.fleet.store.read_cached(self_backup.places)

    async def _distribute(self, survey: Survey, mark: str) -> Mapping[str, str]:
        """Returns the errors by place."""
        copy, members = self._latest, self.members
        try:
            if copy is None:
                self._drop_latest()
                copy = Copy(await self._write(self._work / "latest"), now(), mark)
        except (StoreError, OSError) as exc:
            holders, problems = list[str](), dict.fromkeys([*survey.files, *survey.problems], str(exc))
            if not problems:
                problems = {"this machine": str(exc)}
        else:
            present = [one.name for one in self._stored_places if not one.problem]
            holders, problems = await spread(self.admin.open_node, copy.file, survey, self.history, present)

        await self.fleet.change(partial(record_nodes, copy, members, survey, holders, problems))
        self._latest = copy
        return problems

    async def _serve_directory(self, path: str, *, seconds: float) -> str:
        """Returns why it lacks the last copy. `seconds` is the time for its first answer."""
        self._offered, new = self._latest, None
        try:
            names = await directory.list_copies(Path(path), seconds)
            await self._notice(path, names)
            new, problem = await self._put_in_directory(path, names), ""
        except Conflict as exc:
            return str(exc)
        except (StoreError, OSError) as exc:
            problem = str(exc)

        if new or problem:
            await self.fleet.change(partial(record_directory, path, new, problem))
        return problem

    async def _put_in_directory(self, path: str, names: Collection[str]) -> Place | None:
        """None: it has the last copy already. Raises `Conflict`, `StoreError` and `OSError`."""
        async with self.lock:  # A copy that is under way comes first.
            place = place_of_directory(self._stored_places, path)
            is_current = place.taken_at == self.state.tried_at and not self._is_older_than(COPIES.every)
        if is_current and not place.problem and self.history.own(names, path):
            return None
        if path != self.state.directory:
            raise Conflict("it is no longer the directory for copies")
        error = await self._make(is_forced=True) if self._latest is None else ""
        if refusal := self._refusal():
            raise Conflict(refusal)
        if (copy := self._latest) is None:
            raise StoreError(error or "a newer copy is under way")
        self._offered = copy
        with TemporaryDirectory(dir=self._work) as work:
            file = Path(work, copy.file.name)
            os.link(copy.file, file)  # The next copy deletes the other name.
            is_remote = await directory.put_copy(
                Path(path), file, self.history.replaced(file.name, path, names)
            )
        return evolve(place, taken_at=copy.taken_at, is_elsewhere=is_remote, problem="")

    async def _survey(self, seconds: float) -> tuple[set[str], set[str]]:
        """The nodes that may be online, and those on which provd is known not to run."""
        if not self.contents.access.exists:
            return set(), set()
        with suppress(ClusterFailed), trio.move_on_after(seconds):
            reached = await self.connection.reach()
            member, found = reached.member, reached.status.nodes
            await self.connection.own_guest.update(member, await read_guests(member))
            guest = self.connection.own_guest.last
            others = {one.name for one in found if one.ip is not None and not is_own(one.ip)}
            if self.connection.own_guest.doubt and len(found) == 1:  # Of two nodes, one is elsewhere.
                others.clear()
            return {one.name for one in found if one.online}, others - {guest.node if guest else ""}
        await self.lockout.look()
        return set(self.members), set()

    # --- a file for the owner ---

    async def export(self) -> Path:
        """A new copy, which the caller deletes. Raises `Conflict` and `StoreError`."""
        async with self.lock:
            return await self._write(self._work)

    async def exported(self, by: str, *, is_elsewhere: bool) -> None:
        """The last byte was sent."""

        def write(change: Change) -> None:
            if is_elsewhere:
                place = Place(name="downloaded file", kind=Kind.FILE, taken_at=change.at, is_elsewhere=True)
                self_backup.put_place(change.db, place)
            change.note(NewActivity(event=Event.RECOVERY_COPIED, message=f"{by} downloaded a copy of provd"))

        await self.fleet.change(write)


def _note(change: Change, message: str, level: Level = Level.INFO) -> None:
    change.note(NewActivity(event=Event.RECOVERY_CHANGED, message=message, level=level))


def _in_words(problems: Mapping[str, str]) -> str:
    return "; ".join(f"{name}: {problem}" for name, problem in problems.items())
