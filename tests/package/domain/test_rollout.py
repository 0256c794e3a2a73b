"""What a rollout does next, over complete histories with random outcomes."""

from datetime import UTC, datetime, time, timedelta
from zoneinfo import ZoneInfo

import pytest
from attrs import evolve
from hypothesis import given
from hypothesis import strategies as st

from provd.domain.cluster.cluster import Cluster, HaService, Node, Survey
from provd.domain.errors import Invalid
from provd.domain.hosts import HostId, OperationId
from provd.domain.operations import Kind, Operation, Outcome
from provd.domain.updates.rollout import (
    Finish,
    Pause,
    Rebuild,
    Rollout,
    RolloutNode,
    Wait,
    Window,
    expected_end,
    next_step,
)
from provd.updates.rollout_checks import new_troubles, troubles

EVENING = datetime(2026, 5, 4, 20, tzinfo=UTC)


def rollout_of(count: int, window: Window | None = None) -> Rollout:
    nodes = tuple(RolloutNode(host_id=HostId(number), hostname=f"pve{number}") for number in range(count))
    return Rollout(started_by="alice", started_at=EVENING, window=window, zone=UTC, nodes=nodes)


def with_operation(rollout: Rollout, host_id: HostId, outcome: Outcome | None) -> Rollout:
    operation = Operation(
        id=OperationId(1),
        host_id=host_id,
        hostname="",
        kind=Kind.REBUILD,
        started_by="alice",
        started_at=EVENING,
        outcome=outcome,
    )
    nodes = (evolve(node, operation=operation) if node.host_id == host_id else node for node in rollout.nodes)
    return evolve(rollout, nodes=tuple(nodes))


@given(
    st.integers(1, 7),
    st.lists(st.sampled_from(Outcome), max_size=20),
    st.sampled_from([None, Window(time(22), time(6)), Window(time(1), time(2))]),
)
def test_hosts_are_rebuilt_one_at_a_time(count: int, outcomes: list[Outcome], window: Window | None) -> None:
    """Only within the window, in order, and never again after a success. A failure pauses it."""
    rollout = rollout_of(count, window)
    at = EVENING
    rebuilt = []
    while (step := next_step(rollout, at)) != Finish():
        if isinstance(step, Wait):
            assert step.until is not None
            assert step.until > at
            at = step.until
            continue
        assert isinstance(step, Rebuild)
        assert (
            window is None or (at.hour - window.start.hour) % 24 < (window.end.hour - window.start.hour) % 24
        )
        host_id = step.rollout_node.host_id
        rollout = with_operation(rollout, host_id, None)
        assert next_step(rollout, at) == Wait()
        outcome = outcomes.pop(0) if outcomes else Outcome.DONE
        rollout = with_operation(rollout, host_id, outcome)
        at = at + timedelta(minutes=50)
        if outcome is Outcome.DONE:
            rebuilt.append(host_id)
            continue
        paused = next_step(rollout, at)
        assert isinstance(paused, Pause)
        assert next_step(evolve(rollout, paused=paused.reason), at) == Wait()
        rollout = evolve(
            rollout,
            nodes=tuple(
                evolve(node, operation=None) if node.host_id == host_id else node for node in rollout.nodes
            ),
        )
    assert rebuilt == [rollout_node.host_id for rollout_node in rollout.nodes]


@pytest.mark.parametrize("text", ["22-6", "24:00-01:00", "22:00-22:00", "soon"])
def test_bad_windows_are_refused(text: str) -> None:
    with pytest.raises(Invalid):
        Window.parse(text)


@pytest.mark.parametrize(
    ("window", "zone", "at", "start"),
    [
        ("08:00-09:00", "America/New_York", "2027-03-13 15:00", "2027-03-14 12:00"),
        ("08:00-09:00", "America/New_York", "2027-11-06 15:00", "2027-11-07 13:00"),
        ("02:00-02:30", "Europe/Vienna", "2027-03-27 12:00", "2027-03-28 01:00"),
        ("22:00-06:00", "Europe/Vienna", "2027-10-31 04:30", "2027-10-31 04:30"),
        ("22:00-06:00", "Europe/Vienna", "2027-10-31 05:00", "2027-10-31 21:00"),
    ],
)
def test_a_window_follows_the_summer_time_of_its_zone(window, zone, at, start):
    rollout = evolve(rollout_of(1, Window.parse(window)), zone=ZoneInfo(zone))
    assert rollout.next_start(datetime.fromisoformat(f"{at}Z")) == datetime.fromisoformat(f"{start}Z")


def test_the_expected_end_respects_the_window() -> None:
    """Two rebuilds start on this night, the third one on the next."""
    rollout = rollout_of(4, Window.parse("22:00-23:00"))
    end = expected_end(rollout, EVENING, timedelta(), [1800, 3600, 600])
    assert end == EVENING.replace(hour=22, minute=10) + timedelta(days=1)


def survey(**changes: object) -> Survey:
    nodes = tuple(Node(name=f"pve{number}", nodeid=number, online=True) for number in (1, 2, 3))
    healthy = Survey(
        at=EVENING,
        asked="pve1",
        release="9.2",
        cluster=Cluster(name="lab", version=3, quorate=True, nodes=nodes),
        guests=(),
        ha_services=(HaService(sid="vm:100", node="pve1", state="started"),),
        ha_maintenance=frozenset(),
        ha_rules=(),
        replication=(),
        storages=(),
        ceph_nodes=frozenset(),
        certificates=(),
    )
    return evolve(healthy, **changes)


def test_a_rollout_stops_only_for_what_has_become_worse() -> None:
    healthy = survey()
    third = RolloutNode(host_id=HostId(3), hostname="pve3")
    assert new_troubles(healthy, (), third, ()) == []
    assert healthy.cluster is not None
    one_off = (evolve(healthy.cluster.nodes[0], online=False), *healthy.cluster.nodes[1:])
    for changes in (
        {"cluster": None},
        {"ha_services": None},
        {"cluster": evolve(healthy.cluster, qdevice_votes=1, qdevice_online=False)},
        {"cluster": evolve(healthy.cluster, quorate=False)},
        {"cluster": evolve(healthy.cluster, nodes=one_off)},
        {"ha_maintenance": frozenset({"pve2"})},
        {"ha_services": (HaService(sid="vm:100", node="pve1", state="migrate"),)},
    ):
        worse = survey(**changes)
        assert len(new_troubles(worse, (), evolve(third, is_retry=True), ())) == 1
        assert new_troubles(worse, {trouble.key for trouble in troubles(worse)}, third, ()) == []


def test_a_retry_does_not_wait_for_what_its_first_attempt_has_left() -> None:
    frozen = (HaService(sid="vm:100", node="pve1", state="freeze"),)
    left = survey(ha_maintenance={"PVE3"}, ha_services=frozen)
    rollout_node = RolloutNode(host_id=HostId(3), hostname="pve3")
    assert len(new_troubles(left, (), rollout_node, ())) == 2
    assert new_troubles(left, (), evolve(rollout_node, is_retry=True), {"arm_ha"}) == []
