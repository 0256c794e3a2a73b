"""When provd takes a regular snapshot, and when it keeps one."""

from datetime import timedelta
from types import SimpleNamespace

import pytest

from provd.doctor.sealed_values import SealedValues
from provd.domain.activity import Event
from provd.domain.checks import Result
from provd.domain.cluster.snapshot import Attempt, NodeFacts
from provd.domain.errors import Conflict, SshFailed
from provd.domain.health import NodeState, Reading
from provd.domain.lifecycle import State
from provd.domain.notifications import TOPICS
from provd.domain.operations import Kind, Outcome
from provd.health import nodes
from provd.operations.snapshots import RegularSnapshots, is_due
from provd.preflight.replacement import checks
from provd.preflight.replacement.facts import ReplaceRequest
from provd.profile.restore.archive import Entry
from provd.profile.restore.settings import Settings
from provd.profile.restore.spool import CHUNK
from provd.store import activity, operations
from provd.store.cluster import snapshots
from provd.store.database import now
from provd.system.keys import Seal
from provd.web.hosts.replace import replacement_view
from provd.web.json_views import rfc3339
from web.conftest import parts as parts
from web.page_lab import end, host_in, html

NOW, HOUR = now(), timedelta(hours=1)


@pytest.mark.parametrize(
    ("attempt", "last_operation", "due"),
    [
        (None, None, True),
        (Attempt(tried_at=NOW - 23 * HOUR), NOW - 24 * HOUR, False),
        (Attempt(tried_at=NOW - 24 * HOUR), None, True),
        (Attempt(tried_at=NOW - HOUR), NOW - HOUR / 2, True),
        (Attempt(tried_at=NOW - HOUR, failures=1), None, True),
        (Attempt(tried_at=NOW - HOUR / 2, failures=1), None, False),
        (Attempt(tried_at=NOW + HOUR), None, True),
    ],
)
def test_a_snapshot_is_due_daily_after_an_operation_and_an_hour_after_a_failure(attempt, last_operation, due):
    assert is_due(attempt, last_operation, NOW) is due


class Member:
    """A ready host whose files the test sets."""

    def __init__(self, parts, host):
        self.parts, self.host = parts, host
        self.files, self.error, self.meanwhile, self.online = {"etc/hosts": "one"}, None, None, True
        self.snapshots = RegularSnapshots(
            fleet=parts.fleet,
            access=SimpleNamespace(joins=lambda *_: True, credentials=SimpleNamespace(key="a key")),
            monitor=SimpleNamespace(last=None, has_online=lambda _: self.online),
            old_system=parts.old_system,
        )

    async def read(self):
        if self.meanwhile is not None:
            await self.parts.fleet.change(self.meanwhile)
        if self.error is not None:
            raise self.error
        return (
            Settings({path: Entry.of(text) for path, text in self.files.items()}),
            {"a.cfg": Entry.of("")},
            NodeFacts(),
        )

    async def take(self):
        await self.snapshots.take(self.host.id)

    def history(self):
        return self.parts.store.read(lambda db: snapshots.history(db, self.host.id))

    def operate(self, change):
        end(change, operations.open_(change.db, self.host, Kind.PROFILE, "a test", change.at), Outcome.DONE)


@pytest.fixture
async def member(parts, monkeypatch):
    member = Member(parts, await host_in(parts, State.READY))
    monkeypatch.setattr(RegularSnapshots, "_read", lambda *_: member.read())
    return member


async def test_only_changes_are_stored_and_the_history_is_bounded(member):
    await member.take()
    member.files |= {"root/.bash_history": "ls", "etc/pve/nodes/pve1/lrm_status": "{}"}
    await member.take()
    assert len(member.history()) == 1
    for number in range(snapshots.KEPT + 1):
        member.files["etc/<b>.conf"] = str(number)
        await member.take()
    assert [one.changes for one in member.history()] == [("changed files: /etc/<b>.conf",)] * snapshots.KEPT
    assert "changed files: /etc/&lt;b&gt;.conf" in await html(member.parts, f"/hosts/{member.host.id}")


async def test_a_new_hold_and_a_new_directory_with_data_are_changes(member):
    member.files["provd/stock"] = "f 1 1 - opt/app/a\0f 1 1 - var/log/a\0"
    await member.take()
    member.files["provd/stock"] = "f 9 1 - opt/app/b\0f 1 1 - var/log/b/c\0"
    await member.take()
    member.files["provd/stock"] += "t 1 1 - var/lib/docker/\0"
    member.files |= {"provd/installed": "htop installed optional", "provd/packages": "htop\thold\t1.0\t"}
    await member.take()
    newest, _ = member.history()
    assert newest.changes == ("new holds: htop 1.0", "new directories with data: /var/lib/docker")


async def test_the_loss_of_essential_files_is_a_warning_and_holds_the_snapshot_before(member):
    member.files |= {"etc/fstab": "mounts", "root/notes": "text"}
    await member.take()
    member.files = {"etc/hosts": "one"}
    await member.take()
    lossy, good = member.history()
    assert lossy.lost == ("/etc/fstab",)
    [line] = member.parts.store.read(lambda db: activity.latest(db, 1))
    assert (line.event, line.level) == (Event.SNAPSHOT_LOST_FILES, "warning")
    assert "essential files are gone" in await html(member.parts, f"/hosts/{member.host.id}")
    for number in range(snapshots.KEPT):
        member.files["root/status"] = str(number)
        await member.take()
    assert (await member.parts.old_system.open(member.history()[-1])).read("etc/fstab") == "mounts"
    assert member.history()[-1].id == good.id


