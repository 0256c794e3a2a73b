"""Notifies each alert once when it begins, gets worse and ends, unless the owner has accepted it.

It contacts no other machine, so nothing that hangs delays it. While the database cannot be written, it works
from memory.
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from datetime import timedelta
from enum import Enum, auto
from functools import partial

import trio
from attrs import evolve

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.alarms import Acceptance, Alarm
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import Conflict, NotFound, StoreUnavailable
from provd.domain.health import AT_WORK, Contact
from provd.monitoring.health.alerts import Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport
from provd.store import hosts
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.store.monitoring import notifications

EVERY = 30.0
SETTLE_SECONDS = 120.0
"""An improvement counts when it has lasted this long."""
START_SECONDS = 300.0
"""The time that provd needs after a start to check everything. Nothing counts as solved until then."""
LONGEST_WAIT = timedelta(days=1)
"""A restart of provd begins each grace period anew, unless the alert has already waited this long."""

ALERTING = BackgroundJob(
    name="judge",
    done="looked for problems to notify",
    every=timedelta(seconds=EVERY),
    overdue_after=timedelta(minutes=5),
    catch_up=timedelta(minutes=2),
    is_vital=True,
)


class Transition(Enum):
    """How an alert differs from what was last recorded about it."""

    BEGINS = auto()
    WORSE = auto()
    BETTER = auto()
    ENDS = auto()


_BAD = (Transition.BEGINS, Transition.WORSE)


class Alerting:
    """Tracks which alerts were notified or accepted, and logs their changes for the notifier."""

    def __init__(self, app_state: AppState, reports: Callable[[], Mapping[str, NodeReport]]) -> None:
        self._app_state = app_state
        self._reports = reports
        self._alarms = self._saved = app_state.store.read(notifications.alarms)
        self._since: dict[tuple[str, Transition], float] = {}
        """When each transition that does not count yet was first seen."""
        self._waiting = app_state.store.read(notifications.waiting)
        self._delayed = {key for key, since in self._waiting.items() if abs(now() - since) >= LONGEST_WAIT}
        self._started = trio.current_time()
        self._lock = trio.Lock()
        app_state.background_jobs.add(ScheduledJob(ALERTING))

    async def serve(self, find: Callable[[], Sequence[Finding]]) -> None:
        """Evaluate the alerts that `find` returns every `EVERY` seconds, until cancelled."""
        while True:
            await self.evaluate(find)
            await trio.sleep(EVERY)

    async def evaluate(self, find: Callable[[], Sequence[Finding]]) -> None:
        """Compare current and recorded alerts, and save each change that has outlasted its grace period.

        An alert that begins, gets worse or ends is logged, so that it is notified.
        """
        async with self._lock:
            findings = find()
            at = trio.current_time()
            alerts = {finding.id: finding for finding in findings if isinstance(finding, Alert)}
            transitions = self._transitions(
                alerts, [finding for finding in findings if isinstance(finding, Unseen)]
            )
            self._since = {pending: self._since.get(pending, at) for pending in transitions}
            alarms = dict(self._alarms)
            notes = []
            for (key, transition), since in tuple(self._since.items()):
                grace = _grace_seconds(alerts[key], transition) if transition in _BAD else SETTLE_SECONDS
                if at - since < (min(grace, START_SECONDS) if key in self._delayed else grace):
                    continue
                del self._since[key, transition]
                if transition is Transition.ENDS:
                    if (old := alarms.pop(key)).accepted is None:
                        notes.append(self._note(key, old, Event.ALERT_ENDED, f"Solved: {old.message}"))
                elif transition is Transition.BETTER:
                    old = alarms[key]
                    alarms[key] = evolve(
                        _alarm(alerts[key]), is_notified=old.is_notified, accepted=old.accepted
                    )
                else:
                    alarms[key] = evolve(_alarm(alerts[key]), is_notified=True)
                    event = alerts[key].event if transition is Transition.BEGINS else Event.ALERT_WORSE
                    notes.append(self._warning(key, alarms[key], event))
            await self._keep(alarms, notes)
            await self._save_waiting()
        await self._app_state.background_jobs.report(ALERTING)

    async def _save_waiting(self) -> None:
        """Save since when each new or worse alert has been waiting for its grace period to end.

        It does nothing soon after a start, when an alert can be missing only because provd has not checked
        yet.
        """
        if trio.current_time() - self._started < START_SECONDS:
            return
        waiting = {key: self._waiting.get(key, now()) for key, kind in self._since if kind in _BAD}
        self._delayed &= waiting.keys()
        if waiting != self._waiting:
            self._waiting = waiting
            with suppress(StoreUnavailable):
                await self._app_state.store.write(partial(notifications.replace_waiting, since=waiting))

    def _transitions(
        self, alerts: Mapping[str, Alert], unseen: Sequence[Unseen]
    ) -> Iterator[tuple[str, Transition]]:
        """Yield ID and transition of each alert that began, worsened, improved or ended since last recorded.

        Alerts of a node that is missing or being worked on are skipped. Nothing improves soon after a start,
        or while `unseen` hides it.
        """
        reports = self._reports()
        for key, alert in alerts.items():
            node = reports.get(alert.host.hostname) if alert.host and alert.report is None else None
            if alert.event is None or (node is not None and _explains_trouble(node)):
                continue
            if key not in self._alarms:
                yield key, Transition.BEGINS
            elif _facts(alert) - self._alarms[key].facts:
                yield key, Transition.WORSE
        if trio.current_time() - self._started < START_SECONDS:
            return
        for key, alarm in self._alarms.items():
            node = reports.get(alarm.hostname)
            if node and (node.reading.contact is not Contact.ONLINE or node.health.status in AT_WORK):
                continue
            if any(hidden.hides(alarm) for hidden in unseen):
                continue
            if key not in alerts:
                yield key, Transition.ENDS
            elif _facts(alerts[key]) < alarm.facts:
                yield key, Transition.BETTER

    @property
    def has_accepted(self) -> bool:
        """Whether the owner has accepted at least one alert."""
        return any(alarm.accepted for alarm in self._alarms.values())

    def acceptance_of(self, alert_id: Alert) -> Acceptance | None:
        """Return who accepted the alert and when, or None if it is not accepted or has got worse since."""
        alarm = self._alarms.get(alert_id.id)
        return alarm.accepted if alarm is not None and _facts(alert_id) <= alarm.facts else None

    def standing(self, alerts: Sequence[Alert]) -> list[NewActivity]:
        """Return a warning for each alert that was notified and is neither accepted nor known to be solved,
        for a target that has missed it.
        """
        notes = {
            key: self._warning(key, alarm) for key, alarm in self._alarms.items() if alarm.accepted is None
        }
        for alert in alerts:
            # The watch of the nodes names its own.
            if alert.id in notes or (
                alert.event is None and alert.report is None and not self.acceptance_of(alert)
            ):
                notes[alert.id] = self._warning(alert.id, _alarm(alert), alert.event)
        return list(notes.values())

    async def accept(self, key: str, alerts: Sequence[Alert], by: str) -> None:
        """Record that the owner accepts the alert with the ID `key`, which silences it until it gets worse.

        Raises `NotFound`, `Conflict` and `StoreUnavailable`.
        """
        if (alert := next((other for other in alerts if other.id == key), None)) is None:
            raise NotFound(f"nothing with the ID {key[:80]!r} needs attention. See `provd attention list`")
        if not alert.can_accept:
            raise Conflict(f"{key} cannot be accepted. {alert.remedy}")
        async with self._lock:
            if self.acceptance_of(alert) is None:
                is_notified = key in self._alarms and self._alarms[key].is_notified
                alarm = evolve(_alarm(alert), is_notified=is_notified, accepted=Acceptance(by=by, at=now()))
                note = self._note(key, alarm, Event.ALERT_ACCEPTED, f"{by} accepted: {alarm.message}")
                await self._save({**self._alarms, key: alarm}, [note])

    async def reopen(self, key: str, by: str) -> None:
        """Withdraw the acceptance of the alert with the ID `key`.

        Raises `NotFound` and `StoreUnavailable`.
        """
        async with self._lock:
            alarms = dict(self._alarms)
            if (alarm := alarms.pop(key, None)) is None or alarm.accepted is None:
                raise NotFound(f"nothing with the ID {key[:80]!r} is accepted. See `provd attention list`")
            if alarm.is_notified:
                alarms[key] = evolve(alarm, accepted=None)
            message = f"{by} no longer accepts: {alarm.message}"
            await self._save(alarms, [self._note(key, alarm, Event.ALERT_REOPENED, message)])

    async def _keep(self, alarms: Mapping[str, Alarm], notes: Sequence[NewActivity]) -> None:
        """Save the alarms and log the notes.

        If the database is unavailable, keep the alarms in memory and queue the notes.
        """
        if notes or alarms != self._saved:
            try:
                await self._save(alarms, notes)
            except StoreUnavailable:
                for note in notes:
                    self._app_state.note_soon(note)
        self._alarms = alarms

    async def _save(self, alarms: Mapping[str, Alarm], notes: Sequence[NewActivity]) -> None:
        """Write the alarms and the notes to the database, after any queued rows.

        Raises `StoreUnavailable`.
        """
        await self._app_state.write_pending()  # Older rows come first.
        await self._app_state.change(partial(_write, alarms, notes))
        self._alarms = self._saved = alarms

    def _warning(self, key: str, alarm: Alarm, event: Event | None = None) -> NewActivity:
        """Return a warning for the activity log with the alarm's message and remedy."""
        note = self._note(key, alarm, event or Event.ALERT_BEGAN, f"{alarm.message} {alarm.remedy}")
        return evolve(note, level=Level.WARNING)

    def _note(self, key: str, alarm: Alarm, event: Event, message: str) -> NewActivity:
        """Return an activity row about the alert `key`, linked to the alarm's host if it has one."""
        everyone = self._app_state.store.read_cached(hosts.everyone)
        host_id = next((host.id for host in everyone if host.hostname == alarm.hostname), None)
        return NewActivity(event=event, message=message, host_id=host_id, alert_id=key)


