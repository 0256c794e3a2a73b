"""Writes copies to the nodes and the directory: daily, and after important changes."""

from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from datetime import datetime, timedelta
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

import trio
from attrs import evolve, field, frozen

from provd.cluster.changes import ClusterAdmin
from provd.cluster.connection import ClusterConnection
from provd.cluster.status.survey import read_guests
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import ClusterFailed, Conflict, Invalid, StoreError
from provd.domain.health import Contact
from provd.domain.text.wording import listed
from provd.recovery import directory, nodes, swap
from provd.recovery.contents import Contents
from provd.recovery.copy_file import file_name, owner_of
from provd.recovery.key import CopyKey
from provd.recovery.lockout import MESSAGE, Lockout
from provd.recovery.survival import overdue
from provd.store.cluster import node_readings
from provd.store.database import now
from provd.store.host_changes import Change, Fleet
from provd.store.recovery import recovery
from provd.store.recovery.recovery import Kind, Place, State
from provd.system.own_machine import is_own
from provd.system.ssh import Session

DAILY = timedelta(days=1)
AGAIN = timedelta(minutes=15)
"""For places that have missed the last copy."""
QUIET_SECONDS, LONGEST_WAIT_SECONDS = 10.0, 300.0
"""A copy follows a change when no other one comes for so long, and at the latest after that."""
LOOK_SECONDS = 60.0
SURVEY_SECONDS = 120.0

IMPORTANT = (
    *(Event.SETTINGS_CHANGED, Event.CLUSTER_SCHEDULE_CHANGED, Event.DATABASE_RESTORED),
    *(Event.HOST_REGISTERED, Event.HOST_IMPORTED, Event.HOST_CONFIGURED, Event.HOST_REMOVED),
    *(Event.HOST_PROTECTED, Event.HOST_UNPROTECTED, Event.HOST_MACHINE_CONFIRMED),
    *(Event.OPERATION_DONE, Event.OPERATION_FAILED, Event.OPERATION_CANCELLED),
    *(Event.CLUSTER_CONNECTED, Event.CLUSTER_CREATED, Event.CLUSTER_TOKEN_RENEWED),
    *(Event.ACCESS_TOKEN_CREATED, Event.ACCESS_TOKEN_REVOKED, Event.ACCESS_ROLE_CHANGED),
    *(Event.RECOVERY_CHANGED, Event.RECOVERY_RESTORED, Event.RECOVERY_TAKEN_OVER),
)
_CONTEXT = "recovery/key"


