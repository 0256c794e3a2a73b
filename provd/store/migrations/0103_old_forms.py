"""Converts what earlier releases have stored in other words, or have left out."""

import json
from collections.abc import Callable
from sqlite3 import Connection
from typing import Any

from provd.system import clock
from provd.system.time_zone import local_zone_name

_CONTENTS = {
    "ZFS pool": "zfs_member",
    "volume group": "LVM2_member",
    "encrypted data": "crypto_LUKS",
    "RAID": "linux_raid_member",
    "unknown data": "unknown",
    "a Ceph OSD": "ceph_bluestore",
    "the running system": "running_system",
}
"""The kind of content for each phrase of the releases up to 0.6.0."""
_DIFFERENCES = {"zfs_pools": "ZFS pools", "volume_groups": "volume groups"}

Record = dict[str, Any]


def migrate(db: Connection, _first_schema: int) -> None:
    columns = db.execute(
        """SELECT tables.name, columns.name
             FROM sqlite_schema AS tables, pragma_table_info(tables.name) AS columns
            WHERE tables.type = 'table' AND tables.name != 'activity' AND columns.type = 'TEXT'"""
    )
    for table, column in columns.fetchall():
        _rewrite(db, table, column, '"contents"', with_content_fields)
    _rewrite(db, "disk_selections", "record", '"volume"', _with_volume_fields)
    kinds = dict(db.execute("SELECT vmid, kind FROM known_guests").fetchall())

    def with_kind(record: Record) -> Record:
        is_guest = "vmid" in record and not record.keys().isdisjoint({"role", "by", "interruption"})
        return record | {"kind": record.get("kind") or kinds.get(record["vmid"], "")} if is_guest else record

    for table, column in (("servers", "record"), ("forecast_record", "record"), ("update_results", "result")):
        _rewrite(db, table, column, '"vmid"', with_kind)
    _rewrite(db, "snapshots", "missing", "", _with_titles)
    # The second stage opens each of these once. Only a regular backup describes the machine's disks.
    db.execute("ALTER TABLE snapshots ADD COLUMN has_old_form INTEGER NOT NULL DEFAULT 0")
    db.execute(
        """UPDATE snapshots SET has_old_form = seal_context NOTNULL
               OR coalesce(tree_id IN (SELECT tree_id FROM snapshots WHERE changes NOTNULL), 0)"""
    )
    # A schedule has followed the zone of provd's machine, and keeps those times on any other.
    if db.execute("SELECT 1 FROM update_schedule WHERE timezone IS NULL").fetchone():
        db.execute("UPDATE update_schedule SET timezone = ?", (local_zone_name(clock.now()),))


def _rewrite(db: Connection, table: str, column: str, word: str, convert: Callable[[Record], Record]) -> None:
    """Pass each JSON object in the column through `convert`, in the rows that contain `word`."""
    query = f"""SELECT DISTINCT {column} FROM {table}
                 WHERE instr({column}, ?) AND {column} LIKE '{{%' AND json_valid({column})"""
    for (text,) in db.execute(query, (word,)).fetchall():
        if (new := json.loads(text, object_hook=convert)) != json.loads(text):
            db.execute(f"UPDATE {table} SET {column} = ? WHERE {column} = ?", (json.dumps(new), text))


def with_content_fields(record: Record) -> Record:
    """Return a disk or a machine with fields in place of each phrase such as "ZFS pool rpool"."""

    def converted(contents: list[Any]) -> list[Any]:
        return [_content(item) if isinstance(item, str) else item for item in contents]

    match record.get("contents"):
        case list() as of_disk if "device" in record:
            return record | {"contents": converted(of_disk)}
        case dict() as by_disk if "identity" in record:
            return record | {"contents": {disk: converted(found) for disk, found in by_disk.items()}}
    return record


def _with_volume_fields(record: Record) -> Record:
    return (
        record | {"volume": _content(record["volume"])} if isinstance(record.get("volume"), str) else record
    )


def _content(phrase: str) -> Record:
    for words, kind in _CONTENTS.items():
        if f"{phrase} ".startswith(f"{words} "):
            label = phrase.removeprefix(words).strip()
            is_osd = kind == "ceph_bluestore" or (kind == "LVM2_member" and label.startswith("ceph-"))
            return {"kind": "ceph_bluestore"} if is_osd else {"kind": kind, "label": label}
    kind, _, name = phrase.partition(" ")
    if name.startswith("on /"):
        return {"kind": kind, "mount_point": name.removeprefix("on ")}
    return {"kind": kind, "label": name}


def _with_titles(missing: Record) -> Record:
    return {_DIFFERENCES.get(kind, kind): names for kind, names in missing.items() if names}
