"""What provd knows about the systems that it has installed."""

from datetime import datetime, timedelta
from hashlib import sha256

from provd.domain.baremetal.wipe import DiskState
from provd.domain.hosts import Host, OperationId
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.store import operations
from provd.store.baremetal import disk_selections, wipes
from provd.store.database import Db, timestamp

UNUSED_FOR = timedelta(days=1)
"""How long a system that was installed, but not set up, counts as unused."""


def may_have_been_used(db: Db, host: Host, at: datetime) -> bool | None:
    """Whether the host's present system may hold data at the time `at`.

    False: its installation has not finished, and nobody had time to use it. None: provd knows no system.
    The log has the moment of each answer file. The steps of operations stay after the log is pruned.
    """
    if host.state is State.READY:
        return True
    begun = db.execute(
        """SELECT operation_id, steps.started_at, line FROM steps JOIN operations ON id = operation_id
            WHERE host_id = ?1 AND steps.started_at NOTNULL
              AND (name = 'install' OR (name = 'take_over' AND steps.outcome = 'done'))
           UNION ALL
           SELECT operation_id, at, id FROM activity
            WHERE host_id = ?1 AND operation_id NOTNULL AND after = 'installing' AND before IS NOT after
           ORDER BY operation_id DESC LIMIT 1""",
        (host.id,),
    ).fetchone()
    installation = OperationId(begun["operation_id"] if begun is not None else 0)
    if _is_erased(db, host, installation):
        return None
    if begun is None:
        is_new = host.state is State.REGISTERED or operations.has_only_failed_installations(db, host.id)
        return None if is_new and not _was_node(db, host) else True
    is_old: bool = begun["started_at"] < timestamp(at - UNUSED_FOR)
    return is_old or _was_set_up(db, host, installation, begun["line"] or 0)


def _was_node(db: Db, host: Host) -> bool:
    """Whether provd has read or watched the host as a node, which the cluster may have removed since."""
    found = db.execute(
        """SELECT 1 FROM snapshots WHERE host_id = ?1
           UNION ALL SELECT 1 FROM activity WHERE host_id = ?1 AND event LIKE 'node.%'""",
        (host.id,),
    )
    return host.layout is not None or found.fetchone() is not None


def _was_set_up(db: Db, host: Host, installation: OperationId, line: int) -> bool:
    """Whether the host has joined or was ready since an installation, which began at that line of the log."""
    found = db.execute(
        """SELECT 1 FROM steps JOIN operations ON id = operation_id
            WHERE host_id = ?1 AND id >= ?2 AND name = 'join' AND steps.outcome = 'done'
           UNION ALL SELECT 1 FROM activity WHERE host_id = ?1 AND id > ?3 AND after = 'ready'""",
        (host.id, installation, line),
    )
    return found.fetchone() is not None


def _is_erased(db: Db, host: Host, installation: OperationId) -> bool:
    """Whether a wipe after an installation has erased its disks, or all internal ones."""
    selection = disk_selections.find(db, installation)
    system = [disk.serial for disk in selection.erased] if selection is not None else []
    rows = db.execute(
        "SELECT id FROM operations WHERE host_id = ? AND id > ? AND kind = ? AND outcome = 'done'",
        (host.id, installation, Kind.WIPE),
    )
    for wipe in filter(None, (wipes.find(db, row["id"]) for row in rows.fetchall())):
        kept = wipe.in_state(DiskState.KEPT)
        if any(disk.serial in system for disk in kept):
            continue
        erased = {disk.serial for disk in wipe.in_state(DiskState.ERASED)} - {""}
        if all(disk.usb for disk in kept) or (system and erased.issuperset(system)):
            return True
    return False


def note_root_hash(db: Db, password_hash: str) -> None:
    """Remember that provd has put this hash into an answer file."""
    db.execute("INSERT OR IGNORE INTO installed_root_hashes (digest) VALUES (?)", (_digest(password_hash),))


def has_installed_root_hash(db: Db, password_hash: str) -> bool:
    found = db.execute("SELECT 1 FROM installed_root_hashes WHERE digest = ?", (_digest(password_hash),))
    return found.fetchone() is not None


def _digest(password_hash: str) -> str:
    """Return what is stored of a hash. It lacks the salt, so nobody can try passwords against it."""
    return sha256(password_hash.encode()).hexdigest()
