"""SSH keys of hosts whose join failed, so that it can be retried without a new installation.

Such a key is kept after its operation. It is deleted with the host's next operation, with the host, or at
`expires_at`, when the host stops accepting it.
"""

from datetime import datetime

from attrs import frozen

from provd.domain.hosts import HostId, OperationId
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.operations import SealedKey


@frozen(kw_only=True)
class Retry:
    """The SSH key with which a host's failed join can be retried."""

    operation_id: OperationId
    """The operation that created the key. Needed to decrypt it."""
    key: SealedKey
    expires_at: datetime


def put(db: Db, host_id: HostId, retry: Retry) -> None:
    db.execute(
        """INSERT INTO retries (host_id, operation_id, public_key, sealed_key, expires_at)
           VALUES (?, ?, ?, ?, ?)
           ON CONFLICT (host_id) DO UPDATE
              SET operation_id = excluded.operation_id, public_key = excluded.public_key,
                  sealed_key = excluded.sealed_key, expires_at = excluded.expires_at""",
        (host_id, retry.operation_id, retry.key.public_line, retry.key.sealed, timestamp(retry.expires_at)),
    )


def of(db: Db, host_id: HostId, at: datetime) -> Retry | None:
    """Return the key for retrying the host's join, or None if there is none or it has expired."""
    row = db.execute(
        "SELECT * FROM retries WHERE host_id = ? AND expires_at > ?", (host_id, timestamp(at))
    ).fetchone()
    if row is None:
        return None
    return Retry(
        operation_id=OperationId(row["operation_id"]),
        key=SealedKey(public_line=row["public_key"], sealed=row["sealed_key"]),
        expires_at=parse_timestamp(row["expires_at"]),
    )


def forget(db: Db, host_id: HostId) -> None:
    db.execute("DELETE FROM retries WHERE host_id = ?", (host_id,))


def forget_expired(db: Db, at: datetime) -> None:
    db.execute("DELETE FROM retries WHERE expires_at <= ?", (timestamp(at),))
