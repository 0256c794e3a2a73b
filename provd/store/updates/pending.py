"""The pending updates of nodes, and how far each update has come."""

import json
from datetime import timedelta

from attrs import evolve, frozen

from provd.domain.failures import NoAnswer
from provd.domain.hosts import HostId, OperationId
from provd.domain.updates.packages import Running, UpdateReport, Updates
from provd.store.database import Db, parse_timestamp, timestamp
from provd.store.json_columns import CONVERTER, from_json, to_json
from provd.store.rows import from_row

INSTALL_STEP = "install_updates"


@frozen(kw_only=True)
class UpdateProgress:
    """The options of an update or reboot operation, and how far it has come."""

    is_scheduled: bool = False
    may_restart: bool = False
    shut_down_guests: bool = False
    unpin_kernel: bool = False
    logged_lines: int = 0
    """How many lines of apt's output are in the operation's log."""
    before_apt: Running | None = None
    """What ran on the node before apt. None: provd has not started apt."""
    before_restart: Running | None = None
    """What ran on the node before the reboot. None: provd has not requested one."""
    next_kernel: str = ""
    """The kernel that the reboot is to start."""
    old_kernel: str = ""
    """The kernel to which the node returns if that fails. Empty: it tries no new kernel."""
    reset_helps: bool = False
    """Whether a reset starts the old kernel."""


def report_of(db: Db, host_id: HostId) -> UpdateReport | None:
    """Return the host's last report of pending updates. None if it has none, or was installed since."""
    row = db.execute(
        """SELECT * FROM pending_updates WHERE host_id = ?1 AND NOT EXISTS
                  (SELECT * FROM operations WHERE host_id = ?1 AND answered_at > asked_at)""",
        (host_id,),
    ).fetchone()
    if row is None:
        return None
    document = json.loads(row["report"])
    seconds = row["hindered_seconds"]
    if not isinstance(document, str):
        document["previous_kernel"] = row["previous_kernel"]
    return UpdateReport(
        at=parse_timestamp(row["asked_at"]),
        updates=NoAnswer(document) if isinstance(document, str) else CONVERTER.structure(document, Updates),
        hindered_for=timedelta(seconds=seconds) if seconds is not None else None,
    )


def forget_report(db: Db, host_id: HostId) -> None:
    """Delete the report of a host that has a new system."""
    db.execute("DELETE FROM pending_updates WHERE host_id = ?", (host_id,))


def request_restart(db: Db, host_id: HostId) -> None:
    """Add to the host's last report that it needs a reboot."""
    if (report := report_of(db, host_id)) is not None and isinstance(report.updates, Updates):
        put_report(db, host_id, evolve(report, updates=evolve(report.updates, restart_requested=True)))


def put_report(db: Db, host_id: HostId, report: UpdateReport) -> None:
    """Store the host's report of pending updates, and remember its previous kernel if that has changed.

    Does nothing if the host was removed meanwhile.
    """
    document = (
        report.updates.reason
        if isinstance(report.updates, NoAnswer)
        else CONVERTER.unstructure(report.updates)
    )
    hindered = report.blocked_duration_after(report_of(db, host_id))
    db.execute(
        """INSERT INTO pending_updates (host_id, asked_at, report, hindered_seconds)
           SELECT id, ?, ?, ? FROM hosts WHERE id = ?
               ON CONFLICT (host_id) DO UPDATE SET asked_at = excluded.asked_at, report = excluded.report,
                  hindered_seconds = excluded.hindered_seconds""",
        (
            timestamp(report.at),
            json.dumps(document),
            hindered.total_seconds() if hindered is not None else None,
            host_id,
        ),
    )
    if isinstance(report.updates, Updates):
        db.execute(
            """UPDATE pending_updates SET previous_kernel = kernel, kernel = :kernel
                WHERE host_id = :host AND kernel != :kernel""",
            {"kernel": report.updates.kernel, "host": host_id},
        )


def outdated(db: Db) -> frozenset[str]:
    """Return the names of the hosts that had pending updates when they were asked last."""
    rows = db.execute(
        """SELECT hostname FROM pending_updates JOIN hosts ON id = host_id
            WHERE json_array_length(report, '$.packages')"""
    )
    return frozenset(row["hostname"] for row in rows)


