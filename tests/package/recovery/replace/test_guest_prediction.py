"""Which guests a replacement promises, and in which order."""

import re
from datetime import timedelta

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD
from package.recovery.replace.replacement_facts import dead
from provd.domain.guests.condition import Backup, GuestCondition, Place, VolumeCondition
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.infrastructure_guests import (
    GuestRole,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    RoleEvidence,
)
from provd.domain.guests.recovery_options import recovery_of
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.domain.recovery.forecast.expendable import Mark
from provd.recovery.replace import guest_checks

ROUTER = GuestRole(role=InfrastructureRole.GATEWAY, vmid=101, address="10.0.0.1")
KEEPER = GuestRole(role=InfrastructureRole.BACKUP_SERVER, vmid=139, storage="pbs")
BACKUP = Backup("nas:backup/one", GOOD.at - timedelta(hours=2), frozenset({"rootfs"}))
ON_KEEPER = {"unsearched": ["pbs"], "backups_wait_for": (KEEPER,)}


def guest(vmid, place=Place.SYSTEM_DISK, **more):
    volumes = [VolumeCondition("rootfs", f"local-lvm:vm-{vmid}-disk-0", place)]
    return recovery_of(GuestCondition(vmid=vmid, kind="lxc", node="pve3", volumes=volumes, **more), GOOD.at)


def facts(guests, *chosen):
    return evolve(dead(restore_guests=chosen), guests=guests)


def test_the_advised_options_bring_back_a_router_after_the_server_of_its_backup():
    guests = [guest(101, serves=(ROUTER,), **ON_KEEPER), guest(139, serves=(KEEPER,), backup=BACKUP)]
    assert facts(guests, 101).prediction.starts == ()
    advice = guest_checks.servers(facts(guests)).advice
    assert "DHCP server, run `provd host rescue pve3`" in advice
    advised = facts(guests, *map(int, re.findall(r"`--restore-guest (\d+)`", advice)))
    assert advised.prediction.starts == (139, 101)
    assert re.search("CT 139 .*, then .*CT 101", guest_checks.servers(advised).message)


@pytest.mark.parametrize(("unsearched", "is_possible"), [(["pbs"], False), (["pbs", "usb"], True)])
def test_a_server_needs_a_place_for_its_backup_that_it_does_not_serve(unsearched, is_possible):
    guests = [guest(130, **ON_KEEPER), guest(139, serves=(KEEPER,), **ON_KEEPER | {"unsearched": unsearched})]
    assert list(map(facts(guests).prediction.can_restore, guests)) == [is_possible] * 2
    assert ("provd manual backup-server" not in guest_checks.servers(facts(guests)).advice) is is_possible


@pytest.mark.parametrize(
    ("proof", "was_off", "has_moved", "starts"),
    [
        (RoleEvidence.ADDRESS, None, False, (101,)),
        (RoleEvidence.ADDRESS, True, False, ()),
        (RoleEvidence.ADDRESS, False, True, ()),
        (RoleEvidence.NAME, None, False, ()),
        (RoleEvidence.NAME, False, False, (101,)),
    ],
)
def test_an_intact_server_starts_unasked_if_it_ran_on_the_node(proof, was_off, has_moved, starts):
    router = guest(101, Place.SHARED, serves=(evolve(ROUTER, proof=proof),), has_moved=has_moved)
    record = InfrastructureGuests(
        candidates={} if was_off is None else {101: KnownGuest(vmid=101, is_off=was_off)}
    )
    assert evolve(facts([router]), infrastructure_guests=record).prediction.starts == starts


