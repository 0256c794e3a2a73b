"""Looks at the nodes often enough to notice a dead one within two minutes, and reports each change once."""

from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from functools import partial

import trio
from attrs import define, evolve, field

from provd.cluster.monitor import ClusterMonitor
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.cluster.cluster import Survey
from provd.domain.errors import ClusterFailed, SshFailed, StoreError
from provd.domain.guests import last_guests
from provd.domain.health import Contact, Health, Reading, Status, health_of, lost_votes
from provd.domain.hosts import Host
from provd.domain.text.wording import duration
from provd.monitoring.health import nodes
from provd.monitoring.health.alerts import REPLACE_DISK, lacks_only_quorum, way_back, with_guests
from provd.monitoring.health.guest_list import GuestList
from provd.monitoring.health.history import NodeHistory
from provd.monitoring.health.moves import running_again, thought_off
from provd.monitoring.health.poll import Poll, poll
from provd.monitoring.health.ssh_checks import NodeVisits, Update
from provd.monitoring.health.start_warnings import StartWarnings
from provd.monitoring.infrastructure_guests.recorder import ServerRecorder
from provd.proxmox.admin import LOGIN_SECONDS, ClusterAdmin
from provd.proxmox.api.client import ClusterStatus
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.ssh import certificate
from provd.proxmox.ssh.host_keys import reported_keys
from provd.store import operations
from provd.store.admin import accounts
from provd.store.cluster import nodes as members
from provd.store.cluster import signs_of_life
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db, now
from provd.store.host_changes import Change, Fleet
from provd.store.monitoring import node_readings

SOON, EVERY = 3.0, 20.0
"""Seconds until the first look, and between two. A look takes up to 20 s, and a notification needs two."""

GRACE = timedelta(seconds=15)
"""A restart of corosync or pveproxy takes less."""

WATCH = BackgroundJob(
    name="watch",
    done="looked whether the nodes are online",
    every=timedelta(seconds=EVERY),
    overdue_after=timedelta(minutes=5),
    catch_up=timedelta(minutes=5),
    is_vital=True,
)

Note = tuple[Event, Level, str]
Decide = Callable[[Db, Mapping[str, Reading]], tuple[dict[str, Reading], list[NewActivity]]]
"""From the readings so far, it makes the new ones and their activity rows."""


