"""What a provd with an old state leaves alone."""

from unittest.mock import AsyncMock, MagicMock, Mock

import pytest
from attrs import evolve

from package.admin.self_backup.authority_stubs import NotYetKnown
from package.provisioning.resume.old_states import until_paused
from package.provisioning.resume.recorded_rebuilds import OFFLINE, UNLISTED, recorded
from package.provisioning.resume.recorded_rebuilds import about_to_join as about_to_join
from package.provisioning.resume.recorded_rebuilds import admin as admin
from package.web.page_lab import host_in, register
from provd.admin.self_backup.file_format import file_name
from provd.admin.self_backup.write import BackupWriter
from provd.cluster.ceph.steps import NOOUT, STOP_CEPH
from provd.cluster.leave.steps import RELEASE
from provd.domain.activity import Event
from provd.domain.errors import Conflict, Reason, SshFailed, Superseded
from provd.domain.lifecycle import ALL_STATES, ANSWERED, State
from provd.domain.operations import Kind, Outcome, Stage
from provd.domain.steps import StepRow
from provd.operations.sequence import Sequencer
from provd.provisioning.callbacks.wipe_reports import WAIT, WipeReports
from provd.provisioning.rebuild.steps.join import JOIN
from provd.store import operations, steps
from provd.store.admin import takeover
from provd.store.database import now


@pytest.mark.parametrize(
    ("is_paused", "is_off", "stays"), [(True, True, True), (True, False, False), (False, True, False)]
)
async def test_an_added_node_may_have_joined(
    parts, about_to_join, admin, monkeypatch, is_paused, is_off, stays
):
    monkeypatch.setattr("provd.cluster.join.join.remove_node", admin.remove_node)
    admin.cluster.return_value = OFFLINE
    login = about_to_join.ssh.open
    login.return_value.__aenter__.return_value.run.return_value.exit_status = 0
    login.side_effect = SshFailed("no route") if is_off else None
    await about_to_join.report(Event.JOIN_STARTED, "a test")
    if is_paused:
        await parts.operations.pause("a test")
    left = await JOIN.undo.do(about_to_join)
    assert admin.remove_node.called == (not stays)
    assert ("pvecm delnode pve1" in left) == stays


async def test_the_pause_by_a_restore_is_remembered(parts, about_to_join):
    assert not about_to_join.was_paused
    await parts.store.write(lambda db: takeover.pause_everything(db, "a restore"))
    assert about_to_join.was_paused


async def test_a_superseded_provd_only_names_what_is_left(parts, monkeypatch):
    monkeypatch.setattr("provd.operations.undo.undo", undo := AsyncMock(return_value=[]))
    operation = await recorded(parts, Kind.REBUILD, Stage.RELEASED)
    names = ["snapshot", *(step.name for step in (STOP_CEPH, RELEASE, JOIN))]
    rows = [StepRow(name=name, title="", phase="", started_at=now()) for name in names]
    await parts.store.write(lambda db: steps.put(db, operation.id, rows))
    await NOOUT.take(parts.sequencer.services.context(operation), {"pve1": ""})
    await parts.store.write(lambda db: db.execute("UPDATE holds SET taken_in = ?", [STOP_CEPH.name]))
    await parts.operations.pause("a test")
    parts.app_state.authority = NotYetKnown()
    left = str(await parts.sequencer.undo(operation, Outcome.CANCELLED, Reason("cancelled")))
    assert [call.args[1].name for call in undo.call_args_list] == ["snapshot"]
    assert all(command in left for command in ("noout", "pvecm delnode pve1", "systemctl enable"))
    assert "undoes nothing" in parts.sequencer.cancel_effects(operation)[0]