def test_the_summary_tells_good_news_from_bad():
    guests = [guest(100, Place.SHARED), guest(101, backup=BACKUP), guest(102, backup=BACKUP), guest(103)]
    assert guest_checks.guests(facts(guests, 101)).message == (
        "provd has found the data of 3 of 4 guests. Without a restore: CT 100. "
        "Restored from a backup that is 2 h old: CT 101. Not chosen, "
        "but with a backup that is 2 h old: CT 102. "
        "Lost: CT 103."
    )
    assert guest_checks.guests(facts(guests, 101), has_list=True).message == (
        "Restored from a backup that is 2 h old: CT 101. "
        "Not chosen, but with a backup that is 2 h old: CT 102."
    )


@pytest.mark.parametrize(("may_be_dead", "advice"), [(True, guest_checks.KEEP_DISK), (False, "")])
def test_the_old_disk_is_worth_keeping_after_a_rescue_from_a_backup(may_be_dead, advice):
    volume = OldVolume(key="rootfs", name="local-lvm:vm-101-disk-0", may_be_dead=may_be_dead)
    record = RescuedGuest(vmid=101, kind="lxc", name="wiki", at=GOOD.at, settings={}, volumes=(volume,))
    moved = facts([guest(101, Place.PRESENT, has_moved=True)])
    check = guest_checks.guests(evolve(moved, rescued={101: record}))
    assert check.advice == advice
    assert ("CT 101 (wiki)" in check.message) == may_be_dead


def test_a_guest_is_not_given_up_while_the_server_of_its_disks_sits_out():
    nas = GuestRole(role=InfrastructureRole.STORAGE, vmid=201, storage="nas")
    dead_server = facts([guest(100, Place.UNREACHABLE, disks_wait_for=(nas,)), guest(201, serves=(nas,))])
    assert "cannot bring back: CT 100" in guest_checks.guests(dead_server).message
    moved = evolve(
        dead_server, backed_up_guests={201: BackedUpGuest(vmid=201, kind="lxc", backup="usb:backup/one")}
    )
    assert "once provd has found their disks: CT 100" in guest_checks.guests(moved).message


def test_a_rescued_guest_is_not_said_to_have_needed_no_restore():
    guests = [guest(101, Place.PRESENT, has_moved=True), guest(103)]
    assert guest_checks.guests(facts(guests)).message.endswith(
        "Already on another node: CT 101. Lost: CT 103."
    )


@pytest.mark.parametrize(
    ("found", "keys"),
    [
        (guest(100), ["rootfs"]),
        (guest(100, Place.MISSING_DISK), ["rootfs"]),
        (guest(100, Place.UNKNOWN), ["rootfs"]),
        (guest(100, unsearched=["nas"]), ["rootfs"]),
        (evolve(guest(100, unsearched=["nas"]), seen_in_backup=frozenset({"rootfs"})), []),
        (evolve(guest(100, unsearched=["nas"]), seen_in_backup=frozenset({"mp0"})), ["rootfs"]),
        (guest(100, backup=BACKUP), []),
        (guest(100, Place.DATA_DISK), []),
        (guest(100, Place.SHARED), []),
    ],
)
def test_a_volume_is_only_on_the_old_system_unless_a_copy_is_known(found, keys):
    assert facts([found]).prediction.only_on_old_system(found) == keys


def test_a_guest_that_may_have_newer_data_is_not_recommended():
    old = evolve(BACKUP, at=GOOD.at - timedelta(days=9))
    guests = [guest(100, backup=old), guest(101, backup=old, unsearched=["usb"]), guest(102)]
    assert facts(guests).prediction.recommended(GOOD.at) == (100,)


@pytest.mark.parametrize(
    ("marked", "is_needed"), [([], True), ([""], False), (["mp0"], True), (["mp0", "rootfs"], False)]
)
def test_data_on_the_old_system_is_needed_unless_all_of_it_is_expendable(marked, is_needed):
    lost = evolve(guest(100), other_losses=("mp0",))
    marks = [Mark(vmid=100, name="", identity="", key=key, by="me", at=GOOD.at) for key in marked]
    assert facts([lost]).prediction.leaves_needed_data(lost, marks) == is_needed
