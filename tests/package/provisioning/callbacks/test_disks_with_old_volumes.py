"""An answer to the question about disks does not erase what a guest still needs."""

from contextlib import nullcontext
from datetime import timedelta

import pytest
from attrs import evolve

from package.provisioning.callbacks.disk_questions import DATA, PHOTOS, SECOND_HAND, question
from provd.cluster.final_backup import hold
from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.contents import LVM, Content
from provd.domain.disks.selection import DiskList, DiskSelection
from provd.domain.errors import Conflict
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.lifecycle import Fact
from provd.domain.operations import UNEXPLAINED, Kind, Outcome
from provd.recovery.failback.choices import discard
from provd.store import hosts, operations
from provd.store.baremetal import disk_selections


@pytest.mark.parametrize(
    ("spared", "disk"), [(("DATA01",), SECOND_HAND), (("DATA01",), DATA), (None, DATA), ((), DATA)]
)
async def test_a_data_disk_is_refused_until_the_old_volumes_are_given_up(store, spared, disk):
    app_state, operation, reports = await question(store, spared)
    if disk == DATA:
        with pytest.raises(Conflict, match=f"`provd host volumes pve3 --give-up {PHOTOS.name}`"):
            await reports.select(operation.id, "pve3", [disk.serial], "a test")
        await app_state.change(lambda change: discard(change, operation.host_id, [PHOTOS.name], "a test"))
    await reports.select(operation.id, "pve3", [disk.serial], "a test")
    assert store.read(lambda db: disk_selections.find(db, operation.id)).erased == (disk,)


async def test_a_data_disk_is_refused_while_a_guest_sits_out(store):
    system = Disk(device="/dev/sdb", serial="SYSTEM01", contents=(Content(LVM, "pve"),))
    app_state, operation, reports = await question(store, None, system)
    await app_state.change(lambda change: discard(change, operation.host_id, [PHOTOS.name], "a test"))
    await app_state.change(
        lambda change: hold.put(change.db, operation.host_id, BackedUpGuest(vmid=102, kind="lxc"))
    )
    with pytest.raises(Conflict, match="guests: guest 102"):
        await reports.select(operation.id, "pve3", [DATA.serial], "a test")
    await reports.select(operation.id, "pve3", [system.serial], "a test")
    assert store.read(lambda db: disk_selections.find(db, operation.id)).erased == (system,)


INSTALLED = (Fact.SCRIPT_FETCHED, Fact.ANSWER_SENT)


@pytest.mark.parametrize(
    ("facts", "contents", "is_refused"),
    [
        ((*INSTALLED, Fact.BROKEN_OFF), (), False),
        ((*INSTALLED, Fact.BROKEN_OFF), SECOND_HAND.contents, True),
        ((Fact.SCRIPT_FETCHED, Fact.BROKEN_OFF), (), True),
        ((*INSTALLED, Fact.BROKEN_OFF, Fact.MARKED_READY), (), True),
        ((*INSTALLED, Fact.PHONED_HOME, Fact.JOIN_STARTED, Fact.BROKEN_OFF), (), True),
    ],
)
async def test_a_blank_disk_has_no_old_volume_after_a_failed_installation(store, facts, contents, is_refused):
    app_state, first, reports = await question(store, ())

    def repeat(change):
        db = change.db
        disk = evolve(SECOND_HAND, contents=contents)
        selection = DiskSelection(names=(disk.serial,)).after_list(DiskList((DATA, disk), "first boot"))
        asking = disk_selections.find(db, first.id)
        disk_selections.put(db, first.id, selection)
        for fact in facts:
            change.fact(first.host_id, fact, "by a test")
        operations.close(db, first.id, Outcome.FAILED, UNEXPLAINED, change.at)
        second = operations.open_(db, hosts.get(db, first.host_id), Kind.REBUILD, "a test", change.at)
        change.offer_installer(first.host_id, change.at + timedelta(hours=1), "by a test")
        disk_selections.put(db, second.id, asking)
        return second

    second = await app_state.change(repeat)
    with pytest.raises(Conflict, match="--give-up"):
        await reports.select(second.id, "pve3", [DATA.serial], "a test")
    with pytest.raises(Conflict, match="--give-up") if is_refused else nullcontext():
        await reports.select(second.id, "pve3", [SECOND_HAND.serial], "a test")
