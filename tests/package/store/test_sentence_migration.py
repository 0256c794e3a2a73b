"""Schema 56 kept some facts only in sentences."""

import json
import sqlite3
from contextlib import closing

import pytest

from package.store.raw_rows import insert
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import CEPH, LUKS, LVM, NOTHING, RUNNING_SYSTEM, ZFS, Content
from provd.domain.disks.kept import NewSystem
from provd.domain.disks.selection import DiskSelection
from provd.domain.updates.versions import Lag
from provd.store import holds, hosts, unfinished_steps
from provd.store.admin import self_backup
from provd.store.baremetal import disk_selections
from provd.store.database import migrate, migrations, now, timestamp
from provd.store.host_os import config_backup
from provd.store.updates import pending, version_lags
from provd.system.time_zone import local_zone_name
from provd.web.provisioning.system_disks import inspected_disk_view

QEMU = Lag("pve-qemu-kvm", "1:10.1.2-3", "11.0.0-1~rc1")
SERVER = Lag("qemu-server", "9.0.1", "9.1.10")
OF_QEMU = "pve-qemu-kvm 1:10.1.2-3 instead of 11.0.0-1~rc1"
OF_SERVER = "qemu-server 9.0.1 instead of 9.1.10"


@pytest.fixture
def db():
    """It has host 1 with operation 1."""
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as db:
        db.row_factory = sqlite3.Row
        at = timestamp(now())
        migrate(db, migrations()[:56])
        host = {"hostname": "pve1", "mac": "02:00:00:00:00:01", "server_type": "nuc", "options": "{}"}
        insert(db, "hosts", **host, state="ready", state_since=at, registered_at=at)
        insert(db, "operations", host_id=1, hostname="pve1", kind="rebuild", started_by="anna", started_at=at)
        yield db


@pytest.mark.parametrize(
    ("message", "unfinished_work"),
    [
        ("These guests still have to start: 100.", ["100"]),
        ("These guests still have to start: 101, 666, 1000.", ["101", "666", "1000"]),
        ("Its guests that start at boot still have to start.", []),
        ("", []),
    ],
)
def test_guests_that_have_to_start(db, message, unfinished_work):
    insert(db, "leftovers", host_id=1, step="start_guests", message=message, failure="Guest 7 failed: 8, 9.")
    before = unfinished_steps.of(db, 1)
    migrate(db, migrations())
    assert {hold.subject for hold in holds.select(db, step="start_guests")} == {*unfinished_work}
    assert unfinished_steps.of(db, 1) == before


@pytest.mark.parametrize("is_dismissed", [True, False])
@pytest.mark.parametrize(
    ("outcome", "detail", "named"),
    [
        ("failed", f"pve1 has older packages than the cluster: {OF_QEMU}, {OF_SERVER}. Then", {QEMU, SERVER}),
        ("failed", f"100 stays (pve1 has {OF_QEMU} and {OF_SERVER}); 101 too", {QEMU, SERVER}),
        ("failed", f"pve1 has {OF_SERVER}", {SERVER}),
        ("done", f"pve1 has {OF_SERVER}", set()),
    ],
)
def test_consent_to_older_packages(db, outcome, detail, named, is_dismissed):
    step = {"position": 0, "name": "return_guests", "title": "", "phase": "", "planned": 1}
    insert(db, "steps", operation_id=1, **step, outcome=outcome, detail=detail)
    if not is_dismissed:
        insert(db, "leftovers", host_id=1, step="match_versions")
    migrate(db, migrations())
    assert version_lags.accepted(db, 1, None) == (named if is_dismissed else set())
    unfinished_steps.dismiss(db, 1, "match_versions")
    assert version_lags.accepted(db, 1, 1) == named
    assert not version_lags.accepted(db, 1, 2)


def test_places_of_copies(db):
    for name, problem in {"a": "", "b": "it is offline", "c": "it is full"}.items():
        insert(db, "copy_places", name=name, kind="node", is_elsewhere=1, problem=problem)
    migrate(db, migrations())
    found = [(place.is_offline, place.has_failed) for place in self_backup.places(db)]
    assert found == [(False, False), (True, False), (False, True)]


