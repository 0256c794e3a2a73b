"""What provd does with the undo files of another database."""

from attrs import evolve

from package.store.stored_hosts import NOW, register
from provd.cluster.old_volumes import records
from provd.cluster.old_volumes.undo_files import UndoFile, UndoFiles
from provd.domain.recovery.paused_replication import PausedJob, PausedReplication
from provd.store.cluster import paused_replication
from provd.store.host_changes import Change
from provd.system.ssh.ssh_client import Completed

JOB = PausedJob(id="100-0", target="pve3", was_enabled=True, is_removed=True)
PAUSED = PausedReplication(vmid=100, settings={"smbios1": "uuid=1"}, nodes=("pve1", "pve3"), jobs=(JOB,))


def test_a_record_without_jobs_waits_until_its_host_is_registered(db):
    change = Change(db, NOW)
    assert records.adopt(PAUSED, ["pve3"], change)
    records.save(paused_replication.by_guest(db)[100].without_job(JOB.id), change)
    records.describe(100, (), (), change)
    assert list(paused_replication.by_guest(db)) == [100]
    assert records.unprotected(db) == {}

    host = register(db, "pve3")
    records.list_adopted(db)
    assert records.listed_on(db, 100) == [host]
    assert records.unprotected(db) == {100: {"pve3"}}
    records.describe(100, (), ["pve3"], change)
    assert paused_replication.by_guest(db) == {}


async def test_the_file_of_another_guest_with_the_same_id_is_neither_adopted_nor_changed(store, db):
    own = evolve(PAUSED, settings={"smbios1": "uuid=2"}, jobs=(JOB, evolve(JOB, id="100-1")))
    paused_replication.put(db, own)
    assert not records.adopt(PAUSED, ["pve3"], Change(db, NOW))
    assert paused_replication.by_guest(db) == {100: own}

    files = UndoFiles(store)
    sent = []

    async def run(command, stdin):
        sent.append(command.rpartition("save")[2] + stdin.decode())
        return Completed(0, "", "")

    files.leave_alone(UndoFile(PAUSED, ("pve3",)))
    await files.update(100, run)
    paused_replication.forget(db, 100)
    await files.update(100, run)
    assert [("100-0" in text, "100-1" in text) for text in sent] == [(False, True)] * 2
