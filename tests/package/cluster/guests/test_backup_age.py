"""A replacement restores no older backup than its plan has shown."""

from contextlib import nullcontext
from datetime import UTC, datetime, timedelta
from unittest.mock import AsyncMock, Mock

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import SAVED, VM
from package.cluster.dead_node.dead_node_lab import lab as lab
from package.operations.step_lab import context_on
from package.provisioning.preflight.rebuild_facts import cluster
from provd.cluster.final_backup import hold
from provd.cluster.guests import actions
from provd.cluster.guests.backup_age import require_planned_age, warn_of_unread_storages
from provd.cluster.guests.restore_steps import chosen_orders
from provd.domain.errors import ClusterFailed
from provd.domain.guests.condition import Backup, GuestCondition, Place, Replica, VolumeCondition
from provd.domain.guests.copy_time import TimeRange
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.guest_orders import finding_of
from provd.domain.operations import Kind
from provd.domain.recovery.replace import GuestRestore, Replacement, SeenReplica, ShownBackup
from provd.store.database import now
from provd.store.recovery import replace

SHOWN = datetime(2026, 1, 1, tzinfo=UTC)
REPLICATED = GuestCondition(
    vmid=100,
    kind="qemu",
    node="pve1",
    volumes=[VolumeCondition("scsi1", "tank:a", Place.ABSENT)],
    backup=Backup("nas:shown", SHOWN, frozenset({"scsi1"})),
    replica=Replica("pve2", SHOWN + timedelta(hours=1), frozenset({"scsi1"})),
)


def backup(volume, hours):
    return Backup(volume, SHOWN + timedelta(hours=hours), frozenset())


def guest(vmid, **seen):
    return GuestCondition(vmid=vmid, kind="qemu", node="pve1", volumes=(), **seen)


async def replacement(parts, **restore):
    """Return the context of a replacement that has planned this restore of guest 100."""
    context = await context_on(parts, None)
    plan = Replacement(server_type="node", restores=(GuestRestore(vmid=100, **restore),))
    await parts.store.write(lambda db: replace.put(db, context.operation.id, plan))
    return context


async def test_an_old_backup_that_no_plan_has_shown_waits_for_a_storage_that_is_away(parts):
    context = await replacement(parts)
    old, fresh = (Backup("nas:a", now() - timedelta(hours=hours), frozenset()) for hours in (900, 9))
    unsure = guest(100, backup=old, unsearched=["usb"])
    with pytest.raises(ClusterFailed, match=r"newer data than nas:a.*provd host guests pve1"):
        require_planned_age(context, unsure, old)
    require_planned_age(context, evolve(unsure, unsearched=()), old)
    require_planned_age(context, evolve(unsure, backup=fresh), fresh)
    require_planned_age(context, evolve(unsure, is_backup_chosen=True), old)


async def test_only_the_owner_can_order_an_older_backup(parts):
    context = await replacement(parts, shown=ShownBackup("nas:shown", int(SHOWN.timestamp())))
    with pytest.raises(ClusterFailed, match=r"nas:shown.*usb:old.*provd host guests pve1"):
        require_planned_age(context, guest(100), backup("usb:old", -2))
    require_planned_age(context, guest(100), backup("usb:new", 2))
    require_planned_age(context, guest(100), backup("nas:shown", -2))
    require_planned_age(context, guest(101), backup("usb:old", -2))
    ordered = evolve(context, operation=evolve(context.operation, kind=Kind.RESCUE))
    require_planned_age(ordered, guest(100), backup("usb:old", -2))


@pytest.mark.parametrize(
    ("hours", "seen", "warnings"),
    [(900, {}, 1), (9, {}, 0), (900, {"unsearched": ()}, 0), (900, {"is_backup_chosen": True}, 0)],
)
async def test_only_an_old_backup_that_provd_has_picked_gets_a_warning(hours, seen, warnings):
    context = AsyncMock()
    found = Backup("nas:a", now() - timedelta(hours=hours), frozenset())
    await warn_of_unread_storages(context, guest(100, backup=found, **{"unsearched": ["pve2"]} | seen))
    assert context.report.await_count == warnings


async def test_the_list_of_guests_offers_the_backup_within_reach(lab):
    lab.view = evolve(lab.view, cluster=cluster(3))
    lab.storages["silent"] = lab.storages["nas"]
    lab.has("local-lvm")
    older = lab.backup(30, SAVED)
    found = await lab.recovery(VM)
    assert found.backup.volume == older
    assert "restore" in finding_of(found).actions


async def test_a_backup_that_no_plan_has_shown_must_have_the_volumes_of_the_replica(parts):
    context = await replacement(parts, shown=ShownBackup("nas:shown", int(SHOWN.timestamp())))
    newer = backup("pbs:new", 2)
    found = guest(100, backup=newer, replica=Replica("pve2", SHOWN, frozenset({"scsi1"})))
    found = evolve(found, volumes=[VolumeCondition("scsi1", "tank:a", Place.ABSENT)])
    with pytest.raises(ClusterFailed, match=r"pbs:new lacks.*provd host guests pve1"):
        require_planned_age(context, found, newer)
    require_planned_age(context, evolve(found, is_backup_chosen=True), newer)
    require_planned_age(context, found, backup("nas:shown", 0))


