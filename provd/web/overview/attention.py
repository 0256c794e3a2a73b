"""What needs the owner, worst first, each with one button."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime

from attrs import frozen

from provd.domain.checks import Result
from provd.domain.health import Contact
from provd.domain.recovery.forecast.gaps import Gap
from provd.domain.recovery.forecast.result import Severity
from provd.domain.text.wording import counted, listed
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert
from provd.monitoring.health.nodes import NodeReport
from provd.web.admin import readiness
from provd.web.admin.first_steps import guided_checks
from provd.web.daemon_parts import Parts
from provd.web.overview.guests import GuestState, NodeGuests

MOST_GAPS = 3
"""The page Recovery has all."""

_HAVE_CARDS = ("paused", "machine")
_INSTEAD_OF_DIALOG = {
    "rescue": "Rescue its guests",
    "replace": "Bring the node back",
    "outage": "See what is left",
}
"""The page of a dead node says what to try first, and what each step loses."""


@frozen(kw_only=True)
class Row:
    name: str
    subject: str = ""
    message: str
    advice: str = ""
    label: str
    href: str
    since: datetime | None = None
    is_urgent: bool = False
    accept_id: str = ""
    """Empty: it cannot be accepted."""


def rows_of(
    concerns: Sequence[Alert],
    gaps: Sequence[Gap],
    nodes: Mapping[str, NodeReport],
    guests: Mapping[str, NodeGuests],
    trouble: str,
    faults: Iterable[Row],
) -> list[Row]:
    """`trouble` is the worst result of the last check of the cluster."""
    open_gaps = (one for one in gaps if one.severity is not Severity.NOTE and one.name != "unchecked")
    worst = list(enumerate(open_gaps))[:MOST_GAPS]
    # Gaps can last for years. Only one comes first, so that they do not fold a new fault away.
    first = [(place, one) for place, one in worst[:1] if one.severity is Severity.LOSS]
    found = [_of_gap(*one) for one in first]
    if trouble and not any(map(_is_about_contact, concerns)):
        label, href = CHECK_CLUSTER.label, CHECK_CLUSTER.href
        found.append(Row(name="cluster", message=trouble, label=label, href=href, is_urgent=True))
    found += [_of_alert(one) for one in concerns if one.name not in _HAVE_CARDS]
    found += _of_online_nodes(nodes, guests)
    found += [*faults, *(_of_gap(*one) for one in worst[len(first) :])]
    return sorted(
        found, key=lambda one: (not one.is_urgent, one.name not in ("offline", "quorum", "unknown"))
    )


def _is_about_contact(concern: Alert) -> bool:
    report = concern.report
    return concern.name == "quorum" or (report is not None and report.reading.contact is not Contact.ONLINE)


def own_faults(parts: Parts) -> Iterator[Row]:
    """Those of provd that are no concerns. What was never set up is left to the page Add a machine."""
    looks = (
        readiness.notifications,
        readiness.background_tasks,
        readiness.inventory,
        readiness.stored_settings,
        readiness.network,
        readiness.public_url,
        readiness.loaders,
        readiness.image,
        readiness.example_values,
    )
    faults = [(look, it) for look in looks if (it := look(parts)) is not None and it.result is not Result.OK]
    guided = guided_checks(parts) if faults else ()
    for look, check in faults:
        if check.name not in guided:
            yield Row(
                name=look.__name__,
                message=check.message,
                advice=check.advice,
                label="Check provd",
                href="/add#readiness",
            )


def _of_alert(concern: Alert) -> Row:
    action = concern.action
    page, _, part = action.href.partition("#")
    return Row(
        name=concern.name,
        subject=concern.subject,
        message=concern.message,
        advice=action.advice,
        label=_INSTEAD_OF_DIALOG.get(part, action.label),
        href=page if part in _INSTEAD_OF_DIALOG else action.href,
        since=concern.report.health.since if concern.report is not None else None,
        is_urgent=concern.is_urgent,
        accept_id=concern.id if concern.can_accept else "",
    )


def _of_gap(place: int, gap: Gap) -> Row:
    return Row(
        name="gap", subject=str(place), message=gap.message, label="See the fix", href="/recovery#gaps"
    )


def _of_online_nodes(nodes: Mapping[str, NodeReport], guests: Mapping[str, NodeGuests]) -> Iterator[Row]:
    online = {name: one.host for name, one in nodes.items() if one.reading.contact is Contact.ONLINE}
    # The alert of a dead node names the guests that have left it.
    named = {chip.vmid for one in guests.values() for chip in one.chips if chip.moved_to}
    for name, host in online.items():
        if down := [
            it.name for it in guests[name].chips if it.state is GuestState.DOWN and it.vmid not in named
        ]:
            yield Row(
                name="down",
                subject=name,
                message=f"Proxmox VE reports errors for {counted(down, 'guest')} on {name}: {listed(down)}.",
                label="Show the node",
                href=f"/hosts/{host.id}" if host is not None else "/cluster",
                is_urgent=True,
            )
    if foreign := [name for name, host in online.items() if host is None]:
        yield Row(
            name="import",
            message=f"provd has not imported {listed(foreign)}.",
            advice="It only updates and saves the nodes that it has imported.",
            label="Import the nodes",
            href="/cluster#import-form",
        )
