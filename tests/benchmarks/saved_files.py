"""Measures the memory and the disk space that saved files take: `python tests/benchmarks/saved_files.py`.

A real provd reads a simulated node over OpenSSH. The node has 63 MiB of random programs in
/usr/local/bin, and random files of 64 MiB in /opt. provd takes three snapshots with one small change each,
makes four plans at once, and rebuilds the node with everything.

- *memory*: the most resident memory that the daemon has had since its start (VmHWM)
- *database*: the pages of provd.db that are in use
- *archives*: the size of archives.db
"""

import argparse
import os
import re
import time
from pathlib import Path
from tempfile import TemporaryDirectory

import trio

from deploy.lab.machine.root_directory import write_file
from support.daemon.world import open_world

MIB = 1 << 20


def fill(directory, count, mib):
    directory.mkdir(parents=True, exist_ok=True)
    for number in range(count):
        (directory / f"random-{number}").write_bytes(os.urandom(mib * MIB))


def row(world, title):
    peak = int(re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{world.daemon.pid}/status").read_text())[1])
    [(used,)] = world.rows(
        """SELECT (page_count - freelist_count) * page_size
             FROM pragma_page_count, pragma_freelist_count, pragma_page_size"""
    )
    archives = sum(file.stat().st_size for file in world.database.parent.glob("archives.db*"))
    return f"{title:24}{peak / 1024:8.0f}{used / MIB:10.2f}{archives / MIB:10.0f}"


async def main(directory, archive_mib, small_files):
    async with open_world(directory, nodes=2, trusted=True) as world:
        world.configure(lambda document: document["proxmox"].update(snapshots=False))
        world.client.timeout = None
        await world.start(PYTHONUNBUFFERED="1")  # A new program: a fork would have the memory of this one.
        machine = world.node_machine(3)
        host = await world.register_node(machine)
        path = f"/api/hosts/{host['id']}"
        await world.power_on_node(machine)
        await trio.to_thread.run_sync(fill, machine.root / "usr/local/bin", 3, 21)
        await trio.to_thread.run_sync(fill, machine.root / "opt/data", archive_mib // 64, 64)
        for number in range(small_files):
            write_file(machine.root / f"srv/{number // 100}/{number}", f"{number}\n")
        lines = [f"{'MiB':24}{'memory':>8}{'database':>10}{'archives':>10}", row(world, "start")]
        for number in (1, 2, 3):
            write_file(machine.root / "root/status", f"{number}\n")
            await world.call("POST", f"{path}/snapshots")
            lines.append(row(world, f"snapshot {number}"))
        async with trio.open_nursery() as nursery:
            for _ in range(4):
                nursery.start_soon(world.call, "POST", f"{path}/replace?dry_run=true", {})
        lines.append(row(world, "four plans"))
        began = time.monotonic()
        operation = await world.rebuild(host, restore="everything")
        while world.rows("SELECT id FROM operations WHERE outcome IS NULL"):
            await trio.sleep(1)
        assert world.rows("SELECT outcome FROM operations") == [("done",)], await world.messages(operation)
        assert (machine.root / "usr/local/bin/random-2").stat().st_size == 21 * MIB
        lines.append(row(world, f"rebuild ({time.monotonic() - began:.0f} s)"))
        query = "SELECT detail, unixepoch(ended_at) - unixepoch(started_at) FROM steps WHERE name = 'archive'"
        lines.append("archived {} in {} s".format(*world.rows(query)[0]))
    print("\n".join(lines))


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--archive", type=int, default=4032, help="MiB in /opt; default 4032")
    parser.add_argument("--small-files", type=int, default=0, help="how many to add in /srv")
    options = parser.parse_args()
    with TemporaryDirectory() as made:
        trio.run(main, Path(made), options.archive, options.small_files)
