"""The last rebuild of a host, step by step, from the activity log.

`boot_trail.py` knows only the current boot. A rebuild takes at least two, and its page must also work after a
restart of provd.
"""

from collections.abc import Iterable, Mapping
from enum import StrEnum

from attrs import evolve, frozen

from provd.baremetal.pxe.boot_progress import BootStep
from provd.domain.activity import Activity
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.hosts import HostId
from provd.domain.lifecycle import Fact
from provd.domain.operations import BUILDS, Kind, Operation
from provd.store import activity, operations
from provd.store.baremetal import manual_installs
from provd.store.database import Db

RECENT = 20
"""Search the last rebuild among so many operations of the host."""


class Goal(StrEnum):
    """The steps after the machine has contacted provd from its new system."""

    JOIN = "join"
    READY = "ready"


Stop = Hop | Goal

WAY: tuple[Stop, ...] = (*Hop, *Goal)
PLACE: Mapping[Stop, int] = {stop: place for place, stop in enumerate(WAY)}

EVENTS: Mapping[str, Stop] = {
    **{f"boot.{hop}": hop for hop in Hop},
    f"host.{Fact.SCRIPT_FETCHED}": Hop.SCRIPT,
    f"host.{Fact.ANSWER_SENT}": Hop.ANSWER,
    f"host.{Fact.INSTALL_REPORTED}": Hop.REPORT,
    f"host.{Fact.PHONED_HOME}": Hop.PHONE_HOME,
    f"host.{Fact.JOIN_STARTED}": Goal.JOIN,
    f"host.{Fact.COMPLETED}": Goal.READY,
}
"""The events that mark a step."""

TO_THE_INSTALLER = frozenset(WAY[: PLACE[Hop.ANSWER]])
"""After the answer file the machine boots its local disk: these steps do not count then."""


@frozen(kw_only=True)
class Attempt:
    operation: Operation
    """The rebuild, or the rejoin that continued it."""
    passed: Mapping[Stop, BootStep]

    @property
    def reached(self) -> int:
        """The index of the furthest step; -1: none yet."""
        return max((PLACE[stop] for stop in self.passed), default=-1)


def passed(lines: Iterable[Activity]) -> dict[Stop, BootStep]:
    """`lines` are oldest first. A machine that restarts before it has its answer file starts again."""
    found: dict[Stop, BootStep] = {}
    for line in lines:
        stop = EVENTS.get(line.event)
        if stop is None or (stop in TO_THE_INSTALLER and Hop.ANSWER in found):
            continue
        if stop in TO_THE_INSTALLER and any(PLACE[one] > PLACE[stop] for one in found):
            found = {}
        before = found.get(stop, BootStep(message="", first=line.at, last=line.at, times=0))
        found[stop] = evolve(before, message=line.message, last=line.at, times=before.times + 1)
    return found


def last_attempt(db: Db, host_id: HostId) -> Attempt | None:
    """None: the host was never rebuilt, or its owner has installed it last."""
    builds = [one for one in operations.latest(db, RECENT, host_id=host_id) if one.kind in BUILDS]
    first = next((one for one in builds if one.kind is not Kind.REJOIN), None)
    if first is None or manual_installs.of(db, first.id) is not None:
        return None
    own = [one for one in reversed(builds) if one.id >= first.id]
    lines = [line for one in own for line in activity.milestones(db, one.id, EVENTS)]
    return Attempt(operation=own[-1], passed=passed(lines))
