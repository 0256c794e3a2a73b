"""The certificate, SSH host keys and guests that a node had when an operation or a rollout began."""

from provd.domain.cluster.baseline import Baseline
from provd.domain.hosts import Host, HostId, OperationId
from provd.store import hosts
from provd.store.cluster import nodes
from provd.store.database import Db
from provd.store.guests import known_guests
from provd.store.json_columns import from_json, to_json

_IN_LATEST_ROLLOUT = "host_id = ? AND renewal_id = (SELECT max(id) FROM renewals)"


def put(db: Db, operation_id: OperationId, host: Host) -> None:
    """Store the present certificate, SSH host keys and guests of the host's node for an operation."""
    db.execute("INSERT INTO baselines VALUES (?, ?)", (operation_id, _current_baseline_json(db, host)))


def of(db: Db, operation_id: OperationId) -> Baseline:
    """Return what the node was when the operation began. The baseline is empty if none is stored."""
    row = db.execute("SELECT baseline FROM baselines WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_json(row[0], Baseline) if row is not None else Baseline()


def put_for_rollout(db: Db, host: Host) -> None:
    """Store the present certificate, SSH host keys and guests of the host's node for the latest rollout."""
    db.execute(
        f"UPDATE renewal_hosts SET baseline = ? WHERE {_IN_LATEST_ROLLOUT}",
        (_current_baseline_json(db, host), host.id),
    )


def of_rollout(db: Db, host_id: HostId) -> Baseline:
    """Return what the node was when the latest rollout began.

    The baseline is empty once this provd has itself begun to join a new system of the host.
    """
    row = db.execute(
        f"""SELECT baseline FROM renewal_hosts AS turn WHERE {_IN_LATEST_ROLLOUT} AND NOT EXISTS (
                SELECT * FROM steps JOIN operations ON operations.id = operation_id
                 WHERE operations.host_id = turn.host_id AND name = 'join'
                   AND steps.started_at >= (SELECT started_at FROM renewals WHERE id = turn.renewal_id))""",
        (host_id,),
    ).fetchone()
    return from_json(row[0], Baseline) if row is not None else Baseline()


def _current_baseline_json(db: Db, host: Host) -> str:
    """Return the JSON of the node's baseline from the database, or `{}` if the host is no known node.

    The checks have just read the cluster, so the stored data is current.
    """
    node = next((known for known in nodes.everyone(db) if known.name.lower() == host.hostname), None)
    if node is None:
        return "{}"
    baseline = Baseline(
        certificate=node.fingerprint,
        host_keys=(*hosts.host_keys(db, host.id), *node.ssh_host_keys),
        guests=[guest.vmid for guest in known_guests.everyone(db) if guest.node.lower() == host.hostname],
    )
    return to_json(baseline)
