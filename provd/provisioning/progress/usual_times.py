"""How long each state of a rebuild usually takes: the median of earlier rebuilds."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import groupby, pairwise
from statistics import median

from attrs import frozen

from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import TRAITS, Kind, Operation
from provd.store import activity, operations
from provd.store.activity import StateChange
from provd.store.database import Store

REBUILDS = 200
"""How many of the latest rebuilds are read, of all hosts together."""
SAMPLES = 20
"""How many of the newest durations count for each state, because hardware and images change."""


@frozen(kw_only=True)
class Usual:
    """What is usual for a host in its current state, in seconds."""

    samples: int
    """The number of earlier rebuilds that this is based on."""
    state_seconds: float
    before_seconds: float
    """All earlier states of its operation."""
    total_seconds: float


StateDurations = Mapping[State, Sequence[float]]
"""How many seconds hosts stayed in each state, newest last."""


def stays(changes: Iterable[StateChange]) -> StateDurations:
    """Return how many seconds hosts stayed in each state, from the state changes of past operations.

    `changes` are sorted by operation and time. The last state of an operation has no end, and is left out.
    """
    durations: defaultdict[State, list[float]] = defaultdict(list)
    for _, states in groupby(changes, key=lambda change: change.operation_id):
        steps = list(states)
        for step, following in pairwise(steps):
            durations[step.after].append((following.at - step.at).total_seconds())
    return durations


def usual(stays: StateDurations, states: Sequence[State], state: State) -> Usual | None:
    """Return the median durations of `state`, of the states before it, and of all `states` together.

    None if no host has passed `state` yet, or if it is not among `states`.
    """
    if state not in states or not stays.get(state):
        return None
    seconds = {stage: median(stays[stage][-SAMPLES:]) for stage in states if stays.get(stage)}
    return Usual(
        samples=len(stays[state][-SAMPLES:]),
        state_seconds=seconds[state],
        before_seconds=sum(seconds.get(stage, 0.0) for stage in states[: states.index(state)]),
        total_seconds=sum(seconds.values()),
    )


class UsualTimes:
    """The usual times of each server type. The history is read again after each completed rebuild."""

    def __init__(self, store: Store) -> None:
        self._store = store
        self._read_at: tuple[int, int] | None = None
        """The newest operation and the number of completed ones when the history was last read."""
        self._by_type: dict[str, StateDurations] = {}
        self._of_all: StateDurations = {}
        self._known: dict[tuple[str, Kind, State], Usual | None] = {}

    def usual(self, host: Host, operation: Operation | None) -> Usual | None:
        """Return the usual durations for the host's current state in this kind of operation.

        None without an operation, or without earlier rebuilds.
        """
        return self._usual(host.server_type, operation.kind, host.state) if operation is not None else None

    def rebuild_seconds(self, host: Host) -> float | None:
        """Return how many seconds a rebuild of this host usually takes, or None without earlier ones."""
        known = self._usual(host.server_type, Kind.REBUILD, TRAITS[Kind.REBUILD].states[0])
        return known.total_seconds if known is not None else None

    def _usual(self, server_type: str, kind: Kind, state: State) -> Usual | None:
        """Return the cached usual durations of a state for this server type, or else for all types."""
        self._refresh()
        key = (server_type, kind, state)
        if key not in self._known:
            states = TRAITS[kind].states[:-1]
            of_type = usual(self._by_type.get(server_type, {}), states, state)
            self._known[key] = of_type or usual(self._of_all, states, state)
        return self._known[key]

    def _refresh(self) -> None:
        """Read the history of rebuilds again and clear the cache, if the operations have changed since."""
        done = self._store.read_cached(operations.done_among, REBUILDS)
        if done == self._read_at:
            return
        changes = self._store.read(lambda db: activity.state_changes(db, REBUILDS))
        self._read_at = done
        self._of_all = stays(changes)
        types = {change.server_type for change in changes}
        self._by_type = {
            name: stays(change for change in changes if change.server_type == name) for name in types
        }
        self._known = {}
