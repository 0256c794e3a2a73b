"""From the names in a plan to the disks that the simulated installer erases."""

import json
from itertools import product

import pytest
from attrs import evolve
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.machine import hardware as lab
from deploy.lab.machine.answer_file.answer_rules import check_answer
from deploy.lab.machine.reports import install_report, system_information
from provd.baremetal.installer.answer import build_answer
from provd.baremetal.installer.answer_schema import validation_errors
from provd.baremetal.installer.disk_setup import disk_selector
from provd.baremetal.installer.reports import LiveDisk, parse_install_report, parse_system_info
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import parse_disk
from provd.domain.disks.recognition import find_again
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskList, DiskSelection, Listing
from provd.domain.disks.volumes import Volume
from provd.domain.hosts import Mac
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.text.secrets import Secret
from support.install_plan import PLAN

MAC = "02:00:00:00:00:07"
LEVELS = [("ext4", None, 1), *((name, *level) for name in RAIDS for level in RAIDS[name].items())]


def machine_with(serials, *, nvme=False, wwns=True):
    disks = (
        lab.Disk(
            name=f"nvme{n}n1" if nvme else f"sd{'abcdefghij'[n]}",
            size=1 << 40,
            serial=serial,
            model="Lab SSD",
            wwn=f"{'eui.' if nvme else '0x'}5000c500aabbcc0{n}" if wwns else None,
        )
        for n, serial in enumerate(serials)
    )
    return evolve(lab.nuc(MAC, "192.0.2.7"), disks=tuple(disks))


def udev_list(machine):
    return tuple(Disk.of_udev(disk.udev) for disk in machine.disks)


def install(selection, machine, filesystem="ext4", raid=None):
    """The slots of the erased disks, and the disks in the installer's report."""
    answer = build_answer(
        evolve(PLAN, filesystem=filesystem, raid=raid, disks=selection.names),
        parse_system_info(json.dumps(system_information(machine, "9.2")).encode()),
        boot_mac=Mac(MAC),
        webhook_url="http://192.0.2.1/installed",
        webhook_token=Secret("token"),
        first_boot_url="http://192.0.2.1/script",
        disks=selection,
    )
    assert validation_errors(answer, (9, 2)) == ()
    order = check_answer(answer, "9.2", machine)
    report = install_report(order, machine, "9.2", machine_id="1", host_keys={})
    return {disk.slot for disk in order.disks}, parse_install_report(json.dumps(report).encode()).disks


@pytest.mark.parametrize(("filesystem", "raid", "count"), LEVELS)
def test_selects_known_disks_without_a_list_of_this_boot(filesystem, raid, count):
    machine = machine_with([f"SERIAL{n}" for n in range(7)])
    shown = machine.disks[:count]
    selection = DiskSelection.shown([disk.device for disk in shown], udev_list(machine))
    for boot in range(3):
        slots, reported = install(selection, lab.in_boot(machine, boot, "seed"), filesystem, raid)
        assert slots == {disk.slot for disk in shown}
        assert selection.is_confirmed_by(reported)
        assert not selection.is_confirmed_by(tuple(evolve(disk, system=not disk.system) for disk in reported))


ODD_SERIALS = ["", "000000000", "SERIAL1", "SERIAL10", "serial1", "S*", "S[EX]RIAL1", "TWO WORDS", " PADDED1"]


@given(
    serials=st.lists(st.sampled_from(ODD_SERIALS) | st.uuids().map(str), min_size=6, max_size=8),
    level=st.sampled_from(LEVELS),
    nvme=st.booleans(),
    wwns=st.booleans(),
    listed=st.booleans(),
    boot=st.integers(0, 7),
)
def test_erases_the_shown_disks_or_none(serials, level, nvme, wwns, listed, boot):
    filesystem, raid, count = level
    machine = machine_with(serials, nvme=nvme, wwns=wwns)
    shown = machine.disks[:count]
    booted = lab.in_boot(machine, boot, "seed")
    selection = DiskSelection.shown(
        [disk.device for disk in shown], udev_list(machine), Listing.EXPECTED if listed else Listing.NONE
    )
    if listed:
        selection = selection.after_list(DiskList(udev_list(booted), "boot"))
    try:
        slots, _ = install(selection, booted, filesystem, raid)
    except UnclearDisk:
        assert not (listed and wwns), "each disk can be recognized"
    else:
        assert slots == {disk.slot for disk in shown}


@pytest.mark.parametrize("nvme", [False, True])
def test_selects_an_unseen_disk_by_its_serial_number_and_each_link(nvme):
    machine = machine_with(["SERIAL10", "SERIAL1"], nvme=nvme)
    wanted = machine.disks[1]
    for name in (wanted.serial, *wanted.udev["DEVLINKS"].split()):
        selection = DiskSelection(names=(parse_disk(name),))
        slots, reported = install(selection, machine)
        assert slots == {wanted.slot}
        assert selection.is_confirmed_by(reported)


@pytest.mark.parametrize("nvme", [False, True])
def test_an_unseen_mirror_spares_disks_with_longer_serial_numbers(nvme):
    machine = machine_with(["SERIAL1", "SERIAL2", "SERIAL10", "SERIAL20"], nvme=nvme)
    wanted = machine.disks[:2]
    for names in product(*((disk.serial, *disk.udev["DEVLINKS"].split()) for disk in wanted)):
        slots, _ = install(DiskSelection(names=tuple(map(parse_disk, names))), machine, "zfs", "raid1")
        assert slots == {disk.slot for disk in wanted}


def live(name, serial, *signatures, gib=500, **more):
    about = {"model": "", "wwid": "", "usb": False, "rotational": False, **more}
    volumes = tuple(
        Volume(kind=kind, label=label) for kind, _, label in (line.partition(" ") for line in signatures)
    )
    return LiveDisk(device=f"/dev/{name}", serial=serial, size=gib << 30, volumes=volumes, **about).disk


