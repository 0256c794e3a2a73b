"""The cluster that provd has created or connected, or is about to create. There is at most one."""

from attrs import field, frozen

from provd.domain.hosts import Host, HostId
from provd.store.database import Db


@frozen(kw_only=True)
class CreatedCluster:
    name: str
    """Empty for a standalone node."""
    first_host: HostId | None
    """The host that creates it. None: it has done so, or was removed. A standalone node keeps its host."""
    sealed_key: bytes
    """provd's SSH key for all nodes."""
    sealed_token: bytes | None = None
    """provd's API token. None, like the address, until the cluster exists."""
    address: str | None = None
    fingerprint: str | None = None
    """SHA-256 of the first node's API certificate."""
    no_subscription: bool = field(default=False, converter=bool)
    """Whether its owner has no subscription, so that new nodes need the repository no-subscription."""

    @property
    def exists(self) -> bool:
        """Whether the cluster is there already, and not only planned."""
        return self.address is not None

    @property
    def single_node(self) -> HostId | None:
        """The host that provd installs or has installed as its standalone node. No other host joins it."""
        return None if self.name else self.first_host


def get(db: Db) -> CreatedCluster | None:
    row = db.execute("SELECT * FROM created_cluster").fetchone()
    return CreatedCluster(**dict(row)) if row is not None else None


def why_needed(db: Db, host: Host) -> str | None:
    """Return why provd cannot do without this host, if it is the single node that provd is connected to."""
    created = get(db)
    if created is None or not created.exists or created.single_node != host.id:
        return None
    return f"provd manages {host.hostname} as its only node. First run `provd cluster disconnect`"


def put(db: Db, cluster: CreatedCluster) -> None:
    """Store the cluster in place of the former one."""
    db.execute("DELETE FROM created_cluster")
    db.execute(
        """INSERT INTO created_cluster
                  (name, first_host, sealed_key, sealed_token, address, fingerprint, no_subscription)
           VALUES (?, ?, ?, ?, ?, ?, ?)""",
        (
            cluster.name,
            cluster.first_host,
            cluster.sealed_key,
            cluster.sealed_token,
            cluster.address,
            cluster.fingerprint,
            cluster.no_subscription,
        ),
    )


def rename(db: Db, name: str) -> None:
    db.execute("UPDATE created_cluster SET name = ?, first_host = NULL", (name,))


def set_subscription(db: Db, has_one: bool) -> None:
    db.execute("UPDATE created_cluster SET no_subscription = ?", (not has_one,))


def finish(db: Db, host_id: HostId) -> None:
    """Record that `host_id` has created the cluster, and is a node like the others from here on."""
    db.execute("UPDATE created_cluster SET first_host = NULL WHERE first_host = ? AND name != ''", (host_id,))


def forget(db: Db) -> None:
    db.execute("DELETE FROM created_cluster")
