"""Measures how long the owner waits for each job of the README: `python tests/benchmarks/waiting.py [JOB]...`

It runs in the simulator, whose clock it charges with the costs in `support/simulator/charges.py`. Copying and
booting are nearly free, so the seconds are lower bounds, and do not depend on this computer.

The last three nodes share the guests, and the jobs work on the last one. Two of five guests are running VMs
on NFS, the others running containers with a local disk, and each has one backup. A job runs through its
command, its API request, and its page with the requests that the page sends. Each result has the seconds, the
starts of Proxmox's Perl programs, and how many of these were in series.
"""

import argparse
import os
import subprocess
import sys
from contextlib import asynccontextmanager, redirect_stdout
from datetime import datetime
from functools import partial
from itertools import product
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple
from unittest.mock import patch

import trio

from deploy.lab.cluster.state import Guest, Storage
from deploy.lab.machine.packages import KERNEL, OFFER, TOOLS, offer_updates
from deploy.lab.runtime import SIMULATOR, true_time
from provd.proxmox.ssh.kept_login import IDLE_SECONDS
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, share
from support.daemon.command import provd
from support.daemon.new_machine import inspect
from support.simulator.charges import charged, in_series
from support.simulator.simulation import SEED, Simulation

HOURS = 3 * 3600
DOWNLOAD_SECONDS = 60
HOST = "/api/hosts/1"
RESTART = {"restart_guests": True}
DRAIN = RESTART | {"drain": True}


class Job(NamedTuple):
    command: str
    """`{node}` is the name of the last node, and `{run}` the options that start an operation."""
    api: str
    body: dict | None
    """None: the request is a GET."""
    page: str
    fragment: str = ""
    """The request that the page sends for its plan."""


JOBS = {
    "status": Job("status", "/api/status", None, "/"),
    "install": Job("host install new --dry-run", "/api/hosts/2/rebuild?dry_run=true", {}, "/add"),
    "rehearse": Job("host rebuild {node} --rehearse {run}", f"{HOST}/rehearse", RESTART, "/hosts/1"),
    "plan": Job(
        "host rebuild {node} --migrate-guests {run} --dry-run",
        f"{HOST}/rebuild?dry_run=true",
        DRAIN,
        "/hosts/1",
    ),
    "rebuild": Job("host rebuild {node} --migrate-guests {run}", f"{HOST}/rebuild", DRAIN, "/hosts/1"),
    "update": Job("cluster update {run}", "/api/cluster/update", RESTART, "/updates"),
    "check": Job("recovery check", "/api/recovery/check", {}, "/recovery"),
    "recover": Job(
        "host recover {node} --dry-run",
        f"{HOST}/recovery/check",
        {},
        "/hosts/1",
        f"{HOST}/rescue?dry_run=true",
    ),
}


def add_guests(state, nodes, count):
    vmids = range(100, 100 + count)
    machines = [vmid for vmid in vmids if vmid % 5 < 2]
    nas = share("nas", [vmid for vmid in vmids if vmid not in machines])
    state.storages += [Storage(storage="local-lvm", type="lvmthin"), nas]
    for number, vmid in enumerate(vmids):
        node = f"pve{nodes - number % 3}"
        if vmid in machines:
            config = {"scsi0": f"nas:{vmid}/vm-{vmid}-disk-0.qcow2,size=1G", "memory": "64"}
            state.guests.append(Guest(vmid=vmid, node=node, config=config))
            nas.backups[f"nas:backup/vzdump-qemu-{vmid}-2026_01_01-03_00_00.vma.zst"] = true_time() - 3600
        else:
            state.guests.append(container(vmid))
            state.guests[-1].node = node


@asynccontextmanager
async def homelab(directory, name, nodes, guests):
    """Yield a world that is ready for the job with this name."""
    SIMULATOR.get().limit = HOURS
    async with cluster_with(directory, nodes, nodes=nodes - 1) as (world, [machine], _):
        world.time_limit = world.client.timeout = HOURS
        with world.cluster.edit() as state:
            add_guests(state, nodes, guests)
        await world.call("POST", f"{HOST}/snapshots")
        if name == "update":
            offer_updates(machine.root, [*TOOLS, *KERNEL])
        elif name == "install":
            await inspect(world, world.machine(99))
        elif name == "recover":
            await world.power_off(machine)
        await trio.sleep(IDLE_SECONDS)  # The job gets no login from the preparation.
        yield world


async def until_idle(world):
    busy = (
        "SELECT id FROM operations WHERE outcome IS NULL AND host_id = 1 "
        "UNION SELECT id FROM renewals WHERE ended_at IS NULL"
    )
    while world.rows(busy):
        assert not world.rows("SELECT paused FROM renewals WHERE paused != ''")
        await trio.sleep(0.5)
    assert not (failed := world.rows("SELECT kind, outcome FROM operations WHERE outcome != 'done'")), failed


async def request(world, path, body, **headers):
    response = await world.client.request("GET" if body is None else "POST", path, json=body, headers=headers)
    assert response.is_success, f"{path}: {response.text}"
    if response.status_code == 202:
        await until_idle(world)


