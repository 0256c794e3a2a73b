"""All changes of a host's state go through this module.

A change is one transaction with the new state, its data and its activity rows. After the commit, the rows
that the journal shows are logged, and waiting tasks are notified to read the database again.
"""

import logging
from collections.abc import Callable
from contextlib import suppress
from datetime import datetime
from weakref import WeakValueDictionary

import trio
from attrs import Factory, asdict, define, evolve

from provd.domain.activity import Activity, Event, Level, NewActivity
from provd.domain.errors import NotFound, StoreUnavailable
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.journal import journal_text
from provd.domain.lifecycle import BOOTS, TRANSITIONS, Boots, Fact, State, advance, has_reached
from provd.domain.operations import Kind
from provd.domain.steps import Idle
from provd.domain.text.untrusted_json import one_line
from provd.store import activity, hosts, operations
from provd.store.admin.authority import Authority
from provd.store.background_jobs.registry import JobRegistry
from provd.store.change_signal import ChangeSignal
from provd.store.cluster import way_back
from provd.store.database import Db, Store, now
from provd.store.retry import PAUSE_SECONDS
from provd.system.journal import log_context

log = logging.getLogger("provd.fleet")

_LOG_LEVELS = {Level.INFO: logging.INFO, Level.WARNING: logging.WARNING, Level.ERROR: logging.ERROR}

MESSAGE_LIMIT = 1200
"""The maximum number of characters of a message. It truncates text from machines."""

MOST_PENDING = 1_000
"""The number of activity rows to keep while the database is unavailable. Further ones are only logged."""


@define
class Change:
    """Writes changes within one transaction."""

    db: Db
    at: datetime
    written: list[tuple[Activity, str | None]] = Factory(list)
    """The new activity rows, each with its line for the journal, if it has one."""

    def fact(self, host_id: HostId, fact: Fact, message: str, *, level: Level = Level.INFO) -> Host:
        """Advance the host's state by `fact`, add its activity row, and return the updated host.

        A late or repeated fact is recorded, but does not change the state.
        """
        before = hosts.get(self.db, host_id).state
        after = advance(before, fact)
        if after is not before:
            hosts.set_state(self.db, host_id, after, self.at)
        if (before, fact) in TRANSITIONS:
            way_back.follow(self.db, host_id, fact)
        self.note(
            NewActivity(
                event=Event(f"host.{fact}"),
                message=message if (before, fact) in TRANSITIONS else f"{message} (state stays {before})",
                level=level,
                host_id=host_id,
                before=before,
                after=after,
            )
        )
        return hosts.get(self.db, host_id)

    def offer_installer(self, host_id: HostId, until: datetime, message: str) -> None:
        """Start a rebuild: from the commit until `until`, a machine with the host's MAC is installed."""
        self.fact(host_id, Fact.REBUILD_STARTED, message)
        hosts.arm(self.db, host_id, until)

    def note(self, new_activity: NewActivity, at: datetime | None = None) -> None:
        """Add an activity row. A host's row is assigned to its active operation.

        `at` is the time of the event; default: now.
        """
        if new_activity.operation_id is None and new_activity.host_id is not None:
            holder = operations.active_on(self.db, new_activity.host_id)
            new_activity = evolve(new_activity, operation_id=holder.id if holder is not None else None)
        is_idle = isinstance(new_activity.message, Idle)
        new_activity = evolve(new_activity, message=one_line(new_activity.message, MESSAGE_LIMIT))
        row = activity.append(self.db, new_activity, at or self.at)
        self.written.append((row, journal_text(row, is_idle=is_idle)))


