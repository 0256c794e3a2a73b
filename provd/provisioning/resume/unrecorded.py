"""Derives the steps of operations from provd 0.4 and earlier, which recorded none."""

from collections.abc import Mapping
from datetime import datetime

from attrs import evolve

from provd.domain.activity import Event
from provd.domain.cluster.cluster import Node
from provd.domain.lifecycle import SETTLED, State
from provd.domain.operations import Kind, Operation, OperationOptions, Outcome, Safeguards, Stage
from provd.domain.steps import StepRow
from provd.operations.definition import Definition
from provd.operations.step import Situation, SituationOf
from provd.provisioning.wipe.options import WipeOptions
from provd.store import activity, hosts
from provd.store.baremetal import wipes
from provd.store.cluster import departures
from provd.store.database import Db
from provd.store.host_os import profile_steps

PHASES: Mapping[str, str] = {Event.CLUSTER_RELEASED: "leaving", Event.CLUSTER_LEFT: "inventory"}
"""The phases of a removal, by the event that starts them. Those of a rebuild are states of the host."""
STAGES = {Stage.ASKED: "turn", Stage.RELEASED: "leaving", Stage.LEFT: "inventory"}

Starts = dict[str, tuple[datetime, int | None]]


def derive_rows(
    kinds: Mapping[Kind, Definition], db: Db, operation: Operation, situation_of: SituationOf
) -> list[StepRow]:
    """Reconstruct the step rows of an operation that recorded none, from its log and the host's state.

    A running operation repeats its current phase. One that has ended gets a row for each phase.
    """
    kind = kinds[operation.kind]
    options = _options(db, operation)
    starts = _starts(db, operation)
    if operation.active and operation.host_id is not None:
        host = hosts.get(db, operation.host_id)
        rows = kind.plan(situation_of(host, options))
        if host.state not in SETTLED:
            starts.setdefault(host.state, (host.state_since, None))
    else:
        titles = {phase.key: phase.title for phase in kind.phases}
        planned = [row for row in kind.plan(Situation(options=options, joins=True)) if row.planned]
        rows = list({row.phase: evolve(row, title=titles[row.phase]) for row in planned}.values())
    firsts = {row.phase: number for number, row in reversed(list(enumerate(rows))) if row.planned}
    starts.setdefault(rows[min(firsts.values())].phase, (operation.started_at, None))
    current = max(number for phase, number in firsts.items() if phase in starts)
    done = _last_done(kinds[Kind.REBUILD], db, operation)
    current = max([current, *(number + 1 for number, row in enumerate(rows) if row.name == done)])
    if operation.outcome is Outcome.DONE:
        current = len(rows)
    for number, row in enumerate(rows):
        if not row.planned:
            continue
        since, line = starts.get(row.phase, (None, None))
        if number >= current:
            outcome = operation.outcome or operation.cleaning_up
            rows[number] = evolve(row, started_at=since or operation.started_at, line=line, outcome=outcome)
            break
        rows[number] = evolve(row, started_at=since, line=line, outcome=Outcome.DONE)
    return rows if operation.active else _with_profile_steps(db, operation, rows)


def _with_profile_steps(db: Db, operation: Operation, rows: list[StepRow]) -> list[StepRow]:
    """Return the rows, each started one followed by the recorded profile steps of its phase."""
    profile = [
        StepRow(name=step.title, title=step.title, phase=step.state, outcome=step.outcome, detail=step.detail)
        for step in profile_steps.of(db, operation.id)
    ]
    return [
        entry
        for row in rows
        for entry in (row, *profile)
        if entry.phase == row.phase and (entry is row or row.started)
    ]


def _options(db: Db, operation: Operation) -> OperationOptions:
    """Reconstruct the options of an old operation from its stored wipe and departure."""
    wipe = wipes.find(db, operation.id)
    departure = departures.of(db, operation.id)
    options = WipeOptions(disks=wipe.disks) if wipe is not None else OperationOptions()
    if departure is None:
        return options
    return evolve(
        options,
        cluster_node=Node(name=departure.node, nodeid=departure.nodeid, online=True),
        drain=departure.drain,
        guests=departure.guests,
        safeguards=Safeguards(
            ceph=any(step.title == "stop Ceph" for step in profile_steps.of(db, operation.id))
        ),
    )


def _starts(db: Db, operation: Operation) -> Starts:
    """Return when each phase of the operation started, with the ID of the log line that says so, if any."""
    starts: Starts = {}
    if (departure := departures.of(db, operation.id)) is not None:
        starts[STAGES[departure.stage]] = (operation.started_at, None)
    for line in activity.state_change_rows(db, operation.id):
        if line.event in PHASES:
            starts[PHASES[line.event]] = (line.at, line.id)
        elif line.after is not None and line.after not in (line.before, State.READY):
            starts[line.after] = (line.at, line.id)
    if (wipe := wipes.find(db, operation.id)) is not None:
        times = {"live": wipe.offered_at, "erase": wipe.ordered_at}
        starts |= {phase: (at, None) for phase, at in times.items() if at is not None}
    return starts


def _last_done(rebuild: Definition, db: Db, operation: Operation) -> str:
    """Return the name of the last step that an active old operation is taken to have done, or an empty text.

    Up to that step in the current phase, nothing may run again, or everything must be undone.
    """
    if not operation.active:
        return ""
    if operation.ending is Outcome.DONE:
        return "remove_key"
    if not operation.cleaning_up and activity.has_in(db, operation.id, [Event.KEY_REMOVED]):
        names = list(rebuild.steps)
        return names[names.index("remove_key") - 1]
    if operation.cleaning_up and activity.has_in(
        db, operation.id, [Event.JOIN_VERIFIED, Event.CLUSTER_CREATED]
    ):
        return "join"
    if operation.cleaning_up:
        return "stop_ceph" if operation.kind is Kind.REBUILD else "move_guests"
    return ""
