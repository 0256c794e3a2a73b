"""Which nodes the cluster cannot count on, and which operation comes first."""

from collections.abc import Collection
from datetime import timedelta

from attrs import frozen

from provd.domain.hosts import OperationId
from provd.domain.operations import Kind, Operation
from provd.domain.recovery.failback import OldVolume
from provd.store import operations, steps, unfinished_steps
from provd.store.cluster import departures, maintenance, paused_replication, safeguards
from provd.store.database import Db, now
from provd.store.guests import final_backup, guest_progress
from provd.store.recovery import failback
from provd.store.updates import pending

ONE_AT_A_TIME = (Kind.UPDATE, Kind.REBOOT, Kind.MAINTENANCE, Kind.END_MAINTENANCE, Kind.MOVE, Kind.REHEARSAL)
"""The operations that run one after the other. Two nodes that are drained at once would swap their guests."""

WAITS_FOR_CEPH = "hold_ceph"
"""The step in which a failback overtakes an operation, which has moved its guests and may wait for it."""

HA_FOLLOWS_WITHIN = timedelta(minutes=2)
"""How long HA may still show a maintenance that provd has ended. 19 s were measured."""


@frozen(kw_only=True)
class Away:
    """The nodes that the cluster cannot count on, and the protected copies, according to provd's database.

    The cluster adds the nodes in HA maintenance.
    """

    changing: frozenset[str] = frozenset()
    """The nodes that running operations add, remove or reboot.

    They come back by themselves, so others wait.
    """
    returning: frozenset[str] = frozenset()
    """The nodes that running operations have removed, and add again."""
    in_maintenance: frozenset[str] = frozenset()
    """The nodes that an operator can switch off at any time. They do not come back by themselves."""
    closed: frozenset[str] = frozenset()
    """The nodes that provd has put into HA maintenance. It moves no guests to them."""
    reopened: frozenset[str] = frozenset()
    """The nodes whose HA maintenance provd has just ended."""
    outdated: frozenset[str] = frozenset()
    """The nodes that have pending updates."""
    suspended_jobs: frozenset[str] = frozenset()
    """The replication jobs that provd has disabled only while their target is away."""
    set_aside: frozenset[tuple[str, int]] = frozenset()
    """Hosts, each with one of its former or restored guests of which provd protects a copy."""
    without_copy: frozenset[tuple[str, int]] = frozenset()
    """The entries of `set_aside` whose host only lists the step, because the node with the copy is no host.
    """
    paused_replicas: frozenset[tuple[str, int]] = frozenset()
    """Nodes, each with a guest whose job to it provd has removed for now."""
    old_volumes: frozenset[tuple[str, int, OldVolume]] = frozenset()
    """Hosts, each with a rescued guest and a volume that it has left there."""
    receiving: frozenset[str] = frozenset()
    """The nodes on which a rescue still brings guests up, so that they must not go away."""
    via_backup: frozenset[int] = frozenset()
    """The guests that provd has shut down for an installation, and has not brought back."""

    @classmethod
    def read(cls, db: Db, *, except_for: OperationId | None = None) -> Away:
        """Read the unavailable nodes and the protected copies, ignoring the operation `except_for`."""
        return cls(
            changing=departures.changing(db, except_for=except_for),
            returning=departures.returning(db),
            in_maintenance=maintenance.may_be_off(db),
            closed=maintenance.closed_to_guests(db),
            reopened=maintenance.ended_since(db, now() - HA_FOLLOWS_WITHIN),
            outdated=pending.outdated(db),
            suspended_jobs=unfinished_steps.suspended_jobs(db),
            set_aside=unfinished_steps.guests_with_paused_replication(db),
            without_copy=paused_replication.without_copy(db),
            paused_replicas=paused_replication.replicas(db),
            via_backup=final_backup.vmids(db),
            old_volumes=failback.all_old_volumes(db),
            receiving=guest_progress.receiving(db, except_for=except_for),
        )

    def __or__(self, later: Away) -> Away:
        """Merge this reading with a later one, keeping the nodes and jobs that were busy in either.

        An answer of the cluster from between the two readings can still show the earlier state.
        """
        return Away(
            changing=self.changing | later.changing,
            returning=self.returning | later.returning,
            in_maintenance=later.in_maintenance,
            closed=later.closed,
            reopened=self.reopened | later.reopened | (self.closed - later.closed),
            outdated=later.outdated,
            suspended_jobs=self.suspended_jobs | later.suspended_jobs,
            set_aside=later.set_aside,
            without_copy=later.without_copy,
            paused_replicas=later.paused_replicas,
            via_backup=later.via_backup,
            old_volumes=later.old_volumes,
            receiving=self.receiving | later.receiving,
        )

    def takes_no_guests(self, node: str) -> str:
        """Return why a rescue must not put guests on this node, or an empty string if it may."""
        if not without([node], self.closed | self.in_maintenance):
            return f"{node} is in maintenance"
        return "" if without([node], self.changing) else f"an operation reboots or removes {node}"

    def drained_by_operator(self, ha_maintenance: Collection[str]) -> frozenset[str]:
        """The nodes that an operator has put into maintenance, with provd or with HA."""
        return self.in_maintenance | without(ha_maintenance, self.closed | self.reopened)

    def may_be_off(self, ha_maintenance: Collection[str]) -> frozenset[str]:
        """The nodes that can go offline at any time, and for which no operation can wait."""
        return self.in_maintenance | without(self.drained_by_operator(ha_maintenance), self.changing)


def without(names: Collection[str], others: Collection[str]) -> frozenset[str]:
    """Return the `names` that are not among the `others`, ignoring case.

    Hosts have names in lower case, but nodes need not.
    """
    excluded = {name.lower() for name in others}
    return frozenset(name for name in names if name.lower() not in excluded)


def why_takes_no_guest(db: Db, node: str, rescue: Operation) -> str:
    """Return why this rescue must not put a guest on the node, or an empty string if it may.

    An operation on the node counts if it came first. A later one waits for the rescue at the gate.
    """
    for operation in operations.active(db):
        if operation.id < rescue.id and operation.hostname == node.lower():
            return f"{node} is busy with {operation.noun} {operation.id}. Wait for it, or cancel it first"
    return Away.read(db, except_for=rescue.id).takes_no_guests(node)


def earlier_operation(db: Db, operation: Operation) -> str:
    """Return a message that names the operation which has to end before this one, or an empty string.

    Only the kinds in `ONE_AT_A_TIME` wait for each other.
    """
    queue = [other for other in operations.active(db) if other.kind in ONE_AT_A_TIME]
    first = queue[0]
    running = {step.name for step in steps.of(db, first.id) if step.started_at and not step.ended_at}
    if operation.kind is Kind.END_MAINTENANCE and WAITS_FOR_CEPH in running:
        first = next(other for other in queue if other.kind is Kind.END_MAINTENANCE)
    return "" if first.id == operation.id else f"waiting for {first.noun} {first.id} of {first.hostname}"


def earlier_ceph_operation(db: Db, operation: Operation) -> str:
    """Return a message that names the nodes of earlier operations that Ceph must have back first, or ""."""
    nodes = safeguards.earlier_ceph_nodes(db, operation.id)
    return f"waiting until Ceph has {', '.join(nodes)} back" if nodes else ""
