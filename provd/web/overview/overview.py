"""Gathers the parts of the Overview."""

from collections.abc import Mapping, Sequence

from attrs import frozen

from provd.domain.recovery.forecast.gaps import gaps_of
from provd.domain.recovery.forecast.result import Outcome, Severity
from provd.domain.recovery.forecast.words import worst_outcomes
from provd.domain.text.wording import capitalized, counted
from provd.monitoring.health.alerts import Alert
from provd.monitoring.health.nodes import NodeReport
from provd.store.database import now
from provd.store.guests import known_guests
from provd.web.daemon_parts import Parts
from provd.web.overview import answers
from provd.web.overview.answers import Answer, Tone
from provd.web.overview.attention import Row, own_faults, rows_of
from provd.web.overview.guests import NodeGuests, guests_by_node
from provd.web.overview.timeline import Timeline, timeline_of
from provd.web.updates.pending import pending_of
from provd.web.updates.schedule import schedule_status

_UNFINISHED = ("guests", "leftovers", "paused")
"""With these concerns, it may be provd that has left a guest stopped."""


@frozen(kw_only=True)
class Overview:
    name: str
    """Of the cluster. It can be empty."""
    state: Answer
    is_connected: bool
    is_checking: bool
    """provd has no current look at the nodes, so their tiles are old."""
    attention: Sequence[Row]
    updates: Answer
    update_words: Mapping[str, str]
    """For the tile of each node."""
    updatable: int
    recovery: Answer
    guests: Mapping[str, NodeGuests]
    timeline: Timeline


def overview_of(parts: Parts, nodes: Mapping[str, NodeReport], concerns: Sequence[Alert]) -> Overview:
    watch, monitor, at = parts.monitoring.node_watch, parts.monitoring.cluster_monitor, now()
    survey = monitor.last.survey if monitor.last is not None else None
    forecasts = parts.recovery.forecasts.current()
    gaps, outcomes = gaps_of(forecasts), worst_outcomes([it for one in forecasts for it in one.scenarios])
    at_risk = {vmid for vmid, one in outcomes.items() if one not in (Outcome.COMES_BACK, Outcome.EXPENDABLE)}
    at_risk.update(vmid for one in gaps if one.severity is Severity.OUTDATED for vmid in one.guests)
    services = survey.ha_services or () if survey is not None else ()
    guests = guests_by_node(
        nodes,
        watch.guests.latest,
        known=parts.store.read_cached(known_guests.everyone),
        at_risk=at_risk,
        failed={one.vmid for one in services if one.state == "error"},
        at=at,
    )
    rows = rows_of(
        concerns, parts.recovery.forecasts.gaps(forecasts), nodes, guests, monitor.trouble, own_faults(parts)
    )
    created = parts.proxmox.access.created
    is_checking = monitor.can_check and not (nodes and watch.history.is_watching(at))
    if created is not None and not created.exists:
        state = Answer(Tone.BUSY, "The cluster waits for its first node")
    elif not monitor.can_check:
        state = Answer(Tone.UNKNOWN, "No cluster is connected")
    elif is_checking:
        state = Answer(Tone.UNKNOWN, "provd is checking what is running")
    else:
        state = answers.of_cluster(
            nodes.values(),
            guests.values(),
            is_urgent=any(it.is_urgent for it in rows),
            is_unfinished=any(it.name in _UNFINISHED for it in concerns),
        )
    pending = pending_of(list(nodes.values()), {}, at)
    vouched = {it.host.hostname for it in pending.rows if it.found.packages or not it.found.held_back}
    named = created or (survey.cluster if survey is not None else None)
    return Overview(
        name=named.name if named is not None else "",
        state=state,
        is_connected=monitor.can_check or (created is not None and not created.exists),
        is_checking=is_checking,
        attention=rows,
        updates=answers.of_updates(nodes.values(), pending, schedule_status(parts)),
        update_words={name: _update_words(one, is_vouched=name in vouched) for name, one in nodes.items()},
        updatable=pending.updatable,
        recovery=answers.of_recovery(forecasts, guests.values()),
        guests=guests,
        timeline=timeline_of(parts, list(nodes.values()), at),
    )


def _update_words(node: NodeReport, *, is_vouched: bool) -> str:
    """A due restart and a pin are also said where provd cannot vouch for the number."""
    if node.updates is None or isinstance(found := node.updates.updates, str):
        return ""
    said = [counted(found.count, "update") if found.count else "No updates"] if is_vouched else []
    if is_vouched and found.count and found.restart_expected:
        said.append("with a restart")
    elif found.restart_due:
        said.append("restart due")
    if found.pin:
        said.append("kernel pinned")
    return capitalized(", ".join(said))
