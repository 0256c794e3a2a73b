"""What the page of a node says about its death: what it would cost, or what to do now. It queries no node."""

from collections.abc import Sequence
from datetime import datetime

from attrs import evolve, frozen

from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.operations import Kind, Operation
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.gaps import risk_of
from provd.domain.recovery.forecast.result import NodeForecast, Severity
from provd.domain.recovery.rescue import RescuePlan
from provd.domain.text.wording import counted
from provd.parts import Parts
from provd.recovery.next_step.decide import NextStep, NextStepRequest, NodePresence, needs_rescue, next_step
from provd.status.recovery import recovery_facts
from provd.store.database import now
from provd.web.recovery.dead_node_rows import OutageRow, stored_rows


@frozen(kw_only=True)
class NodeOutage:
    """What the page of a dead or unreachable node shows about it and its guests."""

    since: datetime | None
    is_confirmed: bool
    """Whether another node says that it is offline. Otherwise none answers, and its guests may still run."""
    is_only_node: bool
    lacks_quorum: bool
    warning: str
    """Why it must not be started now."""
    down: int
    """The number of its guests that are down."""
    rows: Sequence[OutageRow]
    forecast_at: datetime | None

    @property
    def is_rescued(self) -> bool:
        """Whether the node is confirmed offline, all its guests are on other nodes, and those have quorum."""
        return self.is_confirmed and bool(self.rows) and not self.down and not self.lacks_quorum

    @property
    def guest_words(self) -> str:
        """A sentence that says how many of the node's guests are down, or that they are on other nodes."""
        if not self.down:
            return "Its guests are on other nodes." if self.rows else ""
        certain = "is" if self.down == 1 else "are"
        verb = certain if self.is_confirmed else "may be"
        return f"{counted(self.down, 'guest')} {verb} down."


@frozen
class Cost:
    """The forecast's headline and risk for the death of one node."""

    headline: str
    risk: Severity | None


def outage_of(parts: Parts, host: Host, running: Operation | None) -> NodeOutage | None:
    """Return the outage of a node that is offline or does not answer, with its guests.

    None if the node may well run, or a maintenance or an operation explains that it is away.
    """
    reports = parts.monitoring.node_watch.reports()
    report = reports.get(host.hostname)
    if report is None or not report.health.is_trouble or (running and running.kind is not Kind.RESCUE):
        return None
    reading = report.reading
    if reading.contact not in (Contact.OFFLINE, Contact.SILENT):
        return None
    forecast = _forecast(parts, host)
    is_confirmed = reading.contact is Contact.OFFLINE
    return NodeOutage(
        since=report.health.since,
        is_confirmed=is_confirmed,
        is_only_node=not is_confirmed and len(reports) == 1,
        lacks_quorum=is_confirmed and not reading.quorate,
        warning=report.warning,
        down=sum(guest.is_down for guest in reading.guests),
        rows=stored_rows(reading.guests, forecast, now()),
        forecast_at=forecast.at if forecast is not None and forecast.scenarios else None,
    )


def next_step_of(parts: Parts, host: Host, outage: NodeOutage | None) -> NextStep | None:
    """Return the next step of the node's recovery as far as provd knows. None if it is in no recovery."""
    facts = recovery_facts(parts, host)
    if outage is not None:  # The health checks notice an outage before the check of the cluster does.
        is_accepted = parts.monitoring.node_watch.is_warning_accepted(host.hostname)
        facts = evolve(
            facts,
            presence=NodePresence.OFFLINE if outage.is_confirmed else NodePresence.SILENT,
            has_other_nodes=not outage.is_only_node,
            needs_rescue=not outage.is_rescued or (bool(outage.warning) and not is_accepted),
        )
    elif facts.presence is not NodePresence.ONLINE or not (facts.open_tasks or facts.rescued):
        return None
    return next_step(facts, NextStepRequest(accept_missing=True))


def next_step_with(parts: Parts, host: Host, plan: RescuePlan) -> NextStep:
    """Return the next step for an offline node whose rescue provd has just planned."""
    facts = evolve(
        recovery_facts(parts, host), presence=NodePresence.OFFLINE, needs_rescue=needs_rescue(plan)
    )
    return next_step(facts, NextStepRequest())


def cost_of(parts: Parts, host: Host) -> Cost | None:
    """Return what the death of this node would cost according to the forecast, or None if it has none."""
    if (forecast := _forecast(parts, host)) is None:
        return None
    if forecast.scenarios and parts.recovery.forecasts.has_other_guests(forecast):
        return Cost(f"If {forecast.node} died tonight: checking…", risk_of(forecast) or Severity.UNKNOWN)
    return Cost(words.headline(forecast), risk_of(forecast))


def _forecast(parts: Parts, host: Host) -> NodeForecast | None:
    """Return the stored recovery forecast for the host's node, or None."""
    return next(
        (
            forecast
            for forecast in parts.recovery.forecasts.current()
            if forecast.node.lower() == host.hostname
        ),
        None,
    )
