"""Notifies each concern once when it begins, gets worse and ends, unless the owner has accepted it.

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
from provd.store.host_changes import Change, Fleet
from provd.store.monitoring import notifications

EVERY = 30.0
SETTLE_SECONDS = 120.0
"""An improvement counts when it has lasted this long."""
START_SECONDS = 300.0
"""After a start, provd needs this time to look at everything. Nothing counts as solved until then."""
LONGEST_WAIT = timedelta(days=1)
"""A restart begins each grace anew, unless the concern has already waited this long."""

JUDGE = BackgroundJob(
    name="judge",
    done="looked for problems to notify",
    every=timedelta(seconds=EVERY),
    overdue_after=timedelta(minutes=5),
    catch_up=timedelta(minutes=2),
    is_vital=True,
)


class Transition(Enum):
    BEGINS = auto()
    WORSE = auto()
    BETTER = auto()
    ENDS = auto()


_BAD = (Transition.BEGINS, Transition.WORSE)


class Alerting:
    def __init__(self, fleet: Fleet, reports: Callable[[], Mapping[str, NodeReport]]) -> None:
        self._fleet = fleet
        self._reports = reports
        self._alarms = self._saved = fleet.store.read(notifications.alarms)
        self._since: dict[tuple[str, Transition], float] = {}
        """When each turn that does not count yet was first seen."""
        self._waiting = fleet.store.read(notifications.waiting)
        self._delayed = {key for key, since in self._waiting.items() if abs(now() - since) >= LONGEST_WAIT}
        self._started = trio.current_time()
        self._lock = trio.Lock()
        fleet.background_jobs.add(ScheduledJob(JUDGE))

    async def serve(self, find: Callable[[], Sequence[Finding]]) -> None:
        while True:
            await self.judge(find)
            await trio.sleep(EVERY)

    async def judge(self, find: Callable[[], Sequence[Finding]]) -> None:
        async with self._lock:
            findings, at = find(), trio.current_time()
            concerns = {one.id: one for one in findings if isinstance(one, Alert)}
            turns = self._turns(concerns, [one for one in findings if isinstance(one, Unseen)])
            self._since = {one: self._since.get(one, at) for one in turns}
            alarms, notes = dict(self._alarms), []
            for (key, turn), since in tuple(self._since.items()):
                grace = _grace_seconds(concerns[key], turn) if turn in _BAD else SETTLE_SECONDS
                if at - since < (min(grace, START_SECONDS) if key in self._delayed else grace):
                    continue
                del self._since[key, turn]
                if turn is Transition.ENDS:
                    if (old := alarms.pop(key)).accepted is None:
                        notes.append(self._note(key, old, Event.CONCERN_ENDED, f"Solved: {old.message}"))
                elif turn is Transition.BETTER:
                    old = alarms[key]
                    alarms[key] = evolve(
                        _alarm(concerns[key]), is_notified=old.is_notified, accepted=old.accepted
                    )
                else:
                    alarms[key] = evolve(_alarm(concerns[key]), is_notified=True)
                    event = concerns[key].event if turn is Transition.BEGINS else Event.CONCERN_WORSE
                    notes.append(self._warning(key, alarms[key], event))
            await self._keep(alarms, notes)
            await self._keep_waiting()
        await self._fleet.background_jobs.report(JUDGE)

    async def _keep_waiting(self) -> None:
        """After a start, a concern can be missing only because provd has not looked yet."""
        if trio.current_time() - self._started < START_SECONDS:
            return
        waiting = {key: self._waiting.get(key, now()) for key, turn in self._since if turn in _BAD}
        self._delayed &= waiting.keys()
        if waiting != self._waiting:
            self._waiting = waiting
            with suppress(StoreUnavailable):
                await self._fleet.store.write(partial(notifications.replace_waiting, since=waiting))

    def _turns(
        self, concerns: Mapping[str, Alert], unseen: Sequence[Unseen]
    ) -> Iterator[tuple[str, Transition]]:
        """How the concerns differ from what the owner knows."""
        reports = self._reports()
        for key, concern in concerns.items():
            node = reports.get(concern.host.hostname) if concern.host and concern.report is None else None
            if concern.event is None or (node is not None and _explains_trouble(node)):
                continue
            if key not in self._alarms:
                yield key, Transition.BEGINS
            elif _facts(concern) - self._alarms[key].facts:
                yield key, Transition.WORSE
        if trio.current_time() - self._started < START_SECONDS:
            return
        for key, alarm in self._alarms.items():
            node = reports.get(alarm.hostname)
            if node and (node.reading.contact is not Contact.ONLINE or node.health.status in AT_WORK):
                continue
            if any(one.hides(alarm) for one in unseen):
                continue
            if key not in concerns:
                yield key, Transition.ENDS
            elif _facts(concerns[key]) < alarm.facts:
                yield key, Transition.BETTER

    @property
    def has_accepted(self) -> bool:
        return any(one.accepted for one in self._alarms.values())

    def acceptance_of(self, concern: Alert) -> Acceptance | None:
        """None also if it is worse than what was accepted."""
        alarm = self._alarms.get(concern.id)
        return alarm.accepted if alarm is not None and _facts(concern) <= alarm.facts else None

    def standing(self, concerns: Sequence[Alert]) -> list[NewActivity]:
        """What was notified and is not known to be solved, for a target that has missed it."""
        found = {key: self._warning(key, one) for key, one in self._alarms.items() if one.accepted is None}
        for one in concerns:
            # The watch of the nodes names its own.
            if one.id in found or (one.event is None and one.report is None and not self.acceptance_of(one)):
                found[one.id] = self._warning(one.id, _alarm(one), one.event)
        return list(found.values())

    async def accept(self, key: str, concerns: Sequence[Alert], by: str) -> None:
        """Raises `NotFound`, `Conflict` and `StoreUnavailable`."""
        if (concern := next((one for one in concerns if one.id == key), None)) is None:
            raise NotFound(f"nothing with the ID {key[:80]!r} needs attention. See `provd attention list`")
        if not concern.can_accept:
            raise Conflict(f"{key} cannot be accepted. {concern.remedy}")
        async with self._lock:
            if self.acceptance_of(concern) is None:
                is_notified = key in self._alarms and self._alarms[key].is_notified
                alarm = evolve(_alarm(concern), is_notified=is_notified, accepted=Acceptance(by=by, at=now()))
                note = self._note(key, alarm, Event.CONCERN_ACCEPTED, f"{by} accepted: {alarm.message}")
                await self._save({**self._alarms, key: alarm}, [note])

    async def reopen(self, key: str, by: str) -> None:
        """Raises `NotFound` and `StoreUnavailable`."""
        async with self._lock:
            alarms = dict(self._alarms)
            if (alarm := alarms.pop(key, None)) is None or alarm.accepted is None:
                raise NotFound(f"nothing with the ID {key[:80]!r} is accepted. See `provd attention list`")
            if alarm.is_notified:
                alarms[key] = evolve(alarm, accepted=None)
            message = f"{by} no longer accepts: {alarm.message}"
            await self._save(alarms, [self._note(key, alarm, Event.CONCERN_REOPENED, message)])

    async def _keep(self, alarms: Mapping[str, Alarm], notes: Sequence[NewActivity]) -> None:
        """In the database, or else in memory."""
        if notes or alarms != self._saved:
            try:
                await self._save(alarms, notes)
            except StoreUnavailable:
                for note in notes:
                    self._fleet.note_soon(note)
        self._alarms = alarms

    async def _save(self, alarms: Mapping[str, Alarm], notes: Sequence[NewActivity]) -> None:
        await self._fleet.write_pending()  # Older rows come first.
        await self._fleet.change(partial(_write, alarms, notes))
        self._alarms = self._saved = alarms

    def _warning(self, key: str, alarm: Alarm, event: Event | None = None) -> NewActivity:
        note = self._note(key, alarm, event or Event.CONCERN_BEGAN, f"{alarm.message} {alarm.remedy}")
        return evolve(note, level=Level.WARNING)

    def _note(self, key: str, alarm: Alarm, event: Event, message: str) -> NewActivity:
        everyone = self._fleet.store.read_cached(hosts.everyone)
        host_id = next((one.id for one in everyone if one.hostname == alarm.hostname), None)
        return NewActivity(event=event, message=message, host_id=host_id, concern=key)


def _write(alarms: Mapping[str, Alarm], notes: Sequence[NewActivity], change: Change) -> None:
    notifications.replace_alarms(change.db, alarms)
    for note in notes:
        change.note(note)


def _grace_seconds(concern: Alert, turn: Transition) -> float:
    if turn is Transition.WORSE and concern.grace_if_worse is not None:
        return concern.grace_if_worse.total_seconds()
    return concern.grace.total_seconds()


def _explains_trouble(node: NodeReport) -> bool:
    """One cause makes one alarm, and planned work makes none."""
    is_missed = node.reading.contact is not Contact.ONLINE and node.health.is_trouble
    return is_missed or node.health.status in AT_WORK


def _facts(concern: Alert) -> frozenset[str]:
    """It is also worse when it becomes urgent, or can no longer be accepted."""
    grades = {"is urgent": concern.is_urgent, "must be solved": not concern.can_accept}
    return concern.facts | {grade for grade, applies in grades.items() if applies}


def _alarm(concern: Alert) -> Alarm:
    return Alarm(
        name=concern.name,
        subject=concern.subject,
        hostname=concern.host.hostname if concern.host is not None else "",
        message=concern.message,
        remedy=concern.remedy,
        facts=_facts(concern),
    )
