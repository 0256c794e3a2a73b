"""What provd remembers of removed hosts, so that their configuration backups and archives stay available."""

from datetime import datetime

from provd.domain.cluster.config_backup import RETENTION, RemovedHost
from provd.domain.hosts import Host, HostId
from provd.store import hosts
from provd.store.baremetal import installed_systems
from provd.store.database import Db, timestamp
from provd.store.host_os import config_backup, data_pools
from provd.store.rows import from_row


def remove(db: Db, host: Host, at: datetime, *, is_erased: bool = False) -> None:
    """Delete a host. Remember where its system is, and keep its configuration backups for `RETENTION`."""
    times = (timestamp(host.registered_at), timestamp(at + RETENTION))
    db.execute(
        """INSERT INTO removed_hosts (id, hostname, mac, registered_at, expires_at, had_system, hardware)
           VALUES (?1, ?2, ?3, ?4, ?5, ?6, (SELECT report FROM hardware WHERE host_id = ?1))""",
        (
            host.id,
            host.hostname,
            str(host.mac),
            *times,
            not is_erased and installed_systems.was_used(db, host),
        ),
    )
    config_backup.detach(db, host.id)
    hosts.remove(db, host.id)


def everyone(db: Db) -> list[RemovedHost]:
    """Return the removed hosts, the last registered one first."""
    return [from_row(row, RemovedHost) for row in db.execute("SELECT * FROM removed_hosts ORDER BY id DESC")]


def host_or_removed(db: Db, host_id: HostId) -> Host | RemovedHost:
    """Return the host with this ID, even if it was removed. Raises `NotFound`."""
    return next((removed for removed in everyone(db) if removed.id == host_id), None) or hosts.get(
        db, host_id
    )


def give_back(db: Db, host: Host) -> None:
    """Give a host that is registered again the configuration backups and data pools that it has had."""
    for removed in everyone(db):
        if removed.is_back_as(host):
            config_backup.attach(db, removed.id, host.id)
            data_pools.hand_over(db, removed.id, host.id)


def expire(db: Db, confirmed: datetime) -> None:
    """Delete the configuration backups of removed hosts that have expired by the `confirmed` time.

    The period starts at the first confirmed time, because the clock may have been behind at the removal.
    """
    db.execute(
        "UPDATE removed_hosts SET expires_at = ?, is_dated = 1 WHERE NOT is_dated",
        (timestamp(confirmed + RETENTION),),
    )
    db.execute(
        "DELETE FROM snapshots WHERE removed_host_id IN (SELECT id FROM removed_hosts WHERE expires_at <= ?)",
        (timestamp(confirmed),),
    )
