"""The pending updates that provd has notified about, each as `name=version`."""

from collections.abc import Iterable
from datetime import datetime

from provd.store.database import Db, parse_timestamp, timestamp


def everything(db: Db) -> frozenset[str]:
    return frozenset(row["package"] for row in db.execute("SELECT package FROM announced_packages"))


def last_time(db: Db) -> datetime | None:
    """Return when provd last announced a new package, or None."""
    row = db.execute("SELECT at FROM announced_packages ORDER BY id DESC LIMIT 1").fetchone()
    return parse_timestamp(row["at"]) if row is not None else None


def add(db: Db, packages: Iterable[str], at: datetime) -> None:
    db.executemany(
        "INSERT OR IGNORE INTO announced_packages (package, at) VALUES (?, ?)",
        [(package, timestamp(at)) for package in packages],
    )
