"""The last attempt to build a host, from its activity rows only."""

from datetime import UTC, datetime, timedelta

from provd.domain.activity import Activity
from provd.domain.baremetal.machine_contacts import Hop
from provd.provisioning.progress.last_attempt import Goal, passed

START = datetime(2026, 3, 1, 12, tzinfo=UTC)


def lines(*events: str) -> list[Activity]:
    """One row per minute."""
    return [
        Activity(id=number, at=START + timedelta(minutes=number), event=event, message=f"line {number}")
        for number, event in enumerate(events)
    ]


def test_only_steps_count() -> None:
    """Other activity rows are ignored."""
    found = passed(
        lines("operation.started", "boot.missing_hop", "boot.flood", "host.rebuild_started", "boot.loader")
    )
    assert list(found) == [Hop.LOADER]
    assert found[Hop.LOADER].message == "line 4"
    assert found[Hop.LOADER].last == START + timedelta(minutes=4)


def test_counts_repeated_steps() -> None:
    """With the first and the last time."""
    station = passed(lines("boot.discover", "boot.discover", "boot.discover"))[Hop.DISCOVER]
    assert station.times == 3
    assert station.first == START
    assert station.last == START + timedelta(minutes=2)


def test_a_restart_resets_the_steps() -> None:
    """As long as it has no answer file."""
    found = passed(lines("boot.discover", "boot.loader", "host.script_fetched", "boot.discover", "boot.ipxe"))
    assert list(found) == [Hop.DISCOVER, Hop.IPXE]
    assert found[Hop.DISCOVER].times == 1


def test_ignores_boots_from_the_local_disk() -> None:
    """After the answer, the machine passes the first steps again on its way to the new system."""
    found = passed(
        lines(
            "boot.discover",
            "host.script_fetched",
            "host.answer_sent",
            "boot.discover",
            "boot.loader",
            "host.script_fetched",
            "host.install_reported",
            "host.phoned_home",
            "host.join_started",
            "host.completed",
        )
    )
    way = [Hop.DISCOVER, Hop.SCRIPT, Hop.ANSWER, Hop.REPORT, Hop.PHONE_HOME, Goal.JOIN, Goal.READY]
    assert list(found) == way
    assert {station.times for station in found.values()} == {1}