@define(kw_only=True, eq=False)
class NodeWatch:
    fleet: Fleet
    connection: ClusterConnection
    admin: ClusterAdmin
    monitor: ClusterMonitor
    _looking: trio.Lock = field(init=False, factory=trio.Lock)
    _last_status: ClusterStatus | None = field(init=False, default=None)
    visits: NodeVisits = field(init=False)
    servers: ServerRecorder = field(init=False)
    guests: GuestList = field(init=False)
    history: NodeHistory = field(init=False)
    unsaved: str | None = field(init=False, default=None)
    """Why the last look could not be saved, if it could not. The stored health is outdated then."""
    _in_memory: Mapping[str, Reading] | None = field(init=False, default=None)
    """The readings that could not be saved."""
    _warnings: StartWarnings = field(init=False)
    _recording: trio.Lock = field(init=False, factory=trio.Lock)

    def __attrs_post_init__(self) -> None:
        self.visits = NodeVisits(self.fleet, self.admin, self._current, self._update, self.monitor.hurry)
        self.servers = ServerRecorder(self.fleet, self.connection, self.admin, self.monitor)
        self.guests = GuestList(self.fleet, self.connection, self.monitor)
        self.history = NodeHistory(self.fleet.store)
        self._warnings = StartWarnings(self.admin)

    @property
    def _survey(self) -> Survey | None:
        return self.monitor.last.survey if self.monitor.last is not None else None

    def _current(self) -> Mapping[str, Reading]:
        return self._in_memory or self.fleet.store.read_cached(node_readings.everyone)

    def reports(self) -> Mapping[str, nodes.NodeReport]:
        """They are current also while the database cannot be written."""
        if self._in_memory is None:
            found = self.fleet.store.read_cached(nodes.reports)
        else:
            found = self.fleet.store.read(partial(nodes.reports, unsaved=self._in_memory))
        # The survey after a rescue counts at once, not only after the next look.
        offline = {
            name: evolve(one, reading=self._as_surveyed(name, one.reading))
            for name, one in found.items()
            if one.reading.contact is Contact.OFFLINE
        }
        warned = {
            name: evolve(offline.get(name, one), warning=warning)
            for name, one in found.items()
            if one.reading.contact is not Contact.ONLINE and (warning := self._warning(name, one.reading))
        }
        return {**found, **offline, **warned} if offline or warned else found

    def standing(self) -> Iterator[NewActivity]:
        """What was notified and still holds, for a target that has missed it."""
        for name, one in self.reports().items():
            if one.reading.announced is not None and one.health.is_trouble:
                yield _activity(name, one.host, _missed(one.host, one.reading, one.health, one.warning))
            yield from (
                _activity(name, one.host, note) for note in _pool_notes(name, (), one.reading.degraded)
            )

    def _readings(self, db: Db) -> Mapping[str, Reading]:
        return node_readings.everyone(db) if self._in_memory is None else self._in_memory

    async def _record(self, decide: Decide) -> list[NewActivity]:
        """In the database, or else in memory."""
        async with self._recording:
            read = self.fleet.store.read
            old = read(self._readings)
            new, notes = read(lambda db: decide(db, old))
            if new == old and self._in_memory is None:  # Each write is an fsync.
                return []
            try:
                await self.fleet.write_pending()  # Older rows come first.
                notes = await self.fleet.change(lambda change: _write(change, *decide(change.db, old)))
            except StoreError as exc:
                self.unsaved, self._in_memory = str(exc), new
                for note in notes:
                    self.fleet.note_soon(note)
            else:
                self.unsaved = self._in_memory = None
            return notes

    async def serve(self) -> None:
        """Until cancelled. After an operation it looks at once, because its node may be back."""
        await trio.sleep(SOON)
        while True:
            active = self._active()
            if await self.look(is_routine=True):
                self.monitor.hurry()
            await self._keep_surveyed()
            await self.fleet.background_jobs.report(WATCH)
            if self.unsaved is None:
                await self.history.save_if_due(now())
            with trio.move_on_after(EVERY):
                while True:
                    changed = self.fleet.change_signal.next()
                    if active - (still := self._active()):
                        break
                    active = still
                    await changed.wait()

    async def check_everything(self) -> None:
        """For an operator who asks: the cluster, SSH, the nodes, their pools and their servers."""
        lost = lost_votes(self._current())
        async with trio.open_nursery() as nursery:
            nursery.start_soon(partial(self.monitor.look, check_ssh=True))
            await self.look()
            await self.visits.read_all()
        if lost != lost_votes(self._current()):
            await self.monitor.look()
        await self._keep_surveyed()
        await self.servers.read_now()

    def _active(self) -> set[int]:
        return {one.id for one in self.fleet.store.read_cached(operations.active)}

    def _is_calm(self) -> bool:
        """No operation runs, and neither the last survey nor the last look has found HA maintenance."""
        survey = self._survey
        if survey is None or survey.ha_maintenance != frozenset() or self._active():
            return False
        return not any(one.ha_maintenance for one in self.fleet.store.read(node_readings.everyone).values())

    async def look(self, *, is_routine: bool = False) -> bool:
        """Whether a node has gone or come back unexpectedly, or only the quorum has changed."""
        async with self._looking:
            read = self.fleet.store.read
            if not self.monitor.can_check:
                await self._record(lambda _db, _old: ({}, []))
                return False
            await self._read_warnings()
            # An operation can end while the answer about its node is on the way.
            before = read(lambda db: nodes.states(db, node_readings.everyone(db)))
            excused = {name for name, (state, _) in before.items() if state.is_expected_away}
            moving = self.fleet.store.read_cached(thought_off)
            watched = self.fleet.store.read_cached(signs_of_life.watched)
            found = await poll(self.connection, self._last_status if is_routine and self._is_calm() else None)
            if found.best is None and any([await self._accept_certificate(one) for one in found.renewed]):
                found = await poll(self.connection)
            for note in running_again(moving, found):
                self.fleet.note_soon(note)
            for operation, contacts in watched:
                if found.contact(operation.hostname) in contacts:
                    self.fleet.note_soon(signs_of_life.new_record(operation))
            self._last_status = found.best.status if found.best is not None else None
            known = [one.name.lower() for one in self.connection.known.listed_last()]
            decide = partial(
                _after_poll, found=found, known=known, excused=excused, at=now(), warning_of=self._warning
            )
            old = read(self._readings)
            notes = await self._record(decide)
            new = read(self._readings)
            if not self.history.is_watching(now()):
                self.fleet.page_signal.notify()
            self.history.note(new, now())
            is_seen = any(one.event is Event.NODE_SEEN or one.event is Event.NODE_BACK for one in notes)
            if is_seen:  # Only now, because the pause of the jobs waits for these readings.
                await self._read_warnings()
            return is_seen or lacks_only_quorum(old.values()) != lacks_only_quorum(new.values())

    def _warning(self, name: str, reading: Reading) -> str:
        return self._warnings.of(name, reading.contact, self._survey)

    async def _read_warnings(self) -> None:
        if await self._warnings.update(self._current(), self._survey):
            self.fleet.page_signal.notify()

    async def _accept_certificate(self, member: KnownNode) -> bool:
        """A single node has no other one that could confirm its new certificate."""
        fingerprint = member.fingerprint
        if member.ssh_host_keys or self.fleet.store.read(lambda db: reported_keys(db, member)):
            with trio.move_on_after(LOGIN_SECONDS), suppress(ClusterFailed, SshFailed):
                async with self.admin.open_node(member.name) as session:
                    fingerprint = certificate.parse_fingerprint(await session.run(certificate.COMMAND))

        def write(change: Change) -> None:
            members.remember(change.db, [evolve(member, fingerprint=fingerprint)])
            accounts.renew_certificate(change.db, member.fingerprint, fingerprint)
            message = f"{member.name} has a new certificate, which it confirms over SSH: {fingerprint}"
            change.note(NewActivity(event=Event.CLUSTER_CERTIFICATE_CHANGED, message=message))

        if fingerprint != member.fingerprint:
            await self.fleet.change(write)
        return fingerprint != member.fingerprint

    async def _update(self, name: str, update: Update) -> None:
        await self._record(partial(_after_update, name=name, update=update))

    async def _keep_surveyed(self) -> None:
        """A survey lacks the release and the guests' names of an offline node, and a restart forgets it."""
        for name, old in self._current().items():
            if self._as_surveyed(name, old) != old:
                await self._update(name, partial(self._as_surveyed, name))

    def _as_surveyed(self, name: str, old: Reading) -> Reading:
        survey = self._survey
        if survey is None or survey.cluster is None or (node := survey.cluster.node(name)) is None:
            return old
        guests = old.guests
        if survey.guests is not None:
            guests = last_guests.follow(name, guests, survey.guests, is_online=node.online)
        return evolve(old, release=survey.releases.get(node.name, old.release), guests=guests)


