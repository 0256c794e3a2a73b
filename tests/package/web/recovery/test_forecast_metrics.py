"""The metrics answer each question of the forecast."""

from datetime import UTC, datetime

from attrs import evolve

from package.recovery.forecast.job_lab import guest, volume
from provd.domain.recovery.forecast.result import Effect, Failure, NodeForecast, Origin, Scenario, Severity
from provd.web.recovery.metrics import forecast_metrics


def samples(name, **scenario):
    at = datetime(2026, 1, 1, tzinfo=UTC)
    forecast = NodeForecast(node="PVE1", at=at, scenarios=(Scenario(failure=Failure.MACHINE, **scenario),))
    [family] = (metric for metric in forecast_metrics([forecast]) if metric.name == f"provd_forecast_{name}")
    return [(*sample.labels.values(), sample.value) for sample in family.samples]


def test_effects_with_one_name_are_one_series():
    effects = tuple(Effect(name="alarm", severity=Severity.NOTE, message=message) for message in "ab")
    for name in ("stops", "obstacles"):
        assert samples(name, **{name: effects}) == [("pve1", "machine", "alarm", "note", 1)]


def test_room_is_only_reported_beside_other_nodes():
    assert samples("fits") == []
    assert samples("fits", fits=False) == [("pve1", "machine", 0)]


def test_unknown_volumes_count_as_unsaved_and_expendable_ones_do_not():
    marked = evolve(volume(Origin.NOTHING, "scsi2"), is_expendable=True)
    guests = (
        guest(Origin.BACKUP, volume(Origin.UNKNOWN, "scsi1"), marked),
        evolve(guest(Origin.NOTHING), is_expendable=True),
    )
    assert samples("unsaved_volumes", guests=guests) == [("pve1", "machine", 1)]
