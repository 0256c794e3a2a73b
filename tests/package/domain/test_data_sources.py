"""The ranking of a guest's own disks, its replica and its backup."""

from datetime import UTC, datetime, timedelta

import pytest
from attrs import evolve

from provd.domain.guests.condition import Backup, GuestCondition, Place, Replica, VolumeCondition
from provd.domain.guests.data_sources import Doubt, RankReason, RescueTerms, rank_sources
from provd.domain.guests.infrastructure_guests import (
    Correction,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    Service,
)

NOW = datetime(2026, 1, 5, tzinfo=UTC)
BOTH = frozenset({"rootfs", "mp0"})
ROOT = frozenset({"rootfs"})
RESCUE = RescueTerms(failed_at=NOW, boot_disk="rootfs", backed_up=BOTH)
BACKUP_SERVER = tuple(
    InfrastructureGuests(
        services=(Service(role=InfrastructureRole.BACKUP_SERVER, storage="pbs", host="10.0.0.9"),),
        candidates={200: KnownGuest(vmid=200, name="pbs")},
        corrections=(Correction(vmid=200, role=InfrastructureRole.BACKUP_SERVER, storage="pbs"),),
    ).of_guest(200)
)


def replica(hours, holds=BOTH):
    return Replica("pve2", NOW - timedelta(hours=hours), holds)


def backup(hours, holds=BOTH):
    return Backup("nas:backup/a", NOW - timedelta(hours=hours), holds)


def guest(place=Place.SYSTEM_DISK, **found):
    volumes = [VolumeCondition(key, f"tank:{key}", place) for key in ("rootfs", "mp0")]
    return GuestCondition(vmid=100, kind="lxc", node="pve3", volumes=volumes, **found)


@pytest.mark.parametrize(
    ("found", "kind", "reason", "doubts"),
    [
        (guest(backup=backup(9)), "backup", RankReason.ONLY, ()),
        (guest(Place.SHARED, backup=backup(-2)), "shared", RankReason.NEWEST, ()),
        (guest(replica=replica(1), backup=backup(9)), "replica", RankReason.NEWEST, ()),
        (guest(replica=replica(9), backup=backup(9)), "replica", RankReason.NEWEST, ()),
        (guest(replica=replica(9), backup=backup(1)), "backup", RankReason.NEWEST, ()),
        (
            guest(replica=replica(1, ROOT), backup=backup(9)),
            "backup",
            RankReason.MOST_COMPLETE,
            (Doubt.NEWER_REPLICA,),
        ),
        (
            guest(replica=replica(9), backup=backup(1, ROOT)),
            "replica",
            RankReason.MOST_COMPLETE,
            (Doubt.NEWER_BACKUP,),
        ),
        (
            guest(replica=replica(1), backup=backup(9), is_backup_chosen=True),
            "backup",
            RankReason.CHOSEN,
            (Doubt.NEWER_REPLICA,),
        ),
        (guest(Place.UNKNOWN, replica=replica(1)), "replica", RankReason.ONLY, (Doubt.OWN_DISK,)),
        (guest(backup=backup(1), unsearched=["usb"]), "backup", RankReason.ONLY, (Doubt.UNREAD,)),
    ],
)
def test_the_best_source_has_its_reason_and_its_doubts(found, kind, reason, doubts):
    best = rank_sources(found).sources[0]
    assert best.kind == kind
    assert best.reason is reason
    assert best.doubts == doubts


def test_a_volume_whose_loss_is_accepted_does_not_count():
    ranking = rank_sources(guest(replica=replica(1, ROOT), backup=backup(9)), without=["mp0"])
    assert [source.kind for source in ranking.sources] == ["replica", "backup"]
    assert ranking.sources[1].reason is RankReason.OLDER
    assert ranking.replica_supersedes_backup


def test_a_rescue_takes_no_source_without_the_boot_disk():
    found = guest(replica=replica(1, BOTH - ROOT), backup=backup(1, BOTH - ROOT))
    assert rank_sources(found, rescue=RESCUE).sources == []


def test_a_guest_without_a_boot_disk_can_be_rescued_without_its_volumes():
    [source] = rank_sources(guest(), rescue=evolve(RESCUE, boot_disk="")).sources
    assert set(source.lacks) == BOTH


@pytest.mark.parametrize(
    ("found", "waits"),
    [
        ({}, True),
        ({"backup": backup(25)}, False),
        ({"backup": backup(26)}, True),
        ({"replica": replica(25)}, False),
        ({"replica": replica(26)}, True),
        ({"replica": replica(1, ROOT)}, True),
        ({"replica": replica(900), "ha_state": "started"}, False),
        ({"backup": backup(900), "serves": BACKUP_SERVER}, False),
    ],
)
def test_a_rescue_waits_for_a_backup_server_unless_a_source_is_good_enough(found, waits):
    ranking = rank_sources(guest(backups_wait_for=BACKUP_SERVER, **found), rescue=RESCUE)
    assert ranking.sources[0].is_awaited == waits
