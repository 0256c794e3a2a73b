"""The first 200 seeds reach each value of each dimension."""

import pytest

from scenarios.homelabs.generator import DAY, draw

HOMES = [draw(seed) for seed in range(1, 201)]
STRICKEN = [guest for home in HOMES for guest in home.guests if guest.node == home.victim]


def test_a_seed_always_draws_the_same_homelab():
    assert draw(7) == HOMES[6] != HOMES[7]


def test_the_clusters_differ():
    assert len({(len(home.nodes), home.failure, home.prepares) for home in HOMES}) == 5 * 2 * 2
    assert len({(home.vlan, home.other_ssh_port, home.prefers_stick) for home in HOMES}) == 8
    assert {home.release for home in HOMES} == {"pve84", "pve91", "pve92", "pve93"}
    assert {home.qdevice for home in HOMES} == {"", "outside", "guest"}
    assert {home.loses_provd for home in HOMES if home.provd in home.nodes} == {False, True}


@pytest.mark.parametrize("name", ["router", "names", "keeper", "files", "voter", "provd"])
def test_each_server_is_outside_or_on_a_survivor_or_on_the_victim(name):
    assert len({(home.guest(name) is None, home.loses(name)) for home in HOMES}) == 3


def test_the_guests_of_the_victim_differ():
    disks = [disk for guest in STRICKEN for disk in guest.disks]
    assert {disk.place for disk in disks} == {
        "local",
        "local-lvm",
        "tank",
        "fast",
        "nas",
        "files",
        "/srv",
        "/tank",
    }
    assert {disk.key for disk in disks if not disk.is_backed_up} == {
        "mp0",
        "mp1",
        "scsi1",
        "scsi2",
        "unused0",
    }
    assert {disk.device for disk in STRICKEN} == {"", "usb0", "hostpci0"}
    assert len({(guest.ha, bool(guest.replica)) for guest in STRICKEN}) == 5
    assert len({(guest.kind, guest.runs, guest.is_protected) for guest in STRICKEN}) == 8


def test_backups_are_fresh_old_partial_or_missing_on_each_storage():
    backups = [backup for guest in STRICKEN for backup in guest.backups]
    assert {len(guest.backups) for guest in STRICKEN} == {0, 1, 2}
    assert len({(backup.storage, backup.age > DAY) for backup in backups}) == 5 * 2
    assert len({(backup.storage, bool(backup.lacks)) for backup in backups}) == 5 * 2
    assert {guest.job for guest in STRICKEN} == {"", "enabled", "disabled", "elsewhere"}
