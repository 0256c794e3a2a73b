"""A kind of hold that only this file defines appears in all six places."""

import re
from unittest.mock import AsyncMock, Mock

import pytest

from package.web.page_lab import host_in
from provd.cluster.connect.forget import forget_cluster, not_undone
from provd.cluster.drain.away import put_guest
from provd.cluster.drain.steps import MAINTENANCE
from provd.cluster.final_backup import hold as final_backup_hold
from provd.cluster.guests.temporary_options import OPTION, record
from provd.domain.cluster.cluster import Guest
from provd.domain.cluster.temporary_options import TemporaryOption
from provd.domain.errors import ClusterFailed, Conflict, Incomplete, Reason
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.hosts import HostOptions, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind, Outcome
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.domain.steps import StepRow
from provd.operations import undo, unfinished
from provd.operations.holds import HoldKind
from provd.operations.step import Step
from provd.recovery.repair.operation import why_no_repair
from provd.recovery.repair.options import RepairOptions
from provd.recovery.repair.other_holds import RELEASE_HOLDS
from provd.status import alerts
from provd.store import holds, hosts, operations, steps, unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import now
from provd.store.guests import known_guests
from provd.store.json_columns import to_json
from provd.store.recovery import failback
from provd.web.provisioning.remove import removal_warnings

START = AsyncMock()
TIMER = HoldKind(
    name="timer_of_test",
    describe=lambda _, held: f"These timers are stopped: {held.subjects}.",
    command=lambda _, held: f"On {held.node}, run `systemctl start {' '.join(held.originals)}`",
    release=lambda _, held: START(held.originals),
)
STOPPED = "These timers are stopped: fstrim.timer."
COMMAND = "On pve1, run `systemctl start fstrim.timer`"


@pytest.fixture
async def context(parts):
    """Of a rebuild that has stopped a timer in its only step."""
    START.reset_mock(side_effect=True)
    host = await host_in(parts, State.PXE_READY)
    operation = parts.store.read(lambda db: operations.active_on(db, host.id))

    def plan(db):
        db.execute("DELETE FROM steps")
        steps.put(db, operation.id, [StepRow(name="move_guests", title="", phase="", started_at=now())])

    await parts.store.write(plan)
    context = parts.sequencer.services.context(operation)
    await TIMER.take(context, {"fstrim.timer": "active"})
    return context


async def cancel(parts, context):
    return str(await parts.sequencer.undo(context.operation, Outcome.CANCELLED, Reason("cancelled")))


async def test_a_cancellation_releases_it_as_its_dialog_says(parts, context):
    assert parts.sequencer.cancel_effects(context.operation) == [f"{STOPPED} provd undoes that."]
    assert STOPPED not in await cancel(parts, context)
    START.assert_awaited_once_with({"fstrim.timer": "active"})
    assert not context.has_unfinished(TIMER.name)


async def test_a_repair_releases_what_the_undo_could_not(parts, context):
    START.side_effect = ClusterFailed("no response")
    left = await cancel(parts, context)
    assert "could not be undone: no response" in left
    assert STOPPED in left
    assert RELEASE_HOLDS.name in [
        row.name for row in parts.sequencer.plan(Kind.REPAIR, context.host, RepairOptions())
    ]
    assert parts.store.read(lambda db: why_no_repair(db, Mock(), context.host)) == ""
    with pytest.raises(Incomplete, match="no response"):
        await RELEASE_HOLDS.do(context)
    assert parts.store.read(lambda db: unfinished_steps.failed_in(db, context.operation.id)) == {TIMER.name}
    START.side_effect = None
    await RELEASE_HOLDS.do(context)
    assert not context.has_unfinished(TIMER.name)


async def test_alerts_name_it_and_a_removal_or_disconnection_prints_its_command(parts, context):
    assert STOPPED in parts.store.read(lambda db: alerts._what_is_left(db, context.host))
    assert STOPPED in parts.store.read(lambda db: alerts._failed(db, context.host)).message
    assert f"{COMMAND}." in removal_warnings(parts, context.host)
    assert parts.store.read(not_undone) == [COMMAND]


