"""What provd has seen of the infrastructure guests, and the corrections of the owner."""

from provd.domain.guests.infrastructure_guests import Servers
from provd.store.database import Db
from provd.store.json_columns import from_plain_json, to_plain_json


def get(db: Db) -> Servers:
    row = db.execute("SELECT record FROM servers").fetchone()
    return from_plain_json(row["record"], Servers) if row is not None else Servers()


def put(db: Db, servers: Servers) -> None:
    db.execute("INSERT OR REPLACE INTO servers VALUES (1, ?)", (to_plain_json(servers),))


def forget(db: Db) -> None:
    db.execute("DELETE FROM servers")
