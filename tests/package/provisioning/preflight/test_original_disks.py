"""Which disks the boot mode `original` accepts of a machine that provd knows."""

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, with_facts
from provd.baremetal.installer.disk_setup import disk_selector, serial_filter
from provd.domain.baremetal.hardware import Disk
from provd.domain.checks import Result
from provd.domain.disks.recognition import is_placeholder
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskSelection, Listing
from provd.domain.provisioning.boot_mode import BootMode
from provd.provisioning.preflight.checks.data.disks import disks
from support.install_plan import PLAN

SYSTEM = Disk(device="/dev/sda", serial="SYSTEM123", system=True)
DATA = Disk(device="/dev/nvme0n1", serial="DATA4567")


def check(names, known):
    hardware = known and evolve(GOOD.hardware, disks=known)
    facts = with_facts(GOOD, plan=evolve(PLAN, disks=names), hardware=hardware, boot_mode=BootMode.ORIGINAL)
    return disks(facts)


@pytest.mark.parametrize("name", ["/dev/sda", "system disk"])
def test_the_refusal_names_the_serial_number_of_the_system_disk(name):
    refusal = check((name,), (SYSTEM, DATA))
    assert refusal.final
    assert refusal.advice == "Run `provd host edit pve3 --disk SYSTEM123`."
    assert check(("SYSTEM123",), (SYSTEM, DATA)).result is Result.OK


@pytest.mark.parametrize("known", [None, (SYSTEM, DATA), (evolve(DATA, serial="", system=True),)])
def test_the_refusal_proposes_no_other_disk(known):
    advice = check(("/dev/nvme0n1",), known).advice
    assert "--disk SERIAL`" in advice
    assert "--boot-mode auto" in advice


@pytest.mark.parametrize(
    ("names", "known"),
    [
        (("SYSTEM123",), (SYSTEM, evolve(DATA, serial="SYSTEM123"))),
        (("SYSTEM123",), (evolve(SYSTEM, as_in_udev=False),)),
        (("FIRST123", "SECOND456", "THIRD789"), None),
        (("0123456789ABCDEF",), None),
        (("0123456789ABCDEF",), tuple(evolve(disk, serial="0123456789ABCDEF") for disk in (SYSTEM, DATA))),
        (("FIRST123", "000000000000"), None),
    ],
)
def test_serial_numbers_that_the_installer_cannot_tell_apart_are_refused(names, known):
    refusal = check(names, known)
    assert refusal.final
    assert "--boot-mode auto" in refusal.advice


def test_an_inspected_usb_or_sas_disk_is_selected_by_its_serial_number():
    inspected = (evolve(SYSTEM, system=False, as_in_udev=False), DATA)
    assert "It then erases nothing" in check(("SYSTEM123",), inspected).message
    selection = DiskSelection.shown(("system123",), inspected, Listing.ORIGINAL)
    properties = ("ID_SERIAL_SHORT", "ID_SERIAL", "ID_SCSI_SERIAL")
    assert disk_selector(selection) == {"filter": dict.fromkeys(properties, "SYSTEM123")}


def test_a_mirror_of_such_disks_is_refused_because_its_patterns_could_match_a_third():
    inspected = tuple(
        Disk(device=f"/dev/sd{letter}", serial=serial, as_in_udev=False)
        for letter, serial in zip("abc", ("boot1", "boot2", "old_boot2"), strict=True)
    )
    assert check(("boot1", "boot2"), inspected).final


def test_no_other_boot_mode_filters_by_a_placeholder_either():
    with pytest.raises(UnclearDisk):
        disk_selector(DiskSelection(names=("0123456789ABCDEF",)))


def test_a_mirror_of_two_unseen_disks_is_accepted():
    assert not check(("FIRST123", "SECOND456"), None).blocks


def test_the_plan_for_an_unseen_machine_warns_of_disks_with_the_same_serial_number():
    plan = check(("SYSTEM123",), None)
    assert plan.result is Result.WARNING
    assert "the same serial number" in plan.message
    assert "or one that contains it" in check(("boot1", "boot2"), None).message


@pytest.mark.parametrize(
    "links",
    [["scsi-SJMicron_Generic_0123456789ABCDEF"], ["ata-Samsung_SSD_S1ABC", "ata-NoName_SSD_000000000000"]],
)
def test_a_link_does_not_become_a_filter_for_its_placeholder(links):
    patterns = serial_filter(DiskSelection(names=tuple(f"/dev/disk/by-id/{link}" for link in links)))
    assert not is_placeholder(patterns.get("ID_SERIAL_SHORT", "S1ABC"))


@pytest.mark.parametrize(
    "link", ["wwn-0x0000000000000000", "nvme-eui.0000000000000000", "virtio-0123456789ABCDEF"]
)
def test_a_link_that_is_only_a_placeholder_is_no_filter(link):
    assert serial_filter(DiskSelection(names=(f"/dev/disk/by-id/{link}",))) == {}
