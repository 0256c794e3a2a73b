"""What the start of a replacement records about the backups and replicas in its plan."""

from datetime import timedelta

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import NOW
from package.recovery.replace.replacement_facts import dead
from provd.domain.guests.condition import Backup, GuestCondition, Place, Replica, VolumeCondition
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.recovery.replace import SeenReplica
from provd.recovery.replace.start import _restores, _shown_backup, _undeclined_replica

BACKUP = Backup("nas:a", NOW - timedelta(hours=5), frozenset({"rootfs", "mp0"}))
REPLICA = Replica("pve2", NOW - timedelta(hours=1), frozenset({"rootfs"}))
REPLICATED_AT = int(REPLICA.at.timestamp())


def recovery(rootfs):
    volumes = [VolumeCondition("rootfs", "tank:a", rootfs), VolumeCondition("mp0", "local:b", Place.ABSENT)]
    guest = GuestCondition(vmid=100, kind="lxc", node="pve3", volumes=volumes, backup=BACKUP, replica=REPLICA)
    return recovery_of(guest, NOW)


def order(rootfs, **request):
    [restore] = _restores(evolve(dead(restore_guests=(100,), **request), guests=[recovery(rootfs)]), ())
    return restore


@pytest.mark.parametrize("warned_of", [None, {"100": REPLICATED_AT}])
def test_the_owner_can_decide_against_a_newer_replica(warned_of):
    restore = order(Place.ABSENT, newer_replicas=warned_of)
    assert restore.backup == BACKUP.volume
    assert restore.shown.declined_replica == REPLICATED_AT
    assert restore.replica is None


@pytest.mark.parametrize(
    ("rootfs", "warned_of"),
    [(Place.DATA_DISK, None), (Place.ABSENT, {}), (Place.ABSENT, {"100": REPLICATED_AT - 60})],
)
def test_a_replica_is_not_declined_if_the_plan_has_not_warned_of_it(rootfs, warned_of):
    restore = order(rootfs, newer_replicas=warned_of)
    assert restore.backup == BACKUP.volume
    assert restore.shown.declined_replica < REPLICATED_AT
    assert restore.replica == SeenReplica("pve2", REPLICATED_AT, ("rootfs",))


def test_a_backup_that_cannot_be_restored_yet_was_not_shown():
    assert _shown_backup(recovery(Place.UNREACHABLE), 0) is None


def test_a_replica_can_only_be_declined_for_a_backup_that_was_shown():
    assert _undeclined_replica(recovery(Place.UNREACHABLE), REPLICATED_AT).timestamp == REPLICATED_AT
