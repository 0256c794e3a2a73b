"""The metrics of `GET /metrics`. prometheus-client writes their format.

Each number is counted where it arises or read from the database, so nothing is collected until Prometheus
asks. Results of operations come from the database, so their counters survive a restart.
"""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from itertools import accumulate, product

from prometheus_client import CollectorRegistry, ProcessCollector
from prometheus_client.exposition import choose_encoder
from prometheus_client.metrics_core import (
    CounterMetricFamily,
    GaugeMetricFamily,
    HistogramMetricFamily,
    InfoMetricFamily,
    Metric,
)
from prometheus_client.registry import Collector

from provd import __version__
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL, MERGED
from provd.baremetal.images.live_file import LIVE
from provd.baremetal.pxe.tftp.transfer import TransferOutcome
from provd.domain.health import Status
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.parts import Parts
from provd.status.alerts import alerts_of
from provd.store import hosts, operations
from provd.system import loop_delay
from provd.web.monitoring.health import accepted_views
from provd.web.recovery.metrics import forecast_metrics

FILES = (KERNEL, INITRD, ISO, MERGED, LIVE)


def exposition(parts: Parts, accept: str) -> tuple[bytes, str]:
    """Return the metrics in the format that `accept` asks for, and their content type."""
    registry = CollectorRegistry(auto_describe=False)
    ProcessCollector(registry=registry)
    registry.register(Metrics(parts))
    encode, content_type = choose_encoder(accept)
    return encode(registry), content_type


class Metrics(Collector):
    """The Prometheus collector for all of provd's own metrics."""

    def __init__(self, parts: Parts) -> None:
        self._parts = parts

    def collect(self) -> Iterator[Metric]:
        for metrics in (
            about_provd,
            about_hosts,
            about_health,
            about_forecast,
            about_background_jobs,
            about_operations,
            about_pxe_boot,
            about_notifications,
        ):
            yield from metrics(self._parts)


def about_provd(parts: Parts) -> Iterator[Metric]:
    """Yield the metrics of provd itself: its version and the delay of its event loop."""
    yield InfoMetricFamily("provd_build", "The version of provd.", {"version": __version__})
    delay = parts.loop_delay
    yield HistogramMetricFamily(
        "provd_event_loop_delay_seconds",
        "How long events had to wait for the event loop at most, by turn of the loop.",
        buckets=buckets(loop_delay.BOUNDS, delay.counts),
        sum_value=delay.seconds,
    )


def about_hosts(parts: Parts) -> Iterator[Metric]:
    """Yield the metrics of the hosts: their number by state, and the state of each."""
    everyone = parts.store.read_cached(hosts.everyone)
    states = Counter(host.state for host in everyone)
    yield family(GaugeMetricFamily, "provd_hosts", "Hosts by state.", "state", {s: states[s] for s in State})
    states_of = GaugeMetricFamily(
        "provd_host_state", "1 for the current state of each registered host.", labels=["hostname", "state"]
    )
    for host in everyone:
        states_of.add_metric([host.hostname, host.state], 1)
    yield states_of


def about_health(parts: Parts) -> Iterator[Metric]:
    """Yield the metrics of each node's health, pending updates and configuration backup, and of alerts."""
    reports = parts.monitoring.node_watch.reports().values()
    health = GaugeMetricFamily(
        "provd_node_health", "1 for the current health of each node, else 0.", labels=["node", "status"]
    )
    for report, status in product(reports, Status):
        health.add_metric([report.name, status], report.health.status is status)
    yield health
    pending = {
        report.name: report.pending_updates for report in reports if report.pending_updates is not None
    }
    yield family(GaugeMetricFamily, "provd_node_pending_updates", "Packages to update.", "node", pending)
    yield family(
        GaugeMetricFamily,
        "provd_node_settings_saved_timestamp_seconds",
        "When the configuration backup was last known to be current.",
        "node",
        {report.name: report.saved_at.timestamp() for report in reports if report.saved_at is not None},
    )
    alerts = alerts_of(parts)
    yield GaugeMetricFamily("provd_attention", "Things that need a person.", len(alerts))
    by_alert = GaugeMetricFamily(
        "provd_concern", "1 for a condition that needs a person, 0 if accepted.", labels=["name", "subject"]
    )
    accepted = {(alert["name"], alert["subject"]): 0 for alert in accepted_views(parts)}
    for labels, value in (accepted | {(alert.name, alert.subject): 1 for alert in alerts}).items():
        by_alert.add_metric(labels, value)
    yield by_alert