async def test_a_cancel_undoes_the_stop_of_ceph_that_a_restored_database_lacks(parts, admin, monkeypatch):
    monkeypatch.setattr("provd.cluster.ceph.steps._end_noout", end_noout := AsyncMock())
    operation = await recorded(parts, Kind.REBUILD, Stage.ASKED)
    row = StepRow(name=STOP_CEPH.name, title="", phase="", started_at=now())
    await parts.store.write(lambda db: steps.put(db, operation.id, [row]))
    admin.cluster.return_value = OFFLINE
    await parts.sequencer.before_cancel(operation)
    effects = " ".join(parts.sequencer.cancel_effects(operation))
    assert all(text in effects for text in ("clears `noout` for pve1", "creates the Ceph monitor"))
    await parts.sequencer.undo(operation, Outcome.CANCELLED, Reason("cancelled"))
    end_noout.assert_awaited_once()
    assert not parts.sequencer.services.context(operation).has_unfinished(NOOUT.step)


async def test_a_replica_does_not_set_up_a_node_again(parts, admin, monkeypatch):
    monkeypatch.setattr(Sequencer, "run", run := AsyncMock(side_effect=Superseded("it ran")))
    await host_in(parts, State.FIRST_BOOT)
    [operation] = parts.store.read(operations.active)
    await parts.store.write(
        lambda db: steps.put(db, operation.id, [StepRow(name="join", title="", phase="")])
    )
    parts.operations.resume(paused=ALL_STATES - ANSWERED)
    assert "has joined" in (await until_paused(parts)).paused
    assert not run.called


async def test_a_state_without_copies_finds_newer_ones_before_it_resumes(parts, admin, monkeypatch):
    operation = await recorded(parts, Kind.REBUILD, Stage.LEFT)
    copies = parts.admin.self_backup.copies
    admin.cluster.return_value = UNLISTED
    newer = {file_name(now(), copies.owner): 1}
    monkeypatch.setattr(BackupWriter, "_survey", AsyncMock(return_value=({"pve2"}, set())))
    monkeypatch.setattr(BackupWriter, "nodes", ["pve2"])
    monkeypatch.setattr("provd.admin.self_backup.nodes.list_copies", AsyncMock(return_value=newer))
    copies.admin = MagicMock()
    await parts.operations.pause("a test")
    with pytest.raises(Superseded, match="newer state"):
        await parts.operations.resume_paused(operation.id, "a test")


async def test_a_superseded_provd_boots_no_tool(parts):
    host = await register(parts, "pve1")
    starter = evolve(parts.baremetal.tool_starter, tool_access=Mock())
    options = {"initrd": None, "arguments": "", "minutes": 60, "by": "a test"}
    await starter.set(host.id, "memtest.efi", **options)
    parts.app_state.authority = NotYetKnown()
    with pytest.raises(Superseded):
        await starter.set(host.id, "rescue.efi", **options)
    assert await starter.script(host, "192.0.2.9") is None
    assert starter.find(host.id).program == "memtest.efi"


async def test_a_superseded_provd_does_not_repeat_an_order_to_erase(monkeypatch):
    monkeypatch.setattr("provd.provisioning.callbacks.wipe_reports.parse_live_info", Mock())
    monkeypatch.setattr(WipeReports, "check_machine", Mock())
    wipe = Mock(disks=[], in_state=lambda _: [Mock(kernel_name="sda")])
    wipe.met.return_value = wipe
    reports = WipeReports(Mock(store=Mock(read=lambda _: wipe)), Mock(), AsyncMock())
    for refusal, answer in (("", "erase sda\n"), ("another provd has taken over", WAIT)):
        reports.app_state.authority.refusal = refusal
        assert await reports.report(Mock(operation=Mock(paused="")), "disks", b"", "192.0.2.9") == answer


async def test_a_machine_that_is_another_node_now_is_not_erased(parts, admin, monkeypatch):
    operation = await recorded(parts, Kind.REBUILD, Stage.LEFT)
    admin.cluster.return_value = UNLISTED
    node = Mock(former=True, is_called=lambda name: name == "pve3", __str__=lambda _: "pve3")
    found = Mock(certain=True, cluster_node=node)
    monkeypatch.setattr("provd.store.cluster.node_machines.of_host", lambda *_: found)
    await parts.sequencer.before_resume(operation)
    node.former = False
    with pytest.raises(Conflict, match="The machine of pve1 is now pve3"):
        await parts.sequencer.before_resume(operation)
