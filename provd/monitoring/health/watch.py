"""Polls the nodes often enough to notice a dead one within two minutes, and reports each change once."""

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
from provd.monitoring.health.alerts import REPLACE_DISK, lacks_only_quorum, offline_action, with_guests
from provd.monitoring.health.guest_list import GuestList
from provd.monitoring.health.history import NodeHistory
from provd.monitoring.health.moves import running_again, waiting_for_hardware
from provd.monitoring.health.poll import Poll, poll
from provd.monitoring.health.ssh_checks import SshChecks, Update
from provd.monitoring.health.start_warnings import StartWarnings
from provd.monitoring.infrastructure_guests.recorder import InfrastructureRecorder
from provd.proxmox.admin import LOGIN_SECONDS, ClusterAdmin
from provd.proxmox.api.client import ClusterStatus
from provd.proxmox.certificate_changes import AFTER_JOIN
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.ssh import certificate
from provd.proxmox.ssh.host_keys import reported_keys
from provd.store import operations
from provd.store.admin import accounts
from provd.store.cluster import departures, signs_of_life
from provd.store.cluster import nodes as stored_nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db, now
from provd.store.guests import guests_away
from provd.store.host_changes import AppState, Change
from provd.store.monitoring import node_readings
from provd.system.ssh.ssh_client import AuthRefused

# Seconds until the first poll, and between two. A poll takes up to 20 s, and a notification needs two.
SOON = 3.0
EVERY = 20.0


GRACE = timedelta(seconds=15)
"""How long a node must be missing before that is notified. A restart of corosync or pveproxy takes less."""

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
"""A function that makes the new readings and their activity rows from the readings so far."""