async def by_command(world, job, node):
    with patch("support.daemon.command.TIMEOUT", HOURS):
        ended = await provd(
            *job.command.format(node=node, run="--restart-guests --yes --wait").split(),
            config=world.lab.configuration,
        )
    # The forecast of the other nodes is unknown, because they are no hosts.
    assert ended.status == 0 or "guests come back" in ended.out, ended


async def by_api(world, job, _):
    await request(world, job.api, job.body)


async def by_page(world, job, _):
    await request(world, job.page, None)
    if job.fragment:
        await request(world, job.fragment, {}, **{"X-Fragment": "rows"})
    elif job.body is not None:
        await request(world, job.api, job.body)


WAYS = {"command": by_command, "api": by_api, "page": by_page}


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


def first_boot_to_ready(world):
    """Without the return of the guests."""
    query = "SELECT max(at) FROM activity WHERE after = ? AND before != after"
    began, ended = (seconds(world.rows(query, state)[0][0]) for state in ("first_boot", "ready"))
    returning = world.rows("SELECT started_at, ended_at FROM steps WHERE name = 'return_guests'")
    return ended - began - sum(seconds(end) - seconds(start) for start, end in returning)


async def measure(name, way, nodes, guests, lists_starts, directory):
    async with homelab(directory, name, nodes, guests) as world:
        with charged(SIMULATOR.get()) as starts:
            began = trio.current_time()
            await WAYS[way](world, JOBS[name], f"pve{nodes}")
            took = trio.current_time() - began
        line = f"{took:6.1f} s, {len(starts):3} starts, {in_series(starts):3} in series"
        if name == "rebuild":
            line += f"; first boot to ready {first_boot_to_ready(world):.1f} s"
    for start in starts if lists_starts else ():
        words = " ".join(word for word in start.words if "\n" not in word)
        node = Path(start.root, "etc/hostname").read_text().strip()
        line += f"\n  {start.begin - began:6.1f} {node} {words[:150]}"
    return line


async def downloads(directory):
    """Update one node and then five from a slow repository, and add up how long they wait for downloads."""
    waited = {}
    async with cluster_with(directory, 2, 3, 4, 5, 6, nodes=1) as (world, machines, hosts):
        for count in (1, 5):
            for machine in machines[:count]:
                offer_updates(machine.root, TOOLS)
                (machine.root / OFFER / "download-seconds").write_text(str(DOWNLOAD_SECONDS))
            [(last,)] = world.rows("SELECT coalesce(max(id), 0) FROM operations")
            await request(world, "/api/cluster/update", {"hosts": [host["id"] for host in hosts[:count]]})
            # A node's check waits for its download, and apt would fetch what is still missing.
            rows = world.rows(
                f"""SELECT started_at, ended_at FROM steps WHERE operation_id > {last}
                       AND name IN ('check_updates', 'download_updates', 'install_updates')"""
            )
            waited[count] = sum(seconds(ended) - seconds(began) for began, ended in rows)
    return (
        f"with downloads of {DOWNLOAD_SECONDS} s each, the steps that use apt take {waited[1]:.0f} s for one "
        f"node and {waited[5]:.0f} s for five: {waited[5] / waited[1]:.2f} times as long"
    )


def simulate(work):
    with TemporaryDirectory() as directory, open(os.devnull, "w") as quiet, redirect_stdout(quiet):
        return Simulation(SEED).run(partial(work, Path(directory)))


def in_checkout(checkout, name, way, nodes, guests):
    """Return the result of another version of provd, which runs with its own simulator."""
    path = os.pathsep.join(map(str, (checkout, checkout / "tests", Path(__file__).parents[1])))
    options = f"{name} --ways {way} --nodes {nodes} --guests {guests}".split()
    output = subprocess.check_output(
        [sys.executable, __file__, *options], cwd=checkout, env=os.environ | {"PYTHONPATH": path}, text=True
    )
    return output.strip().partition(": ")[2]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("jobs", nargs="*", default=list(JOBS), help=", ".join(JOBS))
    parser.add_argument("--ways", nargs="+", choices=list(WAYS), default=list(WAYS))
    parser.add_argument("--nodes", nargs="+", type=int, default=[3, 30])
    parser.add_argument("--guests", nargs="+", type=int, default=[10, 100])
    parser.add_argument("--before", type=Path, metavar="CHECKOUT", help="also measure this version")
    parser.add_argument("--starts", action="store_true", help="also print each start")
    parser.add_argument("--downloads", action="store_true", help="measure the wait for a slow repository")
    given = parser.parse_args()
    if given.downloads:
        print(simulate(downloads))
        return
    for name, way, nodes, guests in product(given.jobs, given.ways, given.nodes, given.guests):
        title = f"{name} by {way}, {nodes} nodes, {guests} guests"
        if given.before:
            print(f"{title}, before: {in_checkout(given.before.resolve(), name, way, nodes, guests)}")
        print(f"{title}: {simulate(partial(measure, name, way, nodes, guests, given.starts))}", flush=True)


if __name__ == "__main__":
    main()