def _write(change: Change, readings: Mapping[str, Reading], notes: list[NewActivity]) -> list[NewActivity]:
    node_readings.replace_all(change.db, readings)
    for note in notes:
        change.note(note)
    return notes


def _activity(name: str, host: Host | None, note: Note) -> NewActivity:
    event, level, message = note
    about = Status.DEGRADED if event in (Event.NODE_DEGRADED, Event.NODE_WHOLE) else Status.OFFLINE
    host_id = host.id if host else None
    return NewActivity(event=event, level=level, message=message, host_id=host_id, concern=f"{about}:{name}")


def _missed(host: Host | None, reading: Reading, health: Health, warning: str) -> Note:
    event = Event.NODE_OFFLINE if health.status is Status.OFFLINE else Event.NODE_UNCHECKED
    quorum = "" if reading.quorate else " No node that provd reaches has quorum."
    message = with_guests(health.message, reading)
    return event, Level.WARNING, f"{message}{quorum} {way_back(host, reading, warning=warning).in_words}"


def _after_poll(
    db: Db,
    old: Mapping[str, Reading],
    *,
    found: Poll,
    known: Collection[str],
    excused: Collection[str],
    at: datetime,
    warning_of: Callable[[str, Reading], str],
) -> tuple[dict[str, Reading], list[NewActivity]]:
    best = found.best
    listed = [node.name.lower() for node in best.status.nodes] if best is not None else known
    seen = {name: _seen(name, old.get(name, Reading()), found, at) for name in sorted({*old, *listed})}
    readings, notes = {}, []
    for name, (state, host) in nodes.states(db, seen).items():
        before, reading = old.get(name), state.reading
        is_online = reading.contact is Contact.ONLINE
        reading = evolve(reading, expected=not is_online and (state.is_expected_away or name in excused))
        health = health_of(evolve(state, reading=reading))
        was_missed = before is not None and before.contact is not Contact.ONLINE and not before.expected
        is_missed = not is_online and not reading.expected
        if is_online and before is not None and before.announced is not None:
            away = duration(abs(at - (before.away_since or at)).total_seconds())
            notes.append(
                _activity(name, host, (Event.NODE_BACK, Level.INFO, f"{name} is back after {away}."))
            )
            reading = evolve(reading, announced=None)
        elif is_missed and was_missed and _is_news(reading, health.status, at):
            notes.append(_activity(name, host, _missed(host, reading, health, warning_of(name, reading))))
            reading = evolve(reading, announced=health.status)
        elif is_missed != was_missed and not reading.expected:  # Open pages follow the activity.
            notes.append(_activity(name, host, (Event.NODE_SEEN, Level.INFO, health.message)))
        readings[name] = reading
    return readings, notes


