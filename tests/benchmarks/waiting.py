"""Measures how long provd itself lets an operation wait: `python tests/benchmarks/waiting.py [--steps]`.

Simulated machines that answer at once get a rebuild, a rollout and a rolling update. Each node has a guest
and an HA service. The step rows give the time of each step, and these parts of it count as provd's own:

    pauses    the last pause of each loop that polls, in provd or in its scripts, and each fixed pause
    logins    each SSH login to an address after the first one of the operation
    between   the time from the end of one node's operation to the start of the next one

The rest is the work of the machines, and processor time.

With `--downloads`, it updates one node and then five from a slow repository, and adds up how long their
operations wait for downloads.
"""

import argparse
import json
import os
import sys
import time
from collections import Counter
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import datetime
from functools import partial
from itertools import pairwise
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import trio

from deploy.lab.cluster.state import Guest, HaResource
from deploy.lab.machine.installed_system import InstalledSystem
from deploy.lab.machine.packages import KERNEL, OFFER, TOOLS, offer_updates
from scenarios.cluster.clusters import cluster_with

NODES = (2, 3)
DOWNLOAD_SECONDS = 60
DELAYS = ("old_certificate", "mixed_certificates", "ring_stall", "quorum_seen", "ha_move", "cert_cache")
SLEEP = """#!/bin/sh
echo "[\\"pauses\\", \\"script $PPID\\", $(date +%s.%N), $1]" >>{log}
exec /bin/sleep "$@"
"""


def instrument(log, **_):
    """Runs in the process of the daemon. A line of `log` has a part, its place, start and seconds."""
    from provd.proxmox import admin
    from provd.proxmox.ssh import host

    def note(part, place, began):
        if trio.lowlevel.current_task().name.split()[0] in ("rebuild", "update"):
            with log.open("a") as file:
                print(json.dumps([part, place, began, time.time() - began]), file=file)

    async def sleep(seconds, real=trio.sleep):
        began = time.time()
        frame = sys._getframe(1)
        if frame.f_code.co_filename.endswith("polling.py"):
            frame = frame.f_back
        await real(seconds)
        note("pauses", frame.f_code.co_qualname, began)

    @asynccontextmanager
    async def connect(address, *more, real=host.connect):
        began = time.time()
        async with AsyncExitStack() as stack:
            session = await stack.enter_async_context(real(address, *more))
            note("logins", address, began)
            yield session

    trio.sleep = sleep
    admin.connect = connect
    host.connect = connect


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


def own_time(world, log, operation):
    """The seconds of each step, and of provd's parts of it."""
    entries = [json.loads(line) for line in log.read_text().splitlines()]
    query = f"SELECT name, started_at, ended_at FROM steps WHERE operation_id = {operation} AND planned"
    found = Counter()
    known = set()
    for step, began, ended in world.rows(f"{query} ORDER BY position"):
        found[step, "all"] = seconds(ended) - seconds(began)
        last = {}
        for part, place, at, took in entries:
            if not seconds(began) <= at < seconds(ended):
                continue
            if part == "pauses":
                last[place] = took
            elif place in known:
                found[step, part] += took
                found[step, "count"] += 1
            known.add(place)
        found[step, "pauses"] = sum(last.values())
    return found


async def run_to_end(world, path, body):
    """Returns the operations that it has started."""
    [(last,)] = world.rows("SELECT coalesce(max(id), 0) FROM operations")
    await world.call("POST", path, body, expect=202)
    busy = (
        "SELECT id FROM operations WHERE outcome IS NULL UNION SELECT id FROM renewals WHERE ended_at IS NULL"
    )
    while world.rows(busy):
        assert not world.rows("SELECT paused FROM renewals WHERE paused != ''"), world.log.read_text()
        await trio.sleep(0.5)
    rows = world.rows(
        f"SELECT id, started_at, finished_at, outcome FROM operations WHERE id > {last} ORDER BY id"
    )
    assert {outcome for *_, outcome in rows} == {"done"}, world.log.read_text()
    return rows


