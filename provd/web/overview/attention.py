"""The Overview's list of what needs attention, worst first, each row with one button."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from datetime import datetime

from attrs import frozen

from provd.domain.checks import Result
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.recovery.forecast.gaps import Gap
from provd.domain.recovery.forecast.result import Severity
from provd.domain.text.wording import counted, listed
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.web.admin import readiness
from provd.web.overview.guests import GuestState, NodeGuests

MOST_GAPS = 3
"""The maximum number of recovery gaps in the list. The page Recovery has all."""

_HAVE_CARDS = ("paused", "machine")
"""The alerts that have their own card on the Overview, and so get no row."""
_INSTEAD_OF_DIALOG = {
    "rescue": "Rescue its guests",
    "replace": "Bring the node back",
    "outage": "See what is left",
}
"""The labels of links that open the page of a dead node instead of a dialog.

That page says what to try first, and what each step loses.
"""


@frozen(kw_only=True)
class AlertRow:
    """A problem that needs attention, with the label and the link of its button."""

    name: str
    subject: str = ""
    message: str
    advice: str = ""
    label: str
    href: str
    since: datetime | None = None
    is_urgent: bool = False
    accept_id: str = ""
    """The ID with which the owner accepts the alert. Empty: it cannot be accepted."""


def attention_rows(
    alerts: Sequence[Alert],
    gaps: Sequence[Gap],
    nodes: Mapping[str, NodeReport],
    guests: Mapping[str, NodeGuests],
    trouble: str,
    faults: Iterable[AlertRow],
) -> list[AlertRow]:
    """Return the rows of the Overview's attention list, urgent ones first.

    They come from the alerts, the worst recovery gaps, failed guests, nodes that are not imported, and
    provd's own `faults`. `trouble` is the worst result of the last check of the cluster.
    """
    worst_loss, other_gaps = _gap_rows(gaps)
    rows = [
        *worst_loss,
        *_cluster_rows(trouble, alerts),
        *(_alert_row(alert) for alert in alerts if alert.name not in _HAVE_CARDS),
        *_failed_guest_rows(nodes, guests),
        *_import_rows(nodes),
        *faults,
        *other_gaps,
    ]
    return sorted(rows, key=_row_order)


def _row_order(row: AlertRow) -> tuple[bool, bool]:
    """Return the sort key of a row: urgent ones first, and in each group those about lost nodes or quorum."""
    return not row.is_urgent, row.name not in ("offline", "quorum", "unknown")


def _cluster_rows(trouble: str, alerts: Sequence[Alert]) -> Iterator[AlertRow]:
    """Yield a row for a failed check of the cluster, unless lost quorum or a lost node explains that."""
    is_explained = any(
        alert.name == "quorum" or (alert.report and alert.report.reading.contact is not Contact.ONLINE)
        for alert in alerts
    )
    if trouble and not is_explained:
        yield AlertRow(
            name="cluster",
            message=trouble,
            label=CHECK_CLUSTER.label,
            href=CHECK_CLUSTER.href,
            is_urgent=True,
        )


def failed_check_rows(parts: Parts) -> Iterator[AlertRow]:
    """Yield an attention row for each failing check of provd itself that has no alert.

    What was never set up is left to the page Add a machine.
    """
    probes = (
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
    for probe in probes:
        check = probe(parts)
        if check is not None and check.result is not Result.OK and not check.is_setup_step:
            yield AlertRow(
                name=probe.__name__,
                message=check.message,
                advice=check.advice,
                label="Check provd",
                href="/add#readiness",
            )


def _alert_row(alert: Alert) -> AlertRow:
    """Return the attention row for an alert."""
    action = alert.action
    page, _, part = action.href.partition("#")
    return AlertRow(
        name=alert.name,
        subject=alert.subject,
        message=alert.message,
        advice=action.advice,
        label=_INSTEAD_OF_DIALOG.get(part, action.label),
        href=page if part in _INSTEAD_OF_DIALOG else action.href,
        since=alert.report.health.since if alert.report is not None else None,
        is_urgent=alert.is_urgent,
        accept_id=alert.id if alert.can_accept else "",
    )


def _gap_rows(gaps: Sequence[Gap]) -> tuple[list[AlertRow], list[AlertRow]]:
    """Return the rows of the worst gaps in the recovery forecast: for the top of the list, and for its end.

    Gaps can last for years, and must not push a new fault out of sight. So only the worst one goes to the
    top, and only if it would lose data.
    """
    worst = [gap for gap in gaps if gap.severity is not Severity.NOTE and gap.name != "unchecked"][:MOST_GAPS]
    rows = [
        AlertRow(
            name="gap", subject=str(rank), message=gap.message, label="See the fix", href="/recovery#gaps"
        )
        for rank, gap in enumerate(worst)
    ]
    at_top = 1 if worst and worst[0].severity is Severity.LOSS else 0
    return rows[:at_top], rows[at_top:]


def _online_hosts(nodes: Mapping[str, NodeReport]) -> dict[str, Host | None]:
    """Return the host of each online node by the node's name, or None if provd has not imported it."""
    return {name: report.host for name, report in nodes.items() if report.reading.contact is Contact.ONLINE}


def _failed_guest_rows(
    nodes: Mapping[str, NodeReport], guests: Mapping[str, NodeGuests]
) -> Iterator[AlertRow]:
    """Yield a row for each online node with failed guests. The alert of a dead node names its own."""
    from_dead_nodes = {chip.vmid for node in guests.values() for chip in node.chips if chip.moved_to}
    for name, host in _online_hosts(nodes).items():
        if down := [
            chip.name
            for chip in guests[name].chips
            if chip.state is GuestState.DOWN and chip.vmid not in from_dead_nodes
        ]:
            yield AlertRow(
                name="down",
                subject=name,
                message=f"Proxmox VE reports errors for {counted(down, 'guest')} on {name}: {listed(down)}.",
                label="Show the node",
                href=f"/hosts/{host.id}" if host is not None else "/cluster",
                is_urgent=True,
            )


def _import_rows(nodes: Mapping[str, NodeReport]) -> Iterator[AlertRow]:
    """Yield one row for all online nodes that are no hosts."""
    if foreign := [name for name, host in _online_hosts(nodes).items() if host is None]:
        yield AlertRow(
            name="import",
            message=f"provd has not imported {listed(foreign)}.",
            advice="It only updates and saves the nodes that it has imported.",
            label="Import the nodes",
            href="/cluster#import-form",
        )
