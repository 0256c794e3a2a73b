"""The reasons for which a background job may skip a node, a host or the cluster for now."""

from provd.domain.health import Contact
from provd.domain.recovery.forecast.gaps import AWAY, BUSY
from provd.store import hosts, operations
from provd.store.database import Db, Store
from provd.store.monitoring import node_readings


def node_deferral(store: Store, name: str) -> str:
    """Return why work on a node can wait (it is offline or busy), or an empty text.

    A missing node and a waiting operation have their own alerts.
    """
    return store.read_cached(_deferrals_by_node).get(name.lower(), "")


def host_deferral(store: Store, name: str) -> str:
    """Return why work on a host can wait, or an empty text.

    Unlike a node, it may also have left the cluster.
    """
    listed = store.read_cached(node_readings.everyone)
    return "it is not in the cluster" if listed and name not in listed else node_deferral(store, name)


def cluster_deferral(store: Store, _subject: str) -> str:
    """Return why work on the cluster can wait (no known node is online), or an empty text."""
    contacts = {reading.contact for reading in store.read_cached(node_readings.everyone).values()}
    return "no node is online" if contacts and Contact.ONLINE not in contacts else ""


def _deferrals_by_node(db: Db) -> dict[str, str]:
    """Return the reason for each node that is not online, or on which an operation runs."""
    away = [
        name for name, reading in node_readings.everyone(db).items() if reading.contact is not Contact.ONLINE
    ]
    busy = [
        hosts.get(db, operation.host_id).hostname
        for operation in operations.active(db)
        if operation.host_id is not None
    ]
    return dict.fromkeys(away, AWAY) | dict.fromkeys(busy, BUSY)
