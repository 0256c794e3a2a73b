"""A rebuild needs an override only for the owner's data, and for what provd could not read."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import (
    GOOD,
    HARDWARE,
    NO_KEY,
    found,
    host,
    lab,
    with_facts,
)
from provd.baremetal.installer.disk_setup import disk_selector
from provd.baremetal.installer.reports import LiveDisk
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Result
from provd.domain.data_loss import Nature
from provd.domain.disks.contents import RUNNING_SYSTEM, Content
from provd.domain.disks.owner_data import owner_data
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskList
from provd.domain.failures import NoAnswer
from provd.domain.lifecycle import State
from provd.domain.provisioning.boot_mode import BootMode
from provd.host_os.restore.preview import PreviewItem
from provd.provisioning.preflight.checks.data.disk_data import guarded_selection
from provd.provisioning.preflight.known_system import NEW, USED, KnownSystem
from provd.provisioning.preflight.run import run_checks

UNFINISHED = KnownSystem(is_unused=True)
OLD_PVE = ("partitions", "vfat", "LVM2_member pve")
WITH_GUESTS = (*OLD_PVE, "guest_volumes")
TANK = ("partitions", "zfs_member tank")
ROOT_POOL = ("partitions", "vfat", "zfs_member rpool")

ORDINARY = [
    (),
    ("unknown",),
    ("partitions", "vfat", "ntfs Windows", "ntfs Recovery"),
    ("partitions", "vfat", "ext4", "LVM2_member ubuntu-vg"),
    ("partitions", "vfat", "ext4", "crypto_LUKS"),
    ("partitions", "vfat", "zfs_member boot-pool"),
    ("partitions", "xfs", "LVM2_member centos"),
    ("partitions", "vfat", "btrfs"),
    OLD_PVE,
]
DATA = [
    (TANK, "ZFS pool tank"),
    (WITH_GUESTS, "volumes of guests"),
    (ROOT_POOL, "cannot look for guests"),
    (("LVM2_member ceph-4f",), "a Ceph OSD"),
    (("ceph_bluestore",), "a Ceph OSD"),
    (("LVM2_member vmdata",), "volume group vmdata"),
    (("partitions", "linux_raid_member nas:2"), "RAID nas:2"),
    (("partitions", "vfat", "VMFS_volume_member"), "VMFS"),
    (("partitions", "ext4", "data_files /mnt/pve/backup"), "/mnt/pve/backup"),
    (("crypto_LUKS",), "encrypted data"),
    (("partitions", "xfs"), "xfs"),
    (("partitions", "ext4", "linux_raid_member nas:0"), "RAID nas:0"),
]


def nvme(signatures):
    about = {"model": "SSD", "serial": "S6B0001", "wwid": "", "size": 500 << 30, "usb": False}
    return LiveDisk(device="/dev/nvme0n1", signatures=signatures, **about).disk


def machine(name="/dev/nvme0n1", *, known=None, mode=BootMode.LIVE, system=NEW):
    """The facts of a host outside the cluster."""
    return with_facts(
        GOOD,
        host=host(hostname="new", state=State.REGISTERED if system is NEW else State.FAILED, ip=None),
        plan=evolve(GOOD.plan, disks=(name,)),
        hardware=known and evolve(HARDWARE, disks=(known,)),
        boot_mode=mode,
        known=system,
    )


def blockers(facts):
    return {check.name for check in run_checks(facts).blockers} & {"system", "data", "settings"}


def after_inspection(facts, signatures):
    selection = guarded_selection(facts).after_list(DiskList((nvme(signatures),), "boot"))
    # The live system repeats its report.
    return selection.after_list(DiskList((nvme(signatures),), "boot"))


@pytest.mark.parametrize("signatures", ORDINARY)
@pytest.mark.parametrize("name", ["/dev/nvme0n1", "smallest nvme", "system disk"])
def test_a_blank_disk_or_an_old_operating_system_needs_no_question(name, signatures):
    assert owner_data(nvme(signatures)) == ()
    assert not blockers(machine(name))
    assert not blockers(machine(name, known=nvme(signatures)))
    assert after_inspection(machine(name), signatures).erased == (nvme(signatures),)


@pytest.mark.parametrize(("signatures", "named"), DATA)
@pytest.mark.parametrize("name", ["/dev/nvme0n1", "smallest nvme", "system disk"])
def test_data_that_only_the_inspection_finds_waits_for_the_owner(name, signatures, named):
    selection = after_inspection(machine(name), signatures)

    assert named in selection.question
    with pytest.raises(UnclearDisk, match=named):
        disk_selector(selection)
    assert disk_selector(selection.decided(["S6B0001"])) == {"filter": {"ID_SERIAL_SHORT": "S6B0001"}}


@pytest.mark.parametrize(("signatures", "named"), DATA)
def test_known_data_blocks_until_its_disk_is_named_or_the_check_is_overridden(signatures, named):
    facts = machine(known=nvme(signatures))
    check = found(facts, "data")

    assert (check.result, check.final) == (Result.BLOCKED, False)
    assert named in check.message
    assert "`provd host rebuild new --disk S6B0001`" in check.advice
    assert not after_inspection(facts, signatures).question
    for by_serial in (machine("S6B0001", known=nvme(signatures)), machine("S6B0001")):
        assert not blockers(by_serial)
        assert not after_inspection(by_serial, signatures).question


@pytest.mark.parametrize("name", ["/dev/nvme0n1", "S6B0001"])
def test_a_disk_that_was_shown_as_blank_is_not_erased_with_newer_data(name):
    assert "tank" in after_inspection(machine(name, known=nvme(())), TANK).question


@pytest.mark.parametrize("mode", [BootMode.PLAIN, BootMode.RELAY])
def test_a_disk_that_provd_cannot_read_needs_its_serial_number_or_an_override(mode):
    facts = machine(mode=mode)

    assert found(facts, "data").result is Result.UNKNOWN
    assert "serial number" in found(facts, "data").advice
    assert not blockers(machine("S6B0001", mode=mode))
    assert not after_inspection(facts, None).question


def test_a_disk_that_the_live_system_has_missed_waits_for_the_owner():
    assert "has not read" in after_inspection(machine(), None).question
    with pytest.raises(UnclearDisk, match="has not read"):
        disk_selector(guarded_selection(machine(known=nvme(None))))


@pytest.mark.parametrize("name", ["/dev/nvme0n1", "S6B0001"])
def test_an_unfinished_installation_is_repeated_unless_it_has_got_guests(name):
    """A command and the dialog send the serial number by themselves."""
    facts = machine(name, system=UNFINISHED, known=evolve(nvme(None), system=True))

    assert not blockers(facts)
    assert not after_inspection(facts, OLD_PVE).question
    assert not after_inspection(facts, ROOT_POOL).question
    assert "volumes of guests" in after_inspection(facts, WITH_GUESTS).question


@pytest.mark.parametrize("known", [None, evolve(nvme(None), system=True)])
def test_a_used_host_outside_the_cluster_blocks_and_its_override_is_enough(known):
    facts = machine(system=USED, known=known)

    assert blockers(facts) == {"system"}
    assert not found(facts, "system").final
    assert not after_inspection(facts, WITH_GUESTS).question


@pytest.mark.parametrize(("name", "blocks"), [("/dev/nvme0n1", False), ("S6B0001", False), ("WX1234", True)])
def test_a_repetition_beside_a_protected_copy_takes_the_planned_or_the_selected_disks(name, blocks):
    facts = evolve(machine(name, system=UNFINISHED), away=Away(set_aside=frozenset({("new", 103)})))
    released = evolve(facts.restoration, released_disks=[("/dev/nvme0n1",), ("S6B0001",)])

    assert (found(evolve(facts, restoration=released), "set aside") is not None) == blocks


def test_the_override_of_a_system_gives_up_no_data_pool():
    assert "tank" in after_inspection(machine(system=USED), TANK).question


def test_an_offline_node_blocks_and_points_to_a_replacement():
    check = found(lab(5, 3), "system")

    assert check.result is Result.UNKNOWN
    assert "`provd host replace pve3`" in check.advice
    assert found(with_facts(lab(5, 3), known=UNFINISHED), "system") is None


def test_a_disk_that_a_running_node_uses_is_not_erased_with_its_system():
    disks = (HARDWARE.disks[0], Disk(device="/dev/sda", serial="WX1234"))
    facts = with_facts(
        GOOD,
        machine=evolve(GOOD.machine, disks=disks),
        contents={"/dev/nvme0n1": [RUNNING_SYSTEM], "/dev/sda": [Content("ext4", mount_point="/srv")]},
        plan=evolve(GOOD.plan, disks=("S6B", "WX1234")),
    )

    assert "ext4 on /srv" in found(facts, "data").message
    assert found(facts, "data").blocks


@pytest.mark.parametrize(
    ("unsaved", "result"),
    [
        ((), Result.OK),
        ([PreviewItem("other data", ("/srv/photos",), nature=Nature.OWN)], Result.BLOCKED),
        (NoAnswer("no shell"), Result.UNKNOWN),
    ],
)
def test_without_an_ssh_key_only_a_node_without_data_passes(unsaved, result):
    check = found(with_facts(NO_KEY, unsaved=unsaved), "system")

    assert check.result is result
    assert ("`provd cluster connect`" in check.advice) == check.blocks
