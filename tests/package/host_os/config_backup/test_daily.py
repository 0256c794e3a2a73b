"""When provd takes a regular snapshot, and when it keeps one."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.host_os.config_backup.saved_node import cluster_node as cluster_node
from package.web.page_lab import host_in, html
from provd.admin.doctor.sealed_values import SealedValues
from provd.domain.activity import Event
from provd.domain.checks import Result
from provd.domain.cluster.config_backup import CONFIG_BACKUP_JOB, OUTDATED_AFTER
from provd.domain.errors import Conflict, SshFailed
from provd.domain.health import Contact, NodeState, Reading
from provd.domain.lifecycle import State
from provd.host_os.config_backup.storage.spool import CHUNK
from provd.monitoring.health import nodes
from provd.recovery.replace import checks
from provd.recovery.replace.facts import ReplaceRequest
from provd.store import activity
from provd.store.host_os import config_backup
from provd.system.keys import Seal
from provd.web.json_views import rfc3339
from provd.web.recovery.replace import replacement_view

HOUR = timedelta(hours=1)


async def test_only_changes_are_stored_and_the_history_is_bounded(cluster_node):
    await cluster_node.take()
    cluster_node.files |= {"root/.bash_history": "ls", "etc/pve/nodes/pve1/lrm_status": "{}"}
    await cluster_node.take()
    assert len(cluster_node.history()) == 1
    for number in range(config_backup.KEPT + 1):
        cluster_node.files["etc/<b>.conf"] = str(number)
        await cluster_node.take()
    assert [entry.changes for entry in cluster_node.history()] == [
        ("changed files: /etc/<b>.conf",)
    ] * config_backup.KEPT
    assert "changed files: /etc/&lt;b&gt;.conf" in await html(
        cluster_node.parts, f"/hosts/{cluster_node.host.id}"
    )


@pytest.mark.parametrize("place", ["files", "cluster_files"])
async def test_migrations_push_out_no_version_of_the_files(cluster_node, place):
    getattr(cluster_node, place)["root/notes"] = "deleted soon"
    await cluster_node.take()
    [with_file] = cluster_node.history()
    del getattr(cluster_node, place)["root/notes"]
    for number in range(3 * config_backup.KEPT):
        guest = f"nodes/pve{number % 2}/qemu-server/100.conf"
        cluster_node.cluster_files = {guest: f"disk-{number}", "replication.cfg": str(number)}
        await cluster_node.take()
    *newest, oldest = cluster_node.history()
    assert (len(newest), oldest.id) == (config_backup.KEPT, with_file.id)


async def test_a_new_hold_and_a_new_directory_with_data_are_changes(cluster_node):
    cluster_node.files["provd/stock"] = "f 1 1 - opt/app/a\0f 1 1 - var/log/a\0"
    await cluster_node.take()
    cluster_node.files["provd/stock"] = "f 9 1 - opt/app/b\0f 1 1 - var/log/b/c\0"
    await cluster_node.take()
    cluster_node.files["provd/stock"] += "t 1 1 - var/lib/docker/\0"
    cluster_node.files |= {
        "provd/installed": "htop installed optional",
        "provd/packages": "htop\thold\t1.0\t",
    }
    await cluster_node.take()
    newest, _ = cluster_node.history()
    assert newest.changes == ("new holds: htop 1.0", "new directories with data: /var/lib/docker")


async def test_of_all_upgrades_only_that_of_proxmox_ve_is_a_change(cluster_node):
    cluster_node.files["provd/installed"] = "htop installed optional\npve-manager installed optional"
    for htop, manager in (("1.0", "9.2.11"), ("1.1", "9.2.11"), ("1.1", "9.2.12")):
        cluster_node.files["provd/packages"] = f"htop\tinstall\t{htop}\t\npve-manager\tinstall\t{manager}\t"
        await cluster_node.take()
    newest, _ = cluster_node.history()
    assert newest.changes == ("pve-manager 9.2.12 instead of 9.2.11",)


async def test_the_loss_of_essential_files_is_a_warning_and_holds_the_snapshot_before(cluster_node):
    cluster_node.files |= {"etc/fstab": "mounts", "root/notes": "text"}
    await cluster_node.take()
    cluster_node.files = {"etc/hosts": "one"}
    await cluster_node.take()
    lossy, good = cluster_node.history()
    assert lossy.lost == ("/etc/fstab",)
    [line] = cluster_node.parts.store.read(lambda db: activity.latest(db, 1))
    assert line.event == Event.CONFIG_BACKUP_LOST_FILES
    assert line.level == "warning"
    assert "essential files are gone" in await html(cluster_node.parts, f"/hosts/{cluster_node.host.id}")
    for number in range(config_backup.KEPT):
        cluster_node.files["root/status"] = str(number)
        await cluster_node.take()
    assert (await cluster_node.parts.host_os.system_reader.open(cluster_node.history()[-1])).read(
        "etc/fstab"
    ) == "mounts"
    assert cluster_node.history()[-1].id == good.id


@pytest.mark.parametrize("damage", ["UPDATE chunks SET sealed = zeroblob(99)", "DELETE FROM chunks"])
async def test_damage_is_reported_as_such_and_healed_by_the_next_snapshot(cluster_node, damage):
    parts = cluster_node.parts
    await cluster_node.take()
    await parts.store.write(lambda db: db.execute(damage))
    await parts.host_os.system_reader.backup_files.verify()
    assert parts.store.read(parts.admin.sealed_values.check).result is Result.OK
    assert "damaged: 1 of" in parts.store.read(parts.admin.sealed_values.check_damage).message
    assert "another database key" in parts.store.read(SealedValues(Seal(bytes(32))).check).message
    await cluster_node.take()
    assert [
        (await parts.host_os.system_reader.open(entry)).read("etc/hosts") for entry in cluster_node.history()
    ] == ["one"] * 2
    assert parts.store.read(parts.admin.sealed_values.check_damage) is None


async def test_a_replacement_passes_over_a_damaged_snapshot(cluster_node):
    parts = cluster_node.parts
    for text in ("one", "two"):
        cluster_node.files["etc/hosts"] = text
        await cluster_node.take()
    last = "DELETE FROM chunks WHERE rowid = (SELECT max(rowid) FROM chunks)"
    await parts.store.write(lambda db: db.execute(last))
    facts = await parts.recovery.replace_starter.reader.collect(cluster_node.host.id, ReplaceRequest())
    assert facts.old.read("etc/hosts") == "one"
    check = checks.configuration_backup(facts)
    assert check.result == Result.WARNING
    assert "in configuration backup 2, " in check.message
    assert [entry.damaged for entry in cluster_node.history()] == [True, False]


@pytest.mark.parametrize(("path", "is_used"), [("root/notes", True), ("etc/fstab", False)])
async def test_a_damaged_addition_costs_only_itself(cluster_node, path, is_used):
    """All snapshots share its content."""
    parts = cluster_node.parts
    cluster_node.files |= {
        path: "large" * CHUNK,
        "provd/source": "ssh",
        "provd/files": f"{5 * CHUNK} {path}\0",
    }
    await cluster_node.take()
    largest = "DELETE FROM chunks WHERE length(sealed) = (SELECT max(length(sealed)) FROM chunks)"
    await parts.store.write(lambda db: db.execute(largest))
    facts = await parts.recovery.replace_starter.reader.collect(cluster_node.host.id, ReplaceRequest())
    assert checks.configuration_backup(facts).blocks == (not is_used)
    assert cluster_node.history()[0].damaged is True
    assert not is_used or "damaged (/root/notes; 5 MiB)" in checks.settings(facts).message


async def test_an_online_node_is_read_once_and_again_after_an_operation(cluster_node):
    await cluster_node.seen(Contact.OFFLINE)
    assert not cluster_node.is_due()
    await cluster_node.seen(Contact.ONLINE)
    assert cluster_node.is_due()
    await cluster_node.take()
    assert not cluster_node.is_due()
    await cluster_node.parts.app_state.change(cluster_node.operate)
    assert cluster_node.is_due()


async def test_a_failed_host_that_runs_is_saved(cluster_node, parts):
    cluster_node.host = await host_in(parts, State.FAILED, "pve2", 2)
    await cluster_node.seen(Contact.ONLINE)
    assert cluster_node.is_due()
    await cluster_node.take()
    assert len(cluster_node.history()) == 1


async def test_a_failure_is_shown_until_the_next_success(cluster_node):
    await cluster_node.take()
    cluster_node.error = SshFailed("no route to host")
    await cluster_node.take()
    assert "no route to host" in await html(cluster_node.parts, f"/hosts/{cluster_node.host.id}")
    cluster_node.error = None
    await cluster_node.take()
    assert (
        cluster_node.parts.store.read(
            lambda db: config_backup.last_attempt(db, cluster_node.host.id)
        ).failures
        == 0
    )


async def test_a_half_restored_system_never_replaces_a_good_snapshot(cluster_node):
    await cluster_node.take()
    [good] = cluster_node.history()
    cluster_node.files = {}
    cluster_node.meanwhile = cluster_node.operate
    with pytest.raises(Conflict, match="meanwhile"):
        await cluster_node.take()
    cluster_node.meanwhile = None
    await cluster_node.parts.store.write(lambda db: config_backup.pin(db, cluster_node.host.id, good.id))
    for number in range(config_backup.KEPT + 1):
        cluster_node.files["etc/cron.d/new"] = str(number)
        await cluster_node.take()
    newest = cluster_node.history()[0]
    assert newest.facts.half_restored is True
    assert newest.lost == ()
    assert cluster_node.is_due() is False
    assert "only half restored" in await html(cluster_node.parts, f"/hosts/{cluster_node.host.id}")
    chosen = await cluster_node.replacement(config_backup_id=newest.id)
    assert chosen.old.read("etc/cron.d/new") == str(config_backup.KEPT)
    assert checks.configuration_backup(chosen).result is Result.WARNING

    for _ in ("pinned", "repaired, but not saved again"):
        facts = await cluster_node.replacement()
        assert facts.config_backup.id == good.id
        assert f"--saved-settings {newest.id}" in checks.configuration_backup(facts).advice
        assert (
            cluster_node.parts.store.read(lambda db: config_backup.latest(db, cluster_node.host.id)).id
            == good.id
        )
        await cluster_node.parts.store.write(lambda db: config_backup.unpin(db, cluster_node.host.id))
        await cluster_node.parts.store.write(config_backup.prune)

    assert cluster_node.is_due()
    cluster_node.files = {"etc/hosts": "one"}
    await cluster_node.take()
    assert checks.configuration_backup(await cluster_node.replacement()).result is Result.OK
    assert not cluster_node.is_due()


async def test_a_replacement_warns_of_outdated_settings(cluster_node):
    await cluster_node.take()
    facts = await cluster_node.replacement()
    assert checks.configuration_backup(facts).result is Result.OK
    assert (
        checks.configuration_backup(evolve(facts, current_at=facts.current_at - OUTDATED_AFTER)).result
        is Result.WARNING
    )


async def test_the_status_and_a_replacement_date_unchanged_settings_alike(cluster_node, parts):
    await cluster_node.take()
    cluster_node.files["etc/hosts"] = "two"
    await cluster_node.take()
    newest, older = cluster_node.history()
    later = newest.taken_at + HOUR
    await parts.app_state.background_jobs.report(CONFIG_BACKUP_JOB, cluster_node.host.hostname, began=later)
    status = parts.store.read(
        lambda db: nodes._report(db, NodeState(name="pve1", reading=Reading()), cluster_node.host)
    )
    report, facts = await parts.recovery.replace_starter.check(cluster_node.host.id, ReplaceRequest())
    assert status.saved_at == later
    assert replacement_view(parts, report, facts)["snapshot_current_at"] == rfc3339(later)
    _, facts = await parts.recovery.replace_starter.check(
        cluster_node.host.id, ReplaceRequest(config_backup_id=older.id)
    )
    assert facts.current_at == older.taken_at
