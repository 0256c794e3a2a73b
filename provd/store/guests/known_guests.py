"""The guests as the cluster listed them last, for the time when it cannot be read."""

from collections.abc import Iterable

from attrs import evolve

from provd.domain.cluster.cluster import Guest
from provd.store.database import Db


def everyone(db: Db) -> tuple[Guest, ...]:
    """Return the remembered guests, sorted by ID, each with the status "unknown"."""
    rows = db.execute("SELECT vmid, kind, node, name FROM known_guests ORDER BY vmid")
    return tuple(Guest(**dict(row), status="unknown") for row in rows)


def after(db: Db, listed: Iterable[Guest]) -> tuple[Guest, ...]:
    """Return what `everyone` would return once `listed` is remembered.

    Writes nothing. A guest keeps its known name, because the cluster has no names for the guests of an
    offline node.
    """
    names = {guest.vmid: guest.name for guest in everyone(db)}
    return tuple(
        evolve(guest, name=guest.name or names.get(guest.vmid, ""), status="unknown", template=False)
        for guest in sorted(listed, key=lambda guest: guest.vmid)
    )


def remember(db: Db, guests: Iterable[Guest]) -> None:
    """Replace all remembered guests with these."""
    db.execute("DELETE FROM known_guests")
    rows = [(guest.vmid, guest.kind, guest.node, guest.name) for guest in guests]
    db.executemany("INSERT OR REPLACE INTO known_guests VALUES (?, ?, ?, ?)", rows)