BLANK = live("nvme1n1", "BLANK1", gib=250, wwid="eui.0025385b71b0c5d1")
TANK = live("nvme0n1", "TANK01", "partitions", "zfs_member tank")
SAS = live("sda", "Z1Z0ABCD", "LVM2_member ceph-1f", wwid="naa.5000c500a1b2c3d4", gib=4000, rotational=True)
STICK = live("sdb", "", "vfat", usb=True, usb_serial="4C530001", gib=16)
VIRTIO = live("vda", "VM-DISK")
MMC = live("mmcblk0", "0x1b2c3d4e", gib=32)
ALL = [TANK, BLANK, SAS, STICK, VIRTIO, MMC]


@pytest.mark.parametrize(
    ("names", "disks", "expected"),
    [
        (["/dev/nvme0n1"], [TANK, SAS], [TANK]),
        (["/dev/nvme0n1"], ALL, "holds ZFS pool tank"),
        (["/dev/nvme1n1"], ALL, [BLANK]),
        (["/dev/nvme1n1"], [TANK, evolve(BLANK, contents=None)], "may hold data"),
        (["/dev/nvme0n1", "/dev/nvme1n1"], ALL, [TANK, BLANK]),
        (["/dev/sda"], ALL, "holds a Ceph OSD"),
        (["/dev/sda"], [TANK], "no disk /dev/sda"),
        (["/dev/sdb"], [TANK, STICK], "holds vfat"),
        (["tank01"], ALL, [TANK]),
        (["TANK0"], ALL, "no disk TANK0"),
        (["TANK01"], [TANK, evolve(BLANK, serial="TANK01")], "more than one"),
        (["TANK01", "/dev/nvme0n1"], ALL, "named twice"),
        (["nvme-Lab_SSD_BLANK1"], ALL, [BLANK]),
        (["nvme-Lab_SSD_BLANK1_1"], ALL, [BLANK]),
        (["nvme-Lab_SSD_BLANK1_2"], ALL, "no disk"),
        (["/dev/disk/by-id/nvme-eui.0025385b71b0c5d1"], ALL, [BLANK]),
        (["scsi-35000c500a1b2c3d4"], ALL, [SAS]),
        (["scsi-SSEAGATE_ST4000_Z1Z0ABCD"], ALL, [SAS]),
        (["wwn-0x5000c500a1b2c3d4"], ALL, [SAS]),
        (["usb-SanDisk_Ultra_4C530001-0:0"], ALL, [STICK]),
        (["virtio-VM-DISK"], ALL, [VIRTIO]),
        (["mmc-DA4032_0x1b2c3d4e"], ALL, "eMMC"),
        (["Smallest NVMe"], ALL, [BLANK]),
        (["smallest"], ALL, "eMMC"),
        (["smallest hdd"], ALL, [SAS]),
        (["largest ssd"], ALL, "same size"),
        (["largest ssd", "largest ssd"], ALL, [TANK, VIRTIO]),
        (["smallest nvme"], [SAS], "too few"),
        (["smallest nvme"], [TANK, evolve(BLANK, size=0)], "sizes"),
    ],
)
def test_a_new_machine_is_installed_or_raises_a_question(names, disks, expected):
    selection = DiskSelection(names=tuple(map(parse_disk, names))).after_list(DiskList(tuple(disks), "boot"))
    if isinstance(expected, str):
        assert expected in selection.question
        with pytest.raises(UnclearDisk):
            disk_selector(selection)
    else:
        assert list(selection.erased) == expected


@pytest.mark.parametrize(
    ("properties", "disk"),
    [
        ({"DEVNAME": "/dev/sdc", "ID_SERIAL_SHORT": "5000c500a1b2c3d4"}, SAS),
        ({"DEVNAME": "/dev/sdc", "ID_SERIAL_SHORT": "drive-scsi0", "ID_SCSI_SERIAL": "Z1Z0ABCD"}, SAS),
        ({"DEVNAME": "/dev/sdc", "ID_SERIAL_SHORT": "4C530001"}, STICK),
        ({"DEVNAME": "/dev/vdb", "ID_SERIAL": "VM-DISK"}, VIRTIO),
        ({"DEVNAME": "/dev/mmcblk1", "ID_SERIAL": "0x1b2c3d4e"}, MMC),
        ({"DEVNAME": "/dev/nvme1n1", "ID_SERIAL_SHORT": "OTHER1", "ID_WWN": BLANK.wwn}, None),
        ({"DEVNAME": "/dev/nvme1n1"}, None),
    ],
)
def test_recognizes_a_disk_of_udev_in_the_kernels_list(properties, disk):
    known = Disk.of_udev(properties)
    assert find_again(known, [known], ALL, same_boot=False) == disk


def test_a_choice_without_a_serial_number_holds_for_one_boot():
    twins = (live("sda", "SAME01", "ext4"), live("sdb", "SAME01", "ext4"))
    asked = DiskSelection(names=("/dev/sda",), listing=Listing.EXPECTED).after_list(DiskList(twins, "one"))
    decided = asked.decided(["/dev/sdb@one"])
    assert disk_selector(decided) == {"disk-list": ["/dev/sdb"]}
    with pytest.raises(UnclearDisk):
        disk_selector(decided.after_restart())
    assert decided.after_list(DiskList(twins, "two")).question


def test_no_kernel_name_is_sent_if_the_promised_list_is_missing():
    with pytest.raises(UnclearDisk, match="did not report its disks"):
        disk_selector(DiskSelection(names=("/dev/sda",), listing=Listing.EXPECTED))
