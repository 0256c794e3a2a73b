"""Removes what provd has stored about a cluster that it no longer manages."""

from provd.cluster.old_volumes.undo_advice import by_hand
from provd.cluster.undo_advice import commands_by_hand
from provd.domain.errors import Conflict
from provd.domain.updates.schedule import RunResult
from provd.store import holds, hosts, operations, unfinished_steps
from provd.store.admin import accounts
from provd.store.cluster import (
    created_cluster,
    imported_nodes,
    node_machines,
    nodes,
    paused_replication,
    way_back,
)
from provd.store.database import Db
from provd.store.guests import infrastructure_guests
from provd.store.host_changes import Change
from provd.store.recovery import forecast
from provd.store.updates import rollouts, schedule


def require_no_operations(db: Db) -> None:
    """Raise `Conflict` if any operation is active.

    An operation must not see another cluster than the one that it has started with.
    """
    if waiting := ", ".join(operation.hostname for operation in operations.active(db)):
        raise Conflict(f"cancel the operations of these hosts first: {waiting}")


def forget_cluster(change: Change, configured_fingerprint: str = "") -> None:
    """Delete what provd has stored about the cluster: credentials, nodes, holds, schedule and forecast.

    Show the owner `not_undone` first. The machines of its nodes stay known, so that none is erased
    unchecked. A cluster that the configuration names keeps its accounts and certificates.
    """
    created_cluster.forget(change.db)
    accounts.follow_cluster(change.db, configured_fingerprint)
    node_machines.mark_all_former(change.db)
    rollouts.end(change.db, change.at)  # it would go on with the next cluster
    schedule.remove(change.db)
    schedule.end_run(change.db, RunResult.UNFINISHED, "the cluster was removed from provd", change.at)
    nodes.forget(change.db, [node.name for node in nodes.everyone(change.db)])
    imported_nodes.replace_all(change.db, ())
    infrastructure_guests.forget(change.db)
    forecast.forget(change.db)
    for host_id in way_back.everyone(change.db):  # The record stays, because it protects the old system.
        way_back.update(change.db, host_id, obstacle="its cluster was removed from provd")
    for hold in holds.select(change.db):  # The next cluster has other guests with these IDs.
        unfinished_steps.resolve(change.db, hold.host_id, hold.step)


def not_undone(db: Db) -> list[str]:
    """Return a sentence for each temporary change that provd can no longer undo without the cluster."""
    sentences = [text for paused in paused_replication.by_guest(db).values() for text in by_hand(paused)]
    for host in hosts.everyone(db):
        sentences += commands_by_hand(db, host)
    return sentences
