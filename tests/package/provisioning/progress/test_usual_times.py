"""The usual duration of each state, from successful rebuilds of the same server type."""

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from itertools import count

import pytest

from provd.domain.activity import NewActivity
from provd.domain.errors import Reason
from provd.domain.hosts import Host, HostId, HostOptions, Mac, OperationId
from provd.domain.lifecycle import REBUILD_STATES, State
from provd.domain.operations import Kind, Operation, Outcome
from provd.provisioning.progress.usual_times import SAMPLES, Usual, UsualTimes, stays, usual
from provd.store import activity, hosts, operations
from provd.store.activity import StateChange
from provd.store.database import Db, Store

START = datetime(2026, 3, 1, 12, tzinfo=UTC)
NUMBERS = count(1)


def passing(operation: int, *seconds: float, server_type: str = "nuc") -> Iterator[StateChange]:
    """A rebuild that stays in the states for these seconds, in order."""
    at = START
    for state, lasting in zip(REBUILD_STATES, (*seconds, 0.0), strict=False):
        yield StateChange(operation_id=OperationId(operation), server_type=server_type, after=state, at=at)
        at += timedelta(seconds=lasting)


def test_the_usual_is_the_median() -> None:
    """A rebuild that hung for an hour does not matter."""
    history = stays([*passing(1, 10, 60), *passing(2, 20, 80), *passing(3, 3600, 70)])
    assert usual(history, REBUILD_STATES[:-1], State.PXE_BOOTED) == Usual(
        samples=3, state_seconds=70, before_seconds=20, total_seconds=90
    )


def test_only_the_newest_count() -> None:
    """After a hardware change, the new durations apply soon."""
    history = stays(
        [change for n in range(SAMPLES) for change in passing(n, 500)]
        + [change for n in range(SAMPLES) for change in passing(1000 + n, 100)]
    )
    found = usual(history, REBUILD_STATES[:-1], State.PXE_READY)
    assert found is not None
    assert found.state_seconds == 100
    assert found.samples == SAMPLES


@pytest.mark.parametrize("state", [State.READY, State.FAILED, State.REGISTERED, State.JOINING])
def test_no_usual_time_without_data(state: State) -> None:
    """Nor for states outside a rebuild."""
    assert usual(stays(passing(1, 10, 60)), REBUILD_STATES[:-1], state) is None


# --- from the database -----------------------------------------------------------------------------


def a_host(db: Db, server_type: str) -> Host:
    number = next(NUMBERS)
    mac = Mac.parse(f"52:54:00:00:00:{number:02x}")
    host = hosts.register(db, f"h{number}", mac, server_type, HostOptions(), START)
    hosts.set_address(db, host.id, ip_address("192.0.2.1"), "x")
    return host


def rebuilt(db: Db, host: Host, seconds: float, outcome: Outcome | None = Outcome.DONE) -> Operation:
    """A rebuild that spends `seconds` in each state."""
    operation = operations.open_(db, host, Kind.REBUILD, "a test", START)
    before = State.REGISTERED
    for number, state in enumerate(REBUILD_STATES):
        line = NewActivity(
            event="x", message="x", host_id=host.id, operation_id=operation.id, before=before, after=state
        )
        activity.append(db, line, START + number * timedelta(seconds=seconds))
        before = state
    hosts.set_state(db, host.id, State.INSTALLING, START)
    if outcome is not None:
        operations.close(db, operation.id, outcome, Reason(), START)
    return operation


async def test_each_type_has_its_own_times(store: Store) -> None:
    """The median of all types if it has no rebuilds. Only successful ones count."""

    def fill(db: Db) -> tuple[Host, Host, Host]:
        quick = a_host(db, "nuc")
        slow = a_host(db, "server")
        new = a_host(db, "odd")
        rebuilt(db, quick, 10)
        rebuilt(db, slow, 100)
        rebuilt(db, quick, 9999, Outcome.FAILED)
        return quick, slow, new

    quick, slow, new = await store.write(fill)
    usual_times = UsualTimes(store)

    async def asked(host: Host) -> float | None:
        running = await store.write(lambda db: rebuilt(db, host, 5555, None))
        found = usual_times.usual(store.read(lambda db: hosts.get(db, host.id)), running)
        return found.state_seconds if found else None

    assert [await asked(host) for host in (quick, slow, new)] == [10, 100, 55]


async def test_updates_after_each_rebuild(store: Store) -> None:
    """Only while an operation runs."""
    host = await store.write(lambda db: a_host(db, "nuc"))
    usual_times = UsualTimes(store)
    first = await store.write(lambda db: rebuilt(db, host, 30, None))
    present = store.read(lambda db: hosts.get(db, host.id))
    assert usual_times.usual(present, first) is None
    await store.write(lambda db: operations.close(db, first.id, Outcome.DONE, Reason(), START))
    second = await store.write(lambda db: rebuilt(db, host, 30, None))
    found = usual_times.usual(present, second)
    assert found is not None
    assert found.state_seconds == 30
    assert found.before_seconds == 60
    assert found.total_seconds == 180
    assert usual_times.usual(present, None) is None


async def test_reads_the_last_operations_of_all_hosts(store: Store) -> None:
    """A limited number each, newest last, in one query."""

    def fill(db: Db) -> tuple[HostId, HostId]:
        one = a_host(db, "nuc")
        other = a_host(db, "nuc")
        for _ in range(5):
            rebuilt(db, one, 1)
        rebuilt(db, other, 1, Outcome.FAILED)
        return one.id, other.id

    one, other = await store.write(fill)
    found = store.read(lambda db: operations.latest_of_each(db, 3, [one, other]))
    assert [operation.id for operation in found[one]] == [3, 4, 5]
    assert [operation.outcome for operation in found[other]] == [Outcome.FAILED]
