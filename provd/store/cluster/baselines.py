"""What a node was when an operation or a rollout began."""

from provd.domain.cluster.baseline import Baseline
from provd.domain.hosts import Host, HostId, OperationId
from provd.store import hosts
from provd.store.cluster import nodes
from provd.store.database import Db
from provd.store.guests import known_guests
from provd.store.json_columns import from_plain_json, to_plain_json

_TURN = "host_id = ? AND renewal_id = (SELECT max(id) FROM renewals)"


def put(db: Db, operation_id: OperationId, host: Host) -> None:
    db.execute("INSERT INTO baselines VALUES (?, ?)", (operation_id, _present(db, host)))


def of(db: Db, operation_id: OperationId) -> Baseline:
    row = db.execute("SELECT baseline FROM baselines WHERE operation_id = ?", (operation_id,)).fetchone()
    return from_plain_json(row[0], Baseline) if row is not None else Baseline()


def put_for_rollout(db: Db, host: Host) -> None:
    db.execute(f"UPDATE renewal_hosts SET baseline = ? WHERE {_TURN}", (_present(db, host), host.id))


def of_rollout(db: Db, host_id: HostId) -> Baseline:
    """Empty once this provd has itself begun to join a new system of the host."""
    row = db.execute(
        f"""SELECT baseline FROM renewal_hosts AS turn WHERE {_TURN} AND NOT EXISTS (
                SELECT * FROM steps JOIN operations ON operations.id = operation_id
                 WHERE operations.host_id = turn.host_id AND name = 'join'
                   AND steps.started_at >= (SELECT started_at FROM renewals WHERE id = turn.renewal_id))""",
        (host_id,),
    ).fetchone()
    return from_plain_json(row[0], Baseline) if row is not None else Baseline()


def _present(db: Db, host: Host) -> str:
    """The checks have just read the cluster, so provd's memory of it is current."""
    member = next((one for one in nodes.everyone(db) if one.name.lower() == host.hostname), None)
    if member is None:
        return "{}"
    baseline = Baseline(
        certificate=member.fingerprint,
        host_keys=(*hosts.host_keys(db, host.id), *member.ssh_host_keys),
        guests=[one.vmid for one in known_guests.everyone(db) if one.node.lower() == host.hostname],
    )
    return to_plain_json(baseline)
