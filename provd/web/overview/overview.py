"""Gathers the parts of the Overview."""

from collections.abc import Mapping, Sequence

from attrs import frozen

from provd.domain.failures import NoAnswer
from provd.domain.recovery.forecast.gaps import gaps_of
from provd.domain.recovery.forecast.result import GuestOutcome, Severity
from provd.domain.recovery.forecast.words import worst_outcomes
from provd.domain.text.wording import capitalized, counted
from provd.monitoring.health.alerts import Alert
from provd.monitoring.health.nodes import NodeReport
from provd.parts import Parts
from provd.store.database import now
from provd.store.guests import known_guests
from provd.web.overview import answers
from provd.web.overview.answers import StatusTile, Tone
from provd.web.overview.attention import AlertRow, attention_rows, failed_check_rows
from provd.web.overview.guests import NodeGuests, guests_by_node
from provd.web.overview.timeline import Timeline, timeline_of
from provd.web.updates.pending import pending_of
from provd.web.updates.schedule import schedule_status

_UNFINISHED = ("guests", "leftovers", "paused", "machine", "disks", "password", "refused", "late")
"""The alerts with which it may be provd that has left a guest stopped."""


@frozen(kw_only=True)
class Overview:
    """Everything that the Overview shows about the cluster."""

    name: str
    """The name of the cluster. It can be empty."""
    state: StatusTile
    is_connected: bool
    is_checking: bool
    """Whether provd has no current observation of the nodes, so that their tiles are old."""
    attention: Sequence[AlertRow]
    updates: StatusTile
    update_words: Mapping[str, str]
    """The text about pending updates on the tile of each node."""
    updatable: int
    """The number of nodes that have updates."""
    recovery: StatusTile
    guests: Mapping[str, NodeGuests]
    timeline: Timeline


def overview_of(parts: Parts, nodes: Mapping[str, NodeReport], alerts: Sequence[Alert]) -> Overview:
    """Build the Overview from stored data: cluster state, attention list, updates, recovery and timeline."""
    watch = parts.monitoring.node_watch
    monitor = parts.monitoring.cluster_monitor
    at = now()
    survey = monitor.last.survey if monitor.last is not None else None
    forecasts = parts.recovery.forecasts.current()
    gaps = gaps_of(forecasts)
    outcomes = worst_outcomes([scenario for forecast in forecasts for scenario in forecast.scenarios])
    at_risk = {
        vmid
        for vmid, outcome in outcomes.items()
        if outcome not in (GuestOutcome.COMES_BACK, GuestOutcome.EXPENDABLE)
    }
    at_risk.update(vmid for gap in gaps if gap.severity is Severity.OUTDATED for vmid in gap.guests)
    services = survey.ha_services or () if survey is not None else ()
    guests = guests_by_node(
        nodes,
        watch.guests.latest,
        known=parts.store.read_cached(known_guests.everyone),
        at_risk=at_risk,
        failed={service.vmid for service in services if service.state == "error"},
        at=at,
        lost={
            guest.vmid
            for forecast in forecasts
            for scenario in forecast.scenarios
            for guest in scenario.guests
            if guest.is_gone and not forecast.problem
        },
    )
    rows = attention_rows(
        alerts,
        parts.recovery.forecasts.gaps(forecasts),
        nodes,
        guests,
        monitor.trouble,
        failed_check_rows(parts),
    )
    created = parts.proxmox.access.created
    is_checking = monitor.can_check and not (nodes and watch.history.is_watching(at))
    if created is not None and not created.exists:
        state = StatusTile(
            Tone.BUSY, f"{'The cluster' if created.name else 'provd'} waits for its first node"
        )
    elif not monitor.can_check:
        state = StatusTile(Tone.UNKNOWN, "No cluster is connected")
    elif is_checking:
        state = StatusTile(Tone.UNKNOWN, "provd is checking what is running")
    else:
        state = answers.cluster_summary(
            nodes.values(),
            guests.values(),
            is_urgent=any(row.is_urgent for row in rows),
            is_unfinished=any(alert.name in _UNFINISHED for alert in alerts),
        )
    pending = pending_of(list(nodes.values()), {}, at)
    vouched = {row.host.hostname for row in pending.rows if row.found.packages or not row.found.held_back}
    named = created or (survey.cluster if survey is not None else None)
    return Overview(
        name=named.name if named is not None else "",
        state=state,
        is_connected=monitor.can_check or (created is not None and not created.exists),
        is_checking=is_checking,
        attention=rows,
        updates=answers.updates_summary(nodes.values(), pending, schedule_status(parts)),
        update_words={name: _update_words(node, is_vouched=name in vouched) for name, node in nodes.items()},
        updatable=pending.updatable,
        recovery=answers.recovery_summary(forecasts, guests.values()),
        guests=guests,
        timeline=timeline_of(parts, list(nodes.values()), at),
    )


def _update_words(node: NodeReport, *, is_vouched: bool) -> str:
    """Return the text about updates on a node's tile, like `3 updates, with a restart`. Empty if unknown.

    The number appears only if `is_vouched` says that it is reliable. A due reboot and a pinned kernel always
    do.
    """
    if node.updates is None or isinstance(updates := node.updates.updates, NoAnswer):
        return ""
    phrases = [counted(updates.count, "update") if updates.count else "No updates"] if is_vouched else []
    if is_vouched and updates.count and updates.restart_expected:
        phrases.append("with a reboot")
    elif updates.restart_due:
        phrases.append("reboot due")
    if updates.pin:
        phrases.append("kernel pinned")
    return capitalized(", ".join(phrases))
