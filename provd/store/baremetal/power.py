"""The pinned certificates of BMCs, and the encrypted passwords of hosts' power drivers."""

import json
from collections.abc import Iterable
from datetime import datetime

from provd.domain.hosts import HostId
from provd.store.database import Db, timestamp


def fingerprint(db: Db, url: str) -> str | None:
    """Return the pinned certificate fingerprint of the BMC at `url`, or None."""
    row = db.execute("SELECT fingerprint FROM power_certificates WHERE url = ?", (url,)).fetchone()
    return row["fingerprint"] if row is not None else None


def pin(db: Db, url: str, fingerprint: str, at: datetime) -> None:
    """Pin the certificate of a BMC, unless one is pinned already."""
    db.execute(
        """INSERT INTO power_certificates (url, fingerprint, pinned_at) VALUES (?, ?, ?)
           ON CONFLICT DO NOTHING""",
        (url, fingerprint, timestamp(at)),
    )


def unpin(db: Db, url: str) -> bool:
    """Forget the pinned certificate of a BMC, and return whether there was one."""
    return db.execute("DELETE FROM power_certificates WHERE url = ?", (url,)).rowcount > 0


def password(db: Db, host_id: HostId, driver: str) -> bytes | None:
    """Return the encrypted password of a host's power driver, or None."""
    row = db.execute(
        "SELECT sealed FROM power_passwords WHERE host_id = ? AND driver = ?", (host_id, driver)
    ).fetchone()
    return row["sealed"] if row is not None else None


def put_password(db: Db, host_id: HostId, driver: str, sealed: bytes) -> None:
    db.execute(
        "INSERT OR REPLACE INTO power_passwords (host_id, driver, sealed) VALUES (?, ?, ?)",
        (host_id, driver, sealed),
    )


def keep_passwords(db: Db, host_id: HostId, drivers: Iterable[str]) -> None:
    """Delete the host's passwords for all power drivers except `drivers`."""
    db.execute(
        "DELETE FROM power_passwords WHERE host_id = ? AND driver NOT IN (SELECT value FROM json_each(?))",
        (host_id, json.dumps(list(drivers))),
    )


def seal_context(host_id: HostId, driver: str) -> str:
    """Return the context that binds an encrypted password to its host and driver."""
    return f"hosts/{host_id}/power/{driver}"


def all_passwords(db: Db) -> list[tuple[str, str, bytes]]:
    """Return the host name, seal context and encrypted value of each power password."""
    rows = db.execute("SELECT hostname, id, driver, sealed FROM power_passwords JOIN hosts ON id = host_id")
    return [(row["hostname"], seal_context(row["id"], row["driver"]), row["sealed"]) for row in rows]
