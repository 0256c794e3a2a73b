"""What provd knows about the systems that it has installed."""

from datetime import datetime, timedelta
from hashlib import sha256

from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.store import operations
from provd.store.database import Db, timestamp

UNUSED_FOR = timedelta(days=1)
"""How long a system that was installed, but not set up, counts as unused."""


def may_have_been_used(db: Db, host: Host, at: datetime) -> bool | None:
    """Whether the host's present system may hold data at the time `at`.

    False: its installation has not finished, and nobody had time to use it. None: provd knows no system.
    """
    if host.state is State.READY:
        return True
    last = db.execute(
        """SELECT id, after, operation_id FROM activity
            WHERE host_id = ? AND before IS NOT after
              AND (after IN ('installing', 'ready')
                   OR (after = 'first_boot' AND before IN ('registered', 'ready')))
            ORDER BY id DESC LIMIT 1""",
        (host.id,),
    ).fetchone()
    if last is None:  # No installation has begun, or the log is pruned.
        is_new = host.state is State.REGISTERED or operations.has_only_failed_installations(db, host.id)
        is_used = not is_new or _was_node(db, host)
    else:
        is_used = last["after"] == State.READY or _has_run(
            db, host, last["id"], last["operation_id"] or 0, at
        )
    if _is_erased(db, host, last["id"] if last is not None else 0) or (last is None and not is_used):
        return None
    return is_used


def _was_node(db: Db, host: Host) -> bool:
    """Whether provd has read or watched the host as a node, which the cluster may have removed since."""
    found = db.execute(
        """SELECT 1 FROM snapshots WHERE host_id = ?1
           UNION ALL SELECT 1 FROM activity WHERE host_id = ?1 AND event LIKE 'node.%'""",
        (host.id,),
    )
    return host.layout is not None or found.fetchone() is not None


def _has_run(db: Db, host: Host, line: int, operation_id: int, at: datetime) -> bool:
    """Whether the system whose installation began at that line of the log has joined, or has run for long."""
    found = db.execute(
        """SELECT 1 FROM steps JOIN operations ON id = operation_id
            WHERE host_id = ?1 AND id >= ?2 AND name = 'join' AND steps.outcome = 'done'
           UNION ALL
           SELECT 1 FROM activity
            WHERE host_id = ?1 AND id >= ?3 AND after IN ('installed', 'first_boot') AND at < ?4""",
        (host.id, operation_id, line, timestamp(at - UNUSED_FOR)),
    )
    return found.fetchone() is not None


def _is_erased(db: Db, host: Host, line: int) -> bool:
    """Whether an erasure of the host's disks has succeeded after that line of the log."""
    found = db.execute(
        """SELECT 1 FROM operations JOIN activity ON operation_id = operations.id
            WHERE operations.host_id = ? AND activity.id > ? AND kind = ? AND outcome = 'done'""",
        (host.id, line, Kind.WIPE),
    )
    return found.fetchone() is not None


def note_root_hash(db: Db, password_hash: str) -> None:
    """Remember that provd has put this hash into an answer file."""
    db.execute("INSERT OR IGNORE INTO installed_root_hashes (digest) VALUES (?)", (_digest(password_hash),))


def has_installed_root_hash(db: Db, password_hash: str) -> bool:
    found = db.execute("SELECT 1 FROM installed_root_hashes WHERE digest = ?", (_digest(password_hash),))
    return found.fetchone() is not None


def _digest(password_hash: str) -> str:
    """Return what is stored of a hash. It lacks the salt, so nobody can try passwords against it."""
    return sha256(password_hash.encode()).hexdigest()