def failed_kernels(db: Db) -> dict[str, str]:
    """Return each kernel with a node on which its last trial failed, and that does not run it by now."""
    rows = db.execute(
        """SELECT next_kernel, hostname, steps.outcome = 'failed'
                  AND json_extract(report, '$.kernel') IS NOT next_kernel AS has_failed
             FROM updates CROSS JOIN steps USING (operation_id) CROSS JOIN operations ON id = operation_id
                  LEFT JOIN pending_updates USING (host_id)
            WHERE old_kernel != '' AND before_restart IS NOT NULL
              AND (name, steps.outcome) IN
                  (VALUES ('wait_for_boot', 'failed'), ('check_kernel', 'failed'), ('check_kernel', 'done'))
            ORDER BY operation_id"""
    )
    last = {(row["next_kernel"], row["hostname"]): row["has_failed"] for row in rows}
    return {kernel: node for (kernel, node), has_failed in last.items() if has_failed}


def begin(
    db: Db,
    operation_id: OperationId,
    *,
    may_restart: bool,
    shut_down_guests: bool = False,
    is_scheduled: bool = False,
    unpin_kernel: bool = False,
) -> None:
    """Store the options with which an update or reboot operation starts."""
    db.execute(
        "INSERT INTO updates (operation_id, may_restart, shut_down_guests, is_scheduled, unpin_kernel)"
        " VALUES (?, ?, ?, ?, ?)",
        (operation_id, may_restart, shut_down_guests, is_scheduled, unpin_kernel),
    )


def progress(db: Db, operation_id: OperationId) -> UpdateProgress:
    """Return the options and progress of an operation, or the defaults if none are stored."""
    row = db.execute("SELECT * FROM updates WHERE operation_id = ?", (operation_id,)).fetchone()
    if row is None:
        return UpdateProgress()
    return from_row(
        row,
        UpdateProgress,
        before_apt=_running(row["before_apt"]),
        before_restart=_running(row["before_restart"]),
    )


def _running(text: str | None) -> Running | None:
    return from_json(text, Running) if text else None


def set_logged(db: Db, operation_id: OperationId, lines: int) -> None:
    """Record how many lines of apt's output are in the operation's log."""
    db.execute("INSERT OR IGNORE INTO updates (operation_id, may_restart) VALUES (?, 0)", (operation_id,))
    db.execute("UPDATE updates SET logged_lines = ? WHERE operation_id = ?", (lines, operation_id))


def set_before_restart(db: Db, operation_id: OperationId, running: Running) -> None:
    """Record what runs on the node before its reboot.

    The first record stays, so that a node never reboots twice.
    """
    db.execute(
        "UPDATE updates SET before_restart = coalesce(before_restart, ?) WHERE operation_id = ?",
        (to_json(running), operation_id),
    )


def set_boot_before_restart(db: Db, operation_id: OperationId, boot_id: str) -> None:
    """Record another boot as the one that the reboot must end. What has to work afterwards stays the same."""
    db.execute(
        "UPDATE updates SET before_restart = json_set(before_restart, '$.boot_id', ?) WHERE operation_id = ?",
        (boot_id, operation_id),
    )


def withdraw_restart(db: Db, operation_id: OperationId) -> None:
    """Forget that the operation has requested a reboot."""
    db.execute("UPDATE updates SET before_restart = NULL WHERE operation_id = ?", (operation_id,))


def set_before_apt(db: Db, operation_id: OperationId, running: Running) -> None:
    """Record what runs on the node before apt starts."""
    text = to_json(running)
    db.execute("UPDATE updates SET before_apt = ? WHERE operation_id = ?", (text, operation_id))


def set_next_kernel(db: Db, operation_id: OperationId, kernel: str) -> None:
    db.execute("UPDATE updates SET next_kernel = ? WHERE operation_id = ?", (kernel, operation_id))


def set_trial(db: Db, operation_id: OperationId, old_kernel: str, *, reset_helps: bool) -> None:
    """Record the kernel to fall back to if the new one fails, and whether a reset starts it."""
    db.execute(
        "UPDATE updates SET old_kernel = ?, reset_helps = ? WHERE operation_id = ?",
        (old_kernel, reset_helps, operation_id),
    )
