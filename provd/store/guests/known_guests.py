"""The guests as the cluster listed them last, for the time when it cannot be read."""

from collections.abc import Iterable

from attrs import evolve

from provd.domain.cluster.cluster import Guest
from provd.domain.text.wording import guest_label
from provd.store.database import Db


def everyone(db: Db) -> tuple[Guest, ...]:
    """Return the remembered guests, sorted by ID, each with the status "unknown"."""
    rows = db.execute("SELECT vmid, kind, node, name FROM known_guests ORDER BY vmid")
    return tuple(Guest(**dict(row), status="unknown") for row in rows)


def label(db: Db, vmid: int) -> str:
    """Return a guest as people read it, like `CT 101 (files)`. An unknown one is `guest 101`."""
    row = db.execute("SELECT kind, name FROM known_guests WHERE vmid = ?", (vmid,)).fetchone()
    return guest_label(row["kind"], vmid, row["name"]) if row else guest_label("", vmid, "")


def labels(db: Db, vmids: Iterable[int]) -> str:
    """Return the labels of these guests, in the order of their IDs."""
    return ", ".join(label(db, vmid) for vmid in sorted(vmids))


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
