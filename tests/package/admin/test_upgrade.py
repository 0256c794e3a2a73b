"""The configuration backups of earlier releases are converted once, and no failure loses one."""

import json
from unittest.mock import Mock

import pytest
import trio

from package.web.page_lab import host_in
from provd.admin import upgrade
from provd.domain.cluster.config_backup import NodeFacts
from provd.domain.disks.contents import ZFS, Content
from provd.domain.errors import ContentDamaged, StoreError
from provd.domain.lifecycle import State
from provd.host_os.config_backup.browse.diff_versions import MACHINE, machine_of
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage import trees
from provd.host_os.config_backup.storage.tar import Entry
from provd.status.alerts import alerts_of
from provd.store.database import now
from provd.store.host_os import config_backup
from provd.system.keys import Seal
from support.archives import archive_of

TEXTS = {
    "etc/hostname": "pve1",
    "etc/large": "".join(map(str, range(60_000))),
    MACHINE: json.dumps({"identity": {}, "contents": {"/dev/sda": ["ZFS pool tank"]}}),
}
AS_TREE_OR_ARCHIVE = pytest.mark.parametrize("is_tree", [True, False])


async def store_old(parts, is_tree, seal=None):
    host = await host_in(parts, State.READY)
    await parts.store.write(lambda db: config_backup.add(db, host.id, None, NodeFacts(), now()))
    if is_tree:
        system = SystemFiles({path: Entry.of(text) for path, text in TEXTS.items()})
        async with parts.admin.conversions.backup_files.saving(system) as tree:
            await parts.store.write(lambda db: config_backup.set_tree(db, 1, tree))
    else:
        sealed = (seal or parts.seal).seal(archive_of(TEXTS), "snapshots/1")
        update = "UPDATE snapshots SET seal_context = 'snapshots/1', sealed_archive = ?"
        await parts.store.write(lambda db: db.execute(update, (sealed,)))
    await parts.store.write(lambda db: db.execute("UPDATE snapshots SET has_old_form = 1"))


def row(parts):
    return parts.store.read(lambda db: tuple(db.execute("SELECT * FROM snapshots").fetchone()))


def alert(parts):
    return next((alert.message for alert in alerts_of(parts) if alert.name == "upgrade"), "")


async def opened(parts):
    return await parts.admin.conversions.backup_files.open(
        parts.store.read(lambda db: config_backup.find(db, 1))
    )


async def assert_converted(parts):
    await parts.admin.conversions.backup_files.sweep()
    system = await opened(parts)
    assert [system.read(path) for path in TEXTS if path != MACHINE] == [*TEXTS.values()][:2]
    assert [*machine_of(system).contents["/dev/sda"]] == [Content(ZFS, "tank")]
    assert (alert(parts), parts.store.read(config_backup.with_old_form)) == ("", [])


@AS_TREE_OR_ARCHIVE
async def test_a_stop_before_any_write_loses_nothing(parts, monkeypatch, is_tree):
    """Each write is a transaction, so kill -9 leaves what a stop between two of them leaves."""
    await store_old(parts, is_tree)
    before = row(parts)
    write = parts.store.write
    for allowed in range(10):
        writes = iter(range(allowed))

        async def stopping(*arguments, writes=writes, **options):
            if next(writes, None) is None:
                raise InterruptedError
            return await write(*arguments, **options)

        with monkeypatch.context() as patch:
            patch.setattr(parts.store, "write", stopping)
            await parts.admin.conversions.convert_backups()
        if row(parts) != before:
            break
        await parts.admin.conversions.backup_files.sweep()
    assert allowed >= 2
    await assert_converted(parts)


async def test_a_full_disk_raises_an_alert_until_there_is_room(parts, monkeypatch):
    await store_old(parts, is_tree=False)
    before = row(parts)
    await parts.store.write(lambda db: db.execute("PRAGMA max_page_count = 1"))
    monkeypatch.setattr(upgrade, "RETRY_SECONDS", 0)
    await parts.admin.conversions.convert_backups()
    assert (row(parts), "configuration backup 1" in alert(parts)) == (before, True)
    async with trio.open_nursery() as nursery:
        nursery.start_soon(parts.admin.conversions.serve)
        await parts.store.write(lambda db: db.execute("PRAGMA max_page_count = 1000000"))
    await assert_converted(parts)


async def test_a_backup_with_another_key_stays(parts):
    await store_old(parts, is_tree=False, seal=Seal(bytes(32)))
    before = row(parts)
    await parts.admin.conversions.convert_backups()
    assert (row(parts), "another database key" in alert(parts)) == (before, True)
    with pytest.raises(StoreError, match="not converted yet"):
        await opened(parts)
    await parts.store.write(lambda db: db.execute("DELETE FROM snapshots"))
    await parts.admin.conversions.convert_backups()
    assert alert(parts) == ""


@AS_TREE_OR_ARCHIVE
async def test_a_copy_that_differs_does_not_replace_the_old_one(parts, monkeypatch, is_tree):
    await store_old(parts, is_tree)
    before = row(parts)
    write = trees.write
    monkeypatch.setattr(trees, "write", lambda writer, entries: write(writer, [*entries][1:]))
    await parts.admin.conversions.convert_backups()
    assert (row(parts), "differs from the old one" in alert(parts)) == (before, True)


async def test_a_damaged_backup_is_not_tried_for_ever(parts, monkeypatch):
    await store_old(parts, is_tree=True)
    files = type(parts.admin.conversions.backup_files)
    monkeypatch.setattr(files, "load", Mock(side_effect=ContentDamaged("an essential file is damaged")))
    await parts.admin.conversions.convert_backups()
    assert (alert(parts), parts.store.read(config_backup.with_old_form)) == ("", [])
