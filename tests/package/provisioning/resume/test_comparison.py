"""What Resume makes of each record and each cluster."""

from contextlib import nullcontext
from datetime import timedelta
from unittest.mock import AsyncMock, Mock

import pytest

from package.provisioning.resume.recorded_rebuilds import OFFLINE, ONLINE, UNLISTED, recorded
from package.provisioning.resume.recorded_rebuilds import about_to_join as about_to_join
from package.provisioning.resume.recorded_rebuilds import admin as admin
from package.web.page_lab import host_in
from provd.domain.cluster.baseline import Baseline
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.config_backup import ClusterEntry, NodeFacts
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Safeguards, Stage
from provd.domain.steps import StepRow
from provd.operations.context import Context
from provd.provisioning.callbacks.erase_check import EraseCheck
from provd.provisioning.rebuild.steps.join import JOIN
from provd.store import operations, steps
from provd.store.cluster import safeguards
from provd.store.database import now
from provd.store.host_os import config_backup
from provd.system.ssh.ssh_client import AuthRefused

DEAD = ClusterFailed("no route")


@pytest.mark.parametrize(
    ("kind", "stage", "cluster", "refusal"),
    [
        (Kind.REBUILD, Stage.LEFT, OFFLINE, "has joined"),
        (Kind.REBUILD, Stage.LEFT, DEAD, "cannot check"),
        (Kind.REBUILD, Stage.LEFT, UNLISTED.with_off(["pve3"]), "no node with quorum"),
        (Kind.REBUILD, Stage.RELEASED, UNLISTED, None),
        (Kind.REBUILD, None, ONLINE, "has joined"),
        (Kind.REPLACE, Stage.ASKED, ONLINE, "is online"),
        (Kind.REPLACE, Stage.ASKED, ONLINE.without_node("pve3").with_off(["pve1"]), None),
        (Kind.REPLACE, Stage.ASKED, UNLISTED, None),
        (Kind.REPLACE, Stage.LEFT, ONLINE, "has joined"),
        (Kind.DECOMMISSION, Stage.LEFT, ONLINE, "has joined"),
        (Kind.WIPE, None, OFFLINE, "has joined"),
        (Kind.INSPECTION, None, ONLINE, "has joined"),
        (Kind.UPDATE, Stage.ASKED, DEAD, None),
    ],
)
async def test_compares_each_kind(parts, admin, kind, stage, cluster, refusal):
    operation = await recorded(parts, kind, stage)
    admin.cluster.side_effect = [cluster]
    with pytest.raises(Conflict, match=refusal) if refusal else nullcontext():
        await parts.sequencer.before_resume(operation)


async def test_a_kept_entry_must_still_be_that_of_the_old_system(parts, admin):
    operation = await recorded(parts, Kind.REBUILD, Stage.LEFT, keep_entry=True)
    admin.cluster.return_value = OFFLINE
    await parts.sequencer.before_resume(operation)
    admin.is_reinstalled.return_value = True
    with pytest.raises(Conflict, match="has joined"):
        await parts.sequencer.before_resume(operation)


async def test_a_node_that_went_back_to_work_does_not_leave(parts, admin):
    operation = await recorded(parts, Kind.REBUILD, Stage.RELEASED)

    def pass_gate(db):
        safeguards.put(db, operation.id, Safeguards(no_guests=True))
        safeguards.set_stayed(db, operation.id, [])

    def save_long_ago(db):
        config_backup.add(db, operation.host_id, operation.id, NodeFacts(), now() - timedelta(days=2))
        db.execute("UPDATE snapshots SET seal_context = 'a test', sealed_archive = x'00'")

    admin.guests.return_value = [Guest(vmid=100, kind="qemu", node="pve1", name="web", status="running")]
    for write, refusal in ((pass_gate, r"VM 100 \(web\)"), (save_long_ago, "has run on")):
        await parts.store.write(write)
        with pytest.raises(Conflict, match=refusal):
            await parts.sequencer.before_resume(operation)


async def test_a_node_is_not_set_up_again(parts, admin):
    await host_in(parts, State.FIRST_BOOT)
    [operation] = parts.store.read(operations.active)
    await parts.store.write(
        lambda db: steps.put(db, operation.id, [StepRow(name="join", title="", phase="")])
    )
    admin.cluster.side_effect = [DEAD, ONLINE]
    await parts.sequencer.before_resume(operation)
    with pytest.raises(Conflict, match="has joined"):
        await parts.sequencer.before_resume(operation)


@pytest.mark.parametrize("cluster", [ONLINE, OFFLINE])
async def test_a_join_that_the_record_lacks_is_not_undone(about_to_join, admin, monkeypatch, cluster):
    monkeypatch.setattr("provd.cluster.join.join.remove_node", admin.remove_node)
    admin.cluster.return_value = cluster
    assert "pve1 stays in the cluster" in await JOIN.undo.do(about_to_join)
    assert admin.remove_node.called is False
    assert about_to_join.ssh.open.called is False


async def test_a_join_that_the_record_lacks_lists_the_votes(about_to_join, admin, monkeypatch):
    monkeypatch.setattr(Context, "membership", ClusterEntry(votes=3))
    admin.cluster.return_value = ONLINE
    await JOIN.undo.do(about_to_join)
    assert about_to_join.has_unfinished("restore_votes")


async def test_a_node_without_the_temporary_key_is_left_alone(parts, about_to_join, admin):
    await parts.sequencer.before_resume(about_to_join.operation)
    about_to_join.ssh.open.side_effect = AuthRefused("it was removed")
    with pytest.raises(Conflict, match="has joined"):
        await parts.sequencer.before_resume(about_to_join.operation)


async def test_no_answer_file_for_a_removed_node_that_is_listed_again(parts, admin):
    """Nothing has paused the operation, as in a copy of provd that runs beside the original."""
    operation = await recorded(parts, Kind.REBUILD, Stage.LEFT)
    no_difference = AsyncMock(return_value=None)
    check = EraseCheck(
        parts.app_state, admin, parts.proxmox.passwords, parts.operations, Mock(), no_difference
    )
    admin.cluster.side_effect = [UNLISTED, DEAD, OFFLINE]
    assert [bool(await check.may_erase(Mock(operation=operation))) for _ in range(3)] == [True, True, False]
    assert parts.store.read(operations.active)[0].paused


@pytest.mark.parametrize(
    ("certificate", "host_key", "is_reinstalled"),
    [
        ("renewed", "ssh-ed25519 old", False),
        ("old", "ssh-ed25519 new", True),
        ("old", "ssh-rsa other", False),
        ("new", "", True),
        ("", "", False),
    ],
)
def test_recognizes_another_system(certificate, host_key, is_reinstalled):
    baseline = Baseline(certificate="old", host_keys=["ssh-ed25519 old root@pve1"])
    assert baseline.is_reinstalled(certificate, host_key) is is_reinstalled