def about_forecast(parts: Parts) -> Iterator[Metric]:
    """Return the metrics of the stored recovery forecast."""
    return forecast_metrics(parts.recovery.forecasts.current())


def about_background_jobs(parts: Parts) -> Iterator[Metric]:
    """Yield the metric that has the time of each background job's last success."""
    successes = GaugeMetricFamily(
        "provd_duty_success_timestamp_seconds",
        "When a background job last succeeded; 0 if never. A late job is in provd_concern.",
        labels=["name", "subject"],
    )
    for status in parts.app_state.background_jobs.statuses():
        at = status.record.succeeded_at
        successes.add_metric([status.job.name, status.subject], at.timestamp() if at else 0)
    yield successes


def about_operations(parts: Parts) -> Iterator[Metric]:
    """Yield the metrics of operations: the running ones by kind, and a histogram of the durations."""
    running = Counter(operation.kind for operation in parts.store.read_cached(operations.active))
    yield family(
        GaugeMetricFamily,
        "provd_operations_running",
        "Running operations, also paused ones.",
        "kind",
        {kind: running[kind] for kind in Kind},
    )
    durations = HistogramMetricFamily(
        "provd_operation_duration_seconds",
        "Finished operations by kind, outcome and duration.",
        labels=["kind", "outcome"],
    )
    finished = parts.store.read_cached(operations.durations)
    none = [0] * (len(operations.DURATION_BOUNDS) + 1), 0.0
    for key in product(Kind, Outcome):
        counts, seconds = finished.get(key, none)
        durations.add_metric(key, buckets(operations.DURATION_BOUNDS, counts), seconds)
    yield durations


def about_pxe_boot(parts: Parts) -> Iterator[Metric]:
    """Yield the counters of PXE boot: sent installer bytes, DHCP replies, and TFTP transfers and bytes."""
    boot = parts.baremetal.boot
    for name, text, label, known, counter in (
        ("image_sent_bytes", "Sent installer files.", "file", FILES, parts.baremetal.downloads.sent),
        ("dhcp_replies", "DHCP replies by type.", "type", ("offer", "ack"), boot.dhcp_replies),
        ("tftp_transfers", "TFTP transfers by outcome.", "outcome", TransferOutcome, boot.tftp_transfers),
        ("tftp_sent_bytes", "Sent TFTP data.", "outcome", TransferOutcome, boot.tftp_bytes),
    ):
        # Also zeros: Prometheus cannot see that a new counter has increased.
        counts = {value: counter[value] for value in known}
        yield family(CounterMetricFamily, f"provd_{name}", text, label, counts)


def about_notifications(parts: Parts) -> Iterator[Metric]:
    """Yield the metric that says for each notification target whether its last message failed."""
    progress = parts.monitoring.notifier.progress()
    yield family(
        GaugeMetricFamily,
        "provd_notifications_failing",
        "1 if the last notification to a target failed.",
        "target",
        {name: name in progress and bool(progress[name].error) for name in parts.monitoring.notifier.targets},
    )


Family = GaugeMetricFamily | CounterMetricFamily


def family(
    kind: Callable[..., Family], name: str, text: str, label: str, values: Mapping[str, float]
) -> Family:
    """Return a metric with one label, and one sample for each entry of `values`."""
    metric = kind(name, text, labels=[label])
    for value, number in values.items():
        metric.add_metric([value], number)
    return metric


def buckets(bounds: Sequence[float], counts: Sequence[int]) -> list[tuple[str, float]]:
    """Return histogram buckets with cumulative counts, as Prometheus wants them. The last one is `+Inf`."""
    names = [*(str(float(bound)) for bound in bounds), "+Inf"]
    return [(name, float(count)) for name, count in zip(names, accumulate(counts), strict=True)]
