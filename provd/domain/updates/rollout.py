"""A rollout: one operation, usually a rebuild, on one node of the cluster after the other.

All decisions are pure functions. A rollout stores only its plan: how far it is follows from the operations of
its hosts, so a restart of provd or a rebuild that the operator starts cannot contradict it.
"""

import re
from collections.abc import Iterator, Sequence
from datetime import UTC, date, datetime, time, timedelta, tzinfo
from itertools import count
from typing import Protocol

from attrs import frozen

from provd.domain.cluster.untested import Untested
from provd.domain.errors import Invalid
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Operation, Outcome, kind_words
from provd.domain.provisioning.restore import Restore


@frozen
class Window:
    """The hours of each day in which nodes may start. It can include midnight."""

    start: time
    end: time

    @classmethod
    def parse(cls, text: str) -> Window:
        """Parse a time window like `22:00-06:00`. Raises `Invalid` if it is malformed or empty."""
        found = re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)-([01]?\d|2[0-3]):([0-5]\d)", text.replace(" ", ""))
        if found is None:
            raise Invalid("enter a time window like 22:00-06:00", "window")
        hours = [int(part) for part in found.groups()]
        start = time(hours[0], hours[1])
        end = time(hours[2], hours[3])
        if start == end:
            raise Invalid("the time window is empty", "window")
        return cls(start, end)

    def __str__(self) -> str:
        return f"{self.start:%H:%M}-{self.end:%H:%M}"

    def days(self, at: datetime, zone: tzinfo | None) -> Iterator[tuple[date, datetime, datetime]]:
        """Yield each day from the one before `at`, and when the window opens and closes, in UTC.

        If `zone` is None, the local time zone counts.
        """

        def moment(day: date, clock: time) -> datetime:
            # `timestamp` takes the first of two equal local times, and moves one that is skipped forward.
            return datetime.fromtimestamp(datetime.combine(day, clock, zone).timestamp(), UTC)

        today = at.astimezone(zone).date()
        for day in (today + timedelta(days=days) for days in count(-1)):
            last_day = day if self.start < self.end else day + timedelta(days=1)
            opens_at = moment(day, self.start)
            closes_at = moment(last_day, self.end)
            if closes_at <= opens_at:  # Daylight saving time has skipped the window.
                length = datetime.combine(last_day, self.end) - datetime.combine(day, self.start)
                closes_at = opens_at + length
            yield day, opens_at, closes_at


@frozen(kw_only=True)
class RolloutNode:
    """One host of a rollout."""

    host_id: HostId
    hostname: str
    operation: Operation | None = None
    """Its last operation since the rollout started. None: it still waits."""
    failed_steps: tuple[str, ...] = ()
    """What failed without failing that rebuild. Empty once the operator has accepted it."""
    is_retry: bool = False
    """An earlier attempt in this rollout has failed, or was cancelled."""

    @property
    def problem(self) -> str:
        """A message about the failed steps of this finished node, for which the rollout pauses.

        Empty: none.
        """
        if not self.done or not self.failed_steps:
            return ""
        return (
            f"{self.hostname} is done, but these steps failed: {', '.join(self.failed_steps)}. "
            "Correct that before you resume"
        )

    @property
    def done(self) -> bool:
        """Whether the node's operation has succeeded."""
        return self.operation is not None and self.operation.outcome is Outcome.DONE

    @property
    def running(self) -> bool:
        return self.operation is not None and self.operation.active


class NodeOptions(Protocol):
    """What the operator has chosen for the operation of each node."""

    @property
    def restart_guests(self) -> bool: ...

    @property
    def restore(self) -> Restore | None: ...

    @property
    def keep_root_password(self) -> bool | None: ...

    @property
    def accept_untested(self) -> tuple[Untested, ...]: ...

    @property
    def restart_hosts(self) -> bool: ...

    @property
    def shut_down_guests(self) -> bool: ...


ROLLOUT_KINDS = {Kind.REBUILD: "rebuilt", Kind.UPDATE: "updated", Kind.REBOOT: "rebooted"}
"""The kinds that a rollout can have, each with what becomes of the cluster."""


def title_of(kind: Kind) -> str:
    """Return what messages call a rollout of this kind, like `the update of the cluster`."""
    return f"the {kind_words(kind)} of the cluster"


