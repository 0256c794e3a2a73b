"""What has happened to a host since an operation ended, and what of its report is still true.

The stored reason describes the host at the end of the operation, and never changes.
"""

import re
from collections.abc import Sequence

from attrs import frozen

from provd.baremetal.progress.failures import RETRY, FailureReport
from provd.baremetal.progress.timeline import MILESTONES, NO_DISK
from provd.cluster.drain.away import GUESTS_AWAY
from provd.domain.activity import Activity, Event
from provd.domain.operations import BUILDS, BY_PROVD, TRAITS, Kind, Operation, Outcome
from provd.provisioning.rebuild.failure import NOTHING_ERASED
from provd.store import activity, operations, steps, unfinished_steps
from provd.store.database import Db
from provd.store.guests import guest_orders

_CHANGES = (
    Event.HOST_CONFIGURED,
    Event.HOST_OLD_SYSTEM_BOOTED,
    Event.HOST_OLD_SYSTEM_WAITS,
    Event.CLUSTER_SERVICES_ENABLED,
    Event.CLUSTER_LEFT,
    Event.CLUSTER_REPLICATION,
)
"""The events with which the unfinished steps of a host can change outside an operation, as by a dismissal."""

_ERASING = re.compile("told to erase|selected disks|half written")


@frozen(kw_only=True)
class Aftermath:
    """What has happened to the host of an operation since that ended. The default is nothing."""

    later: Sequence[Operation] = ()
    """The later operations on the host, oldest first."""
    is_superseded: bool = False
    """Whether the owner has since started another operation, marked the host as ready, or removed it."""
    has_changed: bool = False
    """Whether what the operation left behind may have changed, also through provd itself."""
    has_system: bool = False
    """Whether an installation has succeeded since, or the owner has marked the host as ready."""
    resolved: frozenset[str] = frozenset()
    """The steps that the operation did not complete, and that are not unfinished on the host now."""
    is_in_inventory: bool = False
    """Whether the host was registered in the inventory since."""
    waiting_guests: frozenset[str] = frozenset()
    """The labels of its guests that need attention now."""

    @property
    def is_latest(self) -> bool:
        """Whether at most the repairs that provd starts by itself have followed."""
        return all(operation.started_by == BY_PROVD for operation in self.later)


@frozen(kw_only=True)
class StopReport:
    """What the page of a failed or cancelled operation says now."""

    cause: str
    advice: Sequence[str]
    left: Sequence[str]
    """How the host was left."""
    evidence: Sequence[str]
    earlier: Sequence[str]
    """The evidence that may have passed."""
    lines: Sequence[Activity]


def aftermath_of(db: Db, operation: Operation) -> Aftermath:
    """Return what has happened to the operation's host since it ended."""
    host_id = operation.host_id
    if operation.active:
        return Aftermath()
    if host_id is None:
        removes_host = operation.kind is Kind.SELFTEST or (
            operation.kind is Kind.DECOMMISSION and operation.outcome is Outcome.DONE
        )
        return Aftermath(is_superseded=not removes_host, has_changed=not removes_host)
    later = operations.later_on_host(db, operation)
    is_marked_ready = activity.has_since(db, operation, [Event.HOST_MARKED_READY])
    not_done = frozenset(row.name for row in steps.not_done(db, operation.id))
    return Aftermath(
        later=later,
        is_superseded=is_marked_ready or not Aftermath(later=later).is_latest,
        has_changed=bool(later) or is_marked_ready or activity.has_since(db, operation, _CHANGES),
        has_system=is_marked_ready or any(it.kind in BUILDS and it.outcome is Outcome.DONE for it in later),
        resolved=not_done - unfinished_steps.steps(db, host_id),
        is_in_inventory=activity.has_since(db, operation, [Event.INVENTORY_TOLD]),
        waiting_guests=frozenset(task.label for task in guest_orders.of(db, host_id)),
    )


def stop_report(
    operation: Operation, failure: FailureReport, since: Aftermath, unfinished: Sequence[str]
) -> StopReport:
    """Return the report without the states that have passed, and without what the page says elsewhere.

    `unfinished` are the messages of the host's unfinished steps, which have their own card.
    """
    # Earlier releases gave the button another name.
    retry_advice = RETRY.partition("”")[2]
    advice = [text for text in failure.advice if text in operation.reason.advice]
    left = [text for text in failure.advice if text not in advice]
    if since.later or since.is_superseded:
        passed = _passing_states(operation)
        if not since.has_system:
            passed -= set(about_erasing(left))
        left = [text for text in left if text not in passed]
    repeated = [*unfinished, f"{NOTHING_ERASED}."] if NO_DISK in left else unfinished
    evidence = [
        text for text in failure.evidence if text not in repeated and not text.startswith(GUESTS_AWAY)
    ]
    current = about_erasing(evidence) if since.has_changed else evidence
    return StopReport(
        cause=failure.cause,
        advice=[text for text in advice if not text.endswith(retry_advice)],
        left=left,
        evidence=current,
        earlier=[text for text in evidence if text not in current],
        lines=failure.lines if operation.outcome is Outcome.FAILED else (),
    )


def about_erasing(sentences: Sequence[str]) -> list[str]:
    """Return the sentences that say that an operation has written to a disk, or may have."""
    return [text for text in sentences if _ERASING.search(text)]


def _passing_states(operation: Operation) -> set[str]:
    """Return the sentences on how a host was left that a later operation can make untrue."""
    by_state = [text for milestone in MILESTONES.values() for text in milestone.left if text != NO_DISK]
    return {text.format(host=operation.hostname) for text in (*by_state, TRAITS[operation.kind].stopped)}
