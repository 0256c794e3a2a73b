"""Rollouts in the cluster: their hosts in order, each with its last operation since the rollout started."""

import json
from collections.abc import Sequence
from datetime import datetime
from itertools import takewhile

from provd.domain.cluster.untested import Untested
from provd.domain.errors import Conflict
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind
from provd.domain.provisioning.restore import Restore
from provd.domain.updates.rollout import ROLLOUT_KINDS, Pause, Rollout, RolloutNode, Window
from provd.store import hosts, operations, steps, unfinished_steps
from provd.store.cluster import baselines
from provd.store.database import Db, timestamp
from provd.store.json_columns import set_from_json, set_to_json
from provd.store.rows import from_row
from provd.store.updates import pending
from provd.system.time_zone import zone_named


def start(
    db: Db,
    host_ids: Sequence[HostId],
    *,
    started_by: str,
    restart_guests: bool,
    window: Window | None,
    at: datetime,
    timezone: str | None = None,
    kind: Kind = Kind.REBUILD,
    restore: Restore | None = None,
    accept_untested: Sequence[Untested] = (),
    keep_root_password: bool | None = None,
    restart_hosts: bool = True,
    shut_down_guests: bool = False,
    closes_at: datetime | None = None,
    troubles: frozenset[str] = frozenset(),
    offline: Sequence[str] = (),
) -> None:
    """Store a new rollout for these hosts, in this order, with a baseline of each.

    Raises `Conflict` if one is active. `offline` names the nodes that are left out because they are offline.
    """
    require_none(db)
    nodes = {hosts.get(db, host_id).hostname: "" for host_id in host_ids} | dict.fromkeys(offline, "offline")
    cursor = db.execute(
        "INSERT INTO renewals"
        " (started_by, started_at, restart_guests, window, timezone, kind, restore, accept_untested,"
        " keep_root_password, restart_hosts, shut_down_guests, closes_at, accepted_troubles, nodes,"
        " after_operation)"
        " SELECT ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, coalesce(max(id), 0) FROM operations",
        (
            started_by,
            timestamp(at),
            restart_guests,
            str(window or ""),
            timezone,
            kind,
            restore,
            " ".join(accept_untested),
            keep_root_password,
            restart_hosts,
            shut_down_guests,
            timestamp(closes_at) if closes_at is not None else None,
            set_to_json(troubles),
            json.dumps(nodes),
        ),
    )
    db.executemany(
        "INSERT INTO renewal_hosts (renewal_id, position, host_id, since_operation)"
        " SELECT ?, ?, ?, coalesce(max(id), 0) FROM operations",
        [(cursor.lastrowid, position, host_id) for position, host_id in enumerate(host_ids)],
    )
    for host_id in host_ids:
        baselines.put_for_rollout(db, hosts.get(db, host_id))


def require_none(db: Db) -> None:
    """Raise `Conflict` if a rollout is active."""
    if (former := latest(db)) is not None and former.active:
        raise Conflict(f"the cluster is being {ROLLOUT_KINDS[former.kind]} already")


def latest(db: Db) -> Rollout | None:
    """Return the newest rollout, active or not, or None."""
    row = db.execute("SELECT * FROM renewals ORDER BY id DESC LIMIT 1").fetchone()
    if row is None:
        return None
    return from_row(
        row,
        Rollout,
        window=Window.parse(row["window"]) if row["window"] else None,
        zone=zone_named(row["timezone"]),
        accept_untested=tuple(map(Untested, row["accept_untested"].split())),
        accepted_troubles=set_from_json(row["accepted_troubles"]) or frozenset(),
        nodes=tuple(_rollout_nodes(db, row["id"], Kind(row["kind"]))),
    )


