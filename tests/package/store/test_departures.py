"""Leaving nodes and the lock for membership changes."""

import sqlite3
from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from provd.domain.cluster.cluster import Node
from provd.domain.errors import Reason
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Departure, Kind, Operation, OperationOptions, Outcome, Stage
from provd.store import hosts, operations
from provd.store.cluster import departures
from provd.store.cluster.departures import LockHolder
from provd.store.database import Db

NOW = datetime(2026, 11, 22, 12, 0, 0, tzinfo=UTC)
PVE3 = Node(name="pve3", nodeid=7, votes=2, online=True)
DEPARTURE = Departure.of(PVE3, OperationOptions(cluster_node=PVE3, drain=True))


def begin(db: Db, number: int, kind: Kind = Kind.REBUILD) -> Operation:
    host = hosts.register(db, f"nuc{number}", Mac(f"02:00:00:00:00:{number:02x}"), "nuc", HostOptions(), NOW)
    return operations.open_(db, host, kind, "a test", NOW)


# --- departures -----------------------------------------------------------------------------------


@pytest.mark.parametrize("stage", list(Stage))
def test_reads_a_departure_as_written(db: Db, stage: Stage) -> None:
    """All fields, at every stage. None for other operations."""
    for number, drain in enumerate((True, False)):
        written = evolve(DEPARTURE, drain=drain, keep_entry=not drain, stage=stage)
        operation = begin(db, number)
        assert departures.of(db, operation.id) is None
        departures.put(db, operation.id, written)
        assert departures.of(db, operation.id) == written


def test_changes_the_stage_of_one_operation_only(db: Db) -> None:
    """Other operations keep their stage."""
    one = begin(db, 1)
    other = begin(db, 2)
    for operation in (one, other):
        departures.put(db, operation.id, DEPARTURE)
    departures.set_stage(db, one.id, Stage.LEFT)
    assert departures.of(db, one.id) == evolve(DEPARTURE, stage=Stage.LEFT)
    assert departures.of(db, other.id) == DEPARTURE


def test_the_schema_rejects_unknown_stages(db: Db) -> None:
    """With a CHECK constraint."""
    operation = begin(db, 1)
    departures.put(db, operation.id, DEPARTURE)
    with pytest.raises(sqlite3.IntegrityError):
        db.execute("UPDATE departures SET stage = 'gone'")


def test_which_nodes_operations_are_changing(db: Db) -> None:
    """Released, away with its entry kept, or holding the membership lock, until the operation is over."""
    mine, released, asked, left, kept, over, joining, back = (begin(db, number) for number in range(8))
    for operation, name, stage, keep_entry in (
        (mine, "pve0", Stage.RELEASED, False),
        (released, "pve1", Stage.RELEASED, False),
        (asked, "pve2", Stage.ASKED, True),
        (left, "pve3", Stage.LEFT, False),
        (kept, "pve4", Stage.LEFT, True),
        (over, "pve5", Stage.RELEASED, False),
        (back, "pve7", Stage.LEFT, True),
    ):
        departures.put(db, operation.id, evolve(DEPARTURE, node=name, stage=stage, keep_entry=keep_entry))
    assert departures.acquire_lock(db, joining.id, NOW)
    operations.close(db, over.id, Outcome.FAILED, Reason(), NOW)
    operations.decide(db, back, Outcome.DONE)
    operations.decide(db, kept, Outcome.FAILED, Reason())
    assert departures.released(db) == {"pve0", "pve1"}
    assert departures.changing(db) == {"pve0", "pve1", "pve4", "nuc6"}
    assert departures.changing(db, except_for=mine.id) == {"pve1", "pve4", "nuc6"}
    assert departures.changing(db, except_for=joining.id) == {"pve0", "pve1", "pve4"}


# --- whose turn it is -----------------------------------------------------------------------------


def test_one_operation_holds_the_membership_lock(db: Db) -> None:
    """Acquiring it again keeps the start time. Other operations do not get it."""
    one = begin(db, 1)
    other = begin(db, 2)
    assert departures.lock_holder(db) is None
    assert departures.acquire_lock(db, one.id, NOW)
    assert departures.acquire_lock(db, one.id, NOW + timedelta(minutes=1))
    assert not departures.acquire_lock(db, other.id, NOW)
    assert departures.lock_holder(db) == LockHolder(operation_id=one.id, hostname="nuc1", since=NOW)


def test_only_the_holder_releases_the_lock(db: Db) -> None:
    """Otherwise releasing is a no-op. Host locks are not affected."""
    one = begin(db, 1)
    other = begin(db, 2)
    departures.acquire_lock(db, one.id, NOW)
    departures.release_lock(db, other.id)
    assert not departures.acquire_lock(db, other.id, NOW)
    for _ in range(2):
        departures.release_lock(db, one.id)
    assert departures.acquire_lock(db, other.id, NOW)
    assert len(operations.locks(db)) == 3


@pytest.mark.parametrize("outcome", list(Outcome))
@pytest.mark.parametrize("kind", list(Kind))
def test_the_end_of_the_operation_releases_the_lock(db: Db, kind: Kind, outcome: Outcome) -> None:
    """For every outcome and kind."""
    operation = begin(db, 1, kind)
    departures.acquire_lock(db, operation.id, NOW)
    operations.close(db, operation.id, outcome, Reason(), NOW)
    assert departures.lock_holder(db) is None
    assert operations.locks(db) == {}
