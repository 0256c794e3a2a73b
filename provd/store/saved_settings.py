"""Settings of systems that rebuilds have erased."""

from datetime import datetime

from attrs import frozen

from provd.domain.hosts import OperationId
from provd.store.database import Db, moment, timestamp


@frozen(kw_only=True)
class SavedSettings:
    saved_at: datetime
    sealed_archive: bytes
    """A tar.gz file."""
    missing: str | None
    """What the new system does not have, as JSON. None: not compared yet."""


def put(db: Db, operation_id: OperationId, sealed_archive: bytes, at: datetime) -> None:
    db.execute(
        "INSERT INTO saved_settings (operation_id, saved_at, sealed_archive) VALUES (?, ?, ?)",
        (operation_id, timestamp(at), sealed_archive),
    )


def set_missing(db: Db, operation_id: OperationId, missing: str) -> None:
    db.execute("UPDATE saved_settings SET missing = ? WHERE operation_id = ?", (missing, operation_id))


def of(db: Db, operation_id: OperationId) -> SavedSettings | None:
    row = db.execute("SELECT * FROM saved_settings WHERE operation_id = ?", (operation_id,)).fetchone()
    if row is None:
        return None
    return SavedSettings(
        saved_at=moment(row["saved_at"]), sealed_archive=row["sealed_archive"], missing=row["missing"]
    )


def seal_context(operation_id: OperationId) -> str:
    return f"saved_settings/{operation_id}"


def newest_by_host(db: Db) -> dict[str, OperationId]:
    """The operation that has last saved settings, by the name of each registered host."""
    rows = db.execute(
        """SELECT hostname, max(id) AS id FROM saved_settings JOIN operations ON id = operation_id
            WHERE host_id IS NOT NULL GROUP BY host_id"""
    )
    return {row["hostname"]: OperationId(row["id"]) for row in rows}
