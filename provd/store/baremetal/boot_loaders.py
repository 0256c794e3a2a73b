"""Which boot loaders work on the machine of each host."""

from provd.domain.baremetal.boot_loaders import LoaderRecord
from provd.domain.hosts import HostId, Mac
from provd.store.database import Db
from provd.store.json_columns import from_json, to_json


def get(db: Db, host_id: HostId, mac: Mac) -> LoaderRecord:
    """Return the record of the host's machine with this MAC, or an empty one."""
    query = "SELECT record FROM boot_loaders WHERE host_id = ? AND mac = ?"
    row = db.execute(query, (host_id, str(mac))).fetchone()
    return from_json(row["record"], LoaderRecord) if row is not None else LoaderRecord()


def put(db: Db, host_id: HostId, mac: Mac, record: LoaderRecord) -> None:
    """Replace the host's record. Does nothing if the host was removed, or has another MAC."""
    db.execute(
        "INSERT OR REPLACE INTO boot_loaders SELECT id, mac, ? FROM hosts WHERE id = ? AND mac = ?",
        (to_json(record), host_id, str(mac)),
    )
