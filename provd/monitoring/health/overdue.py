"""Raises alerts for overdue background jobs, and for operations and maintenances that last too long."""

from collections.abc import Collection, Iterator, Mapping
from datetime import datetime, timedelta

from attrs import evolve

from provd.domain.activity import Event
from provd.domain.background_jobs import BackgroundJob, JobStatus, JobVerdict
from provd.domain.checks import Check, blocked
from provd.domain.health import Status
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.monitoring.health.alerts import CHECK_CLUSTER, Action, Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport
from provd.system.installation import log_command

COMMON_CAUSES = ("threads", "database")
"""The alerts whose cause stops nearly all other background jobs."""
LONGEST_OPERATION = timedelta(days=2)
LONG_COVERED = timedelta(days=1)
"""If a job has been late for so long without a notification, another alert has named the cause."""


def of_background_jobs(
    statuses: Collection[JobStatus], hosts: Collection[Host], others: Collection[Finding]
) -> Iterator[Finding]:
    """Yield an alert per overdue background job, unless one of the `others` or another job names the cause.

    Other jobs that are not on time yield `Unseen`, because only a success ends such an alert.
    """
    known = {key for finding in others if isinstance(finding, Alert) for key in _explained_by(finding)}
    known |= {
        (status.job.name, status.subject) for status in statuses if status.verdict is JobVerdict.OVERDUE
    }
    by_name = {host.hostname: host for host in hosts}
    errors: set[tuple[str, str]] = set()
    behind = [status for status in statuses if status.verdict is not JobVerdict.ON_TIME]
    for status in sorted(behind, key=lambda status: status.record.late_since or status.record.gap_since):
        job = status.job
        error = (status.subject, status.record.error)
        causes = job.covered_by if job.is_vital else (*job.covered_by, *COMMON_CAUSES)
        is_covered = any(
            (name.format(subject=status.subject), subject) in known
            for name in causes
            for subject in ("", status.subject)
        )
        # A node that refuses SSH fails several jobs alike. Programs may wait for an event of its own.
        is_repeated = job.of_nodes and error in errors and job.event is Event.ALERT_BEGAN
        if status.verdict is not JobVerdict.OVERDUE or is_covered or is_repeated:
            yield Unseen(name=job.name, subject=status.subject)
            continue
        if status.record.error:
            errors.add(error)
        yield _alert(status, by_name)


def of_operations(active: Collection[Operation], nodes: Collection[str], at: datetime) -> Iterator[Finding]:
    """Yield an alert per operation on `nodes` that has run for `LONGEST_OPERATION`, or `Unseen` if paused.

    An operation defers the background jobs of its node, so it must not last for ever in silence.
    """
    for operation in active:
        if operation.paused:
            yield Unseen(name="stalled", subject=operation.hostname)
        elif operation.hostname in nodes and at - operation.started_at >= LONGEST_OPERATION:
            # Without a host, because alerts of a busy host are not notified.
            yield Alert(
                name="stalled",
                subject=operation.hostname,
                message=f"Operation {operation.id} has been running since {operation.started_at:%Y-%m-%d}. "
                f"provd neither saves nor checks {operation.hostname} meanwhile.",
                action=Action(
                    label="Open the operation",
                    href=f"/ops/{operation.id}",
                    command=f"provd operation show {operation.id}",
                    advice="Give it what it waits for, or cancel it.",
                ),
                grace=timedelta(hours=1),
            )


def of_maintenance(reports: Collection[NodeReport], at: datetime) -> Iterator[Alert]:
    """Yield an alert for each node in maintenance that has not been online for `LONGEST_OPERATION`.

    Nothing else reports a node that dies in a maintenance, or that the owner forgets there.
    """
    for node in reports:
        since = node.reading.away_since
        if node.health.status is Status.MAINTENANCE and since is not None and at - since >= LONGEST_OPERATION:
            yield Alert(
                name="long_maintenance",
                subject=node.name,
                message=f"{node.name} is in maintenance, and has not been online since {since:%Y-%m-%d}. "
                "provd neither saves nor checks it meanwhile.",
                action=evolve(CHECK_CLUSTER, advice="Start it, or accept this if it is a spare."),
                host=node.host,
                can_accept=True,
                grace=timedelta(hours=1),
            )


def _explained_by(alert: Alert) -> list[tuple[str, str]]:
    """Return the causes that this alert explains, as pairs of an entry of a job's `covered_by` and a subject.

    An alert about several nodes has them as facts.
    """
    if alert.name in COMMON_CAUSES and alert.check is not None and not alert.check.blocks:
        return []  # A database that was deleted and written again stops nothing.
    ids = [alert.id, *(f"{alert.name}:{fact}" for fact in alert.facts)]
    return [
        *((key, "") for key in ids),
        *((alert.name, subject) for subject in (alert.subject, *alert.facts)),
    ]


def vital_check(standing: JobStatus) -> Check:
    """Return the blocked check for a vital background job that is overdue."""
    return blocked(standing.job.name, standing.gap, advice=_advice(standing.job))


def _alert(status: JobStatus, hosts: Mapping[str, Host]) -> Alert:
    """Return the alert for an overdue background job.

    If it has long been late, the grace period lasts until after its next attempt.
    """
    job = status.job
    subject = status.subject
    host = hosts.get(subject) if job.of_nodes else None
    page = f"/hosts/{host.id}" if host is not None else "/cluster"
    action = Action(
        label=job.label,
        href=page + job.href if job.href.startswith("#") else job.href,
        command=job.command.format(subject=subject),
        advice=_advice(job, subject),
    )
    alert = Alert(
        name=job.name,
        subject=subject,
        message=status.gap,
        action=action,
        host=host,
        is_urgent=job.is_vital,
        check=vital_check(status) if job.is_vital else None,
        can_accept=job.can_accept,
        event=job.event,
    )
    late_since = status.record.late_since
    tried_at = status.record.tried_at
    if late_since is not None and tried_at is not None and tried_at - late_since >= LONG_COVERED:
        # The alert that covered it has ended, or a short outage hides it. The next attempt decides.
        return evolve(alert, grace=alert.grace + job.retry + job.deadline)
    return alert


def _advice(job: BackgroundJob, subject: str = "") -> str:
    """Return the job's advice with the subject and the command for the log filled in."""
    return job.advice.format(subject=subject, log=log_command())
