"""What operations have erased."""

from datetime import UTC, datetime
from pathlib import Path

from attrs import evolve

from provd.domain.baremetal.hardware import Link
from provd.domain.baremetal.identity import Identity
from provd.domain.baremetal.wipe import DiskState, Wipe, WipedDisk
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Kind
from provd.store import hosts, operations
from provd.store.baremetal import wipes
from provd.store.database import open_store

AT = datetime(2026, 3, 1, 12, tzinfo=UTC)
MAC = Mac("02:00:00:00:00:01")
DISK = WipedDisk(names=("WX1",), device="/dev/sda", state=DiskState.WAITING, started_at=AT)
MACHINE = Identity(serials=("G6",), links=(Link("eno1", MAC),))


def test_certificates_outlive_their_hosts(tmp_path: Path) -> None:
    """They are listed as soon as the machine was told to erase a disk."""
    with open_store(tmp_path / "provd.db") as store:
        db = store.read(lambda db: db)
        host = hosts.register(db, "nuc1", MAC, "nuc", HostOptions(), AT)
        operation = operations.open_(db, host, Kind.WIPE, "a test", AT)
        assert wipes.find(db, operation.id) is None
        wipe = Wipe(disks=(DISK,), offered_at=AT, machine=MACHINE)
        wipes.put(db, operation.id, wipe)
        assert wipes.get(db, operation.id) == wipe
        assert wipes.with_certificate(db, 9) == []
        assert not wipes.is_erasing(db, host.id)

        wipes.update(db, operation.id, lambda wipe: evolve(wipe, ordered_at=AT))
        assert wipes.is_erasing(db, host.id)
        assert wipes.with_certificate(db, 9, host.id) == [operation.id]
        hosts.remove(db, host.id)
        assert wipes.with_certificate(db, 9) == [operation.id]
        assert wipes.with_certificate(db, 9, host.id) == []
