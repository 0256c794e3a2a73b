"""The pinned certificates of BMCs, and the encrypted passwords of hosts' power drivers."""

import json
from collections.abc import Iterable
from datetime import datetime

from provd.domain.hosts import HostId
from provd.store.database import Db, timestamp


def fingerprint(db: Db, url: str) -> str | None:
    row = db.execute("SELECT fingerprint FROM power_certificates WHERE url = ?", (url,)).fetchone()
    return row["fingerprint"] if row is not None else None


def pin(db: Db, url: str, fingerprint: str, at: datetime) -> None:
    """The first certificate stays pinned."""
    db.execute(
        """INSERT INTO power_certificates (url, fingerprint, pinned_at) VALUES (?, ?, ?)
           ON CONFLICT DO NOTHING""",
        (url, fingerprint, timestamp(at)),
    )


def unpin(db: Db, url: str) -> bool:
    """Returns whether there was one."""
    return db.execute("DELETE FROM power_certificates WHERE url = ?", (url,)).rowcount > 0


def password(db: Db, host_id: HostId, driver: str) -> bytes | None:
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
    """Delete those of all other drivers."""
    db.execute(
        "DELETE FROM power_passwords WHERE host_id = ? AND driver NOT IN (SELECT value FROM json_each(?))",
        (host_id, json.dumps(list(drivers))),
    )


def seal_context(host_id: HostId, driver: str) -> str:
    return f"hosts/{host_id}/power/{driver}"


def all_passwords(db: Db) -> list[tuple[str, str, bytes]]:
    """The host name, seal context and sealed value of each."""
    rows = db.execute("SELECT hostname, id, driver, sealed FROM power_passwords JOIN hosts ON id = host_id")
    return [(row["hostname"], seal_context(row["id"], row["driver"]), row["sealed"]) for row in rows]
