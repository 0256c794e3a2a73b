"""When provd takes a regular snapshot, and when it keeps one."""

from datetime import timedelta
from types import SimpleNamespace

import pytest
from attrs import evolve

from provd.admin.doctor.sealed_values import SealedValues
from provd.domain.activity import Event
from provd.domain.background_jobs import due_in
from provd.domain.checks import Result
from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB, OUTDATED_AFTER, NodeFacts
from provd.domain.errors import Conflict, SshFailed
from provd.domain.health import Contact, NodeState, Reading
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.spool import CHUNK
from provd.host_os.config_backup.tar import Entry
from provd.monitoring.health import nodes
from provd.recovery.replace import checks
from provd.recovery.replace.facts import ReplaceRequest
from provd.store import activity, operations
from provd.store.database import now
from provd.store.host_os import config_backup
from provd.store.monitoring import node_readings
from provd.system.keys import Seal
from provd.web.json_views import rfc3339
from provd.web.recovery.replace import replacement_view
from web.conftest import parts as parts
from web.page_lab import end, host_in, html

HOUR = timedelta(hours=1)


class Member:
    """A ready host whose files the test sets."""

    def __init__(self, parts, host):
        self.parts, self.host = parts, host
        self.files, self.error, self.meanwhile = {"etc/hosts": "one"}, None, None
        self.snapshots = DailyConfigBackups(
            fleet=parts.fleet,
            access=SimpleNamespace(joins=lambda *_: True, credentials=SimpleNamespace(key="a key")),
            old_system=parts.host_os.system_reader,
        )

    async def read(self):
        if self.meanwhile is not None:
            await self.parts.fleet.change(self.meanwhile)
        if self.error is not None:
            raise self.error
        return (
            SystemFiles({path: Entry.of(text) for path, text in self.files.items()}),
            {"a.cfg": Entry.of("")},
            NodeFacts(),
        )

    async def take(self):
        await self.snapshots.take(self.host.id)

    async def seen(self, contact):
        readings = {self.host.hostname: Reading(contact=contact)}
        await self.parts.store.write(lambda db: node_readings.replace_all(db, readings))

    def is_due(self):
        background_jobs = self.parts.fleet.background_jobs
        [one] = background_jobs.statuses_of(CONFIG_BACKUP_JOB)
        is_wanted = background_jobs.scheduled_jobs[CONFIG_BACKUP_JOB.name].is_wanted(one.subject, one.record)
        return not one.deferral and (is_wanted or not due_in(CONFIG_BACKUP_JOB, one.record, now()))

    async def replacement(self, **request):
        return await self.parts.recovery.replace_starter.reader.collect(
            self.host.id, ReplaceRequest(**request)
        )

    def history(self):
        return self.parts.store.read(lambda db: config_backup.history(db, self.host.id))

    def operate(self, change):
        end(change, operations.open_(change.db, self.host, Kind.PROFILE, "a test", change.at), Outcome.DONE)


@pytest.fixture
async def member(parts, monkeypatch):
    member = Member(parts, await host_in(parts, State.READY))
    monkeypatch.setattr("provd.host_os.config_backup.daily.read_running_node", lambda *_: member.read())
    return member


async def test_only_changes_are_stored_and_the_history_is_bounded(member):
    await member.take()
    member.files |= {"root/.bash_history": "ls", "etc/pve/nodes/pve1/lrm_status": "{}"}
    await member.take()
    assert len(member.history()) == 1
    for number in range(config_backup.KEPT + 1):
        member.files["etc/<b>.conf"] = str(number)
        await member.take()
    assert [one.changes for one in member.history()] == [
        ("changed files: /etc/<b>.conf",)
    ] * config_backup.KEPT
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


async def test_of_all_upgrades_only_that_of_proxmox_ve_is_a_change(member):
    member.files["provd/installed"] = "htop installed optional\npve-manager installed optional"
    for htop, manager in (("1.0", "9.2.11"), ("1.1", "9.2.11"), ("1.1", "9.2.12")):
        member.files["provd/packages"] = f"htop\tinstall\t{htop}\t\npve-manager\tinstall\t{manager}\t"
        await member.take()
    newest, _ = member.history()
    assert newest.changes == ("pve-manager 9.2.12 instead of 9.2.11",)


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
    for number in range(config_backup.KEPT):
        member.files["root/status"] = str(number)
        await member.take()
    assert (await member.parts.host_os.system_reader.open(member.history()[-1])).read("etc/fstab") == "mounts"
    assert member.history()[-1].id == good.id


@pytest.mark.parametrize("damage", ["UPDATE chunks SET sealed = zeroblob(99)", "DELETE FROM chunks"])
async def test_damage_is_reported_as_such_and_healed_by_the_next_snapshot(member, damage):
    parts = member.parts
    await member.take()
    await parts.store.write(lambda db: db.execute(damage))
    await parts.host_os.system_reader.snapshots.verify()
    assert parts.store.read(parts.admin.sealed_values.check).result is Result.OK
    assert "damaged: 1 of" in parts.store.read(parts.admin.sealed_values.check_damage).message
    assert "another database key" in parts.store.read(SealedValues(Seal(bytes(32))).check).message
    await member.take()
    assert [(await parts.host_os.system_reader.open(one)).read("etc/hosts") for one in member.history()] == [
        "one"
    ] * 2
    assert parts.store.read(parts.admin.sealed_values.check_damage) is None


