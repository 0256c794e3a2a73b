"""A row becomes an instance, and no stored value is replaced by a default."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime
from typing import Annotated

import pytest
from attrs import frozen
from cattrs import override

from provd.store import operations
from provd.store.database import migrate, migrations, schema_version
from provd.store.read_only import open_read_only
from provd.store.rows import from_row


@frozen
class Job:
    due_at: Annotated[datetime | None, override(rename="old_name")]
    nodes: tuple[str, ...]
    is_paused: bool = False


def row_of(columns):
    with closing(sqlite3.connect(":memory:")) as db:
        db.row_factory = sqlite3.Row
        return db.execute(f"SELECT {columns}").fetchone()


@pytest.mark.parametrize(
    ("stored", "due_at"), [("NULL", None), ("'2026-01-05T00:00Z'", datetime(2026, 1, 5, tzinfo=UTC))]
)
def test_a_field_is_given_or_comes_from_its_released_column(stored, due_at):
    job = from_row(row_of(f"{stored} old_name, 'a b' nodes, 1 is_paused"), Job, nodes=("a", "b"))
    assert job == Job(due_at, ("a", "b"), True)
    assert job.is_paused is True


def test_a_field_without_a_column_does_not_get_its_default():
    with pytest.raises(IndexError):
        from_row(row_of("NULL old_name"), Job, nodes=())


def test_a_fault_report_reads_a_migrated_copy_of_an_old_database(tmp_path):
    with closing(sqlite3.connect(tmp_path / "old.db", isolation_level=None)) as db:
        migrate(db, migrations()[:30])
        db.execute(
            "INSERT INTO operations (hostname, kind, started_by, started_at, outcome, finished_at) "
            "VALUES ('a', 'wipe', 'b', '2026-01-01', 'done', '2026-01-02')"
        )
    before = (tmp_path / "old.db").read_bytes()
    with open_read_only(tmp_path / "old.db") as db:
        assert (schema_version(db), [operation.hostname for operation in operations.latest(db, 9)]) == (
            30,
            ["a"],
        )
    assert (tmp_path / "old.db").read_bytes() == before
