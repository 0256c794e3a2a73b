"""Which file system and disks provd proposes for a new machine."""

from datetime import UTC, datetime

import pytest

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.inspection import Inspection
from provd.domain.disks.contents import Content
from provd.domain.provisioning.layout import Layout
from provd.domain.provisioning.root_system import RootSystem, choices, propose

EXT4 = Layout(filesystem="ext4")
ZFS = Layout(filesystem="zfs", raid="raid0")
MIRROR = Layout(filesystem="zfs", raid="raid1")
RAIDZ = Layout(filesystem="zfs", raid="raidz-1")
XFS = RootSystem.on_one_disk("xfs")
DISKS = {
    "a": Disk(device="/dev/sda", size=500, contents=()),
    "b": Disk(device="/dev/sdb", size=512, contents=()),
    "small": Disk(device="/dev/sdc", size=100, contents=()),
    "data": Disk(device="/dev/sdd", size=500, contents=(Content("zfs_member", "tank"),)),
    "unread": Disk(device="/dev/sde", size=500, contents=None),
    "usb": Disk(device="/dev/sdf", size=500, contents=(), usb=True),
    "hdd": Disk(device="/dev/sdg", size=500, contents=(), rotational=True),
}


def inspected(names: str) -> Inspection:
    at = datetime(2026, 1, 1, tzinfo=UTC)
    machine = Identity(disks=tuple(DISKS[name] for name in names.split()))
    return Inspection(offered_at=at, offered_until=at, machine=machine)


@pytest.mark.parametrize(
    ("nodes", "has", "label", "proposed"),
    [
        ([], "a b", "xfs on one disk", "a"),
        ([Layout()], "a b", "xfs on one disk", "a"),
        ([EXT4, MIRROR, EXT4], "a b", "ext4 on one disk", "a"),
        ([ZFS, ZFS, MIRROR], "a b", "ZFS on one disk", "a"),
        ([EXT4, MIRROR, RAIDZ], "small data b a", "ZFS mirror on 2 disks", "a b"),
        ([MIRROR], "a data unread usb hdd", "ZFS on one disk", "a"),
        ([MIRROR], "a small", "ZFS on one disk", "small"),
        ([MIRROR], "data unread", "ZFS on one disk", ""),
        ([], "data", "xfs on one disk", ""),
    ],
)
def test_follows_the_nodes_with_blank_disks_only(
    nodes: list[Layout], has: str, label: str, proposed: str
) -> None:
    proposal = propose(XFS, (), nodes, inspected(has))
    assert proposal.system.label == label
    assert tuple(proposal.disks) == tuple(inspected(proposed).disks)


def test_a_configured_mirror_gets_matching_disks_if_there_are_any() -> None:
    mirror = RootSystem.mirrored("zfs")
    for has, proposed in (("small a b", "a b"), ("a hdd hdd", "hdd hdd"), ("a hdd", "a hdd"), ("a data", "")):
        assert tuple(propose(mirror, (), [], inspected(has)).disks) == inspected(proposed).disks


def test_offers_a_mirror_only_with_two_disks_and_always_the_configured_system() -> None:
    raidz = RootSystem("zfs", "raidz-1", 3)
    assert {choice.count for choice in choices(XFS, inspected("a"))} == {1}
    assert {RootSystem.mirrored("zfs"), raidz} < set(choices(raidz, inspected("a b data")))


def test_the_only_disk_is_the_candidate_although_it_has_data() -> None:
    assert [len(inspected(has).candidates(1)) for has in ("data usb", "data unread")] == [1, 0]
