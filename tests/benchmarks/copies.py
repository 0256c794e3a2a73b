"""Measures the bytes that one copy of provd sends per node: `python tests/benchmarks/copies.py`.

The copy has a new database, and 1 MiB of random data for each node but one. provd's own code lists the nodes
and spreads it. A local shell takes the place of SSH, and counts the commands and their input.
"""

import os
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace

import trio

from provd.admin.self_backup import nodes
from provd.admin.self_backup.distribute import BackupSurvey, spread
from provd.admin.self_backup.file_format import Summary, file_name, write_copy
from provd.admin.self_backup.history import ANYWHERE, BackupHistory, remember
from provd.admin.self_backup.key import new_recovery_key, parse_recovery_key
from provd.store.database import now, open_store

MIB = 1 << 20
OWNER = "0123abcd"


async def bytes_per_node(directory, count):
    sent = []
    names = [f"pve{number}" for number in range(count)]

    async def run(node, command, stdin):
        sent.append(len(command) + len(stdin))
        env = {**os.environ, "PROVD_ROOT": str(directory / node)}
        done = await trio.run_process(["sh", "-c", command], stdin=stdin, env=env, capture_stdout=True)
        return SimpleNamespace(exit_status=done.returncode, stdout=done.stdout.decode())

    @asynccontextmanager
    async def open_node(node):
        yield SimpleNamespace(run=partial(run, node))

    copy = directory / file_name(now(), OWNER)
    with open_store(directory / "provd.db") as store:
        await store.write(lambda db: remember(db, [(copy.name, ANYWHERE)]))
        history = store.read(lambda db: BackupHistory.read(db, OWNER))
    contents = {"provd.db": directory / "provd.db", **{name: os.urandom(MIB) for name in names[1:]}}
    with copy.open("wb") as file:
        summary = Summary(taken_at=now(), cluster="bench", ssh_key=bytes(32))
        write_copy(file, parse_recovery_key(new_recovery_key()), summary, contents)
    files, problems = await nodes.on_each(open_node, names, nodes.list_copies)
    survey = BackupSurvey(files=files, problems=problems, elsewhere=names)
    holders, problems = await spread(open_node, copy, survey, history, ())
    assert len(holders) == 3
    assert problems == {}
    return sum(sent) / count


if __name__ == "__main__":
    found = {}
    for size in (3, 30):
        with TemporaryDirectory() as made:
            found[size] = trio.run(bytes_per_node, Path(made), size)
        print(f"{size} nodes: {found[size] / MIB:.2f} MiB per node")
    print(f"{found[30] / found[3]:.2f} times")
