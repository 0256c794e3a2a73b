"""Machines are recognized by UUID, serial numbers and disks, never by placeholders."""

import pytest
from attrs import evolve

from provd.domain.baremetal.hardware import Disk, Link
from provd.domain.baremetal.identity import (
    HostIdentity,
    Identity,
    Match,
    Question,
    compare,
    parse_label,
    real_serials,
    real_uuid,
)
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.lifecycle import State

UUID = "4c4c4544-0042-3510-8050-b4c04f564433"
SWAPPED = "44454c4c-4200-1035-8050-b4c04f564433"
"""The same UUID with the first three fields in the other byte order."""
DISK = Disk(device="/dev/sda", serial="S6B0NX01")
NUC = Identity(
    uuid=UUID, serials=("G6TN001", "BTTN001"), product="NUC", links=(Link("eno1", Mac("02:00:00:00:00:01")),)
)
OTHER = Identity(uuid="9f1c2b00-5d3a-4c86-9be1-020000000001", serials=("G6TN002",), product="NUC")


@pytest.mark.parametrize(
    "serial",
    [
        "To Be Filled By O.E.M.",
        "To be filled by O.E.M",
        "Default string",
        "System Serial Number",
        "Not Specified",
        "N/A",
        "None",
        "INVALID",
        "0",
        "00000000",
        "xxxxxxxxxx",
        "........",
        "0123456789",
        "123456789",
        "1234567890",
    ],
)
def test_placeholders_are_no_serial_numbers(serial: str) -> None:
    assert real_serials([serial]) == ()
    with pytest.raises(Invalid):
        parse_label(serial)


def test_keeps_real_serial_numbers_once() -> None:
    assert real_serials([" G6TN001 ", "Default string", "G6TN001", "/7XK2/CN1"]) == ("G6TN001", "/7XK2/CN1")


def test_placeholder_uuids_in_both_byte_orders() -> None:
    for uuid in ("03000200-0400-0500-0006-000700080009", "00020003-0004-0005-0006-000700080009"):
        assert real_uuid(uuid) is None
    with pytest.raises(Invalid):
        parse_label("FFFFFFFF-FFFF-FFFF-FFFF-FFFFFFFFFFFF")


@pytest.mark.parametrize(
    ("known", "seen", "match"),
    [
        (None, NUC, Match.UNCLEAR),
        (NUC, NUC, Match.SAME),
        (NUC, OTHER, Match.OTHER),
        # Another byte order, a new disk and a new network card.
        (
            NUC,
            evolve(NUC, uuid=SWAPPED, disks=(DISK,), links=(Link("eno1", Mac("02:00:00:00:00:09")),)),
            Match.SAME,
        ),
        (parse_label(" g6-tn 001 "), NUC, Match.SAME),
        (parse_label("BTTN001"), NUC, Match.SAME),
        (parse_label(SWAPPED.upper()), NUC, Match.SAME),
        (parse_label("G6TN002"), NUC, Match.OTHER),
        # Cheap mainboards with the same UUID, and a moved mainboard with the serial number of the case.
        (NUC, evolve(OTHER, uuid=UUID), Match.OTHER),
        (NUC, evolve(NUC, uuid=OTHER.uuid), Match.OTHER),
        # A UUID is broadcast at each boot, so it does not replace a known serial number.
        (NUC, Identity(uuid=UUID), Match.UNCLEAR),
        (NUC, Identity(), Match.UNCLEAR),
        (Identity(), NUC, Match.UNCLEAR),
        # Mainboards without any number: a disk is enough to recognize them, but a new one is no difference.
        (Identity(disks=(DISK,)), Identity(disks=(DISK,)), Match.SAME),
        (Identity(disks=(DISK,)), Identity(disks=(evolve(DISK, serial="S6B0NX02"),)), Match.UNCLEAR),
        (Identity(), Identity(), Match.UNCLEAR),
    ],
)
def test_compares_machines(known: Identity | None, seen: Identity, match: Match) -> None:
    assert compare(known, seen) is match


def test_only_a_confirmed_machine_is_accepted_without_a_question() -> None:
    confirmed = HostIdentity(known=parse_label("G6TN001"), confirmed=True)
    assert confirmed.after_request(NUC) == HostIdentity(known=NUC, confirmed=True)
    assert HostIdentity(known=NUC).after_request(NUC).undecided == NUC
    assert HostIdentity().after_request(NUC).after_success() == HostIdentity(known=NUC)


def test_a_machine_without_numbers_is_recognized_by_its_disk_after_the_installation() -> None:
    bare = Identity(product="Box")
    known = HostIdentity(known=evolve(bare, disks=(DISK,)), confirmed=True)
    assert known.after_request(bare).undecided == bare
    assert known.after_request(bare).after_installation((DISK,)) == known


def test_the_machine_of_a_running_node_is_confirmed_unless_it_contradicts_an_operator() -> None:
    assert HostIdentity(undecided=OTHER).before_rebuild(NUC) == HostIdentity(known=NUC, confirmed=True)
    assert HostIdentity(known=parse_label("G6TN001"), confirmed=True).before_rebuild(NUC).known == NUC
    for known in (HostIdentity(known=OTHER, confirmed=True), HostIdentity(known=OTHER)):
        assert known.before_rebuild(NUC) == known.before_rebuild(None) == known


def test_asks_about_other_hardware_while_the_installer_is_offered() -> None:
    identity = HostIdentity(known=NUC, confirmed=True).after_request(OTHER)
    for must_confirm in (True, False):
        assert identity.question(State.PXE_BOOTED, must_confirm=must_confirm) is Question.OTHER
        assert identity.question(State.FAILED, must_confirm=must_confirm) is None
    assert HostIdentity(known=NUC).question(State.PXE_BOOTED, must_confirm=True) is None


def test_asks_about_a_new_machine_from_its_inspection_on() -> None:
    identity = HostIdentity().after_request(NUC)
    asked = [state for state in State if identity.question(state, must_confirm=True)]
    assert asked == [State.PXE_BOOTED, State.INSTALLING, State.INSTALLED, State.FIRST_BOOT, State.JOINING]
    assert not any(identity.question(state, must_confirm=False) for state in State)


def test_the_first_machine_is_trusted_for_one_rebuild() -> None:
    trusted = (
        HostIdentity().before_rebuild(None, trust_first=True).after_request(NUC).after_installation((DISK,))
    )
    assert trusted.established
    assert trusted.question(State.FIRST_BOOT, must_confirm=True) is None
    for ended in (trusted, trusted.after_success()):
        assert not ended.before_rebuild(None).after_request(NUC).established


def test_trust_in_the_first_machine_does_not_cover_a_second_or_another_one() -> None:
    waiting = HostIdentity(known=NUC).before_rebuild(None, trust_first=True)
    assert waiting.after_request(OTHER).question(State.PXE_BOOTED, must_confirm=True) is Question.OTHER
    contested = waiting.after_request(NUC).after_second_machine()
    assert contested.question(State.FIRST_BOOT, must_confirm=True) is Question.NEW
