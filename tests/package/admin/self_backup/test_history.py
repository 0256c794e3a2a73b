"""Which copies a state may replace, whatever the clock says."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest

from provd.admin.self_backup import history
from provd.admin.self_backup.distribute import BackupSurvey
from provd.admin.self_backup.file_format import HEAD, file_name, is_backup_name
from provd.admin.self_backup.history import (
    ANYWHERE,
    BackupHistory,
    blocks_new_backups,
    discard_newer,
    remember,
)
from provd.store.admin import self_backup
from provd.store.database import migrate, migrations, open_store, timestamp

AT = datetime(2026, 1, 1, tzinfo=UTC)
OWNER = "0123abcd"


def named(day):
    return file_name(AT + timedelta(days=day), OWNER)


@pytest.fixture
def store(tmp_path):
    with open_store(tmp_path / "provd.db") as store:
        yield store


async def after(store, *names, place=ANYWHERE, **state):
    await store.write(lambda db: self_backup.update(db, keyed_at=AT, **state))
    await store.write(lambda db: remember(db, [(name, place) for name in names]))
    return store.read(lambda db: BackupHistory.read(db, OWNER))


@pytest.mark.parametrize("day", [1.5, 2, 400], ids=["earlier", "the same second", "later"])
async def test_a_copy_of_a_lost_state_is_noticed_and_kept(store, day):
    own = [named(number) for number in range(5)]
    lost = named(day)
    names = [*own, lost, lost + HEAD, file_name(AT, "ffffffff")]
    known = await after(store, *own)
    assert known.newer({"pve1": names, "pve2": own}) == {"pve1": [lost, lost + HEAD]}
    assert known.replaced(own[4], "pve1", names) == own[:2]
    assert known.replaced(own[4] + HEAD, "pve1", names) == own


async def test_giving_up_copies_from_the_future_includes_their_predecessors(store):
    assert blocks_new_backups((await after(store, named(0), newer={"pve1": [named(400)]})).state)
    await store.write(discard_newer)
    known = await after(store)
    assert known.state.is_outdated is False
    assert known.state.named_at == AT + timedelta(days=400)
    assert [known.is_newer(named(day), "pve2") for day in (399, 401)] == [False, True]


async def test_a_copy_that_is_damaged_in_one_place_still_counts_in_another(store):
    known = await after(store, name := named(1), place="pve1")
    assert known.newer({"pve1": [name], "/nas": [name]}) == {"/nas": [name]}


async def test_names_do_not_pile_up_and_forgotten_ones_stay_its_own(store, monkeypatch):
    monkeypatch.setattr(history, "REMEMBERED", 3)
    own = [f"provd-20251231T000000Z-{OWNER}.copy", *(named(day) for day in range(9))]
    known = await after(store, *own[1:])
    assert len(known.known) == 3
    assert known.own(filter(is_backup_name, own), "pve1") == own
    assert not is_backup_name(f"provd-20259931T000000Z-{OWNER}.copy")


async def test_holders_stay_unless_provd_runs_there(store):
    survey = BackupSurvey(files={name: [] for name in "abcde"}, problems={}, elsewhere=set("abde"))
    assert survey.ranked(await after(store), set("cde")) == list("deabc")


def test_an_upgraded_state_knows_the_copies_up_to_its_last_one():
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        migrate(db, migrations()[:60])
        db.execute("UPDATE recovery SET named_at = ?", (timestamp(AT),))
        migrate(db, migrations())
        names = [f"provd-20260101T00000{second}Z-{OWNER}.copy" for second in (0, 1)]
        assert BackupHistory.read(db, OWNER).newer({"pve1": names}) == {"pve1": names[1:]}