async def test_no_hold_outlives_its_cluster(parts, context):
    def hold_more(db):
        MAINTENANCE.put(db, context.host_id, {"pve1": ""})
        put_guest(db, context.host_id, 100, "pve2", may_restart=False)
        guest = BackedUpGuest(vmid=101, kind="qemu", backup="nas:backup/vzdump-qemu-101.vma")
        final_backup_hold.put(db, context.host_id, guest)

    await parts.store.write(hold_more)
    assert "restore VM 101 from nas:backup/vzdump-qemu-101.vma" in " ".join(parts.store.read(not_undone))
    await parts.app_state.change(forget_cluster)
    assert parts.store.read(holds.select) == []
    assert not parts.store.read(maintenance.closed_to_guests)
    assert not parts.store.read(unfinished_steps.hosts)


async def test_its_step_can_keep_it(context):
    step = Step(name="move_guests", title="", do=AsyncMock(), keeps_holds=lambda _: "It stays for now.")
    assert list(undo.effects(context, step)) == ["It stays for now."]
    assert await undo.undo(context, step) == []
    assert TIMER.of(context) == {"fstrim.timer": "active"}


async def test_a_second_attempt_keeps_the_original_value(context):
    await TIMER.take(context, {"fstrim.timer": "inactive", "apt.timer": "active"})
    assert TIMER.of(context) == {"apt.timer": "active", "fstrim.timer": "active"}


async def test_a_dismissal_forgets_it_unless_its_kind_forbids_that(parts, context, monkeypatch):
    monkeypatch.setattr(operations, "busy", lambda *_: None)

    async def dismiss(step):
        await parts.app_state.change(
            lambda change: unfinished.dismiss(parts.sequencer.registry, change, context.host_id, step, "anna")
        )

    await record(context, 100, [TemporaryOption("mp0", "backup", "0", "1")])
    with pytest.raises(Conflict, match="backup=0 in mp0"):
        await dismiss("options_100")
    await dismiss(TIMER.name)
    assert [hold.step for hold in parts.store.read(holds.select)] == ["options_100"]


async def test_an_option_of_a_guest_outlives_the_host_that_lists_it(db):
    gone, other = (
        hosts.register(db, f"pve{n}", Mac(f"02:00:00:00:00:0{n}"), "nuc", HostOptions(), now())
        for n in (1, 2)
    )
    OPTION.put(
        db, gone.id, {"100 mp0 backup": to_json(TemporaryOption("mp0", "backup", "0", "1"))}, "options_100"
    )
    hosts.remove(db, gone.id)
    assert unfinished_steps.steps(db, other.id) == {"options_100"}
    assert not_undone(db) == [
        "Guest 100 may still have backup=0 in mp0. To undo that, set backup=1 in mp0 of its configuration"
    ]


def test_no_migration_is_printed_that_could_overwrite_an_old_volume(db):
    host = hosts.register(db, "pve1", Mac("02:00:00:00:00:01"), "nuc", HostOptions(), now())
    known_guests.remember(
        db, [Guest(vmid=vmid, kind="qemu", node="pve2", name="", status="") for vmid in (100, 101)]
    )
    for vmid in (100, 101):
        put_guest(db, host.id, vmid, "pve2", may_restart=False)
    rescued = RescuedGuest(vmid=101, kind="qemu", name="", at=now(), settings={})
    failback.put_unused_volumes(db, host.id, rescued.unused_volumes([OldVolume(key="scsi0", name="a:b")]))
    MAINTENANCE.put(db, host.id, {"pve1": "vm:101"})
    end_of_maintenance, advice = not_undone(db)
    assert re.match("First save the old volumes of VM 101 .*node-maintenance disable", end_of_maintenance)
    assert re.findall(r"/qemu/(\d+)/migrate", advice) == ["100"]
    assert "First save the old volumes of VM 101" in advice