@pytest.mark.parametrize(
    ("declined", "stops"),
    [(None, False), (0, True), (int(SHOWN.timestamp()) + 60, True), (int(SHOWN.timestamp()) + 3600, False)],
)
async def test_a_newer_replica_only_stops_a_restore_if_the_plan_has_missed_it(parts, declined, stops):
    context = await replacement(parts, shown=ShownBackup("nas:shown", int(SHOWN.timestamp()), declined))
    with pytest.raises(ClusterFailed, match="replica is newer") if stops else nullcontext():
        require_planned_age(context, REPLICATED, REPLICATED.backup)


@pytest.mark.parametrize(("final", "stops"), [("nas:shown", False), ("nas:gone", True), ("", True)])
async def test_only_a_final_backup_is_restored_despite_a_missed_replica(parts, final, stops):
    context = await replacement(parts, shown=ShownBackup("nas:shown", int(SHOWN.timestamp()), 0))
    backed_up = BackedUpGuest(vmid=100, kind="qemu", backup=final)
    await parts.store.write(lambda db: hold.put(db, context.host_id, backed_up))
    found = evolve(REPLICATED, is_backup_chosen=True)
    with pytest.raises(ClusterFailed, match="replica is newer") if stops else nullcontext():
        require_planned_age(context, found, found.backup)


@pytest.mark.parametrize("shown", [None, ShownBackup("nas:shown", int(SHOWN.timestamp()), 0)])
@pytest.mark.parametrize(
    ("at_restore", "stops"),
    [
        ({}, True),
        ({"is_backup_chosen": True}, True),
        ({"replica": Replica("pve3", SHOWN - timedelta(hours=4), frozenset({"scsi1"}))}, True),
        ({"backup": Backup("pbs:new", SHOWN + timedelta(hours=2), frozenset({"scsi1"}))}, False),
        ({"volumes": [VolumeCondition("scsi1", "tank:a", Place.PRESENT)]}, False),
    ],
)
async def test_a_newer_replica_still_counts_when_it_cannot_be_read(parts, shown, at_restore, stops):
    seen = SeenReplica("pve2", int(REPLICATED.replica.at.timestamp()), ("scsi1",))
    context = await replacement(parts, shown=shown, replica=seen)
    found = evolve(REPLICATED, **{"replica": None} | at_restore)
    with pytest.raises(ClusterFailed, match="pve2 had a replica") if stops else nullcontext():
        require_planned_age(context, found, found.backup)


@pytest.mark.parametrize("is_still_found", [False, True])
@pytest.mark.parametrize(("replica_hours", "stops"), [(-1, True), (-3, False)])
async def test_a_replica_must_be_older_than_each_time_that_the_backup_can_have(
    parts, is_still_found, replica_hours, stops
):
    replica = evolve(REPLICATED.replica, at=SHOWN + timedelta(hours=replica_hours))
    seen = None if is_still_found else SeenReplica("pve2", int(replica.at.timestamp()), ("scsi1",))
    shown = ShownBackup("nas:shown", int(SHOWN.timestamp()), 0)
    context = await replacement(parts, shown=shown, replica=seen)
    doubtful = evolve(REPLICATED.backup, time_range=TimeRange(SHOWN - timedelta(hours=2), SHOWN))
    found = evolve(REPLICATED, replica=replica if is_still_found else None, backup=doubtful)
    with pytest.raises(ClusterFailed, match="may be newer") if stops else nullcontext():
        require_planned_age(context, found, doubtful)


async def test_a_backup_that_no_plan_has_shown_must_be_the_newest_beyond_doubt(parts):
    context = await replacement(parts, shown=ShownBackup("nas:shown", int(SHOWN.timestamp())))
    found = guest(100, backup=backup("usb:new", 2), may_be_newer="nas:shown")
    with pytest.raises(ClusterFailed, match="may have newer data than usb:new"):
        require_planned_age(context, found, found.backup)


@pytest.mark.parametrize(("with_final_backup", "waits"), [((), True), ((100,), False)])
async def test_an_incomplete_guest_only_waits_where_it_stays_on_the_list(
    parts, monkeypatch, with_final_backup, waits
):
    context = await replacement(parts, needs_all_data=True)
    monkeypatch.setattr(actions.final_backup, "of", lambda *_: with_final_backup)
    monkeypatch.setattr(actions.guest_orders, "of", lambda *_: [Mock(came_without=("mp0",))])
    assert actions.GuestActions(context, Mock(), Mock(vmid=100), False).waits_for_consent() == waits


@pytest.mark.parametrize(("operations_later", "chosen"), [(-1, "nas:planned"), (1, "nas:final")])
async def test_the_later_of_a_final_backup_and_a_replacement_names_the_backup(
    parts, operations_later, chosen
):
    context = await replacement(parts, backup="nas:planned")
    final = BackedUpGuest(
        vmid=100, kind="qemu", backup="nas:final", backed_up_in=f"{context.operation.id + operations_later}-0"
    )
    await parts.store.write(lambda db: hold.put(db, context.host_id, final))
    assert [order.backup for order in chosen_orders(context)] == [chosen]
