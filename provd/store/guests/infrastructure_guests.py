"""What provd has seen of the guests that are servers, and the corrections of the owner."""

from cattrs.preconf.json import make_converter

from provd.domain.guests.infrastructure_guests import Servers
from provd.store.database import Db

_JSON = make_converter()


def get(db: Db) -> Servers:
    row = db.execute("SELECT record FROM servers").fetchone()
    return _JSON.loads(row["record"], Servers) if row is not None else Servers()


def put(db: Db, servers: Servers) -> None:
    db.execute("INSERT OR REPLACE INTO servers VALUES (1, ?)", (_JSON.dumps(servers),))


def forget(db: Db) -> None:
    db.execute("DELETE FROM servers")
