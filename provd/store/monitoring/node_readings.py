"""What provd last saw of each node of the cluster."""

import json
from collections.abc import Mapping

from cattrs.preconf.json import make_converter

from provd.domain.health import Reading
from provd.store.database import Db

_JSON = make_converter()


def everyone(db: Db) -> Mapping[str, Reading]:
    """By the name of the node, in lower case."""
    rows = db.execute("SELECT * FROM node_readings ORDER BY name")
    return {row["name"]: _JSON.structure(json.loads(row["reading"]), Reading) for row in rows}


def replace_all(db: Db, readings: Mapping[str, Reading]) -> None:
    db.execute("DELETE FROM node_readings")
    db.executemany(
        "INSERT INTO node_readings VALUES (?, ?)",
        [(name, _JSON.dumps(one)) for name, one in readings.items()],
    )
