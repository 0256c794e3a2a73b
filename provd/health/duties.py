"""Makes a concern of each overdue duty."""

from collections.abc import Collection, Iterator, Mapping

from provd.domain.activity import Event
from provd.domain.checks import blocked
from provd.domain.duties import Standing, Verdict
from provd.domain.hosts import Host
from provd.health.concerns import Action, Concern, Finding, Unseen


def of_duties(
    standings: Collection[Standing], hosts: Collection[Host], others: Collection[Finding]
) -> Iterator[Finding]:
    """Only a success ends such a concern. `others` may already name the cause."""
    known = {(one.name, one.subject) for one in others if isinstance(one, Concern)}
    by_name = {host.hostname: host for host in hosts}
    errors: set[tuple[str, str]] = set()
    behind = [one for one in standings if one.verdict is not Verdict.ON_TIME]
    for one in sorted(behind, key=lambda one: one.record.late_since or one.record.gap_since):
        duty, error = one.duty, (one.subject, one.record.error)
        is_covered = any(
            (name, subject) in known for name in duty.covered_by for subject in ("", one.subject)
        )
        # A node that refuses SSH fails several duties alike. Programs may wait for an event of its own.
        is_repeated = duty.of_nodes and error in errors and duty.event is Event.CONCERN_BEGAN
        if one.verdict is not Verdict.OVERDUE or is_covered or is_repeated:
            yield Unseen(name=duty.name, subject=one.subject)
            continue
        if one.record.error:
            errors.add(error)
        yield _concern(one, by_name)


def _concern(standing: Standing, hosts: Mapping[str, Host]) -> Concern:
    duty, subject = standing.duty, standing.subject
    host = hosts.get(subject) if duty.of_nodes else None
    page = f"/hosts/{host.id}" if host is not None else "/cluster"
    action = Action(
        label=duty.label,
        href=page + duty.href if duty.href.startswith("#") else duty.href,
        command=duty.command.format(subject=subject),
        advice=duty.advice.format(subject=subject),
    )
    return Concern(
        name=duty.name,
        subject=subject,
        message=standing.gap,
        action=action,
        host=host,
        is_urgent=duty.is_vital,
        check=blocked(duty.name, standing.gap, advice=action.in_words) if duty.is_vital else None,
        can_accept=duty.can_accept,
        event=duty.event,
    )
