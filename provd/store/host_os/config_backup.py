"""The configuration backups of each host. Those of a removed host are detached, so nothing restores them."""

import json
import sqlite3
from collections.abc import Iterator, Sequence
from datetime import datetime

from provd.domain.background_jobs import Record
from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB, ConfigBackup, NodeFacts
from provd.domain.errors import ContentDamaged, NotFound, StoreError
from provd.domain.hosts import HostId, OperationId
from provd.store.background_jobs import records
from provd.store.database import Db, timestamp
from provd.store.json_columns import from_json, to_json
from provd.store.rows import from_row

KEPT = 5
"""How many backups of a host are kept: regular ones, versions of its files, of rebuilds, and without files.

A pinned one is extra, and so are those of a half-restored system, and the regular ones below.
"""
# For so many weeks and months that have a regular backup, the newest one of each is kept.
WEEKS = 4
MONTHS = 6

HELD = 5
"""How many are kept because the next one has lost essential files."""

_HAS_FILES = "(tree_id IS NOT NULL OR seal_context IS NOT NULL)"


def add(db: Db, host_id: HostId, operation_id: OperationId | None, facts: NodeFacts, at: datetime) -> int:
    """Store a configuration backup that has no files yet, and return its ID."""
    cursor = db.execute(
        "INSERT INTO snapshots (host_id, operation_id, taken_at, facts) VALUES (?, ?, ?, ?)",
        (host_id, operation_id, timestamp(at), to_json(facts)),
    )
    return cursor.lastrowid or 0


def copy(db: Db, config_backup_id: int, operation_id: OperationId) -> int:
    """Copy a backup for an operation, which can then change its facts, and return the new ID. Raises
    `NotFound`.
    """
    cursor = db.execute(
        """INSERT INTO snapshots (host_id, operation_id, taken_at, facts, seal_context, sealed_archive,
                                  tree_id, has_old_form)
           SELECT host_id, ?, taken_at, facts, seal_context, sealed_archive, tree_id, has_old_form
             FROM snapshots WHERE id = ?""",
        (operation_id, config_backup_id),
    )
    if not cursor.rowcount:
        raise NotFound(f"configuration backup {config_backup_id} was deleted")
    return cursor.lastrowid or 0


def prune(db: Db) -> None:
    """Delete each host's unpinned backups that no retention rule keeps.

    Their content stays until the next `content.sweep`.
    """
    for row in db.execute("SELECT DISTINCT host_id FROM snapshots WHERE host_id NOTNULL").fetchall():
        unpinned = _select(db, "host_id = ? AND NOT pinned", row["host_id"])
        old = {backup.id for backup in unpinned} - {backup.id for backup in _to_keep(unpinned)}
        db.executemany("DELETE FROM snapshots WHERE id = ?", [(backup_id,) for backup_id in old])


def _to_keep(newest_first: Sequence[ConfigBackup]) -> Iterator[ConfigBackup]:
    """Yield the backups that `KEPT`, `HELD`, `WEEKS` and `MONTHS` keep, some of them more than once."""

    def kind_of(backup: ConfigBackup) -> tuple[bool, ...]:
        return backup.has_archive, backup.is_regular, backup.facts.half_restored

    for kind in set(map(kind_of, newest_first)):
        yield from [backup for backup in newest_first if kind_of(backup) == kind][:KEPT]
    regular = [backup for backup in newest_first if backup.is_regular and not backup.facts.half_restored]
    yield from [backup for backup in regular if backup.held][:HELD]
    versions: dict[int, ConfigBackup] = {}
    for backup in regular:  # Each migration makes a backup, which must not push out older files.
        versions.setdefault(backup.facts.same_files_as or backup.id, backup)
    yield from list(versions.values())[:KEPT]
    for period, count in (("%G-%V", WEEKS), ("%Y-%m", MONTHS)):
        newest: dict[str, ConfigBackup] = {}
        for backup in regular:
            newest.setdefault(backup.taken_at.strftime(period), backup)
        yield from list(newest.values())[:count]


def detach(db: Db, host_id: HostId) -> None:
    """Give the host's backups that have files to the removed host with its ID."""
    db.execute(
        f"""UPDATE snapshots SET removed_host_id = host_id, host_id = NULL, pinned = 0
             WHERE host_id = ? AND {_HAS_FILES}""",
        (host_id,),
    )


