"""What a test machine reports must match its model."""

import pytest
from attrs import evolve

from package.provisioning.selftest.selftest_machine import TEST, VM
from provd.domain.activity import Event
from provd.domain.provisioning.layout import Layout
from provd.provisioning.selftest.verify import Installed, faults, proof_of, unread
from provd.proxmox.read.node.firmware import FirmwareState

LAYOUT = Layout(filesystem="zfs", raid="raid1", disks=VM.system_disks(2)[::-1])
RIGHT = Installed(firmware=FirmwareState.SECURE_BOOT, data_digest="same", layout=LAYOUT)


@pytest.mark.parametrize(
    ("change", "wrong", "unknown"),
    [
        ({}, 0, 0),
        ({"data_digest": "other"}, 1, 0),
        ({"firmware": FirmwareState.UEFI}, 1, 0),
        ({"layout": evolve(LAYOUT, raid="raid0")}, 1, 0),
        ({"layout": evolve(LAYOUT, disks=(LAYOUT.disks[0], VM.data_disk))}, 1, 0),
        ({"data_digest": None, "firmware": None, "layout": None}, 0, 3),
        ({"layout": evolve(LAYOUT, is_raid_assumed=True)}, 0, 1),
    ],
)
def test_each_difference_and_each_gap_counts(change, wrong, unknown):
    found = evolve(RIGHT, **change)
    assert len(list(faults(TEST, found, "same"))) == wrong
    assert len(list(unread(found))) == unknown


def test_only_what_the_log_has_is_proven():
    proof = proof_of(TEST, [Event.BOOT_DISCOVER, Event.BOOT_SHIM])
    assert any("proxy DHCP" in line for line in proof.proven)
    assert [("inspection" in " ".join(lines)) for lines in (proof.proven, proof.unproven)] == [False, True]


def test_a_card_with_its_own_ipxe_proves_dhcp_but_no_loader():
    proven = " ".join(proof_of(TEST, [Event.BOOT_IPXE]).proven)
    assert "proxy DHCP" in proven
    assert "boot loader" not in proven


def test_the_names_fit_proxmox():
    assert 100 <= VM.vmid <= 999_999_999
    assert max(len(serial) for serial in (*VM.system_disks(5), VM.data_disk)) <= 20