@define(kw_only=True, eq=False)
class NodeWatch:
    """Polls the nodes, keeps a reading of each, and logs when one goes missing, returns or is degraded."""

    app_state: AppState
    connection: ClusterConnection
    admin: ClusterAdmin
    monitor: ClusterMonitor
    _observing: trio.Lock = field(init=False, factory=trio.Lock)
    _last_status: ClusterStatus | None = field(init=False, default=None)
    visits: SshChecks = field(init=False)
    infrastructure_recorder: InfrastructureRecorder = field(init=False)
    guests: GuestList = field(init=False)
    history: NodeHistory = field(init=False)
    unsaved: str | None = field(init=False, default=None)
    """Why the last poll could not be saved, if it could not. The stored health is outdated then."""
    _in_memory: Mapping[str, Reading] | None = field(init=False, default=None)
    """The readings that could not be saved."""
    _warnings: StartWarnings = field(init=False)
    _recording: trio.Lock = field(init=False, factory=trio.Lock)

    def __attrs_post_init__(self) -> None:
        self.visits = SshChecks(
            self.app_state, self.admin, self._current, self._update, self.monitor.check_soon
        )
        self.infrastructure_recorder = InfrastructureRecorder(
            self.app_state, self.connection, self.admin, self.monitor
        )
        self.guests = GuestList(self.app_state, self.connection, self.monitor)
        self.history = NodeHistory(self.app_state.store)
        self._warnings = StartWarnings(self.admin, self.app_state.store)

    @property
    def _survey(self) -> Survey | None:
        return self.monitor.last.survey if self.monitor.last is not None else None

    def _current(self) -> Mapping[str, Reading]:
        """Return each node's current reading: from memory if saving failed, else from the database cache."""
        return self._in_memory or self.app_state.store.read_cached(node_readings.everyone)

    def reports(self) -> Mapping[str, nodes.NodeReport]:
        """Return the report of each node by name, with the latest survey and start warnings applied.

        They are current also while the database cannot be written.
        """
        if self._in_memory is None:
            reports = self.app_state.store.read_cached(nodes.reports)
        else:
            reports = self.app_state.store.read(partial(nodes.reports, unsaved=self._in_memory))
        # The survey after a rescue counts at once, not only after the next poll.
        offline = {
            name: evolve(node, reading=self._as_surveyed(name, node.reading))
            for name, node in reports.items()
            if node.reading.contact is Contact.OFFLINE
        }
        warned = {
            name: evolve(offline.get(name, node), warning=warning)
            for name, node in reports.items()
            if node.reading.contact is not Contact.ONLINE and (warning := self._warning(name, node.reading))
        }
        return {**reports, **offline, **warned} if offline or warned else reports

    def standing(self) -> Iterator[NewActivity]:
        """Yield a warning for each node that was notified as missing and still is, and for degraded pools,
        for a target that has missed them.
        """
        for name, node in self.reports().items():
            if node.reading.announced is not None and node.health.is_trouble:
                yield _activity(
                    name, node.host, _missing_note(node.host, node.reading, node.health, node.warning)
                )
            yield from (
                _activity(name, node.host, note) for note in _pool_notes(name, (), node.reading.degraded)
            )

    def _readings(self, db: Db) -> Mapping[str, Reading]:
        """Return the reading of each node: from memory if they could not be saved, else from `db`."""
        return node_readings.everyone(db) if self._in_memory is None else self._in_memory

    async def _record(self, decide: Decide) -> list[NewActivity]:
        """Update the readings with `decide`, save them, and return the activity rows that it made.

        If the database fails, they are kept in memory.
        """
        async with self._recording:
            read = self.app_state.store.read
            old = read(self._readings)
            new, notes = read(lambda db: decide(db, old))
            if new == old and self._in_memory is None:  # Each write is an fsync.
                return []
            try:
                await self.app_state.write_pending()  # Older rows come first.
                notes = await self.app_state.change(lambda change: _write(change, *decide(change.db, old)))
            except StoreError as exc:
                self.unsaved = str(exc)
                self._in_memory = new
                for note in notes:
                    self.app_state.note_soon(note)
            else:
                self.unsaved = self._in_memory = None
            return notes

    async def serve(self) -> None:
        """Poll the nodes every `EVERY` seconds until cancelled.

        After an operation it polls at once, because its node may be back.
        """
        await trio.sleep(SOON)
        while True:
            active = self._active()
            if await self.observe(is_routine=True):
                self.monitor.check_soon()
            await self._keep_surveyed()
            if self._has_guests_to_follow():
                self.guests.want()
            await self.app_state.background_jobs.report(WATCH)
            if self.unsaved is None:
                await self.history.save_if_due(now())
            with trio.move_on_after(EVERY):
                while True:
                    changed = self.app_state.change_signal.next()
                    if active - (still := self._active()):
                        break
                    active = still
                    await changed.wait()

    async def check_everything(self) -> None:
        """Check the cluster, SSH, nodes, pools and infrastructure guests now, at an operator's request."""
        lost = lost_votes(self._current())
        async with trio.open_nursery() as nursery:
            nursery.start_soon(partial(self.monitor.observe, check_ssh=True))
            await self.observe()
            await self.visits.read_all()
        if lost != lost_votes(self._current()):
            await self.monitor.observe()
        await self._keep_surveyed()
        await self.infrastructure_recorder.read_now()

    def _active(self) -> set[int]:
        """Return the IDs of the active operations."""
        return {operation.id for operation in self.app_state.store.read_cached(operations.active)}

    def _has_guests_to_follow(self) -> bool:
        """Whether a guest of a dead node is down, a node is in maintenance, or guests are away while no
        operation moves them.
        """
        reports = self.reports().values()
        if any(
            node.health.status is Status.OFFLINE and node.reading.contact is Contact.OFFLINE and guest.is_down
            for node in reports
            for guest in node.reading.guests
        ):
            return True
        read = self.app_state.store.read_cached
        in_maintenance = any(node.health.status is Status.MAINTENANCE for node in reports)
        return in_maintenance or (bool(read(guests_away.of, None)) and not read(departures.affected))

    def _is_calm(self) -> bool:
        """Whether no operation is active, and neither the last survey nor poll has found HA maintenance."""
        survey = self._survey
        if survey is None or survey.ha_maintenance != frozenset() or self._active():
            return False
        return not any(
            reading.ha_maintenance for reading in self.app_state.store.read(node_readings.everyone).values()
        )

    async def observe(self, *, is_routine: bool = False) -> bool:
        """Poll the nodes once, and record their readings, history and notifications.

        Return whether a node has gone or come back unexpectedly, or only the quorum has changed. A routine
        poll asks for less while nothing is going on.
        """
        async with self._observing:
            read = self.app_state.store.read
            if not self.monitor.can_check:
                await self._record(lambda _db, _old: ({}, []))
                return False
            await self._read_warnings()
            # An operation can end while the answer about its node is on the way.
            before = read(lambda db: nodes.states(db, node_readings.everyone(db)))
            deferred = {name for name, (state, _) in before.items() if state.is_expected_away}
            moving = self.app_state.store.read_cached(waiting_for_hardware)
            watched = self.app_state.store.read_cached(signs_of_life.watched)
            found = await poll(self.connection, self._last_status if is_routine and self._is_calm() else None)
            if found.best is None and any(
                [await self._accept_certificate(node, found) for node in found.renewed]
            ):
                found = await poll(self.connection)
            for note in running_again(moving, found):
                self.app_state.note_soon(note)
            for operation, contacts in watched:
                if found.contact(operation.hostname) in contacts:
                    self.app_state.note_soon(signs_of_life.new_record(operation))
            self._last_status = found.best.status if found.best is not None else None
            known = [node.name.lower() for node in self.connection.known.listed_last()]
            decide = partial(
                _after_poll, found=found, known=known, deferred=deferred, at=now(), warning_of=self._warning
            )
            old = read(self._readings)
            notes = await self._record(decide)
            new = read(self._readings)
            if not self.history.is_watching(now()):
                self.app_state.page_signal.notify()
            self.history.note(new, now())
            is_seen = any(note.event is Event.NODE_SEEN or note.event is Event.NODE_BACK for note in notes)
            if is_seen:
                await self._read_warnings()
            return is_seen or lacks_only_quorum(old.values()) != lacks_only_quorum(new.values())

    def is_warning_accepted(self, name: str) -> bool:
        """Whether the owner has chosen to lose what a start of the node would discard."""
        return self._warnings.is_accepted(name)

    def _warning(self, name: str, reading: Reading) -> str:
        """Return the warning against starting the node, or an empty text if it may be started."""
        return self._warnings.of(name, reading.contact, self._survey)

    async def _read_warnings(self) -> None:
        """Update the warnings against starting offline nodes, and refresh open pages if one has changed."""
        if await self._warnings.update(self._current(), self._survey):
            self.app_state.page_signal.notify()

    async def _accept_certificate(self, node: KnownNode, found: Poll) -> bool:
        """Read the node's certificate fingerprint over SSH, and pin it if it is new. Return whether it was.

        A single node has no other one that could confirm its new certificate. If a standalone node still has
        its host key but refuses provd's key, it has got another /etc/pve, which `found` then says.
        """
        fingerprint = node.fingerprint
        if node.ssh_host_keys or self.app_state.store.read(lambda db: reported_keys(db, node)):
            with trio.move_on_after(LOGIN_SECONDS), suppress(ClusterFailed, SshFailed):
                try:
                    async with self.admin.open_node(node.name) as session:
                        fingerprint = certificate.parse_fingerprint(await session.run(certificate.COMMAND))
                except AuthRefused:
                    if not self.connection.cluster_name:
                        found.refusals[node.name.lower()] = f"it seems to have joined a cluster. {AFTER_JOIN}"

        def write(change: Change) -> None:
            stored_nodes.remember(change.db, [evolve(node, fingerprint=fingerprint)])
            accounts.renew_certificate(change.db, node.fingerprint, fingerprint)
            message = f"{node.name} has a new certificate, which it confirms over SSH: {fingerprint}"
            change.note(NewActivity(event=Event.CLUSTER_CERTIFICATE_CHANGED, message=message))

        if fingerprint != node.fingerprint:
            await self.app_state.change(write)
        return fingerprint != node.fingerprint

    async def _update(self, name: str, update: Update) -> None:
        """Apply `update` to the reading of one node, save it, and log what has changed."""
        await self._record(partial(_after_update, name=name, update=update))

    async def _keep_surveyed(self) -> None:
        """Save each node's release and guests from the latest survey in its reading.

        A survey lacks the release and the guests' names of an offline node, and a restart of provd forgets
        it.
        """
        for name, old in self._current().items():
            if self._as_surveyed(name, old) != old:
                await self._update(name, partial(self._as_surveyed, name))

    def _as_surveyed(self, name: str, old: Reading) -> Reading:
        """Return the node's reading with release and guests from the latest survey, if that has the node.

        The guests of an offline node also follow a newer list. One that this lacks may be in a restore.
        """
        survey = self._survey
        if survey is None or survey.cluster is None or (node := survey.cluster.node(name)) is None:
            return old
        guests = old.guests
        if survey.guests is not None:
            newer = self.guests.latest if not node.online else None
            listed = {guest.vmid: guest for guest in (*survey.guests, *(newer.guests if newer else ()))}
            guests = last_guests.track_guests(name, guests, listed.values(), is_online=node.online)
        return evolve(old, release=survey.releases.get(node.name, old.release), guests=guests)