def _rollout_nodes(db: Db, rollout_id: int, kind: Kind) -> list[RolloutNode]:
    """Return the hosts of a rollout in order, each with its last attempt and that attempt's failed steps."""
    rows = db.execute(
        """WITH attempts AS (
               SELECT id, host_id FROM operations
                WHERE kind IN (:kind, :retry)
                  AND started_at >= (SELECT started_at FROM renewals WHERE id = :renewal))
           SELECT host_id, accepted_operation,
                  (SELECT max(id) FROM operations WHERE host_id = one.host_id AND id > since_operation
                      AND kind IN (:kind, :retry)) AS operation_id,
                  (since_operation, host_id) IN attempts AS is_retry
             FROM renewal_hosts AS one WHERE renewal_id = :renewal ORDER BY position""",
        {"kind": kind, "retry": Kind.REJOIN if kind is Kind.REBUILD else kind, "renewal": rollout_id},
    ).fetchall()
    return [
        RolloutNode(
            host_id=HostId(row["host_id"]),
            hostname=hosts.get(db, HostId(row["host_id"])).hostname,
            operation=operations.get(db, row["operation_id"]) if row["operation_id"] else None,
            is_retry=bool(row["is_retry"]),
            failed_steps=()
            if row["operation_id"] in (None, row["accepted_operation"])
            else _failed_steps(db, row["host_id"], row["operation_id"]),
        )
        for row in rows
    ]


def _failed_steps(db: Db, host_id: HostId, operation_id: OperationId) -> tuple[str, ...]:
    """Return the titles of the operation's steps that did not succeed and are still unfinished.

    Those that were repaired or dismissed since are left out.
    """
    unfinished = unfinished_steps.steps(db, host_id)
    return tuple(row.title for row in steps.not_done(db, operation_id) if row.name in unfinished)


def unverified(db: Db, host_id: HostId) -> list[pending.UpdateProgress]:
    """Return the progress of the active rollout's last attempts cancelled before verifying the host."""
    rows = db.execute(
        """SELECT id, outcome = 'cancelled' AND NOT EXISTS (
                      SELECT * FROM steps WHERE operation_id = id
                         AND name = 'verify_member' AND steps.outcome = 'done') AS is_open
             FROM operations
            WHERE host_id = ? AND outcome IS NOT NULL AND kind IN (
                      SELECT kind FROM renewals
                       WHERE renewals.ended_at IS NULL AND renewals.started_at <= operations.started_at)
            ORDER BY id DESC""",
        (host_id,),
    ).fetchall()
    return [pending.progress(db, row["id"]) for row in takewhile(lambda row: row["is_open"], rows)]


def pause(db: Db, why: Pause | str) -> None:
    """Pause the active rollout for this reason. An empty reason ends the pause."""
    why = Pause(why) if isinstance(why, str) else why
    db.execute(
        "UPDATE renewals SET paused = ?, paused_for_operation = ?, paused_for_troubles = ?"
        " WHERE ended_at IS NULL",
        (why.reason, why.operation_id, set_to_json(why.troubles)),
    )


def resume(db: Db) -> None:
    """End the pause of the rollout. Failed and cancelled attempts stop counting, so their hosts wait again.

    Failed steps and troubles are accepted only if this pause has named them to the operator.
    """
    rollout = latest(db)
    if rollout is None:
        return
    row = db.execute("SELECT * FROM renewals ORDER BY id DESC LIMIT 1").fetchone()
    accepted = rollout.accepted_troubles.union(set_from_json(row["paused_for_troubles"]) or ())
    db.execute("UPDATE renewals SET accepted_troubles = ? WHERE id = ?", (set_to_json(accepted), row["id"]))
    for node in rollout.nodes:
        if node.operation is not None and node.operation.id == row["paused_for_operation"]:
            db.execute(
                "UPDATE renewal_hosts SET accepted_operation = ? WHERE host_id = ?",
                (node.operation.id, node.host_id),
            )
        if node.operation is not None and not node.done and not node.running:
            db.execute(
                "UPDATE renewal_hosts SET since_operation = ? WHERE host_id = ? AND renewal_id ="
                " (SELECT max(id) FROM renewals)",
                (node.operation.id, node.host_id),
            )
    pause(db, "")


def leave_out(db: Db, host_id: HostId) -> None:
    """Remove a host from the active rollout, and mark it as left out for the history."""
    db.execute(
        "UPDATE renewals SET nodes = json_patch(nodes, json_object(?, 'left out')) WHERE ended_at IS NULL",
        (hosts.get(db, host_id).hostname,),
    )
    db.execute(
        "DELETE FROM renewal_hosts WHERE host_id = ? AND renewal_id = (SELECT max(id) FROM renewals)",
        (host_id,),
    )


def end(db: Db, at: datetime) -> None:
    """End the active rollout, if there is one."""
    db.execute(
        "UPDATE renewals SET ended_at = ?, paused = '',"
        " last_operation = (SELECT coalesce(max(id), 0) FROM operations) WHERE ended_at IS NULL",
        (timestamp(at),),
    )
