"""What provd last saw of each node of the cluster."""

from collections.abc import Mapping

from provd.domain.health import Reading
from provd.store.database import Db
from provd.store.json_columns import from_plain_json, to_plain_json


def everyone(db: Db) -> Mapping[str, Reading]:
    """Return the last reading of each node, by its name in lower case."""
    rows = db.execute("SELECT * FROM node_readings ORDER BY name")
    return {row["name"]: from_plain_json(row["reading"], Reading) for row in rows}


def replace_all(db: Db, readings: Mapping[str, Reading]) -> None:
    db.execute("DELETE FROM node_readings")
    db.executemany(
        "INSERT INTO node_readings VALUES (?, ?)",
        [(name, to_plain_json(reading)) for name, reading in readings.items()],
    )
