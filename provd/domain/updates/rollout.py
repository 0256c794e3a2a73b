"""The renewal of a cluster: one operation, usually a rebuild, on one member after the other.

All decisions are pure functions. A renewal stores only its plan: how far it is follows from the operations of
its hosts, so a restart of provd or a rebuild that the operator starts cannot contradict it.
"""

import re
from collections.abc import Sequence
from datetime import datetime, time, timedelta
from typing import Protocol

from attrs import frozen

from provd.domain.cluster.untested import Untested
from provd.domain.errors import Invalid
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Operation, Outcome
from provd.domain.provisioning.restore import Restore


@frozen
class Window:
    """The hours in which rebuilds may start, in provd's local time. It can include midnight."""

    start: time
    end: time

    @classmethod
    def parse(cls, text: str) -> "Window":
        """Raises `Invalid` if `text` is not like `22:00-06:00`."""
        found = re.fullmatch(r"([01]?\d|2[0-3]):([0-5]\d)-([01]?\d|2[0-3]):([0-5]\d)", text.replace(" ", ""))
        if found is None:
            raise Invalid("enter a time window like 22:00-06:00", "window")
        hours = [int(part) for part in found.groups()]
        start, end = time(hours[0], hours[1]), time(hours[2], hours[3])
        if start == end:
            raise Invalid("the time window is empty", "window")
        return cls(start, end)

    def __str__(self) -> str:
        return f"{self.start:%H:%M}-{self.end:%H:%M}"

    def includes(self, at: datetime) -> bool:
        """`at` is a local time."""
        now = at.time()
        if self.start < self.end:
            return self.start <= now < self.end
        return now >= self.start or now < self.end

    def next_opening(self, at: datetime) -> datetime:
        """`at` itself if it is in the window."""
        if self.includes(at):
            return at
        opening = at.replace(hour=self.start.hour, minute=self.start.minute, second=0, microsecond=0)
        return opening if opening > at else opening + timedelta(days=1)


@frozen(kw_only=True)
class RolloutNode:
    """One host of a renewal."""

    host_id: HostId
    hostname: str
    operation: Operation | None = None
    """Its last rebuild since the renewal started. None: it still waits."""
    failed_steps: tuple[str, ...] = ()
    """What failed without failing that rebuild. Empty once the operator has accepted it."""
    unarchived: frozenset[str] | None = None
    """As in `Safeguards`, by the checks at the start of the renewal."""
    is_retry: bool = False
    """An earlier attempt in this renewal has failed, or was cancelled."""
    is_archived: bool = False
    """Such an attempt has archived the files of its old system, and has then let it leave."""

    @property
    def problem(self) -> str:
        """Why the next member must wait although this one is done. Empty: it need not."""
        if not self.done or not self.failed_steps:
            return ""
        return (
            f"{self.hostname} is done, but these steps failed: {', '.join(self.failed_steps)}. "
            "Correct that before you resume"
        )

    @property
    def done(self) -> bool:
        return self.operation is not None and self.operation.outcome is Outcome.DONE

    @property
    def running(self) -> bool:
        return self.operation is not None and self.operation.active


class NodeOptions(Protocol):
    """What the operator has chosen for the operation of each member."""

    @property
    def restart_guests(self) -> bool: ...

    @property
    def restore(self) -> Restore: ...

    @property
    def accept_untested(self) -> tuple[Untested, ...]: ...

    @property
    def restart_hosts(self) -> bool: ...

    @property
    def shut_down_guests(self) -> bool: ...


ROLLED = {Kind.REBUILD: "rebuilt", Kind.UPDATE: "updated", Kind.RESTART: "restarted"}
"""The kinds that a renewal can have, each with what becomes of the cluster."""


def title_of(kind: Kind) -> str:
    """What messages call a renewal with this kind of operation."""
    return f"the {kind} of the cluster"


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
    restore: Restore = Restore.ESSENTIALS
    accept_untested: tuple[Untested, ...] = ()
    window: Window | None = None
    closes_at: datetime | None = None
    """Only in a scheduled update: the end of its one window. A problem ends it instead of pausing it."""
    paused: str = ""
    """Why it waits until an operator resumes it, as a sentence without full stop. Empty: it does not."""
    accepted_troubles: frozenset[str] = frozenset()
    """The keys of those that the cluster had at its start, or with which an operator has resumed it."""
    turns: tuple[RolloutNode, ...] = ()
    """In their order."""

    @property
    def title(self) -> str:
        return title_of(self.kind)

    @property
    def active(self) -> bool:
        return self.ended_at is None

    @property
    def is_scheduled(self) -> bool:
        return self.closes_at is not None

    @property
    def current(self) -> RolloutNode | None:
        """The host that is being rebuilt, or whose rebuild failed."""
        return next((turn for turn in self.turns if turn.operation is not None and not turn.done), None)

    @property
    def waiting(self) -> tuple[RolloutNode, ...]:
        return tuple(turn for turn in self.turns if turn.operation is None)


@frozen
class Rebuild:
    """Start this host's rebuild, unless the cluster has a new trouble."""

    turn: RolloutNode


@frozen
class Wait:
    until: datetime | None = None
    """None: until something changes."""


@frozen
class Pause:
    """Whoever resumes it accepts what it has named, and nothing else."""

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


def next_step(renewal: Rollout, at: datetime) -> Rebuild | Wait | Pause | Finish | Expire:
    """`at` is a local time."""
    if not renewal.active or renewal.paused:
        return Wait()
    if (current := renewal.current) is not None and current.operation is not None:
        if current.running:
            return Wait()
        ended, cause = "failed", current.operation.reason.cause.rstrip(".")
        if current.operation.outcome is Outcome.CANCELLED:
            ended = "was cancelled"
        elif cause and renewal.kind is not Kind.REBUILD:  # It may threaten the next member too.
            ended += f": {cause}"
        return Pause(f"the {current.operation.kind} of {current.hostname} {ended}")
    for turn in renewal.turns:
        if turn.problem and turn.operation is not None:
            return Pause(turn.problem, turn.operation.id)
    if not renewal.waiting:
        return Finish()
    if renewal.closes_at is not None:
        return Rebuild(renewal.waiting[0]) if at < renewal.closes_at else Expire()
    if renewal.window is not None and not renewal.window.includes(at):
        return Wait(renewal.window.next_opening(at))
    return Rebuild(renewal.waiting[0])


def expected_end(renewal: Rollout, at: datetime, left: timedelta, seconds: Sequence[float]) -> datetime:
    """`left` is the remaining time of the current rebuild; `seconds` are the usual times of the others."""
    end = at + left
    for duration in seconds:
        start = renewal.window.next_opening(end) if renewal.window is not None else end
        end = start + timedelta(seconds=duration)
    return end
