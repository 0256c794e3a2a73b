"""Guests that are larger on paper than what the other nodes have free."""

import random

import pytest
from attrs import evolve

from package.cli.rescue_command import OFF, WHOLE, run
from package.recovery.rescue.rescue_facts import ON_NAS, facts, guest, random_facts, rows
from provd.domain.recovery.rescue import GuestChoice, RescueRequest
from provd.recovery.rescue.decide import decide

CONSENT = GuestChoice(vmid=100, overcommit=True)


def with_pool(found, kind="lvmthin", **more):
    return evolve(found, storages={**found.storages, "lvm": evolve(found.storages["lvm"], type=kind, **more)})


@pytest.mark.parametrize(
    ("lines", "pool", "fits"),
    [
        (["rootfs: nas:a", "memory: 32768"], {}, True),
        ([ON_NAS, "memory: 32768"], {}, False),
        (["scsi0: lvm:a,size=200G"], {}, True),
        (["scsi0: lvm:a,size=2T"], {}, False),
        (["scsi0: lvm:a,size=200G"], {"kind": "lvm"}, False),
        (["scsi0: lvm:a,size=200G"], {"kind": "zfspool"}, False),
        (["scsi0: lvm:a,size=200G"], {"kind": "zfspool", "sparse": 1}, True),
        (["rootfs: lvm:a,size=200G"], {"kind": "zfspool"}, True),
        (["rootfs: zfs:a,size=200G"], {"kind": "dir"}, False),
    ],
)
def test_overcommitting_is_advised_where_it_helps(lines, pool, fits):
    found = with_pool(facts(guest(100, *lines, backup=1)), **pool)
    before = rows(found)[100]
    after = rows(found, CONSENT)[100]
    assert before.verdict == "cannot_come"
    assert ("`--overcommit 100`" in before.advice) == fits
    assert (after.verdict == "comes") == fits
    assert ("It overcommits" in after.message) == fits


def test_it_overcommits_as_little_as_possible_and_displaces_nobody():
    large = guest(100, "rootfs: lvm:a,size=50G", "memory: 8192", backup=1)
    found = rows(with_pool(facts(large, guest(101, ON_NAS, "cores: 6"), memory=(3, 6), lvm=20)), CONSENT)
    assert found[100].target == "pve2"
    assert found[100].storages == {"rootfs": "zfs"}
    assert found[101].target == "pve2"


def test_the_option_reaches_the_confirmation():
    assert run([WHOLE], OFF, "-y", "--overcommit", "101")[1].choice(101).overcommit


def test_the_plan_says_that_ha_does_not_look_at_memory():
    assert "HA still tries" in rows(facts(guest(100, ON_NAS, ha_state="fence"), memory=(0, 0)))[100].message


def test_nobody_is_told_to_edit_a_file_that_is_read_only():
    found = facts(guest(100, ON_NAS, "cores: 9"))
    row = rows(evolve(found, cluster=evolve(found.cluster, quorate=False)))[100]
    assert "once that has quorum" in row.advice


@pytest.mark.parametrize("seed", range(30))
def test_a_confirmation_overcommits_as_shown(seed):
    found = with_pool(random_facts(random.Random(seed).choice))
    choices = tuple(evolve(CONSENT, vmid=vmid) for vmid, row in rows(found).items() if row.needs_overcommit)
    shown = decide(found, RescueRequest(guests=choices))
    confirmed = decide(found, RescueRequest(guests=shown.accepted(), only_chosen=True))
    assert set(confirmed.accepted()) == set(shown.accepted())
