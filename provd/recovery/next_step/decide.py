"""Decides the next step of a recovery. It reads nothing."""

from collections.abc import Collection, Iterator, Sequence
from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.guests.guest_orders import GuestOrder, GuestTask
from provd.domain.operations import Kind, Operation, Outcome
from provd.domain.recovery.rescue import RescuePlan
from provd.domain.text.wording import counted, listed
from provd.recovery.next_step.guests import is_as_before, recommended_order

STEP_KINDS = (Kind.RESCUE, Kind.REPLACE, Kind.REJOIN, Kind.FAILBACK, Kind.REPAIR)
"""The kinds of the operations that a recovery starts."""


class StepName(StrEnum):
    WAIT = "wait"
    """An operation runs on the host."""
    REJOIN = "rejoin"
    FIND_NODE = "find_node"
    """No node of several answers, as for a few minutes after HA has reset the survivors."""
    RESCUE = "rescue"
    REPLACE = "replace"
    GUESTS = "guests"
    RETURN = "return"
    REPAIR = "repair"
    BLOCKED = "blocked"
    """The owner has to act first."""
    NONE = "none"
    """The node is back, and provd recommends nothing more."""


class NodePresence(StrEnum):
    ONLINE = "online"
    OFFLINE = "offline"
    """Another node lists it as offline."""
    UNLISTED = "unlisted"
    """The cluster answers, and does not have it."""
    SILENT = "silent"
    """No node answers."""
    UNKNOWN = "unknown"
    """The node that answers has probably lost corosync."""


@frozen(kw_only=True)
class NextStepRequest:
    skip: tuple[StepName, ...] = ()
    """The steps that you have taken, or do not want."""
    skip_guests: tuple[int, ...] = ()
    """Recommend no start or restore of these guests."""
    accept_missing: bool = False
    """Also recommend to start guests without the data that their backup or replica lacks."""


@frozen(kw_only=True)
class RecoveryFacts:
    """How far the recovery of a node has come."""

    name: str
    presence: NodePresence
    is_node: bool = True
    has_other_nodes: bool = True
    has_quorum: bool = True
    down_since: datetime | None = None
    last_operation: Operation | None = None
    can_rejoin: bool = False
    has_failed: bool = False
    is_moving: bool = False
    """It is off for a move, so its guests have migrated or were backed up."""
    needs_rescue: bool = True
    """False if provd knows that a rescue would do nothing."""
    tasks: Sequence[GuestTask] = ()
    with_old_volumes: Collection[int] = ()
    rescued: Collection[int] = ()
    cannot_return: Collection[int] = ()
    has_unfinished_steps: bool = False
    can_repair: bool = False
    is_old_system_waiting: bool = False
    """Its old system answers after a failed rebuild, and is not back in the cluster."""

    @property
    def open_tasks(self) -> list[GuestTask]:
        return [task for task in self.tasks if not is_as_before(task)]


@frozen
class NextStep:
    """A step with its description, and the guests that it is for."""

    step: StepName
    message: str
    orders: tuple[GuestOrder, ...] = ()
    returning: tuple[int, ...] = ()

    @property
    def is_begun(self) -> bool:
        """Whether it finishes an operation, whatever the state of the cluster is."""
        return self.step in (StepName.WAIT, StepName.REJOIN)


def next_step(facts: RecoveryFacts, request: NextStepRequest) -> NextStep:
    """Return the first step that is left and not skipped, or else how the recovery ends."""
    name = facts.name
    if (last := facts.last_operation) is not None and last.active:
        return NextStep(StepName.WAIT, f"{name} is busy with {last.noun} {last.id}.")
    if facts.can_rejoin and StepName.REJOIN not in request.skip:
        return NextStep(StepName.REJOIN, f"{name} is installed, but has not joined the cluster.")
    if not facts.is_node:
        return NextStep(StepName.BLOCKED, f"{name} is no node. To make it one: provd host install {name}")
    if facts.presence is NodePresence.UNKNOWN:
        message = "provd cannot tell which nodes are online. To see why: provd cluster check"
        return NextStep(StepName.BLOCKED, message)
    steps = _when_back(facts, request) if facts.presence is NodePresence.ONLINE else _while_down(facts)
    return next((found for found in steps if found.step not in request.skip), None) or _end(facts)


