"""The owner gives up only the copies that provd has named, and nothing else with them."""

import re

import pytest
from attrs import evolve

from package.provisioning.preflight.rebuild_facts import GOOD, host
from package.recovery.replace.replacement_facts import dead
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.baremetal.hardware import Disk
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.disks.contents import ZFS, Content
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Kind
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.operation_registry import REGISTRY
from provd.operations.unfinished import dismiss
from provd.provisioning.callbacks.disk_reports import _lost_copies
from provd.recovery.failback.choices import discard
from provd.recovery.replace.checks import copies
from provd.recovery.replace.facts import ReplacementFacts
from provd.store import hosts, operations, unfinished_steps
from provd.store.host_os import config_backup
from provd.store.recovery import discarded_old_data, failback

TANK = Disk(device="/dev/sdb", serial="TANK01", contents=(Content(ZFS, "tank"),))


async def test_a_running_operation_keeps_the_settings_that_it_will_restore(parts):
    def choose(change):
        db = change.db
        host = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "compute", HostOptions(), change.at)
        unfinished_steps.list_paused_replication(db, host.id, 103, [], "It is set aside.")
        operation = operations.open_(db, host, Kind.REPLACE, "a test", change.at)
        config_backup.pin(db, host.id, config_backup.add(db, host.id, operation.id, NodeFacts(), change.at))
        dismiss(REGISTRY, change, host.id, unfinished_steps.paused_replication_step(103), "a test")
        return unfinished_steps.of(db, host.id), config_backup.pinned(db, host.id) is not None

    assert await parts.app_state.change(choose) == ([], True)


def test_the_refusal_of_a_disk_names_each_copy():
    [refusal] = _lost_copies(host(), {103: "VM 103 (db)", 104: "CT 104"}, [TANK])
    assert "the volumes of VM 103 (db) and the volumes of CT 104" in refusal
    assert re.findall(r"--dismiss (\w+)", refusal) == ["replication_103", "replication_104"]


@pytest.mark.parametrize("name", ["TANK01", "/dev/sda", "largest", "NEWDISK1"])
def test_only_a_stable_name_shows_that_a_disk_is_not_the_one_with_the_copy(monkeypatch, name):
    monkeypatch.setattr(ReplacementFacts, "old_disks", [TANK])
    away = Away(set_aside=frozenset({(host().hostname, 103)}))
    check = copies(evolve(dead(disks=(name,)), newcomer=evolve(GOOD, away=away)))
    assert (check is None) == (name == "NEWDISK1")


@pytest.mark.parametrize(
    ("protected", "word", "may_overwrite"),
    [
        pytest.param([], "100", True, id="provd has seen no volume yet"),
        pytest.param([True], "100", False, id="the volume of an earlier failure"),
        pytest.param([False, False], "100", True, id="all disks"),
        pytest.param([False, False], "tank:vm-100-disk-0", False, id="one of two disks"),
    ],
)
async def test_a_job_may_only_overwrite_what_the_owner_has_meant(parts, protected, word, may_overwrite):
    def choose(change):
        db = change.db
        home = hosts.register(db, "pve3", Mac("02:00:00:00:00:03"), "compute", HostOptions(), change.at)
        unfinished_steps.list_paused_replication(db, home.id, 100, [], "It is paused.")
        guest = RescuedGuest(vmid=100, kind="qemu", name="", at=change.at, settings={})
        volumes = [
            OldVolume(key=f"scsi{number}", name=f"tank:vm-100-disk-{number}", is_protected=is_protected)
            for number, is_protected in enumerate(protected)
        ]
        failback.put_unused_volumes(db, home.id, guest.unused_volumes(volumes))
        discard(change, home.id, [word], "a test")
        return ("pve3", 100) in discarded_old_data.everyone(db)

    assert await parts.app_state.change(choose) == may_overwrite
