"""Gives a host archives and snapshots, without a rebuild."""

from functools import partial

import trio

from provd.domain.cluster.config_backup import NodeFacts
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage import trees
from provd.host_os.config_backup.storage.tar import Entry, in_order
from provd.store import operations
from provd.store.database import now
from provd.store.host_os import archives, config_backup
from provd.store.host_os.content import Writer

ODD_NAMES = [
    "a\nb",
    " space ",
    "\x1b[2J",
    "caf\udce9",
    "100%41",
    "ü+&#?",
    '"<b>x',
    "a\\b",
    "\u202egpj",
    "${X}",
]


async def add_snapshot(parts, host, files):
    def add(db):
        config_backup.set_tree(db, config_backup.add(db, host.id, None, NodeFacts(), now()), tree)

    async with parts.host_os.system_reader.backup_files.saving(SystemFiles(files)) as tree:
        await parts.store.write(add)


async def add_archive(parts, host, files):
    """Store the files as an archive of the host, for operation 1."""
    operation = parts.store.read(lambda db: operations.get(db, 1))
    entries = [(path, entry, entry.pieces()) for path, entry in in_order(files)]
    sums = {"files": len(files), "size": sum(entry.size for entry in files.values())}
    with archives.open_archives(parts.host_os.system_reader.archives.path) as store:
        tree = await trio.to_thread.run_sync(trees.write, Writer(store, parts.seal), entries)
        await store.write(partial(archives.add, host=host, operation=operation, tree=tree, at=now(), **sums))


async def add_examples(parts, host):
    """/etc/hosts changes in the second of three snapshots."""
    changed = Entry(b"127.0.0.1 localhost\n10.0.0.2\tnas\x1b[2J<b>", mode=0o600)
    await add_snapshot(parts, host, {"etc/hosts": Entry.of("127.0.0.1 localhost\n10.0.0.1\tnas\n")})
    await add_snapshot(parts, host, {"etc/hosts": changed})
    await add_snapshot(parts, host, {"etc/hosts": changed, "opt/app/config.yml": Entry.of("default")})
    files = {
        "opt/app/config.yml": Entry(b"mine", user="app", group="app", modified=1_700_000_000),
        "opt/app/current": Entry(link="config.yml"),
        "opt/app/data/db": Entry(bytes(3000)),
    }
    await add_archive(parts, host, files | {f"srv/{name}": Entry.of(name) for name in ODD_NAMES})
