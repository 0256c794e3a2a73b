"""What provd has seen of the infrastructure guests, and the corrections of the owner."""

from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def get(db: Db) -> InfrastructureGuests:
    row = db.execute("SELECT record FROM servers").fetchone()
    return from_json(row["record"], InfrastructureGuests) if row is not None else InfrastructureGuests()


def put(db: Db, servers: InfrastructureGuests) -> None:
    db.execute("INSERT OR REPLACE INTO servers VALUES (1, ?)", (to_json(servers),))


def forget(db: Db) -> None:
    db.execute("DELETE FROM servers")
