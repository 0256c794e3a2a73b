"""What provd knows about the systems that it has installed."""

from hashlib import sha256

from provd.domain.hosts import Host
from provd.domain.lifecycle import State
from provd.store import operations
from provd.store.database import Db


def may_have_been_used(db: Db, host: Host) -> bool | None:
    """Whether the host's present system was ever ready or in a cluster, so that it may hold data.

    False: an installation has not finished. None: provd knows no system of the host.
    """
    last = db.execute(
        """SELECT after, operation_id FROM activity
            WHERE host_id = ? AND before IS NOT after
              AND (after IN ('installing', 'registered', 'ready')
                   OR (after = 'first_boot' AND before IN ('registered', 'ready')))
            ORDER BY id DESC LIMIT 1""",
        (host.id,),
    ).fetchone()
    if host.state is State.REGISTERED or (last is not None and last["after"] == State.REGISTERED):
        return None
    if host.state is State.READY or (last is not None and last["after"] == State.READY):
        return True
    if last is None:  # The log is pruned, or no installation has begun.
        return None if operations.has_only_failed_installations(db, host.id) else True
    joined = db.execute(
        """SELECT 1 FROM steps JOIN operations ON id = operation_id
            WHERE host_id = ? AND id >= ? AND name = 'join' AND steps.outcome = 'done'""",
        (host.id, last["operation_id"] or 0),
    )
    return joined.fetchone() is not None


def note_root_hash(db: Db, password_hash: str) -> None:
    """Remember that provd has put this hash into an answer file."""
    db.execute("INSERT OR IGNORE INTO installed_root_hashes (digest) VALUES (?)", (_digest(password_hash),))


def has_installed_root_hash(db: Db, password_hash: str) -> bool:
    found = db.execute("SELECT 1 FROM installed_root_hashes WHERE digest = ?", (_digest(password_hash),))
    return found.fetchone() is not None


def _digest(password_hash: str) -> str:
    """Return what is stored of a hash. It lacks the salt, so nobody can try passwords against it."""
    return sha256(password_hash.encode()).hexdigest()