def _write(change: Change, readings: Mapping[str, Reading], notes: list[NewActivity]) -> list[NewActivity]:
    node_readings.replace_all(change.db, readings)
    for note in notes:
        change.note(note)
    return notes


def _activity(name: str, host: Host | None, note: Note) -> NewActivity:
    """Return the activity row for a note about a node, with the ID of its degraded or offline alert."""
    event, level, message = note
    about = Status.DEGRADED if event in (Event.NODE_DEGRADED, Event.NODE_WHOLE) else Status.OFFLINE
    host_id = host.id if host else None
    return NewActivity(event=event, level=level, message=message, host_id=host_id, alert_id=f"{about}:{name}")


def _missing_note(host: Host | None, reading: Reading, health: Health, warning: str) -> Note:
    """Return the note that a node is offline or cannot be checked, with its guests, quorum and next step."""
    event = Event.NODE_OFFLINE if health.status is Status.OFFLINE else Event.NODE_UNCHECKED
    quorum = "" if reading.quorate else " No node that provd reaches has quorum."
    message = with_guests(health.message, reading)
    return (
        event,
        Level.WARNING,
        f"{message}{quorum} {offline_action(host, reading, warning=warning).in_words}",
    )


def _after_poll(
    db: Db,
    old: Mapping[str, Reading],
    *,
    found: Poll,
    known: Collection[str],
    deferred: Collection[str],
    at: datetime,
    warning_of: Callable[[str, Reading], str],
) -> tuple[dict[str, Reading], list[NewActivity]]:
    """Return the new readings after a poll, and the activity rows for nodes that went missing or came back.

    A missing node is notified from the second poll on, unless its absence is expected or it is `deferred`.
    `known` names the nodes if none has answered.
    """
    best = found.best
    listed = [node.name.lower() for node in best.status.nodes] if best is not None else known
    seen = {name: _seen(name, old.get(name, Reading()), found, at) for name in sorted({*old, *listed})}
    readings = {}
    notes = []
    for name, (state, host) in nodes.states(db, seen).items():
        before = old.get(name)
        reading = state.reading
        is_online = reading.contact is Contact.ONLINE
        reading = evolve(reading, expected=not is_online and (state.is_expected_away or name in deferred))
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
            notes.append(
                _activity(name, host, _missing_note(host, reading, health, warning_of(name, reading)))
            )
            reading = evolve(reading, announced=health.status)
        elif is_missed != was_missed and not reading.expected:  # Open pages follow the activity.
            notes.append(_activity(name, host, (Event.NODE_SEEN, Level.INFO, health.message)))
        readings[name] = reading
    return readings, notes


