"""Which volume of a backup goes where."""

import pytest

from package.cluster.guests.restore_volumes.archives import ARCHIVE, CONTAINER, opened
from provd.cluster.guests.restore_volumes.recipe import for_container, for_machine
from provd.domain.errors import ClusterFailed

MACHINE = "scsi0: ssd:vm-101-disk-0,size=8G\nscsi1: tank:vm-101-disk-0,size=3T\n"


@pytest.mark.parametrize(
    ("saved", "today", "slots"),
    [
        ("sata0: s:a", "scsi0: s:a", ["scsi0"]),
        ("scsi0: s:a", "scsi0: other:b", ["scsi0"]),
        ("scsi0: s:a", "scsi0: s:new\nscsi1: s:a", ["scsi1"]),
        (
            "scsi0: s:a,size=1G\nscsi1: s:b,size=2G",
            "scsi0: s:b,size=2G\nscsi1: s:a,size=1G",
            ["scsi1", "scsi0"],
        ),
        (
            "scsi0: s:a,size=1G\nscsi1: s:b,size=2G",
            "scsi0: s:b,size=1G\nscsi1: s:a,size=2G",
            ["scsi0", "scsi1"],
        ),
        ("efidisk0: s:b\nsata0: s:a", "efidisk0: s:a\nscsi0: s:b", ["efidisk0", ""]),
        ("rootfs: s:a\nmp0: s:b,mp=/b", "rootfs: t:a\nmp0: s:c,mp=/c\nmp1: /b,mp=/b/", ["rootfs", "mp1"]),
        ("rootfs: s:a\nmp0: s:b,mp=/b", "rootfs: s:a\nmp0: s:c,mp=/c", ["rootfs", ""]),
    ],
)
def test_a_volume_is_known_again_in_another_slot(saved, today, slots):
    assert [volume.slot for volume in opened(today, saved)[1].volumes] == slots


@pytest.mark.parametrize(
    ("volume", "inner", "spare"),
    [
        (ARCHIVE, "/srv2", "ssd:0.0625"),
        (ARCHIVE, "/srv/db", "tank:3072.0"),
        ("pbs:backup/ct/101/x", "/db", "tank:3072.0"),
    ],
)
def test_a_mount_point_that_has_survived_is_not_unpacked_if_that_can_be_avoided(volume, inner, spare):
    guest, backup = opened(f"{CONTAINER}mp1: ssd:vm-101-disk-1,mp={inner},size=1G", volume=volume)
    words = for_container(guest, backup, {"rootfs": "ssd", "mp1": "ssd"}).words
    assert words[-2:] == ["--mp0", f"{spare},mp=/srv"]
    assert ("TAR_OPTIONS=--anchored '--exclude=./srv/*'" in words) == spare.startswith("ssd")


def test_a_machine_needs_one_storage_if_those_of_its_backup_do_not_fit():
    assert "--storage" not in for_machine(*opened(MACHINE), {"scsi0": "ssd"}, []).words
    moved = for_machine(*opened(MACHINE), {"scsi0": "other"}, [])
    assert moved.words[-2:] == ["--storage", "tank"]
    assert moved.moves == {"scsi0": "other"}
    assert moved.spare == ["scsi1"]


@pytest.mark.parametrize("disk", ["/dev/sdb", "iscsi:0.0.1.scsi-36"])
def test_no_spare_copy_goes_to_a_device(disk):
    guest, backup = opened(MACHINE.replace("tank:vm-101-disk-0", disk))
    assert for_machine(guest, backup, {"scsi0": "ssd"}, []).words[-2:] == ["--storage", "ssd"]


def test_a_cloud_init_drive_that_has_survived_is_avoided():
    drive = "tank:vm-101-cloudinit"
    guest, backup = opened(f"{MACHINE}ide2: {drive},media=cdrom")
    assert "ide2" in for_machine(guest, backup, {"scsi0": "ssd"}, []).taken
    beside = for_machine(guest, backup, {"scsi0": "ssd"}, [drive])
    assert beside.words[-1] == "ssd"
    assert beside.spare == ["scsi1", "ide2"]
    with pytest.raises(ClusterFailed, match=f"pvesm free {drive}"):
        for_machine(guest, backup, {"scsi0": "tank"}, [drive])