@pytest.mark.parametrize("damage", ["UPDATE chunks SET sealed = zeroblob(99)", "DELETE FROM chunks"])
async def test_damage_is_reported_as_such_and_healed_by_the_next_snapshot(member, damage):
    parts = member.parts
    await member.take()
    await parts.store.write(lambda db: db.execute(damage))
    await parts.old_system.snapshots.verify()
    assert parts.store.read(parts.sealed_values.check).result is Result.OK
    assert "damaged: 1 of" in parts.store.read(parts.sealed_values.check_damage).message
    assert "another database key" in parts.store.read(SealedValues(Seal(bytes(32))).check).message
    await member.take()
    assert [(await parts.old_system.open(one)).read("etc/hosts") for one in member.history()] == ["one"] * 2
    assert parts.store.read(parts.sealed_values.check_damage) is None


async def test_a_replacement_passes_over_a_damaged_snapshot(member):
    parts = member.parts
    for text in ("one", "two"):
        member.files["etc/hosts"] = text
        await member.take()
    last = "DELETE FROM chunks WHERE rowid = (SELECT max(rowid) FROM chunks)"
    await parts.store.write(lambda db: db.execute(last))
    facts = await parts.replace_starter.reader.collect(member.host.id, ReplaceRequest())
    assert facts.old.read("etc/hosts") == "one"
    check = checks.snapshot(facts)
    assert (check.result, "in the saved settings 2, " in check.message) == (Result.WARNING, True)
    assert [one.damaged for one in member.history()] == [True, False]


@pytest.mark.parametrize(("path", "is_used"), [("root/notes", True), ("etc/fstab", False)])
async def test_a_damaged_addition_costs_only_itself(member, path, is_used):
    """All snapshots share its content."""
    parts = member.parts
    member.files |= {path: "large" * CHUNK, "provd/source": "ssh", "provd/files": f"{5 * CHUNK} {path}\0"}
    await member.take()
    largest = "DELETE FROM chunks WHERE length(sealed) = (SELECT max(length(sealed)) FROM chunks)"
    await parts.store.write(lambda db: db.execute(largest))
    facts = await parts.replace_starter.reader.collect(member.host.id, ReplaceRequest())
    assert (checks.snapshot(facts).blocks, member.history()[0].damaged) == (not is_used, True)
    assert not is_used or "damaged (5 MiB): /root/notes" in checks.settings(facts).message


async def test_an_online_member_is_read_once_and_again_after_an_operation(member):
    member.online = False
    await member.snapshots.look()
    assert member.history() == []
    member.online = True
    for text in ("two", "three"):
        member.files["etc/hosts"] = text
        await member.snapshots.look()
    assert len(member.history()) == 1
    await member.parts.fleet.change(member.operate)
    await member.snapshots.look()
    assert len(member.history()) == 2


async def test_failures_in_a_row_are_one_notification(member):
    def notices():
        lines = member.parts.store.read(lambda db: activity.latest(db, 100))
        return [line.message for line in lines if line.event == Event.SNAPSHOT_FAILS]

    await member.take()
    member.error = SshFailed("no route to host")
    for expected in (0, 0, 1, 1):
        await member.take()
        assert len(notices()) == expected
    assert Event.SNAPSHOT_FAILS in TOPICS
    assert "no route to host" in notices()[0]
    assert "no route to host" in await html(member.parts, f"/hosts/{member.host.id}")
    member.error = None
    await member.take()
    assert member.parts.store.read(lambda db: snapshots.last_attempt(db, member.host.id)).failures == 0


async def test_a_half_restored_system_never_replaces_a_good_snapshot(member):
    await member.take()
    [good] = member.history()
    member.files = {}
    member.meanwhile = member.operate
    with pytest.raises(Conflict, match="meanwhile"):
        await member.take()
    member.meanwhile = None
    await member.parts.store.write(lambda db: snapshots.pin(db, member.host.id, good.id))
    with pytest.raises(Conflict, match="not completely restored"):
        await member.take()
    assert [one.id for one in member.history()] == [good.id]


async def test_the_status_and_a_replacement_date_unchanged_settings_alike(member, parts):
    await member.take()
    member.files["etc/hosts"] = "two"
    await member.take()
    newest, older = member.history()
    later = newest.taken_at + HOUR
    attempt = Attempt(tried_at=later, succeeded_at=later)
    await parts.store.write(lambda db: snapshots.set_attempt(db, member.host.id, attempt))
    status = parts.store.read(
        lambda db: nodes._report(db, NodeState(name="pve1", reading=Reading()), member.host)
    )
    report, facts = await parts.replace_starter.check(member.host.id, ReplaceRequest())
    assert status.saved_at == later
    assert replacement_view(parts, report, facts)["snapshot_current_at"] == rfc3339(later)
    _, facts = await parts.replace_starter.check(member.host.id, ReplaceRequest(snapshot=older.id))
    assert facts.current_at == older.taken_at
