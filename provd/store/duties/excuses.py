"""Why work on a node can wait."""

from provd.domain.health import Contact
from provd.store import hosts, operations
from provd.store.cluster import node_readings
from provd.store.database import Db, Store


def node_excuse(store: Store, name: str) -> str:
    """A missing node and a waiting operation are concerns of their own."""
    return store.read_cached(_excuses).get(name.lower(), "")


def _excuses(db: Db) -> dict[str, str]:
    away = [name for name, one in node_readings.everyone(db).items() if one.contact is not Contact.ONLINE]
    busy = [hosts.get(db, one.host_id).hostname for one in operations.active(db) if one.host_id is not None]
    return dict.fromkeys(away, "it is not online") | dict.fromkeys(busy, "an operation runs on it")
