"""The last forecast as metrics."""

from collections import Counter
from collections.abc import Iterator, Sequence
from datetime import datetime

from prometheus_client.metrics_core import GaugeMetricFamily, Metric

from provd.domain.recovery.forecast.gaps import risk_of
from provd.domain.recovery.forecast.result import GuestOutcome, NodeForecast, Scenario

Sample = tuple[str, Sequence[str], float]
"""The name of a metric, the values of its labels, and its value."""

_FAMILIES = {
    "at_risk": ("1 if the forecast finds a node at risk, or is not current.", ()),
    "timestamp_seconds": ("The time of the last result; 0 if there is none.", ()),
    "guests": ("Guests by their outcome in the last result.", ("failure", "outcome")),
    "data_age_seconds": (
        "The age of the oldest data with which a needed guest comes back, at the time of the last result.",
        ("failure",),
    ),
    "unsaved_volumes": ("Needed volumes and directories that would not come back, or may not.", ("failure",)),
    "fits": ("1 if the other nodes can take each guest whose data they reach.", ("failure",)),
    "stops": ("1 for each thing that stops with the node, or may stop.", ("failure", "name", "severity")),
    "obstacles": ("1 for each blocker of a rescue or replacement.", ("failure", "name", "severity")),
}


def forecast_metrics(forecasts: Sequence[NodeForecast]) -> Iterator[Metric]:
    """Yield the Prometheus gauges `provd_forecast_*`, with samples for each node."""
    families = {
        name: GaugeMetricFamily(f"provd_forecast_{name}", text, labels=["node", *labels])
        for name, (text, labels) in _FAMILIES.items()
    }
    for forecast in forecasts:
        for name, labels, value in _node_samples(forecast):
            families[name].add_metric([forecast.node.lower(), *labels], value)
    yield from families.values()


def _node_samples(forecast: NodeForecast) -> Iterator[Sample]:
    """Yield the metric samples of one node's forecast: risk, time, and those of each kind of failure."""
    yield "at_risk", (), risk_of(forecast) is not None
    yield "timestamp_seconds", (), forecast.at.timestamp() if forecast.scenarios else 0
    for scenario in forecast.scenarios:
        for name, labels, value in _scenario_samples(scenario, forecast.at):
            yield name, (scenario.failure, *labels), value


def _scenario_samples(scenario: Scenario, at: datetime) -> Iterator[Sample]:
    """Yield the metric samples for one kind of failure, such as guests by outcome and data age."""
    counts = Counter(guest.outcome for guest in scenario.guests)
    yield from (("guests", (outcome,), counts[outcome]) for outcome in GuestOutcome)
    needed = [guest for guest in scenario.guests if not guest.is_expendable]
    if copied := [guest.earliest for guest in needed if guest.earliest]:
        yield "data_age_seconds", (), max(0, (at - min(copied)).total_seconds())
    volumes = (volume for guest in needed for volume in guest.volumes if not volume.is_expendable)
    yield "unsaved_volumes", (), sum(not volume.is_saved for volume in volumes)
    if scenario.fits is not None:
        yield "fits", (), scenario.fits
    for name, effects in (("stops", scenario.stops), ("obstacles", scenario.obstacles)):
        yield from (
            (name, labels, 1) for labels in sorted({(effect.name, effect.severity) for effect in effects})
        )
