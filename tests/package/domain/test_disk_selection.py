"""What a rebuild may erase when the lists of the live system and of the installer differ."""

import pytest
from attrs import evolve

from provd.baremetal.installer.disk_setup import disk_selector
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import LUKS, LVM, ZFS, Content, may_have_zfs
from provd.domain.disks.kept import NewSystem
from provd.domain.disks.resolution import UnclearDisk
from provd.domain.disks.selection import DiskList, DiskSelection, Listing

TANK = Disk(device="/dev/sda", serial="TANK01", size=4 << 40, contents=(Content(ZFS, "tank"),))
MISSED = Disk(device="/dev/sdb", serial="MISSED01")


def inspected(name, *disks, **more):
    return DiskSelection(names=(name,), listing=Listing.EXPECTED, **more).after_list(DiskList(disks, "boot"))


def listed(selection, *disks):
    unread = tuple(evolve(disk, size=0, contents=None) for disk in disks)
    return evolve(selection, installer_disks=unread).after_answer_request("next")


@pytest.mark.parametrize("name", ["system disk", "smallest disk", "largest ssd", "/dev/sda"])
def test_a_name_that_depends_on_the_other_disks_needs_the_installers_list(name):
    selection = inspected(name, TANK)
    assert not listed(selection, TANK).question
    assert not listed(selection, TANK, evolve(MISSED, device="/dev/nvme0n1", usb=True)).question
    assert "MISSED01" in listed(selection, TANK, MISSED).question
    assert "has not said" in selection.after_answer_request("next").question


def test_a_serial_number_does_not():
    selection = inspected("TANK01", TANK)
    assert listed(selection, TANK, MISSED).erased == selection.after_answer_request("next").erased == (TANK,)


def test_after_a_restart_the_installer_finds_the_selected_disk_that_only_it_has():
    selection = listed(inspected("system disk", TANK), TANK, MISSED).decided(["MISSED01"]).after_restart()
    assert selection.needs_installer(DiskList((TANK,), "second"))
    assert listed(selection, TANK, MISSED).erased == (MISSED,)


def test_the_answer_file_waits_for_each_obstacle_to_be_decided_and_erased():
    old = [Disk(device=f"/dev/sd{x}", serial=f"OLD0{x}", contents=(Content(ZFS, "rpool"),)) for x in "bc"]
    selection = inspected("TANK01", TANK, *old, system=NewSystem(volume=Content(ZFS, "rpool")))
    selection = selection.decided(["TANK01"], erase_too=["OLD0b"])
    assert [obstacle.disk for obstacle in selection.obstacles] == old[1:]
    selection = selection.decided(["TANK01"], keep=["OLD0c"])
    assert selection.question == ""
    assert selection.pending == (old[0],)
    with pytest.raises(UnclearDisk, match="has not erased"):
        disk_selector(selection)
    assert disk_selector(selection.after_list(DiskList((TANK, evolve(old[0], contents=()), old[1]), "boot")))


def test_an_answer_adds_only_the_disks_that_were_not_planned():
    old = [Disk(device=f"/dev/sd{x}", serial=f"OLD0{x}", contents=(Content(ZFS, "rpool"),)) for x in "bc"]
    shown = {"chosen": (TANK,), "chosen_from": DiskList((TANK,), "boot")}
    before = inspected("TANK01", TANK, *old, system=NewSystem(volume=Content(ZFS, "rpool")), **shown)
    assert before.decided(["TANK01"], erase_too=["OLD0b"], keep=["OLD0c"]).added_to(before) == old[:1]
    assert before.decided(["OLD0c"]).added_to(before) == old[1:]


def test_a_pool_can_be_on_a_disk_that_provd_cannot_read():
    assert all(
        map(
            may_have_zfs,
            [None, (Content("vfat"), Content(ZFS, "tank")), (Content(LUKS),), (Content("unknown"),)],
        )
    )
    assert not any(map(may_have_zfs, [(), (Content(LVM, "pve"), Content("ext4"))]))