def needs_rescue(plan: RescuePlan) -> bool:
    """Whether a rescue could give quorum back, bring up a guest or keep old data, or that is unknown."""
    is_unread = any(check.blocks and check.name == "cluster" for check in plan.checks)
    return is_unread or bool(plan.lowers_votes or plan.accepted() or plan.old_data)


def failed_step(facts: RecoveryFacts) -> Operation | None:
    """Return the last operation, if it is a failed step of the current outage or has left work behind."""
    last = facts.last_operation
    if last is None or last.kind not in STEP_KINDS or last.outcome is not Outcome.FAILED:
        return None
    if facts.presence is NodePresence.ONLINE:
        matters = facts.has_failed or facts.has_unfinished_steps or bool(facts.open_tasks or facts.rescued)
    else:
        matters = not (facts.down_since and last.finished_at and last.finished_at < facts.down_since)
    return last if matters else None


def _while_down(facts: RecoveryFacts) -> Iterator[NextStep]:
    if facts.is_old_system_waiting and facts.can_repair and facts.presence is not NodePresence.UNLISTED:
        message = (
            f"{facts.name} runs its old system. To bring that back, run `provd host repair {facts.name}`."
        )
        yield NextStep(StepName.REPAIR, message)
    if facts.presence is NodePresence.SILENT and facts.has_other_nodes:
        message = (
            "No node answers. "
            "If the other nodes have HA services and have lost quorum, HA has probably reset them."
        )
        yield NextStep(StepName.FIND_NODE, message)
    if facts.presence is NodePresence.OFFLINE and facts.needs_rescue and not facts.is_moving:
        yield NextStep(StepName.RESCUE, f"Rescue the guests of {facts.name}, and their data.")
    yield NextStep(StepName.REPLACE, f"Bring {facts.name} back.")


def _when_back(facts: RecoveryFacts, request: NextStepRequest) -> Iterator[NextStep]:
    orders = {
        task.label: order
        for task in facts.open_tasks
        if task.vmid not in request.skip_guests
        and (order := recommended_order(task, facts.name, facts.with_old_volumes))
        and (request.accept_missing or not order.without)
    }
    if orders:
        yield NextStep(StepName.GUESTS, f"Bring back {listed(orders)}.", orders=tuple(orders.values()))
    if returning := tuple(vmid for vmid in facts.rescued if vmid not in facts.cannot_return):
        message = f"Review the return of {counted(returning, 'guest')} to {facts.name}."
        yield NextStep(StepName.RETURN, message, returning=returning)
    if facts.has_unfinished_steps and facts.can_repair and not facts.open_tasks:
        yield NextStep(StepName.REPAIR, f"Repeat the unfinished steps of {facts.name}.")


def _end(facts: RecoveryFacts) -> NextStep:
    name = facts.name
    if facts.presence is not NodePresence.ONLINE or not facts.has_quorum:
        message = f"{name} is not online in a cluster with quorum. To see why: provd cluster check"
        return NextStep(StepName.BLOCKED, message)
    if facts.has_failed:
        message = (
            f"{name} is online, but its last operation did not finish. If it works, run "
            f"`provd host repair {name} --mark-ready`, and then `provd host recover {name}`."
        )
        return NextStep(StepName.BLOCKED, message)
    if facts.open_tasks or facts.rescued:
        return NextStep(StepName.NONE, f"Decide about the guests of {name} that are not back.")
    return NextStep(
        StepName.NONE, f"{name} is online, and none of its guests waits for a restore or a return."
    )