def attach(db: Db, removed_host_id: HostId, host_id: HostId) -> None:
    """Give the backups of a removed host to a registered one."""
    db.execute(
        "UPDATE snapshots SET host_id = ?, removed_host_id = NULL WHERE removed_host_id = ?",
        (host_id, removed_host_id),
    )


def of_removed_host(db: Db, host_id: HostId) -> list[ConfigBackup]:
    """Return the backups of a removed host, newest first."""
    return _select(db, "removed_host_id = ?", host_id)


def remove_detached(db: Db, config_backup_id: int) -> None:
    """Delete a backup of a removed host. Its content stays until the next `content.sweep`."""
    db.execute("DELETE FROM snapshots WHERE id = ? AND host_id IS NULL", (config_backup_id,))


def set_facts(db: Db, config_backup_id: int, facts: NodeFacts) -> None:
    db.execute("UPDATE snapshots SET facts = ? WHERE id = ?", (to_json(facts), config_backup_id))


def set_missing(db: Db, config_backup_id: int, missing: str) -> None:
    """Store, as JSON, what the new system lacks after a restore from this backup."""
    db.execute("UPDATE snapshots SET missing = ? WHERE id = ?", (missing, config_backup_id))


def set_changes(db: Db, config_backup_id: int, changes: Sequence[str]) -> None:
    """Store what differs from the regular backup before this one."""
    db.execute("UPDATE snapshots SET changes = ? WHERE id = ?", (json.dumps(changes), config_backup_id))


def set_lost(db: Db, config_backup_id: int, lost: Sequence[str], before: int) -> None:
    """Record the essential files that a backup lacks, and hold the backup `before`, which still has them."""
    db.execute("UPDATE snapshots SET lost = ? WHERE id = ?", (json.dumps(lost), config_backup_id))
    db.execute("UPDATE snapshots SET held = 1 WHERE id = ?", (before,))


def set_tree(db: Db, config_backup_id: int, tree: int) -> None:
    """Attach a content tree to a backup, in place of any older form."""
    db.execute(
        """UPDATE snapshots SET tree_id = ?, seal_context = NULL, sealed_archive = NULL, has_old_form = 0
            WHERE id = ?""",
        (tree, config_backup_id),
    )


def trees(db: Db) -> set[int]:
    """Return the IDs of the content trees that configuration backups use."""
    return {row["tree_id"] for row in db.execute("SELECT tree_id FROM snapshots WHERE tree_id IS NOT NULL")}


def tree_of(db: Db, config_backup_id: int) -> int:
    """Return the ID of a backup's tree. Raises `ContentDamaged`, and `StoreError` before its conversion."""
    backup = find(db, config_backup_id)
    if backup is not None and backup.has_old_form:
        raise StoreError(f"configuration backup {backup.id} is not converted yet. `provd status` says why")
    if backup is None or backup.tree is None:
        raise ContentDamaged(f"configuration backup {config_backup_id} was deleted")
    return backup.tree


def with_old_form(db: Db) -> list[ConfigBackup]:
    """Return the backups that `admin/upgrade.py` has to convert, newest first."""
    return _select(db, "has_old_form")


def sealed_archive(db: Db, config_backup_id: int) -> tuple[bytes, str]:
    """Return the sealed tar.gz file of such a backup, with its context. Raises `ContentDamaged`."""
    query = "SELECT sealed_archive, seal_context FROM snapshots WHERE id = ? AND seal_context NOTNULL"
    if (row := db.execute(query, (config_backup_id,)).fetchone()) is None:
        raise ContentDamaged(f"configuration backup {config_backup_id} was deleted")
    return row["sealed_archive"], row["seal_context"]


def pin(db: Db, host_id: HostId, config_backup_id: int) -> None:
    """Make this backup the host's only pinned one, which `prune` does not delete."""
    unpin(db, host_id)
    db.execute("UPDATE snapshots SET pinned = 1 WHERE id = ?", (config_backup_id,))


def unpin(db: Db, host_id: HostId) -> None:
    db.execute("UPDATE snapshots SET pinned = 0 WHERE host_id = ? AND pinned", (host_id,))


