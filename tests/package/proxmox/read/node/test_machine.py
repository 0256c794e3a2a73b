"""What a running node reports about its machine, by a real shell in the directory of a simulated one."""

import json
from pathlib import Path

import pytest

from deploy.lab.machine.hardware import Hardware, gpu_node, hostile, nuc
from deploy.lab.machine.kernel_view import write_kernel_view
from deploy.lab.machine.programs import install_programs
from deploy.lab.machine.reports import system_information
from provd.baremetal.installer.reports import parse_system_info
from provd.domain.baremetal.identity import Identity, Match, compare
from provd.domain.disks.contents import CEPH, LVM, ZFS, Content
from provd.domain.hosts import Mac
from provd.proxmox.read.node.machine import RUNNING_SYSTEM, describe_command, parse_description
from support.fake_root import FakeRoot

MAC = "02:00:00:00:00:07"


async def describe(directory: Path, hardware: Hardware, *, bond: str = "") -> Identity:
    system = FakeRoot(directory / "o'root $x")
    for name in ("etc/kernel/cmdline", "usr/local/bin/sh", "usr/local/sbin/sh", "var/log/programs.log"):
        system.put(name, "")
    install_programs(system.root)
    write_kernel_view(system.root, hardware, pins={}, bridged=MAC)
    if bond:
        system.put("sys/class/net/enp2s0/address", f"{bond}\n")
        system.put("sys/class/net/enp2s0/bonding_slave/perm_hwaddr", f"{MAC}\n")
    return parse_description((await system.run(describe_command())).stdout).identity


@pytest.mark.parametrize("hardware", [nuc(MAC, "10.0.0.7"), hostile(gpu_node(MAC, "10.0.0.7"))])
async def test_a_node_is_recognized_as_the_machine_that_requests_an_answer(
    tmp_path: Path, hardware: Hardware
) -> None:
    member = await describe(tmp_path, hardware)
    requests = parse_system_info(json.dumps(system_information(hardware, "9.2")).encode()).identity
    assert compare(member, requests) is Match.SAME
    assert member.has(Mac(MAC))
    assert [disk.serial for disk in member.disks] == [disk.serial for disk in hardware.disks]


async def test_a_network_card_in_a_bond_has_its_own_address(tmp_path: Path) -> None:
    member = await describe(tmp_path, nuc(MAC, "10.0.0.7"), bond="02:00:00:00:00:bb")
    assert member.has(Mac(MAC))
    assert not member.has(Mac("02:00:00:00:00:bb"))


@pytest.mark.parametrize("output", ["", "\n\n\n", "product_uuid", "\n\nMAC=x\n\nDEVNAME=/dev/dm-0"])
def test_an_incomplete_description_is_unknown(output: str) -> None:
    assert parse_description(output).identity == Identity()


@pytest.mark.parametrize(
    ("root", "place", "count"),
    [
        ("/dev/mapper/pve-root", "/dev/mapper/pve-root", 3),
        ("/dev/mapper/pve-root", "/dev/mapper/pve-data", 3),
        ("/dev/mapper/pve-root", "/dev/sdb1", 0),
        ("rpool/ROOT/pve-1", "rpool/var-lib-vz", 3),
        ("rpool/ROOT/pve-1", "tank/backups", 0),
    ],
)
def test_counts_backups_that_a_rebuild_erases(root: str, place: str, count: int) -> None:
    """Those on a data disk stay."""
    assert parse_description(f"ROOT={root}\nBACKUPS=3\nBACKUPS_ON={place}").backups == count


PARTITION = 'NAME="{}" FSTYPE="{}" LABEL="{}" MOUNTPOINT="{}" '


@pytest.mark.parametrize(
    ("root", "partitions", "contents"),
    [
        (
            "rpool/ROOT/pve-1",
            [("sda2", "vfat", "", ""), ("sda3", "zfs_member", "rpool", "")],
            [RUNNING_SYSTEM],
        ),
        ("rpool/ROOT/pve-1", [("sda1", "zfs_member", "tank", "")], [Content(ZFS, "tank")]),
        (
            "/dev/mapper/pve-root",
            [
                ("sda3", "LVM2_member", "", ""),
                ("pve-root", "ext4", "", "/"),
                ("pve-swap", "swap", "", "[SWAP]"),
            ],
            [Content(LVM, "pve"), RUNNING_SYSTEM],
        ),
        ("/dev/sdb1", [("sda4", "LVM2_member", "", "")], [CEPH]),
        (
            "/dev/sdb1",
            [("sda", "ext4", "media", "/srv"), ("sda1", "xfs", "old", "")],
            [Content("ext4", mount_point="/srv"), Content("xfs", "old")],
        ),
        ("/dev/sdb1", [("sda", "", "", "")], []),
    ],
)
def test_names_what_is_on_a_disk(
    root: str, partitions: list[tuple[str, ...]], contents: list[Content]
) -> None:
    """From what lsblk, pvs and findmnt report."""
    output = (
        f"ROOT={root}\nVOLUME_GROUPS=  /dev/sda3 pve;  /dev/sda4 ceph-1f2e \n\nDEVNAME=/dev/sda\n"
        f"CONTENT={''.join(PARTITION.format(*partition) for partition in partitions)}\n"
    )
    assert list(parse_description(output).contents["/dev/sda"]) == contents


def test_a_disk_that_has_left_the_root_pool_is_not_part_of_the_system() -> None:
    disks = "".join(
        f"\nDEVNAME=/dev/{name}\nCONTENT={PARTITION.format(f'{name}3', 'zfs_member', 'rpool', '')}\n"
        for name in ("sda", "sdb")
    )
    found = parse_description(f"ROOT=rpool/ROOT/pve-1\nFILESYSTEM=zfs\nPOOL=;\t  /dev/sda3  ONLINE;\n{disks}")
    assert found.contents == {"/dev/sda": (RUNNING_SYSTEM,), "/dev/sdb": (Content(ZFS, "rpool"),)}
    assert found.layout is not None
    assert found.layout.raid == "raid0"
    assert found.layout.obstacle == ""
