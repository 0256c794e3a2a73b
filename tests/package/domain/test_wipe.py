"""Which disks a wipe erases."""

from datetime import UTC, datetime

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Disk
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.wipe import DiskState, Wipe, WipedDisk, with_unique_names
from provd.domain.errors import Conflict, Invalid

AT = datetime(2026, 3, 1, 12, tzinfo=UTC)
MACHINE = Identity(serials=("G6TN1234",))
KNOWN = WipedDisk.known(Disk(device="/dev/sda", serial="WX1", wwn="0x5000c5001"), DiskState.WAITING)


def found(device: str, *names: str, usb: bool = False) -> WipedDisk:
    return WipedDisk(names=names, device=device, usb=usb, state=DiskState.UNDECIDED)


def states(wipe: Wipe) -> dict[str, DiskState]:
    return {disk.device: disk.state for disk in wipe.disks}


def test_a_disk_is_recognized_under_another_device() -> None:
    """By its WWN, although the installer has reported another serial number."""
    met = Wipe(disks=(KNOWN,)).met(MACHINE, "1", [found("/dev/sdc", "ATA-WX1", "0x5000c5001")])
    assert states(met) == {"/dev/sdc": DiskState.WAITING}
    assert not met.needs_decision


def test_new_disks_need_a_decision() -> None:
    """Except for USB drives, which are kept. The decision applies to what the machine reports again."""
    disks = [found("/dev/sda", "WX1"), found("/dev/sdb", "NEW"), found("/dev/sdc", "STICK", usb=True)]
    met = Wipe(disks=(KNOWN,)).met(MACHINE, "1", disks)
    expected = [DiskState.WAITING, DiskState.UNDECIDED, DiskState.KEPT]
    assert list(states(met).values()) == expected
    assert met.needs_decision
    decided = met.decided(["NEW"]).met(MACHINE, "1", disks)
    assert list(states(decided).values()) == [DiskState.KEPT, DiskState.WAITING, DiskState.KEPT]
    assert not decided.needs_decision


def test_a_known_usb_drive_needs_a_decision() -> None:
    """The hardware report does not say that it is one, so the operator cannot know what was selected."""
    disks = [found("/dev/sda", "WX1", usb=True)]
    met = Wipe(disks=(KNOWN,)).met(MACHINE, "1", disks)
    assert met.needs_decision
    assert met.met(MACHINE, "2", disks).needs_decision
    assert not met.decided(["WX1"]).met(MACHINE, "2", disks).needs_decision


def test_missing_disks_are_listed() -> None:
    """They still have their data."""
    met = Wipe(disks=(KNOWN,)).met(MACHINE, "1", [])
    assert states(met) == {"/dev/sda": DiskState.MISSING}
    assert met.needs_decision


def test_a_disk_that_returns_can_be_selected_again() -> None:
    """For example, a disk that needs longer to start than the others."""
    disks = [found("/dev/sda", "WX1")]
    returned = Wipe(disks=(KNOWN,)).met(MACHINE, "1", []).met(MACHINE, "1", disks)
    assert states(returned) == {"/dev/sda": DiskState.UNDECIDED}
    assert states(returned.decided(["WX1"])) == {"/dev/sda": DiskState.WAITING}


def test_disks_without_a_serial_number_are_confirmed_for_one_start() -> None:
    """After a restart, the kernel may have given their names to others."""
    twins = [found("/dev/sda", "SAME"), found("/dev/sdb", "SAME")]
    met = Wipe(disks=()).met(MACHINE, "1", with_unique_names(twins, "1"))
    decided = met.decided([met.disks[0].key])
    assert not decided.met(MACHINE, "1", with_unique_names(twins, "1")).needs_decision
    assert decided.met(MACHINE, "2", with_unique_names(twins, "2")).needs_decision


def test_rejects_other_decisions() -> None:
    """For a disk that is not there, for no disk, and after the order."""
    met = Wipe(disks=()).met(MACHINE, "1", [found("/dev/sda", "WX1")])
    with pytest.raises(Invalid, match="no disk 'WX2'"):
        met.decided(["WX2"])
    with pytest.raises(Invalid, match="at least one"):
        met.decided([])
    with pytest.raises(Conflict):
        evolve(met, ordered_at=AT).decided(["WX1"])


def test_a_finished_disk_stays_finished() -> None:
    """Whatever the machine reports later."""
    erased = KNOWN.after(DiskState.ERASING, 10, "overwrite", AT).after(DiskState.ERASED, 100, "overwrite", AT)
    assert erased.started_at == AT
    assert erased.ended_at == AT
    assert erased.method == "overwrite"
    assert erased.after(DiskState.FAILED, 0, "x", AT) == erased