@frozen(kw_only=True)
class Rollout:
    kind: Kind = Kind.REBUILD
    """The operation that each node gets."""
    started_by: str
    started_at: datetime
    ended_at: datetime | None = None
    restart_guests: bool = False
    restart_hosts: bool = True
    """False: an update only installs."""
    shut_down_guests: bool = False
    restore: Restore | None = None
    keep_root_password: bool | None = None
    accept_untested: tuple[Untested, ...] = ()
    window: Window | None = None
    timezone: str | None = None
    """The name of the window's time zone. None: that of provd's machine."""
    zone: tzinfo | None = None
    """That zone, if this machine knows it."""
    closes_at: datetime | None = None
    """Only in a scheduled update: the end of its one window. A problem ends it instead of pausing it."""
    paused: str = ""
    """Why it waits until an operator resumes it, as a sentence without full stop. Empty: it does not."""
    accepted_troubles: frozenset[str] = frozenset()
    """The keys of the problems that the cluster had at the start, or with which an operator has resumed it.
    """
    nodes: tuple[RolloutNode, ...] = ()
    """Its nodes, in their order."""

    @property
    def title(self) -> str:
        """What messages call the rollout, like `the update of the cluster`."""
        return title_of(self.kind)

    @property
    def active(self) -> bool:
        return self.ended_at is None

    @property
    def is_scheduled(self) -> bool:
        return self.closes_at is not None

    @property
    def current(self) -> RolloutNode | None:
        """The node whose operation runs, or has failed or was cancelled. None: there is none."""
        return next((node for node in self.nodes if node.operation is not None and not node.done), None)

    @property
    def waiting(self) -> tuple[RolloutNode, ...]:
        """The nodes whose operation has not started yet."""
        return tuple(node for node in self.nodes if node.operation is None)

    def next_start(self, at: datetime) -> datetime:
        """Return when the window opens next, or `at` itself if it is open or there is none."""
        if self.window is None:
            return at
        return next(max(at, opens) for _, opens, closes in self.window.days(at, self.zone) if closes > at)


@frozen
class Rebuild:
    """Start this host's operation, unless the cluster has a new problem."""

    rollout_node: RolloutNode


@frozen
class Wait:
    until: datetime | None = None
    """None: until something changes."""


@frozen
class Pause:
    """Pause the rollout. Whoever resumes it accepts what the pause has named, and nothing else."""

    reason: str
    operation_id: OperationId | None = None
    """It names the failed steps of this operation."""
    troubles: frozenset[str] = frozenset()


@frozen
class Finish:
    pass


@frozen
class Expire:
    """End a scheduled update, because its window has closed."""


def next_step(rollout: Rollout, at: datetime) -> Rebuild | Wait | Pause | Finish | Expire:
    """Decide what the rollout does next: start a node, wait, pause, finish or expire."""
    if not rollout.active or rollout.paused:
        return Wait()
    if (current := rollout.current) is not None and current.operation is not None:
        if current.running:
            return Wait()
        ended = "failed"
        cause = current.operation.reason.cause.rstrip(".")
        if current.operation.outcome is Outcome.CANCELLED:
            ended = "was cancelled"
        elif cause and rollout.kind is not Kind.REBUILD:  # It may threaten the next node too.
            ended += f": {cause}"
        return Pause(f"the {current.operation.noun} of {current.hostname} {ended}")
    for node in rollout.nodes:
        if node.problem and node.operation is not None:
            return Pause(node.problem, node.operation.id)
    if not rollout.waiting:
        return Finish()
    if rollout.closes_at is not None:
        return Rebuild(rollout.waiting[0]) if at < rollout.closes_at else Expire()
    if (start := rollout.next_start(at)) > at:
        return Wait(start)
    return Rebuild(rollout.waiting[0])


def expected_end(rollout: Rollout, at: datetime, left: timedelta, seconds: Sequence[float]) -> datetime:
    """Estimate when the rollout ends, including the waits for its time window.

    `left` is the remaining time of the current operation; `seconds` are the usual times of the others.
    """
    end = at + left
    for duration in seconds:
        end = rollout.next_start(end) + timedelta(seconds=duration)
    return end
