"""The guests as the cluster listed them last, for the time when it cannot be read."""

from collections.abc import Iterable

from attrs import evolve

from provd.domain.cluster.cluster import Guest
from provd.store.database import Db


def everyone(db: Db) -> tuple[Guest, ...]:
    rows = db.execute("SELECT vmid, kind, node, name FROM known_guests ORDER BY vmid")
    return tuple(Guest(**dict(row), status="unknown") for row in rows)


def after(db: Db, listed: Iterable[Guest]) -> tuple[Guest, ...]:
    """What `everyone` returns once these are remembered. The cluster has no names for an offline node."""
    names = {one.vmid: one.name for one in everyone(db)}
    return tuple(
        evolve(one, name=one.name or names.get(one.vmid, ""), status="unknown", template=False)
        for one in sorted(listed, key=lambda one: one.vmid)
    )


def remember(db: Db, guests: Iterable[Guest]) -> None:
    db.execute("DELETE FROM known_guests")
    rows = [(one.vmid, one.kind, one.node, one.name) for one in guests]
    db.executemany("INSERT OR REPLACE INTO known_guests VALUES (?, ?, ?, ?)", rows)