@frozen(kw_only=True, eq=False)
class Copies:
    contents: Contents
    connection: ClusterConnection
    admin: ClusterAdmin
    lockout: Lockout
    fleet: Fleet
    lock: trio.Lock = field(init=False, factory=trio.Lock)

    @property
    def state(self) -> State:
        return self.fleet.store.read_cached(recovery.state)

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
    def members(self) -> list[str]:
        return sorted(one.name for one in self.connection.known.listed_last())

    @property
    def places(self) -> list[Place]:
        """Without nodes that have left. provd's own guest may have moved since the last copy."""
        found = self.fleet.store.read_cached(recovery.places)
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
            recovery.update(change.db, sealed_key=sealed, keyed_at=keyed_at, declined=False, tried_at=None)
            recovery.forget_places(change.db)
            _note(change, f"{by} saved a new recovery key, and copies of provd are on")

        async with self.lock:
            if key != self.key:
                await self.fleet.change(write, deletes_secrets=True)
        await self.make()

    async def decline(self, by: str) -> Mapping[str, str]:
        """Turn copies off, and remove them from the nodes. Returns the nodes on which some may remain."""

        def write(change: Change) -> None:
            recovery.update(change.db, sealed_key=None, keyed_at=None, declined=True)
            recovery.forget_places(change.db)
            _note(change, f"{by} declined copies: provd will not survive its machine", Level.WARNING)

        async def remove(session: Session) -> None:
            names = await nodes.list_copies(session)
            await nodes.remove_copies(session, [one for one in names if owner_of(one) == self.owner])

        async with self.lock:
            holders = self.members if self.state.named_at is not None else []  # Also with a former key.
            await self.fleet.change(write, deletes_secrets=True)
            return (await nodes.on_each(self.admin.open_node, holders, remove))[1]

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
            recovery.update(change.db, directory=path)
            recovery.forget_places(change.db, Kind.DIRECTORY)
            _note(change, f"{by} set the directory for copies of provd to {path or 'none'}")

        async with self.lock:
            await self.fleet.change(write)
        if path and self.key is not None:
            await self.make()

    # --- making copies ---

    async def serve(self) -> None:
        retried = now()
        while True:
            changed, state = self.fleet.change_signal.next(), self.state
            if self.key is not None and not self.lockout.is_locked_out:
                with suppress(Conflict):
                    if state.tried_at is None or abs(now() - state.tried_at) >= DAILY:
                        await self.make()
                    elif self._mark() != state.mark:
                        await self._settle()
                        if self._mark() != self.state.mark:
                            await self.make()
                    elif abs(now() - retried) >= AGAIN:
                        retried = now()
                        await self.make(only_missed=True)
                await self._notify_if_overdue()
            with trio.move_on_after(LOOK_SECONDS):
                await changed.wait()

    async def _settle(self) -> None:
        with trio.move_on_after(LONGEST_WAIT_SECONDS):
            while True:
                mark = self._mark()
                await trio.sleep(QUIET_SECONDS)
                if mark == self._mark():
                    return

    def _mark(self) -> str:
        """It changes with everything that deserves a copy."""
        return f"{self.fleet.store.read_cached(recovery.newest, IMPORTANT)} {self.contents.version}"

    def _next_time(self) -> datetime:
        """For a name. It always grows, because the name says which copy is the newest."""
        at, last = now().replace(microsecond=0), self.state.named_at
        return at if last is None else max(at, last + timedelta(seconds=1))

    @contextmanager
    def _new_file(self, at: datetime) -> Iterator[Path]:
        with TemporaryDirectory(dir=swap.work_dir(self.contents.config.paths.state_dir)) as work:
            yield Path(work, file_name(at, self.owner))

    def _require_key(self) -> CopyKey:
        if (key := self.key) is None:
            raise Conflict("copies are off. Turn them on first, to get a recovery key")
        return key

    async def make(self, *, only_missed: bool = False) -> None:
        """`places` has the results. Raises `Conflict`."""
        async with self.lock:
            key, mark, state = self._require_key(), self._mark(), self.state
            online, elsewhere = await self._survey()
            if self.lockout.is_locked_out:
                raise Conflict(MESSAGE)
            known = {one.name: one for one in self.places}
            places = dict.fromkeys(self.members, Kind.NODE) | {state.directory: Kind.DIRECTORY}
            wanted = {
                name: known.get(name) or Place(name=name, kind=kind)
                for name, kind in places.items()
                if name and (not only_missed or name not in known or known[name].problem)
            }
            reachable = [one.name for one in wanted.values() if one.name in online or one.kind != Kind.NODE]
            if only_missed and not reachable:
                return
            at, problems = self._next_time(), dict[str, str]()
            await self.fleet.store.write(lambda db: recovery.update(db, named_at=at))
            try:
                problems |= await self._distribute(key, at, reachable, elsewhere) if reachable else {}
            except (StoreError, OSError) as exc:
                problems |= dict.fromkeys(reachable, str(exc))

            def save(change: Change) -> None:
                for name, one in wanted.items():
                    one = evolve(one, problem=problems.get(name, ""), is_offline=False)
                    if name not in reachable:
                        one = one.offline()
                    elif name not in problems:
                        one = evolve(one, taken_at=change.at, is_elsewhere=name in elsewhere)
                    recovery.put_place(change.db, one)
                if not only_missed:
                    recovery.update(change.db, tried_at=change.at, mark=mark)
                _report(change, {name: wanted[name] for name in reachable}, problems)

            await self.fleet.change(save)

    async def _distribute(
        self, key: CopyKey, at: datetime, names: Collection[str], elsewhere: set[str]
    ) -> dict[str, str]:
        """The errors by place. It adds the directory to `elsewhere` if that is on another machine."""
        path, keyed_at = self.state.directory, self.state.keyed_at or at
        with self._new_file(at) as copy:
            await self.contents.write(copy, key, now())
            put = partial(nodes.put_copy, copy=copy, keyed_at=keyed_at)
            members = [name for name in names if name != path]
            _, problems = await nodes.on_each(self.admin.open_node, members, put, nodes.TRANSFER_SECONDS)
            try:
                if path in names and await directory.put_copy(Path(path), copy, keyed_at):
                    elsewhere.add(path)
            except StoreError as exc:
                problems[path] = str(exc)
        return problems

    async def _survey(self) -> tuple[set[str], set[str]]:
        """The nodes that may be online, and those on which provd is known not to run."""
        if not self.contents.access.exists:
            return set(), set()
        with suppress(ClusterFailed), trio.move_on_after(SURVEY_SECONDS):
            member = await self.connection.member()
            found = (await member.status()).nodes
            await self.connection.own_guest.update(member, await read_guests(member))
            guest = self.connection.own_guest.last
            others = {one.name for one in found if one.ip is not None and not is_own(one.ip)}
            if self.connection.own_guest.doubt and len(found) == 1:  # Of two nodes, one is elsewhere.
                others.clear()
            return {one.name for one in found if one.online}, others - {guest.node if guest else ""}
        await self.lockout.look()
        return set(self.members), set()

    async def _notify_if_overdue(self) -> None:
        message = overdue(self.state, self.places, now())
        if message and message != self.state.notified:

            def write(change: Change) -> None:
                recovery.update(change.db, notified=message)
                change.note(NewActivity(event=Event.RECOVERY_OVERDUE, message=message, level=Level.WARNING))

            await self.fleet.change(write)

    # --- a file for the owner ---

    async def export(self) -> Path:
        """A new copy, which the caller deletes. Raises `Conflict` and `StoreError`."""
        key, at = self._require_key(), self._next_time()
        async with self.lock:
            await self.fleet.store.write(lambda db: recovery.update(db, named_at=at))
            with self._new_file(at) as copy:
                await self.contents.write(copy, key, now())
                return copy.replace(copy.parent.with_name(copy.name))

    async def exported(self, by: str, *, is_elsewhere: bool) -> None:
        """The last byte was sent."""

        def write(change: Change) -> None:
            if is_elsewhere:
                place = Place(name="downloaded file", kind=Kind.FILE, taken_at=change.at, is_elsewhere=True)
                recovery.put_place(change.db, place)
            change.note(NewActivity(event=Event.RECOVERY_COPIED, message=f"{by} downloaded a copy of provd"))

        await self.fleet.change(write)


def _note(change: Change, message: str, level: Level = Level.INFO) -> None:
    change.note(NewActivity(event=Event.RECOVERY_CHANGED, message=message, level=level))


def _report(change: Change, before: Mapping[str, Place], problems: Mapping[str, str]) -> None:
    """Each place is reported when it begins to fail."""
    if done := [name for name in before if name not in problems]:
        message = f"saved and verified a copy of provd on {listed(done)}"
        change.note(NewActivity(event=Event.RECOVERY_COPIED, message=message))
    for name, problem in problems.items():
        if not before[name].has_failed:
            message = f"no copy of provd was saved on {name}: {problem}"
            change.note(NewActivity(event=Event.RECOVERY_NOT_COPIED, message=message, level=Level.WARNING))
