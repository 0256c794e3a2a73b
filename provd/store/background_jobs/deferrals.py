"""Why work on a node can wait."""

from provd.domain.health import Contact
from provd.store import hosts, operations
from provd.store.database import Db, Store
from provd.store.monitoring import node_readings


def node_deferral(store: Store, name: str) -> str:
    """A missing node and a waiting operation are concerns of their own."""
    return store.read_cached(_excuses).get(name.lower(), "")


def host_deferral(store: Store, name: str) -> str:
    """For a host, which may also have left the cluster."""
    listed = store.read_cached(node_readings.everyone)
    return "it is not in the cluster" if listed and name not in listed else node_deferral(store, name)


def cluster_deferral(store: Store, _subject: str) -> str:
    contacts = {one.contact for one in store.read_cached(node_readings.everyone).values()}
    return "no node is online" if contacts and Contact.ONLINE not in contacts else ""


def _excuses(db: Db) -> dict[str, str]:
    away = [name for name, one in node_readings.everyone(db).items() if one.contact is not Contact.ONLINE]
    busy = [hosts.get(db, one.host_id).hostname for one in operations.active(db) if one.host_id is not None]
    return dict.fromkeys(away, "it is not online") | dict.fromkeys(busy, "an operation runs on it")
