"""Reconstructs the last rebuild of a host, step by step, from the activity log.

`BootTracker` knows only the current boot. A rebuild takes at least two, and its page must also work after a
restart of provd.
"""

from collections.abc import Iterable, Mapping
from enum import StrEnum

from attrs import evolve, frozen

from provd.baremetal.progress.observation import HOPS
from provd.baremetal.pxe.boot_progress import BootStep
from provd.domain.activity import Activity, Event
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.hosts import HostId, OperationId
from provd.domain.lifecycle import Fact
from provd.domain.operations import BUILDS, Kind, Operation
from provd.store import activity, operations
from provd.store.baremetal import manual_installs
from provd.store.database import Db

RECENT = 20
"""How many of the host's latest operations are searched for its last rebuild."""


class Goal(StrEnum):
    """The steps after the machine has contacted provd from its new system."""

    JOIN = "join"
    READY = "ready"


Stop = Hop | Goal

STEP_ORDER: tuple[Stop, ...] = (*Hop, *Goal)
"""All steps of an installation, in order."""
STEP_INDEX: Mapping[Stop, int] = {stop: place for place, stop in enumerate(STEP_ORDER)}
"""The index of each step in that order."""

EVENTS: Mapping[str, Stop] = {
    **HOPS,
    f"host.{Fact.JOIN_STARTED}": Goal.JOIN,
    f"host.{Fact.COMPLETED}": Goal.READY,
}
"""The events that mark a step."""

BEFORE_ANSWER = frozenset(STEP_ORDER[: STEP_INDEX[Hop.ANSWER]])
"""The steps before the answer file. After it the machine boots its local disk, so they do not count then."""


@frozen(kw_only=True)
class Attempt:
    """How far the last rebuild of a host has got."""

    operation: Operation
    """The rebuild, or the rejoin that continued it."""
    passed: Mapping[Stop, BootStep]

    @property
    def reached(self) -> int:
        """The index of the furthest step that was passed, or -1 if there is none yet."""
        return max((STEP_INDEX[stop] for stop in self.passed), default=-1)


def passed(lines: Iterable[Activity]) -> dict[Stop, BootStep]:
    """Return the installation steps that the log lines show, each with its times and its last message.

    `lines` are oldest first. If the machine reboots before it has its answer file, the earlier steps are
    dropped.
    """
    steps: dict[Stop, BootStep] = {}
    for line in lines:
        stop = EVENTS.get(line.event)
        if stop is None or (stop in BEFORE_ANSWER and Hop.ANSWER in steps):
            continue
        if stop in BEFORE_ANSWER and any(STEP_INDEX[seen] > STEP_INDEX[stop] for seen in steps):
            steps = {}
        before = steps.get(stop, BootStep(message="", first=line.at, last=line.at, times=0))
        steps[stop] = evolve(before, message=line.message, last=line.at, times=before.times + 1)
    return steps


def last_attempt(db: Db, host_id: HostId) -> Attempt | None:
    """Return the host's last rebuild, including its retries, with the steps that it has passed.

    None if the host was never rebuilt, or if its last installation was a manual one.
    """
    builds = [
        operation for operation in operations.latest(db, RECENT, host_id=host_id) if operation.kind in BUILDS
    ]
    first = next((build for build in builds if build.kind is not Kind.REJOIN), None)
    if first is None or manual_installs.of(db, first.id) is not None:
        return None
    own = [build for build in reversed(builds) if build.id >= first.id]
    lines = [line for build in own for line in activity.milestones(db, build.id, EVENTS)]
    return Attempt(operation=own[-1], passed=passed(lines))


def has_fetched_script(db: Db, operation_id: OperationId) -> bool:
    """Whether the machine has fetched its boot script. A boot before provd's own reboot does not count."""
    events = [Event.HOST_SCRIPT_FETCHED, Event(f"boot.{Hop.SCRIPT}"), Event.HOST_RESTARTED]
    lines = activity.milestones(db, operation_id, events)
    return bool(lines) and lines[-1].event != Event.HOST_RESTARTED


def describe_boot(db: Db, operation_id: OperationId, cause: str) -> str:
    """Return a sentence about the furthest step of the operation's PXE boots, unless `cause` has it."""
    lines = [line for line in activity.milestones(db, operation_id, EVENTS) if line.event in EVENTS]
    if not lines:
        sentence = "No PXE boot of the machine has reached provd."
    else:
        furthest = max(reversed(lines), key=lambda line: STEP_INDEX[EVENTS[line.event]])
        reached = furthest.message.rstrip(".")
        sentence = "" if reached in cause else f"The boot got this far: {reached}."
    if activity.has_in(db, operation_id, [Event.HOST_OLD_SYSTEM_BOOTED]):
        sentence += " It has started its old system instead of the installer."
    return sentence.lstrip()
