"""What a replacement says and does about final backups, which can be months old by then."""

import pytest
from attrs import evolve

from package.cluster.dead_node.dead_node_lab import SAVED, VM
from package.cluster.dead_node.dead_node_lab import lab as lab
from package.provisioning.preflight.rebuild_facts import NOW
from package.recovery.replace.replacement_facts import dead
from provd.domain.cluster.cluster import Storage
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.recovery.move import Move
from provd.recovery.replace import guest_checks
from provd.recovery.replace.start import _restores


async def after_move(lab, backup):
    backed_up_guests = {100: BackedUpGuest(vmid=100, kind="qemu", erased=("scsi0",), backup=backup)}
    facts = evolve(
        dead(restore_guests=(100,)), move=Move(prepared_by=1, off_at=NOW), backed_up_guests=backed_up_guests
    )
    storages = [
        Storage(id=name, kind=storage["type"], shared="shared" in storage)
        for name, storage in lab.storages.items()
    ]
    survey = evolve(facts.survey, storages=tuple(storages))
    return evolve(facts, survey=survey, guests=await lab.recoveries(VM, backed_up_guests=backed_up_guests))


async def test_an_older_backup_does_not_take_the_place_of_one_on_a_data_disk(lab):
    lab.storages["usb"] = {"type": "dir", "path": "/mnt/data", "content": "backup"}
    older = lab.backup(200, SAVED)
    facts = await after_move(lab, "usb:backup/vzdump-qemu-100-1.zst")
    assert [restore.backup for restore in _restores(facts, ())] == [""]
    assert older not in facts.guests[0].message
    assert guest_checks.final_backups(facts) is None


@pytest.mark.parametrize("final", ["nas:backup/vzdump-qemu-100-1.zst", "removed:backup/a.zst", ""])
async def test_a_final_backup_that_is_gone_keeps_the_way_back_open(lab, final):
    older = lab.backup(200, SAVED)
    facts = await after_move(lab, final)
    assert "final backup" not in guest_checks.guests(facts).message
    check = guest_checks.final_backups(facts)
    assert check.blocks is True
    assert check.final is False
    assert "move pve3 --back" in check.advice
    assert [restore.backup for restore in _restores(facts, ())] == [older]


async def test_a_final_backup_on_a_file_server_must_answer(lab):
    final = lab.backup(1, SAVED)
    assert guest_checks.final_backups(await after_move(lab, final)) is None
    for node in lab.nodes.values():
        (node.root / "api/storage_nas_contentbackup").unlink()
    assert guest_checks.final_backups(await after_move(lab, final)).blocks


async def test_a_plan_fixes_no_backup_while_a_data_disk_may_have_a_newer_one(lab):
    older = lab.backup(200, SAVED)
    for more, expected in (
        ({}, older),
        ({"usb": {"type": "dir", "path": "/mnt/data", "content": "backup"}}, ""),
    ):
        lab.storages |= more
        facts = evolve(dead(restore_guests=(100,)), guests=await lab.recoveries(VM))
        assert [(restore.backup, restore.shown.volume) for restore in _restores(facts, ())] == [
            (expected, older)
        ]
    assert [restore.backup for restore in _restores(await after_move(lab, "removed:backup/a.zst"), ())] == [
        older
    ]