def _seen(name: str, old: Reading, found: Poll, at: datetime) -> Reading:
    contact, best = found.contact(name), found.best
    if best is None and old.contact is Contact.UNLISTED:
        return old
    closed = best.ha_maintenance if best is not None else None
    return evolve(
        old,
        contact=contact,
        refusal=found.refusal(name) if contact is Contact.UNKNOWN else "",
        away_since=None if contact is Contact.ONLINE else old.away_since or at,
        quorate=best is None or best.status.quorate,
        ha_maintenance=old.ha_maintenance if closed is None else name in closed,
    )


def _is_news(reading: Reading, status: Status, at: datetime) -> bool:
    """Whoever has removed a node from the cluster knows that."""
    is_told = reading.announced in (status, Status.OFFLINE) or reading.contact is Contact.UNLISTED
    return not is_told and abs(at - (reading.away_since or at)) >= GRACE


def _after_update(
    db: Db, before: Mapping[str, Reading], *, name: str, update: Update
) -> tuple[dict[str, Reading], list[NewActivity]]:
    if (known := nodes.states(db, before).get(name)) is None:
        return dict(before), []
    old, new = before[name], update(before[name])
    notes = list(_pool_notes(name, old.degraded, new.degraded))
    if shown := _shown_change(name, old, new):
        notes.append((Event.NODE_SEEN, Level.INFO, shown))
    return {**before, name: new}, [_activity(name, known[1], one) for one in notes]


def _shown_change(name: str, old: Reading, new: Reading) -> str:
    """Open pages follow the activity."""
    if old.pools_at is None and new.pools_at is not None:
        return f"provd has read the pools of {name}."
    if new.contact is Contact.OFFLINE and old.guests != new.guests:
        return last_guests.whereabouts(new.guests)
    if old.qdevice != new.qdevice:
        return f"The vote of the QDevice has changed on {name}."
    return f"The boot disks of {name} have changed." if old.boot_gap != new.boot_gap else ""


def _pool_notes(name: str, before: Collection[str], found: Collection[str]) -> Iterator[Note]:
    if new := [one for one in found if one not in before]:
        yield Event.NODE_DEGRADED, Level.WARNING, f"On {name}, {'; '.join(new)}. {REPLACE_DISK}"
    elif before and not found:
        yield Event.NODE_WHOLE, Level.INFO, f"No pool of {name} is degraded any more."