def _seen(name: str, old: Reading, found: Poll, at: datetime) -> Reading:
    """Return the node's reading updated from a poll: contact, start of absence, quorum and HA maintenance."""
    contact = found.contact(name)
    best = found.best
    if best is None and old.contact is Contact.UNLISTED:
        return old
    closed = best.ha_maintenance if best is not None else None
    return evolve(
        old,
        contact=contact,
        refusal=found.refusal(name) if contact is Contact.UNKNOWN else "",
        away_since=None if contact is Contact.ONLINE else old.away_since or at,
        offline_since=old.offline_since or at if contact is Contact.OFFLINE else None,
        silent_since=None if contact in (Contact.ONLINE, Contact.CUT_OFF) else old.silent_since or at,
        quorate=best is None or best.status.quorate,
        ha_maintenance=old.ha_maintenance if closed is None else name in closed,
    )


def _is_news(reading: Reading, status: Status, at: datetime) -> bool:
    """Whether a missing node's status deserves a notification: it lasted `GRACE` and was not notified yet.

    A node that was removed from the cluster gets none.
    """
    is_told = reading.announced in (status, Status.OFFLINE) or reading.contact is Contact.UNLISTED
    return not is_told and abs(at - (reading.away_since or at)) >= GRACE


def _after_update(
    db: Db, before: Mapping[str, Reading], *, name: str, update: Update
) -> tuple[dict[str, Reading], list[NewActivity]]:
    """Apply `update` to one node's reading, and return all readings and the activity rows for what changed.

    An unknown node changes nothing.
    """
    if (known := nodes.states(db, before).get(name)) is None:
        return dict(before), []
    old = before[name]
    new = update(before[name])
    notes = list(_pool_notes(name, old.degraded, new.degraded))
    if shown := _shown_change(name, old, new):
        notes.append((Event.NODE_SEEN, Level.INFO, shown))
    return {**before, name: new}, [_activity(name, known[1], note) for note in notes]


def _shown_change(name: str, old: Reading, new: Reading) -> str:
    """Return a message about a visible change between two readings of a node, or an empty text.

    It is logged because open pages follow the activity.
    """
    if old.pools_at is None and new.pools_at is not None:
        return f"provd has read the pools of {name}."
    if new.contact is Contact.OFFLINE and old.guests != new.guests:
        return last_guests.describe_locations(new.guests)
    if old.qdevice != new.qdevice:
        return f"The vote of the QDevice has changed on {name}."
    return f"The boot disks of {name} have changed." if old.boot_gap != new.boot_gap else ""


def _pool_notes(name: str, before: Collection[str], found: Collection[str]) -> Iterator[Note]:
    """Yield a warning for the node's newly degraded pools, or a note if none is degraded any more."""
    if new := [pool for pool in found if pool not in before]:
        yield Event.NODE_DEGRADED, Level.WARNING, f"On {name}, {'; '.join(new)}. {REPLACE_DISK}"
    elif before and not found:
        yield Event.NODE_WHOLE, Level.INFO, f"No pool of {name} is degraded any more."
