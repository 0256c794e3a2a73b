"""Counts what an operation costs a simulated cluster of three, from its request to its end."""

import re
import shlex
from collections import Counter
from contextlib import asynccontextmanager, contextmanager
from functools import partial
from typing import NamedTuple
from unittest.mock import patch

import trio

from deploy.lab.cluster.state import Guest, HaResource, Storage
from deploy.lab.machine.packages import KERNEL, TOOLS, offer_updates
from deploy.lab.runtime import SIMULATOR
from provd.proxmox.ssh.kept_login import IDLE_SECONDS
from scenarios.cluster.clusters import cluster_with
from scenarios.recovery.dead_nodes import container, died_with, share
from support.simulator.charges import charged, in_series

CONTAINERS = (100, 101, 102)


class Costs(NamedTuple):
    logins: int
    requests: int
    programs: int
    """Those that SSH commands start, including the ones inside the lab's stand-ins for Proxmox's programs."""
    in_series: int
    """The starts of Proxmox's Perl programs of which no two overlap. Each costs the owner almost 2 s."""


async def _operate(world, kind, **body):
    ended = await world.until_over(await world.call("POST", f"/api/hosts/1/{kind}", body, expect=202))
    assert ended["outcome"] == "done", ended["cause"]


@asynccontextmanager
async def _update(directory):
    """Prepare the update of a node with a reboot and two guests, of which HA manages one."""
    async with cluster_with(directory, 3, nodes=2) as (world, [machine], _):
        with world.cluster.edit() as state:
            state.guests += [Guest(vmid=vmid, node="pve3") for vmid in (100, 101)]
            state.ha_resources.append(HaResource(sid="vm:100", node="pve3"))
        offer_updates(machine.root, [*TOOLS, *KERNEL])
        yield partial(_operate, world, "update")


@asynccontextmanager
async def _rebuild(directory):
    async with cluster_with(directory, 3, nodes=2) as (world, _, _):
        yield partial(_operate, world, "rebuild")


@asynccontextmanager
async def _rescue(directory):
    async with died_with(directory, map(container, CONTAINERS), share("nas", CONTAINERS)) as (world, _):
        yield partial(_operate, world, "rescue", old_system_is_off=True)


@asynccontextmanager
async def _forecast(directory):
    async with cluster_with(directory, 3, nodes=2) as (world, _, _):
        with world.cluster.edit() as state:
            state.storages += [Storage(storage="local-lvm", type="lvmthin"), share("nas", CONTAINERS)]
            state.guests += map(container, CONTAINERS)
        await world.call("POST", "/api/hosts/1/snapshots")
        yield partial(world.call, "POST", "/api/recovery/check", {})


WORKS = {"update": _update, "rebuild": _rebuild, "rescue": _rescue, "forecast": _forecast}


@contextmanager
def counted_programs(simulation, directory):
    """Yield a function that counts the programs of all SSH commands since the block began.

    glibc's loader writes a report for each program (ld.so(8)). That needs no root, and sees no other work.
    """
    directory.mkdir()
    variables = f"LD_DEBUG=statistics LD_DEBUG_OUTPUT={shlex.quote(str(directory / 'process'))}"

    async def execute(server, command, stdin, real=simulation.execute):
        return await real(server, f"{variables} exec /bin/sh -c {shlex.quote(command)}", stdin)

    def count():
        reports = "".join(file.read_text() for file in directory.iterdir())
        return len(re.findall(r":\s+number of relocations:", reports))

    with patch.object(simulation, "execute", execute):
        yield count


async def measure(work, directory):
    """Return the costs of one of `WORKS`, with those of the background jobs that run meanwhile."""
    simulation = SIMULATOR.get()
    async with WORKS[work](directory / "lab") as run:
        await trio.sleep(IDLE_SECONDS)  # It gets no login from the preparation.
        first = len(simulation.trace)
        with (
            counted_programs(simulation, directory / "programs") as count_programs,
            charged(simulation) as starts,
        ):
            await run()
        kinds = Counter(sent.kind for sent in simulation.trace[first:])
        return Costs(kinds["login"], kinds["api"], count_programs(), in_series(starts))