def find(db: Db, config_backup_id: int) -> ConfigBackup | None:
    return _newest(db, "snapshots.id = ?", config_backup_id)


def saved_by(db: Db, config_backup_id: int) -> str:
    """Return the name of the host that a backup is of, or an empty text if the backup is gone."""
    query = "SELECT hostname FROM snapshots JOIN hosts ON hosts.id = host_id WHERE snapshots.id = ?"
    return next((str(row["hostname"]) for row in db.execute(query, (config_backup_id,))), "")


def pinned(db: Db, host_id: HostId) -> ConfigBackup | None:
    """Return the backup from which the host is being restored, or None."""
    return _newest(db, "host_id = ? AND pinned", host_id)


def latest(db: Db, host_id: HostId) -> ConfigBackup | None:
    """Return the host's newest backup with files, or None.

    A regular one of a half-restored system counts only if there is no other.
    """
    return min(
        history(db, host_id),
        key=lambda backup: backup.is_regular and backup.facts.half_restored,
        default=None,
    )


def history(db: Db, host_id: HostId) -> list[ConfigBackup]:
    """Return the host's backups that have files, newest first."""
    return _select(db, f"host_id = ? AND {_HAS_FILES}", host_id)


def dated_history(db: Db, host_id: HostId) -> list[tuple[datetime, ConfigBackup]]:
    """Return `history`, each backup with the time when it was saved or last found unchanged on the host."""
    kept = history(db, host_id)
    attempt = last_attempt(db, host_id)
    compared = next(((backup.taken_at, backup.tree) for backup in kept if backup.is_regular), None)

    def current_at(backup: ConfigBackup) -> datetime:
        """Return the last time at which the backup is known to have matched the host."""
        # An operation's copy has the time and the files of its original.
        if attempt and attempt.succeeded_at and (backup.taken_at, backup.tree) == compared:
            return max(backup.taken_at, attempt.succeeded_at)
        return backup.taken_at

    return [(current_at(backup), backup) for backup in kept]


def history_by_host(db: Db) -> dict[str, list[ConfigBackup]]:
    """Return the backups with files, newest first, by the name of each host that has one."""
    query = f"SELECT id, hostname FROM hosts WHERE id IN (SELECT host_id FROM snapshots WHERE {_HAS_FILES})"
    return {row["hostname"]: history(db, row["id"]) for row in db.execute(query).fetchall()}


def last_attempt(db: Db, host_id: HostId) -> Record | None:
    """Return the record of the background job that backs up the host's configuration, or None.

    At its last success, the host was as in its newest regular backup.
    """
    row = db.execute("SELECT hostname FROM hosts WHERE id = ?", (host_id,)).fetchone()
    return records.find(db, (CONFIG_BACKUP_JOB.name, row["hostname"])) if row is not None else None


def taken_by(db: Db, operation_id: OperationId) -> ConfigBackup | None:
    """Return the newest backup that belongs to this operation, or None."""
    return _newest(db, "operation_id = ?", operation_id)


def of_last_operation(db: Db, host_id: HostId) -> ConfigBackup | None:
    """Return the newest backup that an operation has taken of this host, or None."""
    return _newest(db, "host_id = ? AND operation_id NOTNULL", host_id)


def _newest(db: Db, condition: str, value: int) -> ConfigBackup | None:
    return next(iter(_select(db, condition, value)), None)


def _select(db: Db, condition: str, *values: int) -> list[ConfigBackup]:
    """Return the backups that meet the SQL condition, newest first."""
    rows = db.execute(
        f"""SELECT snapshots.id, operation_id, taken_at, facts, {_HAS_FILES} AS has_files, pinned, missing,
                   changes, tree_id, lost, held, damaged, has_old_form
              FROM snapshots LEFT JOIN trees ON trees.id = tree_id
             WHERE {condition} ORDER BY snapshots.id DESC""",
        values,
    )
    return [_backup_from_row(row) for row in rows]


def _backup_from_row(row: sqlite3.Row) -> ConfigBackup:
    return from_row(
        row,
        ConfigBackup,
        facts=from_json(row["facts"], NodeFacts),
        has_archive=bool(row["has_files"]),
        changes=tuple(json.loads(row["changes"])) if row["changes"] is not None else None,
        tree=row["tree_id"],
        lost=tuple(json.loads(row["lost"])),
    )