def _write(alarms: Mapping[str, Alarm], notes: Sequence[NewActivity], change: Change) -> None:
    notifications.replace_alarms(change.db, alarms)
    for note in notes:
        change.note(note)


def _grace_seconds(alert_id: Alert, transition: Transition) -> float:
    """Return how many seconds an alert must have existed, or been worse, before that is notified."""
    if transition is Transition.WORSE and alert_id.grace_if_worse is not None:
        return alert_id.grace_if_worse.total_seconds()
    return alert_id.grace.total_seconds()


def _explains_trouble(node: NodeReport) -> bool:
    """Whether the node is unexpectedly missing or being worked on, which explains its other alerts.

    One cause makes one notification, and planned work makes none.
    """
    is_missed = node.reading.contact is not Contact.ONLINE and node.health.is_trouble
    return is_missed or node.health.status in AT_WORK


def _facts(alert_id: Alert) -> frozenset[str]:
    """Return the alert's facts, plus one if it is urgent and one if it cannot be accepted.

    A new fact means that it is worse.
    """
    grades = {"is urgent": alert_id.is_urgent, "must be solved": not alert_id.can_accept}
    return alert_id.facts | {grade for grade, applies in grades.items() if applies}


def _alarm(alert_id: Alert) -> Alarm:
    """Convert an alert to the `Alarm` record that is stored for it."""
    return Alarm(
        name=alert_id.name,
        subject=alert_id.subject,
        hostname=alert_id.host.hostname if alert_id.host is not None else "",
        message=alert_id.message,
        remedy=alert_id.remedy,
        facts=_facts(alert_id),
    )