class AppState:
    """The shared state of all hosts: the database, the signals for its changes, and flags in memory."""

    def __init__(self, store: Store, change_signal: ChangeSignal) -> None:
        self.store = store
        self.change_signal = change_signal
        self.page_signal = ChangeSignal(change_signal, store.written)
        """Lets open pages refresh. Notify it after a change that is only in memory."""
        self.background_jobs = JobRegistry(store)
        self.authority = Authority()
        """Says whether provd may change machines. The self-backup replaces it before anything is served."""
        self.disarmed: set[HostId] = set()
        """Hosts whose operation is ending. They boot from disk, whatever their state in the database."""
        self.resetting: set[HostId] = set()
        """Hosts that provd resets now, because they hang. They get no installer meanwhile."""
        self.starting: set[HostId] = set()
        """Hosts that provd may switch on or reset until they boot. Their disks are not erased meanwhile."""
        self.inspected: dict[HostId, float] = {}
        """When the live system of each inspected host has last asked whether to reboot, on Trio's clock."""
        self.blockers: dict[OperationId, str] = {}
        """The checks for which each operation waits now, if they do not end by themselves."""
        self.stalls: list[tuple[OperationId, str]] = []
        """The operation and the warning of each restore or backup that makes no progress now."""
        self.last_contact_at: dict[HostId, float] = {}
        """When each host last got the installer's boot script, or reported from it, on Trio's clock."""
        self.failed_tasks: dict[str, tuple[datetime, str]] = {}
        """When and why each background task failed last."""
        self._host_signals: WeakValueDictionary[HostId, ChangeSignal] = WeakValueDictionary()
        """Signals of hosts that tasks wait for."""
        self._pending: list[tuple[NewActivity, datetime]] = []
        self._pending_signal = ChangeSignal()
        self._writing_pending = trio.Lock()
        self.unwritten: tuple[tuple[NewActivity, datetime], ...] = ()
        """The pending rows that the database has refused, each with its time."""
        self.news_signal = ChangeSignal(change_signal)
        """Notifies after each change, and when `unwritten` gets more rows."""

    async def change[T](self, work: Callable[[Change], T], *, deletes_secrets: bool = False) -> T:
        """Run `work` in one transaction, like `Store.write`. After the commit, log its rows and notify tasks.

        An exception from `work` rolls back everything. A cancellation cannot interrupt the notification.
        """

        def transaction(db: Db) -> tuple[T, Change]:
            change = Change(db, now())
            return work(change), change

        try:
            result, committed = await self.store.write(transaction, deletes_secrets=deletes_secrets)
        except StoreUnavailable as exc:
            if not any(news.event == Event.DATABASE_UNAVAILABLE for news, _ in self._pending):
                self.note_soon(
                    NewActivity(
                        event=Event.DATABASE_UNAVAILABLE,
                        message=f"the database was unavailable for a while: {exc}",
                        level=Level.WARNING,
                    )
                )
            raise
        for row, text in committed.written:
            if text is not None:
                with log_context(host=row.hostname or None, operation=row.operation_id):
                    log.log(_LOG_LEVELS[row.level], text, extra={"event": row.event})
        for host_id in {row.host_id for row, _ in committed.written}:
            if host_id is not None and (signal := self._host_signals.get(host_id)) is not None:
                signal.notify()
        self.change_signal.notify()
        return result

    async def note(self, new_activity: NewActivity) -> None:
        """Add an activity row. If the database is unavailable, it is written later."""
        self.note_soon(new_activity)
        await self.write_pending()

    async def note_once(self, new_activity: NewActivity) -> None:
        """Add an activity row, unless the log has one with the same event and message."""

        def write(change: Change) -> None:
            if not activity.has(change.db, new_activity.event, new_activity.message):
                change.note(new_activity)

        await self.change(write)

    def note_soon(self, new_activity: NewActivity) -> None:
        """Queue an activity row without waiting for the disk. `serve` writes it."""
        if new_activity.operation_id is None and new_activity.host_id is not None:
            new_activity = evolve(new_activity, operation_id=self._operation_on(new_activity.host_id))
        if len(self._pending) < MOST_PENDING:
            self._pending.append((new_activity, now()))
            self._pending_signal.notify()
        else:
            log.warning("activity row dropped, because the database is unavailable: %s", new_activity.message)

    def note_slow_read(
        self, host_id: HostId | None, message: str, *, operation_id: OperationId | None = None
    ) -> None:
        """Queue the row that says which read an operation, or a plan for this host, waits for."""
        if all(host.id != host_id for host in self.store.read_cached(hosts.everyone)):
            host_id = None  # A plan can be for a host that is not registered yet.
        self.note_soon(
            NewActivity(event=Event.NODE_SLOW, message=message, host_id=host_id, operation_id=operation_id)
        )

    def _operation_on(self, host_id: HostId) -> OperationId | None:
        """Return the host's active operation ID, or None if it has none or the database is unavailable.

        It is looked up at once, because it may change before the row is written.
        """
        with suppress(StoreUnavailable):
            if (holder := self.store.read(lambda db: operations.active_on(db, host_id))) is not None:
                return holder.id
        return None

    async def write_pending(self) -> bool:
        """Write the queued activity rows. Return False, and keep them, if the database is unavailable."""
        async with self._writing_pending:
            lines = tuple(self._pending)

            def write(change: Change) -> None:
                for news, at in lines:
                    change.note(news, at)

            try:
                if lines:
                    await self.change(write)
            except StoreUnavailable:
                if lines != self.unwritten:
                    self.unwritten = lines
                    self.news_signal.notify()
                return False
            del self._pending[: len(lines)]
            self.unwritten = ()
            return True

    def preview(self, new: NewActivity, at: datetime) -> Activity:
        """Return the activity row as it would be written, with the id 0."""
        everyone = self.store.read_cached(hosts.everyone)
        hostname = next((host.hostname for host in everyone if host.id == new.host_id), "")
        fields = asdict(evolve(new, message=one_line(new.message, MESSAGE_LIMIT)))
        return Activity(id=0, at=at, hostname=hostname, **fields)

    async def serve(self) -> None:
        """Write queued activity rows as they arrive, until cancelled."""
        while True:
            changed = self._pending_signal.next()
            if not await self.write_pending():
                await trio.sleep(PAUSE_SECONDS)
            elif not self._pending:
                await changed.wait()

    async def reached(self, host_id: HostId, goal: State) -> Host:
        """Wait until the host has reached the state `goal` of a rebuild, or a later one."""

        def read(db: Db) -> Host | None:
            host = hosts.get(db, host_id)
            return host if has_reached(host.state, goal) else None

        return await self.found(host_id, read)

    async def found[T](self, host_id: HostId, read: Callable[[Db], T | None]) -> T:
        """Wait until `read` returns something other than None, and return that.

        It is called at once, and after each activity row of the host.
        """
        signal = self._host_signals.setdefault(host_id, ChangeSignal())
        while True:
            changed = signal.next()
            if (result := self.store.read(read)) is not None:
                return result
            await changed.wait()

    def boots(self, host: Host) -> Boots:
        """Return what `host` may boot now: the installer or its local disk."""
        offered = self.offers_installer(host) and host.id not in self.resetting
        return Boots.INSTALLER if offered else Boots.LOCAL_DISK

    def offers_installer(self, host: Host) -> bool:
        """Whether the host is armed, and its operation waits until the installer asks for its answer file."""
        if self.withholds(host.id) or not host.is_armed(now()):
            return False
        return BOOTS[host.state] is Boots.INSTALLER or self.rehearses(host.id)

    def rehearses(self, host_id: HostId) -> bool:
        operation = self.store.read(lambda db: operations.active_on(db, host_id))
        return operation is not None and operation.kind is Kind.REHEARSAL

    def withholds(self, host_id: HostId | None) -> bool:
        """Whether the host gets nothing to boot and no order to erase, whatever the database says."""
        return host_id in self.disarmed or bool(self.authority.refusal)

    def host(self, host_id: HostId | None) -> Host:
        """Read a host from the database. Raises `NotFound`, also for the None of a removed host."""
        if host_id is None:
            raise NotFound("the host of this operation was removed")
        return self.store.read(lambda db: hosts.get(db, host_id))