async def test_a_replacement_passes_over_a_damaged_snapshot(member):
    parts = member.parts
    for text in ("one", "two"):
        member.files["etc/hosts"] = text
        await member.take()
    last = "DELETE FROM chunks WHERE rowid = (SELECT max(rowid) FROM chunks)"
    await parts.store.write(lambda db: db.execute(last))
    facts = await parts.recovery.replace_starter.reader.collect(member.host.id, ReplaceRequest())
    assert facts.old.read("etc/hosts") == "one"
    check = checks.configuration_backup(facts)
    assert (check.result, "in configuration backup 2, " in check.message) == (Result.WARNING, True)
    assert [one.damaged for one in member.history()] == [True, False]


@pytest.mark.parametrize(("path", "is_used"), [("root/notes", True), ("etc/fstab", False)])
async def test_a_damaged_addition_costs_only_itself(member, path, is_used):
    """All snapshots share its content."""
    parts = member.parts
    member.files |= {path: "large" * CHUNK, "provd/source": "ssh", "provd/files": f"{5 * CHUNK} {path}\0"}
    await member.take()
    largest = "DELETE FROM chunks WHERE length(sealed) = (SELECT max(length(sealed)) FROM chunks)"
    await parts.store.write(lambda db: db.execute(largest))
    facts = await parts.recovery.replace_starter.reader.collect(member.host.id, ReplaceRequest())
    assert (checks.configuration_backup(facts).blocks, member.history()[0].damaged) == (not is_used, True)
    assert not is_used or "damaged (/root/notes; 5 MiB)" in checks.settings(facts).message


async def test_an_online_member_is_read_once_and_again_after_an_operation(member):
    await member.seen(Contact.OFFLINE)
    assert not member.is_due()
    await member.seen(Contact.ONLINE)
    assert member.is_due()
    await member.take()
    assert not member.is_due()
    await member.parts.fleet.change(member.operate)
    assert member.is_due()


async def test_a_failed_host_that_runs_is_saved(member, parts):
    member.host = await host_in(parts, State.FAILED, "pve2", 2)
    await member.seen(Contact.ONLINE)
    assert member.is_due()
    await member.take()
    assert len(member.history()) == 1


async def test_a_failure_is_shown_until_the_next_success(member):
    await member.take()
    member.error = SshFailed("no route to host")
    await member.take()
    assert "no route to host" in await html(member.parts, f"/hosts/{member.host.id}")
    member.error = None
    await member.take()
    assert member.parts.store.read(lambda db: config_backup.last_attempt(db, member.host.id)).failures == 0


async def test_a_half_restored_system_never_replaces_a_good_snapshot(member):
    await member.take()
    [good] = member.history()
    member.files = {}
    member.meanwhile = member.operate
    with pytest.raises(Conflict, match="meanwhile"):
        await member.take()
    member.meanwhile = None
    await member.parts.store.write(lambda db: config_backup.pin(db, member.host.id, good.id))
    for number in range(config_backup.KEPT + 1):
        member.files["etc/cron.d/new"] = str(number)
        await member.take()
    newest = member.history()[0]
    assert (newest.facts.half_restored, newest.lost, member.is_due()) == (True, (), False)
    assert "only half restored" in await html(member.parts, f"/hosts/{member.host.id}")
    chosen = await member.replacement(snapshot=newest.id)
    assert chosen.old.read("etc/cron.d/new") == str(config_backup.KEPT)
    assert checks.configuration_backup(chosen).result is Result.WARNING

    for _ in ("pinned", "repaired, but not saved again"):
        facts = await member.replacement()
        assert facts.snapshot.id == good.id
        assert f"--saved-settings {newest.id}" in checks.configuration_backup(facts).advice
        assert member.parts.store.read(lambda db: config_backup.latest(db, member.host.id)).id == good.id
        await member.parts.store.write(lambda db: config_backup.unpin(db, member.host.id))
        await member.parts.store.write(config_backup.prune)

    assert member.is_due()
    member.files = {"etc/hosts": "one"}
    await member.take()
    assert checks.configuration_backup(await member.replacement()).result is Result.OK
    assert not member.is_due()


async def test_a_replacement_warns_of_outdated_settings(member):
    await member.take()
    facts = await member.replacement()
    assert checks.configuration_backup(facts).result is Result.OK
    assert (
        checks.configuration_backup(evolve(facts, current_at=facts.current_at - OUTDATED_AFTER)).result
        is Result.WARNING
    )


async def test_the_status_and_a_replacement_date_unchanged_settings_alike(member, parts):
    await member.take()
    member.files["etc/hosts"] = "two"
    await member.take()
    newest, older = member.history()
    later = newest.taken_at + HOUR
    await parts.fleet.background_jobs.report(CONFIG_BACKUP_JOB, member.host.hostname, began=later)
    status = parts.store.read(
        lambda db: nodes._report(db, NodeState(name="pve1", reading=Reading()), member.host)
    )
    report, facts = await parts.recovery.replace_starter.check(member.host.id, ReplaceRequest())
    assert status.saved_at == later
    assert replacement_view(parts, report, facts)["snapshot_current_at"] == rfc3339(later)
    _, facts = await parts.recovery.replace_starter.check(member.host.id, ReplaceRequest(snapshot=older.id))
    assert facts.current_at == older.taken_at
