"""What provd last saw of each node of the cluster."""

from collections.abc import Mapping

from provd.domain.health import Contact, Reading
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def everyone(db: Db) -> Mapping[str, Reading]:
    """Return the last reading of each node, by its name in lower case."""
    rows = db.execute("SELECT * FROM node_readings ORDER BY name")
    return {row["name"]: from_json(row["reading"], Reading) for row in rows}


def replace_all(db: Db, readings: Mapping[str, Reading]) -> None:
    db.execute("DELETE FROM node_readings")
    db.executemany(
        "INSERT INTO node_readings VALUES (?, ?)",
        [(name, to_json(reading)) for name, reading in readings.items()],
    )


def stopped_guests(db: Db, name: str) -> set[int]:
    """Return the guests that were off when a node was last seen. There are none while it is online."""
    reading = everyone(db).get(name)
    is_away = reading is not None and reading.contact is not Contact.ONLINE
    return {guest.vmid for guest in reading.guests if guest.was_off} if reading and is_away else set()
