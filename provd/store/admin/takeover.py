"""Changes the database from a backup of provd, before it replaces the present one."""

from collections.abc import Mapping, Sequence
from typing import Any

from provd.domain.health import Reading
from provd.domain.operations import Operation
from provd.store import activity, inventory_entries, operations
from provd.store.admin import auth
from provd.store.database import Db, now
from provd.store.monitoring import node_readings
from provd.store.updates import rollouts

Kept = Mapping[str, Sequence[dict[str, Any]]]

_KEPT = ("sessions", "sign_in_links", "tokens", "accounts", "images", "cluster_members")
"""The tables that survive a restore: who can use this provd, the images on its disk, and what it has just
learned about the nodes.
"""


def read_kept(db: Db) -> Kept:
    """Return the rows of the present database that must survive the restore, by table."""
    return {table: [dict(row) for row in db.execute(f"SELECT * FROM {table}")] for table in _KEPT}


def keep(db: Db, kept: Kept) -> None:
    """Write the rows from `read_kept` into the restored database, whose own sessions end.

    They win over rows with the same name, but a node without pinned SSH host keys keeps those of the backup.
    """
    auth.sign_out_everyone(db)
    for row in kept["images"]:
        if row["is_default"]:
            db.execute("UPDATE images SET is_default = 0 WHERE product = ?", (row["product"],))
    pinned = dict(db.execute("SELECT lower(name), ssh_host_keys FROM cluster_members").fetchall())
    for table, rows in kept.items():
        for row in rows:
            values = {name: value for name, value in row.items() if name != "id"}
            if values.get("ssh_host_keys") == "[]":
                values["ssh_host_keys"] = pinned.get(values["name"].lower(), "[]")
            db.execute(
                f"""INSERT INTO {table} ({", ".join(values)}) VALUES ({", ".join("?" * len(values))})
                    ON CONFLICT DO UPDATE SET {", ".join(f"{name} = excluded.{name}" for name in values)}""",
                tuple(values.values()),
            )


def pause_everything(db: Db, reason: str) -> list[Operation]:
    """Pause the rollout and all operations, cancel one-time PXE boots, and reset the node readings.

    Pending inventory registrations count as possibly sent. Return the active operations.
    """
    rollouts.pause(db, reason)
    db.execute("DELETE FROM boot_once")
    inventory_entries.doubt_pending(db)
    # The backup has a dead node as online. The names stay, so that provd misses a node that has left since.
    node_readings.replace_all(db, dict.fromkeys(node_readings.everyone(db), Reading(expected=True)))
    for operation in operations.pause_active(db, reason):
        activity.append(db, operations.pause_note(operation, reason), now())
    return list(operations.active(db))


def count_operations(db: Db) -> int:
    count: int = db.execute("SELECT count(*) FROM operations").fetchone()[0]
    return count
