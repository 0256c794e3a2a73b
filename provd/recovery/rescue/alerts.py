"""Alerts about guests that lack a replica because provd has paused their replication."""

from provd.cluster.old_volumes.records import listed_on
from provd.domain.recovery.paused_replication import PausedReplication
from provd.monitoring.health.alerts import CHECK_PROVD, Alert, host_action
from provd.store.cluster import paused_replication
from provd.store.database import Db


def of_missing_replicas(db: Db) -> list[Alert]:
    """Return an alert for each guest that waits for a replica or for HA."""
    return [_alert(db, paused) for paused in paused_replication.by_guest(db).values() if paused.consequence]


def _alert(db: Db, paused: PausedReplication) -> Alert:
    """Return the alert of one guest. A lack of room is urgent, because only the owner can end it."""
    full = {f"no room on {node}" for node in paused.full_nodes}
    hosts = listed_on(db, paused.vmid)
    return Alert(
        name="no_replica",
        subject=str(paused.vmid),
        message=paused.consequence,
        action=host_action(hosts[0], "See why", "unfinished", "#leftovers") if hosts else CHECK_PROVD,
        is_urgent=bool(full),
        facts=frozenset({*paused.without_replica, *full}),
        can_accept=not paused.ignored_service,
    )