async def measure(world, log, title, path, *, by_step):
    rows = await run_to_end(world, path, {"drain": True} if title == "rebuild" else {})
    steps = Counter()
    for operation, *_ in rows:
        steps.update({key: took / len(rows) for key, took in own_time(world, log, operation).items()})
    parts = Counter()
    for (_, part), took in steps.items():
        parts[part] += took
    gaps = [seconds(later[1]) - seconds(earlier[2]) for earlier, later in pairwise(rows)]
    between = sum(gaps) / len(gaps) if gaps else 0
    own = parts["pauses"] + parts["logins"] + between
    whole = parts["all"] + between
    lines = [
        f"{title}: {own:.1f} s of {whole:.1f} s per node are provd's own ({own / whole:.0%}): pauses "
        f"{parts['pauses']:.1f} s, {parts['count']:.0f} logins {parts['logins']:.1f} s, "
        f"between {between:.1f} s"
    ]
    for step in dict.fromkeys(step for step, _ in steps if by_step):
        lines.append(f"  {step:20}" + "".join(f"{part:>8} {steps[step, part]:5.2f}" for part in parts))
    return lines


async def main(directory, by_step):
    log = directory / "waiting.log"
    programs = directory / "bin"
    programs.mkdir()
    (programs / "sleep").write_text(SLEEP.format(log=log))
    (programs / "sleep").chmod(0o755)
    environment = InstalledSystem.environment.fget

    def with_sleep(system):
        found = environment(system)
        return found | {"PATH": f"{programs}:{found['PATH']}"}

    with (
        patch.object(InstalledSystem, "environment", property(with_sleep)),
        patch("support.daemon.world._before", partial(instrument, log)),
    ):
        async with cluster_with(directory / "lab", *NODES, nodes=1) as (world, machines, hosts):
            with world.cluster.edit() as state:
                for name in DELAYS:
                    setattr(state.timings, name, 0)
                for number in NODES:
                    state.guests += [Guest(vmid=first + number, node=f"pve{number}") for first in (100, 200)]
                    state.ha_resources.append(HaResource(sid=f"vm:{100 + number}", node=f"pve{number}"))
            run = partial(measure, world, log, by_step=by_step)
            lines = await run("rebuild", f"/api/hosts/{hosts[0]['id']}/rebuild")
            lines += await run("renewal", "/api/cluster/renewal")
            for machine in machines:
                offer_updates(machine.root, KERNEL)
            return lines + await run("update", "/api/cluster/update")


async def downloads(directory):
    waited = {}
    async with cluster_with(directory, 2, 3, 4, 5, 6, nodes=1) as (world, machines, hosts):
        for count in (1, 5):
            for machine in machines[:count]:
                offer_updates(machine.root, TOOLS)
                (machine.root / OFFER / "download-seconds").write_text(str(DOWNLOAD_SECONDS))
            body = {"hosts": [host["id"] for host in hosts[:count]]}
            first = (await run_to_end(world, "/api/cluster/update", body))[0][0]
            # A node's check waits for its download, and apt would fetch what is still missing.
            rows = world.rows(
                f"""SELECT started_at, ended_at FROM steps WHERE operation_id >= {first}
                       AND name IN ('check_updates', 'download_updates', 'install_updates')"""
            )
            waited[count] = sum(seconds(ended) - seconds(began) for began, ended in rows)
    return [
        f"with downloads of {DOWNLOAD_SECONDS} s each, the steps that use apt take {waited[1]:.0f} s for one "
        f"node and {waited[5]:.0f} s for five: {waited[5] / waited[1]:.2f} times as long"
    ]


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--steps", action="store_true", help="also print each step")
    parser.add_argument("--downloads", action="store_true", help="measure the wait for a slow repository")
    arguments = parser.parse_args()
    job = downloads if arguments.downloads else partial(main, by_step=arguments.steps)
    with TemporaryDirectory() as directory, patch("sys.stdout", open(os.devnull, "w")):
        result = trio.run(job, Path(directory))
    print(*result, f"load average: {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores", sep="\n")
