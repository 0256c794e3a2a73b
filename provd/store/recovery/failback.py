"""The guests that provd has rescued from each host, and the volumes that they have left there.

All these volumes are *old*. Those for which no guest has to return are *unused*, and have their own table.
"""

from collections.abc import Iterable

from attrs import evolve

from provd.domain.hosts import HostId, OperationId
from provd.domain.recovery.failback import OldVolume, RescuedGuest, ReturnOrders, UnusedVolume
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def of(db: Db, host_id: HostId) -> dict[int, RescuedGuest]:
    """Return the guests rescued from the host, by ID."""
    rows = db.execute("SELECT * FROM rescued_guests WHERE host_id = ? ORDER BY vmid", (host_id,))
    return {row["vmid"]: from_json(row["record"], RescuedGuest) for row in rows}


def by_host(db: Db, vmid: int) -> dict[HostId, RescuedGuest]:
    """Return a guest's rescue records, by the host that it was rescued from.

    It has several if its target has died too.
    """
    rows = db.execute("SELECT * FROM rescued_guests WHERE vmid = ?", (vmid,))
    return {HostId(row["host_id"]): from_json(row["record"], RescuedGuest) for row in rows}


def put(db: Db, host_id: HostId, guest: RescuedGuest) -> None:
    query = "INSERT OR REPLACE INTO rescued_guests VALUES (?, ?, ?)"
    db.execute(query, (host_id, guest.vmid, to_json(guest)))


def forget(db: Db, host_id: HostId, vmid: int) -> None:
    db.execute("DELETE FROM rescued_guests WHERE host_id = ? AND vmid = ?", (host_id, vmid))


def release(db: Db, host_id: HostId, guest: RescuedGuest) -> None:
    """Record that a rescued guest does not have to return. Its old volumes stay protected, as unused ones."""
    put_unused_volumes(db, host_id, guest.unused_volumes(guest.volumes))
    forget(db, host_id, guest.vmid)


def unused_volumes(db: Db, host_id: HostId) -> list[UnusedVolume]:
    """Return the host's unused volumes, sorted by name."""
    rows = db.execute("SELECT record FROM spare_volumes WHERE host_id = ? ORDER BY name", (host_id,))
    return [from_json(row["record"], UnusedVolume) for row in rows]


def put_unused_volumes(db: Db, host_id: HostId, found: Iterable[UnusedVolume]) -> None:
    rows = [(host_id, unused.volume.name, to_json(unused)) for unused in found]
    db.executemany("INSERT OR REPLACE INTO spare_volumes VALUES (?, ?, ?)", rows)


def forget_unused_volume(db: Db, host_id: HostId, name: str) -> None:
    db.execute("DELETE FROM spare_volumes WHERE host_id = ? AND name = ?", (host_id, name))


def forget_volume(db: Db, host_id: HostId, name: str) -> None:
    """Remove an old volume from the host's unused volumes and from the records of its rescued guests."""
    forget_unused_volume(db, host_id, name)
    for guest in of(db, host_id).values():
        if (rest := tuple(volume for volume in guest.volumes if volume.name != name)) != guest.volumes:
            put(db, host_id, evolve(guest, volumes=rest))


def put_volume(db: Db, host_id: HostId, volume: OldVolume) -> None:
    """Replace what is recorded about the old volume with this name."""
    same = [unused for unused in unused_volumes(db, host_id) if unused.volume.name == volume.name]
    put_unused_volumes(db, host_id, [evolve(unused, volume=volume) for unused in same])
    for guest in of(db, host_id).values():
        volumes = tuple(volume if old.name == volume.name else old for old in guest.volumes)
        if volumes != guest.volumes:
            put(db, host_id, evolve(guest, volumes=volumes))


def old_volumes(db: Db, host_id: HostId) -> list[UnusedVolume]:
    """Return the host's unused volumes, and the old volumes of its guests that have not returned."""
    waiting = (unused for guest in of(db, host_id).values() for unused in guest.unused_volumes(guest.volumes))
    return [*unused_volumes(db, host_id), *waiting]


def hosts(db: Db) -> dict[HostId, str]:
    """Return the names of the hosts that have rescued guests or unused volumes, by ID."""
    rows = db.execute(
        """SELECT id, hostname FROM hosts
            WHERE id IN (SELECT host_id FROM rescued_guests UNION SELECT host_id FROM spare_volumes)"""
    )
    return {HostId(row["id"]): row["hostname"] for row in rows}


def all_old_volumes(db: Db) -> frozenset[tuple[str, int, OldVolume]]:
    """Return all old volumes, each with the name of its host and the ID of its guest."""
    named = ((name, unused) for host_id, name in hosts(db).items() for unused in old_volumes(db, host_id))
    return frozenset((name, unused.guest.vmid, unused.volume) for name, unused in named)


def put_orders(db: Db, operation_id: OperationId, orders: ReturnOrders) -> None:
    db.execute("INSERT INTO return_orders VALUES (?, ?)", (operation_id, to_json(orders)))


def orders(db: Db, operation_id: OperationId) -> ReturnOrders:
    """Return what the operator has ordered for this failback operation, which must have orders."""
    row = db.execute("SELECT orders FROM return_orders WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row["orders"], ReturnOrders)