@pytest.mark.parametrize(("obstacle", "is_encrypted"), [("its root pool is encrypted", True), ("", False)])
def test_an_encrypted_system(db, obstacle, is_encrypted):
    db.execute("UPDATE hosts SET layout = ?", (json.dumps({"obstacle": obstacle}),))
    migrate(db, migrations())
    assert hosts.get(db, 1).layout.is_encrypted is is_encrypted


@pytest.mark.parametrize("advice", [[], ["Check the tasks and the system log of that node."]])
def test_a_test_machine_that_has_ended(db, advice):
    db.execute("UPDATE operations SET advice = ?", (json.dumps(advice),))
    insert(db, "selftests", operation_id=1, test="{}", mac="")
    migrate(db, migrations())
    assert db.execute("SELECT has_ended FROM selftests").fetchone()[0] == bool(advice)


@pytest.mark.parametrize(
    ("words", "held"),
    [
        ("the running system", RUNNING_SYSTEM),
        ("a Ceph OSD", CEPH),
        ("ZFS pool my tank", Content(ZFS, "my tank")),
        ("volume group", Content(LVM)),
        ("encrypted data x", Content(LUKS, "x")),
        ("RAID nas:0", Content("linux_raid_member", "nas:0")),
        ("unknown data", Content("unknown")),
        ("ext4 on /mnt/my data", Content("ext4", mount_point="/mnt/my data")),
        ("xfs on loan", Content("xfs", "on loan")),
        ("", NOTHING),
    ],
)
def test_the_stored_words_about_disks_become_fields(db, words, held):
    disk = Disk(device="/dev/sda", contents=(held,))
    old = {"names": [], "chosen": [{"device": "/dev/sda", "contents": [words]}], "system": {"volume": words}}
    insert(db, "disk_selections", operation_id=1, record=json.dumps(old))
    migrate(db, migrations())
    assert disk_selections.find(db, 1) == DiskSelection(
        names=(), chosen=(disk,), system=NewSystem(volume=held)
    )
    assert inspected_disk_view(disk, "", selected=False)["contents"] == (words,)


@pytest.mark.parametrize(("by", "is_scheduled"), [("the schedule", True), ("anna", False)])
def test_an_update_that_the_schedule_has_started(db, by, is_scheduled):
    db.execute("UPDATE operations SET started_by = ?", (by,))
    insert(db, "updates", operation_id=1, may_restart=1)
    migrate(db, migrations())
    assert pending.progress(db, 1).is_scheduled is is_scheduled


@pytest.mark.parametrize(("ip", "is_used"), [("192.0.2.13", True), ("192.0.2.1", False), (None, False)])
def test_an_address_that_the_host_has_reported_is_only_remembered(db, ip, is_used):
    address = {"cidr": "192.0.2.13/24", "gateway": "192.0.2.1", "dns": "192.0.2.1"}
    db.execute("UPDATE hosts SET options = ?, ip = ?", (json.dumps({"address": address}), ip))
    migrate(db, migrations())
    assert (hosts.get(db, 1).address_used_at is not None) is is_used


def test_guests_get_their_kind_where_it_is_known(db):
    migrate(db, migrations()[:79])
    insert(db, "known_guests", vmid=100, kind="lxc", node="pve1", name="files")
    guests = [{"vmid": vmid, "interruption": "off"} for vmid in (100, 101)]
    insert(db, "update_results", operation_id=1, result=json.dumps({"guests": guests}))
    migrate(db, migrations())
    [stored] = db.execute("SELECT result FROM update_results").fetchone()
    assert [guest["kind"] for guest in json.loads(stored)["guests"]] == ["lxc", ""]


def test_the_differences_of_a_restore_get_their_titles(db):
    missing = json.dumps({"zfs_pools": ["tank"], "packages": []})
    insert(db, "snapshots", host_id=1, taken_at=timestamp(now()), facts="{}", missing=missing)
    migrate(db, migrations())
    assert json.loads(config_backup.find(db, 1).missing) == {"ZFS pools": ["tank"]}


def test_a_schedule_gets_the_zone_of_this_machine(db):
    options = dict.fromkeys(("restart_guests", "shut_down_guests", "restart_hosts"), 0)
    insert(
        db,
        "update_schedule",
        id=1,
        weekday="sunday",
        week="every",
        window="02:00-05:00",
        skipped="",
        **options,
    )
    migrate(db, migrations())
    assert db.execute("SELECT timezone FROM update_schedule").fetchone()[0] == local_zone_name(now())
