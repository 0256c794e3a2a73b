"""Makes a concern of each overdue duty."""

from collections.abc import Collection, Iterator, Mapping
from datetime import datetime, timedelta

from attrs import evolve

from provd.domain.activity import Event
from provd.domain.background_jobs import BackgroundJob, JobStatus, Verdict
from provd.domain.checks import Check, blocked
from provd.domain.health import Status
from provd.domain.hosts import Host
from provd.domain.operations import Operation
from provd.monitoring.health.alerts import CHECK_CLUSTER, Action, Alert, Finding, Unseen
from provd.monitoring.health.nodes import NodeReport
from provd.system.installation import log_command

COMMON_CAUSES = ("threads", "database")
"""These concerns stop nearly all other duties."""
LONGEST_OPERATION = timedelta(days=2)
LONG_COVERED = timedelta(days=1)
"""If work has been late for so long without an alarm, another concern has named the cause."""


def of_background_jobs(
    standings: Collection[JobStatus], hosts: Collection[Host], others: Collection[Finding]
) -> Iterator[Finding]:
    """Only a success ends such a concern. `others` may already name the cause."""
    known = {key for one in others if isinstance(one, Alert) for key in _explained_by(one)}
    known |= {(one.job.name, one.subject) for one in standings if one.verdict is Verdict.OVERDUE}
    by_name = {host.hostname: host for host in hosts}
    errors: set[tuple[str, str]] = set()
    behind = [one for one in standings if one.verdict is not Verdict.ON_TIME]
    for one in sorted(behind, key=lambda one: one.record.late_since or one.record.gap_since):
        job, error = one.job, (one.subject, one.record.error)
        causes = job.covered_by if job.is_vital else (*job.covered_by, *COMMON_CAUSES)
        is_covered = any(
            (name.format(subject=one.subject), subject) in known
            for name in causes
            for subject in ("", one.subject)
        )
        # A node that refuses SSH fails several duties alike. Programs may wait for an event of its own.
        is_repeated = job.of_nodes and error in errors and job.event is Event.CONCERN_BEGAN
        if one.verdict is not Verdict.OVERDUE or is_covered or is_repeated:
            yield Unseen(name=job.name, subject=one.subject)
            continue
        if one.record.error:
            errors.add(error)
        yield _alert(one, by_name)


def of_operations(active: Collection[Operation], nodes: Collection[str], at: datetime) -> Iterator[Finding]:
    """An operation excuses the duties of its node, so it must not last for ever in silence."""
    for one in active:
        if one.paused:
            yield Unseen(name="stalled", subject=one.hostname)
        elif one.hostname in nodes and at - one.started_at >= LONGEST_OPERATION:
            # Without a host, because concerns of a busy host are not notified.
            yield Alert(
                name="stalled",
                subject=one.hostname,
                message=f"Operation {one.id} has been running since {one.started_at:%Y-%m-%d}. "
                f"provd neither saves nor checks {one.hostname} meanwhile.",
                action=Action(
                    label="Open the operation",
                    href=f"/ops/{one.id}",
                    command=f"provd operation show {one.id}",
                    advice="Give it what it waits for, or cancel it.",
                ),
                grace=timedelta(hours=1),
            )


def of_maintenance(reports: Collection[NodeReport], at: datetime) -> Iterator[Alert]:
    """Nothing else reports a node that dies in a maintenance, or that the owner forgets there."""
    for one in reports:
        since = one.reading.away_since
        if one.health.status is Status.MAINTENANCE and since is not None and at - since >= LONGEST_OPERATION:
            yield Alert(
                name="long_maintenance",
                subject=one.name,
                message=f"{one.name} is in maintenance, and has not been online since {since:%Y-%m-%d}. "
                "provd neither saves nor checks it meanwhile.",
                action=evolve(CHECK_CLUSTER, advice="Start it, or accept this if it is a spare."),
                host=one.host,
                can_accept=True,
                grace=timedelta(hours=1),
            )


def _explained_by(concern: Alert) -> list[tuple[str, str]]:
    """Pairs of an entry of `covered_by` and a subject. A concern about several nodes has them as facts."""
    if concern.name in COMMON_CAUSES and concern.check is not None and not concern.check.blocks:
        return []  # A database that was deleted and written again stops nothing.
    ids = [concern.id, *(f"{concern.name}:{one}" for one in concern.facts)]
    return [*((one, "") for one in ids), *((concern.name, one) for one in (concern.subject, *concern.facts))]


def vital_check(standing: JobStatus) -> Check:
    return blocked(standing.job.name, standing.gap, advice=_advice(standing.job))


def _alert(standing: JobStatus, hosts: Mapping[str, Host]) -> Alert:
    job, subject = standing.job, standing.subject
    host = hosts.get(subject) if job.of_nodes else None
    page = f"/hosts/{host.id}" if host is not None else "/cluster"
    action = Action(
        label=job.label,
        href=page + job.href if job.href.startswith("#") else job.href,
        command=job.command.format(subject=subject),
        advice=_advice(job, subject),
    )
    concern = Alert(
        name=job.name,
        subject=subject,
        message=standing.gap,
        action=action,
        host=host,
        is_urgent=job.is_vital,
        check=vital_check(standing) if job.is_vital else None,
        can_accept=job.can_accept,
        event=job.event,
    )
    late_since, tried_at = standing.record.late_since, standing.record.tried_at
    if late_since is not None and tried_at is not None and tried_at - late_since >= LONG_COVERED:
        # That concern has ended, or a short outage hides it. The next attempt decides.
        return evolve(concern, grace=concern.grace + job.retry + job.deadline)
    return concern


def _advice(job: BackgroundJob, subject: str = "") -> str:
    return job.advice.format(subject=subject, log=log_command())
