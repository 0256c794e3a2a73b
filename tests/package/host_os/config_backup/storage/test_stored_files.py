"""The files of snapshots are encrypted, stored once, and can be listed and downloaded."""

import io
import random
import tarfile

import pytest
from attrs import evolve

from package.web.page_lab import host_in
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.errors import NotFound, OtherSealingKey
from provd.domain.lifecycle import State
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.spool import CHUNK
from provd.host_os.config_backup.storage.tar import Entry
from provd.store import hosts
from provd.store.database import now
from provd.store.host_os import config_backup
from provd.system.keys import Seal

LARGE = random.Random(1).randbytes(5 * CHUNK + 1)


async def save(parts, host, entries):
    def add(db):
        config_backup.set_tree(db, config_backup.add(db, host.id, None, NodeFacts(), now()), tree)

    async with parts.host_os.system_reader.backup_files.saving(SystemFiles(entries)) as tree:
        await parts.store.write(add)
    return parts.host_os.saved_files.config_backups(host)[0]


def stored(parts):
    return parts.store.read(lambda db: db.execute("SELECT total(length(sealed)) FROM chunks").fetchone()[0])


async def joined(pieces):
    return b"".join([piece async for piece in pieces])


async def test_growth_follows_the_change_and_unused_content_is_deleted(parts):
    host = await host_in(parts, State.READY)
    files = parts.host_os.system_reader.backup_files
    lines = [f"{number} {random.Random(number).randbytes(20).hex()}\0" for number in range(20_000)]
    entries = {"large": Entry(LARGE), "copy": Entry(LARGE), "provd/files": Entry.of("".join(lines))}
    entries |= {f"etc/{number}": Entry.of(f"secret {number}") for number in range(1200)}
    await save(parts, host, entries)
    first = stored(parts)
    assert first < len(LARGE) + CHUNK
    entries |= {"etc/0 \n\udcff": Entry(mode=0o4711, acl="mask::r--", capabilities="01", user="nut")}
    entries |= {"provd/files": Entry.of("".join(["new\0", *lines]))}
    second = await save(parts, host, entries)
    assert stored(parts) - first < 100_000
    await files.sweep()
    assert (await files.open(second)).entries == entries
    with pytest.raises(OtherSealingKey):
        await evolve(files, seal=Seal(bytes(32))).open(second)
    on_disk = b"".join(file.read_bytes() for file in parts.store.path.parent.glob("provd.db*"))
    assert LARGE[:32] not in on_disk

    async with files.saving(SystemFiles({"of no snapshot": Entry(b"text")})):
        await parts.store.write(lambda db: hosts.remove(db, host.id))
    await files.sweep()
    assert stored(parts) == 0


async def test_a_snapshot_is_listed_and_downloaded(parts):
    host = await host_in(parts, State.READY)
    saved = parts.host_os.saved_files
    texts = {"etc/a/one": "1", "etc/a/two": "22", "etc/ab": "333"}
    await save(parts, host, {path: Entry.of(text) for path, text in texts.items()})
    [backup] = saved.config_backups(host)
    listed = {path: entry.size async for batch in saved.entries(backup, "etc/a") for path, entry in batch}
    assert listed == {"etc/a/one": 1, "etc/a/two": 2}
    assert await joined(saved.content(await saved.entry(backup, "etc/ab"))) == b"333"
    with tarfile.open(fileobj=io.BytesIO(await joined(await saved.tar(backup, "etc/a")))) as tar:
        assert {member.name: tar.extractfile(member).read() for member in tar} == {
            "etc/a/one": b"1",
            "etc/a/two": b"22",
        }
    for read in (saved.entry, saved.tar):
        with pytest.raises(NotFound):
            await read(backup, "etc/none")
