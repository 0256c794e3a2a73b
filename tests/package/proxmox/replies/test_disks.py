"""A node's description of its disks, with empty fields and with programs that fail."""

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import LVM, ZFS, Content
from provd.domain.disks.kept import NewSystem
from provd.domain.disks.pool_member import PoolMember
from provd.proxmox.read.node.layout import parse_layout
from provd.proxmox.read.node.machine import (
    CEPH,
    RUNNING_SYSTEM,
    describe_command,
    parse_description,
    parse_machine,
)
from support.fake_root import FakeRoot

LSBLK = """\
for last; do :; done
printf 'NAME="%s" FSTYPE="LVM2_member" LABEL="" MOUNTPOINT=""\\n' "${last#/dev/}"
[ "$last" != /dev/sdb ] || echo 'NAME="pve-root" FSTYPE="ext4" LABEL="" MOUNTPOINT="/"'
"""


@pytest.fixture
def node(tmp_path):
    """Its three disks are physical volumes, and sdb has the system."""
    root = FakeRoot(tmp_path)
    for name in ("sda", "sdb", "sdc"):
        root.put(f"dev/{name}", "")
        root.put(f"sys/class/block/{name}/device", "")
        root.put(f"sys/class/block/{name}/size", "4096\n")
    root.put("sys/class/dmi/id/product_name", "a\\n\\nb\n")
    root.put("var/lib/vz/dump/vzdump-lxc-100.tar", "")
    root.program("udevadm", 'echo "DEVNAME=${3#*=}"')
    root.program("findmnt", "echo /dev/mapper/pve-root")
    root.program("lsblk", LSBLK)
    root.program("pvs")
    root.program("lvs")
    return root


async def read(node, pvs=None):
    if pvs is not None:
        node.program("pvs", f"printf '  %-16s %-8s\\n' {pvs}")
    return parse_machine(await node.run(describe_command()))


@pytest.mark.parametrize(
    ("pvs", "first", "last"),
    [
        ("/dev/sda '' /dev/sdb pve /dev/sdc ceph-1", Content(LVM), CEPH),
        ("/dev/sda data /dev/sdb pve /dev/sdc ''", Content(LVM, "data"), Content(LVM)),
        (
            "/dev/sdx '' '[unknown]' data /dev/sdb pve /dev/mapper/sdc data",
            Content(LVM),
            Content(LVM, "data"),
        ),
    ],
)
async def test_each_physical_volume_keeps_its_group(node, pvs, first, last):
    found = await read(node, pvs)
    assert list(found.contents.values()) == [(first,), (Content(LVM, "pve"), RUNNING_SYSTEM), (last,)]


async def test_a_spare_volume_does_not_hide_the_other_half_of_the_system(node):
    found = await read(node, "/dev/sda '' /dev/sdb pve /dev/sdc pve")
    spare, system, half = (Disk(device=name, contents=held) for name, held in found.contents.items())
    assert [
        obstacle.disk for obstacle in NewSystem(volume=Content(LVM, "pve")).obstacles([system], [spare, half])
    ] == [half]


@pytest.mark.parametrize("program", ["pvs", "lsblk", "udevadm", "findmnt", "find"])
async def test_the_disks_are_unknown_if_a_program_fails(node, program):
    node.program(program, "exit 5")
    found = await read(node)
    assert found.contents == {}
    assert found.layout is None
    assert program in found.unread


async def test_the_disks_are_unknown_after_a_part_of_the_reply(node):
    found = parse_machine(evolve(await node.run(describe_command()), exit_status=137))
    assert found.unread
    assert not found.contents


async def test_the_disks_are_unknown_without_the_size_of_a_partition(node):
    node.put("sys/class/block/sdb4/partition", "4\n")
    assert (await read(node)).unread


async def test_a_hidden_device_and_an_empty_card_reader_are_no_gap(node):
    (node.root / "dev/sda").unlink()
    node.put("sys/class/block/sdc/size", "0\n")
    node.program("udevadm", '[ -e "$PROVD_ROOT${3#*=}" ] && echo "DEVNAME=${3#*=}"')
    node.program("lsblk", f'case "$*" in *sdc) exit 1;; esac\n{LSBLK}')
    assert RUNNING_SYSTEM in (await read(node)).contents["/dev/sdb"]


async def test_a_share_for_backups_may_have_a_directory_that_root_cannot_read(node):
    node.program("findmnt", 'case "$*" in *dump) echo nas:/backups;; *) echo /dev/mapper/pve-root;; esac')
    node.program("find", "printf .; exit 1")
    found = await read(node)
    assert found.unread == ""
    assert found.backups == 0


async def test_backups_in_an_unknown_place_count_as_erased(node):
    node.program("findmnt", 'case "$*" in *dump) exit 1;; esac; echo /dev/mapper/pve-root')
    assert (await read(node)).backups == 1


@pytest.mark.parametrize(("kind", "held"), [("zfs_member", (Content(ZFS),)), ("", ()), ("LVM2_member", None)])
def test_lsblk_without_a_label_and_without_pvs(kind, held):
    reply = f'ROOT=/dev/sdb1\n\nDEVNAME=/dev/sda\nCONTENT=NAME="sda" FSTYPE="{kind}" LABEL="" MOUNTPOINT=""'
    assert parse_description(reply).contents.get("/dev/sda") == held


@pytest.mark.parametrize(
    ("values", "is_repeated"),
    [
        ({"FILESYSTEM": "ext4", "VOLUMES": "  swap 8589934592  ;  root 17179869184  ;"}, True),
        ({"FILESYSTEM": "ext4", "VOLUMES": "  root  ;  swap 8589934592  ;"}, False),
        *(({"FILESYSTEM": name}, False) for name in ("", "ext4", "zfs", "btrfs")),
    ],
)
def test_a_layout_names_its_gaps(values, is_repeated):
    found = parse_layout(values, [Disk(device="/dev/sda", system=True)])
    assert bool(found.obstacle or found.differences) is not is_repeated


@pytest.mark.parametrize(
    ("empty", "is_importable"), list(enumerate([False, False, False, True, True, False]))
)
def test_a_zfs_label(empty, is_importable):
    fields = [f"{1:016}"] * 3 + [f"{2:08}"] + [f"{1:016}"] * 2
    fields[empty] = ""
    member = PoolMember.parse(",".join(fields) + ",")
    assert member.is_importable([member]) is is_importable
