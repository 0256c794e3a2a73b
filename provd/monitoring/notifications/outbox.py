"""What one target has not received yet.

That is the rest of the activity log, and the rows that the database does not take. A target that is new or
has missed rows is behind: it also gets each problem that still exists.
"""

from collections.abc import Callable, Sequence
from datetime import datetime, timedelta

from attrs import define, evolve, field, frozen

from provd.domain.activity import Activity, Event, NewActivity
from provd.domain.notifications import ENDS, TOPICS, Topic, can_become_obsolete
from provd.monitoring.notifications.messages import MOST_LISTED
from provd.store import activity
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.store.monitoring.notifications import DeliveryProgress

OLDEST = timedelta(days=1)
"""The age after which people get only the number of the events that expire."""
ROWS_AT_ONCE = 100

Standing = Callable[[], Sequence[NewActivity]]
"""A function that returns the problems that exist now."""


@frozen(kw_only=True)
class Batch:
    """One message or request, and the state of the outbox after its delivery."""

    lines: Sequence[Activity]
    expired: int
    last_id: int
    is_behind: bool
    is_last: bool
    from_memory: frozenset[str]


@define(kw_only=True, eq=False)
class Outbox:
    """The events that one notification target has not received yet."""

    app_state: AppState
    one_by_one: bool
    progress: DeliveryProgress
    _from_memory: frozenset[str] = field(init=False, default=frozenset())
    """The rows that were delivered before the database had them."""
    _named: set[str] = field(init=False, factory=set)
    """The IDs of the alerts that the target has received since it fell behind."""
    _pending_since: datetime | None = field(init=False, default=None)
    """The time that standing problems get. It is the same in each attempt, and in a copy that looks ahead."""

    def next(self, standing: Standing) -> Batch:
        """Return the next batch to deliver, without removing it.

        It has new rows of the activity log, then rows that are only in memory, then the `standing` problems
        if the target is behind.
        """
        events = [event for event, topic in TOPICS.items() if topic in self.progress.topics]
        read = self.app_state.store.read
        start = self.progress.last_id
        at = now()
        _, newest = read(activity.bounds)
        rows = read(lambda db: activity.with_events(db, start, events, ROWS_AT_ONCE))
        self.check_for_gap()
        is_behind = self.progress.is_behind
        since = self._pending_since = self._pending_since or at
        lines: list[Activity] = []
        expired = 0
        last_id = start
        from_memory = set(self._from_memory)

        def batch(*, is_last: bool = False) -> Batch:
            """Return a batch of the rows collected so far. `is_last` says that nothing more is waiting."""
            return Batch(
                lines=lines,
                expired=expired,
                last_id=last_id,
                is_behind=is_behind and not is_last,
                is_last=is_last,
                from_memory=frozenset(from_memory),
            )

        unwritten = [
            self.app_state.preview(*entry) for entry in self.app_state.unwritten if entry[0].event in events
        ]
        in_memory = {identity(row) for row in unwritten}
        for row in rows:
            if self._is_full(lines):
                return batch()
            last_id = row.id
            if identity(row) not in from_memory:
                if at - row.at >= OLDEST and can_become_obsolete(Event(row.event)):
                    expired = expired + 1
                    is_behind = True
                else:
                    lines.append(row)
            # For a moment after its commit, a row is in both places.
            if identity(row) in in_memory:
                from_memory.add(identity(row))
            else:
                from_memory.discard(identity(row))
        if len(rows) == ROWS_AT_ONCE:
            return batch()
        last_id = max(last_id, newest)
        for row in unwritten:
            if identity(row) not in from_memory:
                if self._is_full(lines):
                    return batch()
                lines.append(row)
                from_memory.add(identity(row))
        if is_behind:
            named = _named_after(self._named if not expired else set(), lines)
            for problem in standing():
                if problem.event in events and problem.alert_id not in named:
                    if self._is_full(lines):
                        return batch()
                    lines.append(self.app_state.preview(problem, since))
        return batch(is_last=True)

    def check_for_gap(self) -> None:
        """Mark a failing target as behind if rows that it has not received were pruned from the log."""
        old = self.progress
        if old.error and self.app_state.store.read(lambda db: activity.has_gap(db, old.last_id)):
            self.progress = evolve(old, is_behind=True)

    def remove(self, batch: Batch) -> None:
        """Advance the outbox past a batch that was delivered."""
        self.progress = evolve(self.progress, last_id=batch.last_id, is_behind=batch.is_behind)
        self._from_memory = batch.from_memory
        self._named = _named_after(self._named if not batch.expired else set(), batch.lines)
        if not batch.is_behind:
            self._named = set()
            self._pending_since = None

    def _is_full(self, lines: Sequence[Activity]) -> bool:
        """Whether a batch can take no more rows: one for a webhook, `MOST_LISTED` problems for a message.

        A message names each problem. Only successes are merely counted.
        """
        if self.one_by_one:
            return bool(lines)
        return sum(TOPICS[Event(line.event)] is not Topic.READY for line in lines) >= MOST_LISTED


def identity(line: Activity) -> str:
    """Return a key for an activity row that is the same before and after it is written to the database."""
    return f"{line.event} {line.at.timestamp():.3f} {line.alert_id or line.message}"


def _named_after(named: set[str], lines: Sequence[Activity]) -> set[str]:
    """Return the IDs of the alerts that a target knows as active after it receives `lines`.

    `named` are those that it knew before.
    """
    exists = dict.fromkeys(named, True) | {line.alert_id: line.event not in ENDS for line in lines}
    return {alert_id for alert_id, still in exists.items() if still}
