"""The images table: unique names, one default, and removal rules."""

import sqlite3
from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest

from provd.domain.errors import Conflict, NotFound, Reason
from provd.domain.hosts import HostOptions, Mac
from provd.domain.operations import Kind, Outcome
from provd.store import hosts, images, operations
from provd.store.database import Db, migrate, migrations, open_store
from provd.store.images import Image, NewImage

NOW = datetime(2026, 11, 22, 12, 0, 0, tzinfo=UTC)


def new(name: str, release: str = "9.2-1") -> NewImage:
    return NewImage(
        name=name,
        product="pve",
        release=release,
        sha256="a" * 64,
        size=1_700_000_000,
        mode_offset=1_700_000_768,
        prepared_sha256="b" * 64,
    )


def add(db: Db, name: str, minutes: int = 0) -> Image:
    return images.add(db, new(name), NOW + timedelta(minutes=minutes))


def test_reads_an_image_as_written(db: Db) -> None:
    """By id, by name and in the list."""
    image = images.add(db, new("proxmox-ve_9.2-1"), NOW)
    assert image.size == 1_700_000_000
    assert image.mode_offset == 1_700_000_768
    assert image.imported_at == NOW
    assert image.release == "9.2-1"
    assert image.prepared_sha256 == "b" * 64
    assert images.get(db, image.id) == images.find(db, image.name) == images.named(db, image.name) == image
    assert images.everything(db) == [image]


def test_unknown_images(db: Db) -> None:
    """`find` and `default` return None, the others raise."""
    assert images.find(db, "x") is None
    assert images.default(db) is None
    for look in (lambda: images.get(db, 1), lambda: images.named(db, "x"), lambda: images.remove(db, 1)):
        with pytest.raises(NotFound):
            look()


def test_the_first_image_is_the_default(db: Db) -> None:
    """Until another one is set. The schema allows only one default."""
    first = add(db, "a")
    second = add(db, "b", 1)
    assert first.is_default is True
    assert second.is_default is False
    images.set_default(db, second.id)
    assert [image.name for image in images.everything(db) if image.is_default] == ["b"]
    assert [image.name for image in images.everything(db)] == ["b", "a"]
    with pytest.raises(sqlite3.IntegrityError):
        db.execute("UPDATE images SET is_default = 1")


def test_rejects_a_duplicate_name(db: Db) -> None:
    """The error says what to do."""
    add(db, "a")
    with pytest.raises(Conflict, match="image a already exists"):
        add(db, "a")


def test_the_default_can_only_be_removed_last(db: Db) -> None:
    """The next default must be an explicit choice."""
    first = add(db, "a")
    second = add(db, "b")
    with pytest.raises(Conflict, match="Set another default first"):
        images.remove(db, first.id)
    images.remove(db, second.id)
    images.remove(db, first.id)
    assert images.everything(db) == []
    assert add(db, "c").is_default


def test_an_image_in_use_cannot_be_removed(db: Db) -> None:
    """Until the operation that installs it ends."""
    image = add(db, "a")
    host = hosts.register(db, "nuc1", Mac("02:00:00:00:00:0a"), "nuc", HostOptions(), NOW)
    operation = operations.open_(db, host, Kind.REBUILD, "a test", NOW)
    operations.set_image(db, operation.id, image.id)
    with pytest.raises(Conflict, match=f"being installed on nuc1 .operation {operation.id}"):
        images.remove(db, image.id)
    operations.close(db, operation.id, Outcome.DONE, Reason(), NOW)
    images.remove(db, image.id)


def test_ids_are_not_reused(db: Db) -> None:
    """Old operations never refer to a newer image."""
    image = add(db, "a")
    images.remove(db, image.id)
    assert add(db, "b").id > image.id


def test_earlier_rebuilds_prove_their_images(tmp_path):
    """After the migration, and also when the ISO is imported again under another name."""
    path = tmp_path / "provd.db"
    with closing(sqlite3.connect(path, isolation_level=None)) as db:
        migrate(db, migrations()[:53])
        ended = (("rebuild", "done"), ("rebuild", "failed"), ("inspection", "done"))
        for number, (kind, outcome) in enumerate((*ended, ended[1]), start=1):
            db.execute(
                "INSERT INTO images VALUES (?, ?, 'pve', '9.2-1', ?, 1, 0, ?, '2026-01-01T00:00:00.000Z', 0)",
                (number, f"image{number}", str(number % 3) * 64, "0" * 64),
            )
            db.execute(
                "INSERT INTO operations (hostname, kind, started_by, started_at, finished_at, outcome,"
                " image_id) VALUES ('pve1', ?, '', '', '', ?, ?)",
                (kind, outcome, number),
            )
    with open_store(path) as store:
        assert [image.proven_by for image in store.read(images.everything)] == [1, None, None, 1]
