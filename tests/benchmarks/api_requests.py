"""Counts API requests and SSH logins: `python tests/benchmarks/api_requests.py [--nodes 3 30] [WORK ...]`.

provd has an API token and an SSH key. Each simulated node is a host, has a guest on a local disk, and is
offered a new kernel.

    update, rebuild   the dry run for the whole cluster
    idle              one hour of the whole daemon, which begins a quarter of an hour after its start

It all runs in the simulator.
"""

import argparse
import os
from contextlib import redirect_stdout
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory

import trio

from deploy.lab.runtime import SIMULATOR
from package.proxmox.traffic import counting
from provd import daemon
from provd.domain.operations import Kind
from provd.updates.rollout import RenewalRequest
from provd.updates.start import ClusterUpdateRequest
from scenarios.cluster.connecting import connected
from support.simulator.simulation import SEED, Simulation

DRY_RUNS = {"update": (ClusterUpdateRequest(), Kind.UPDATE), "rebuild": (RenewalRequest(), Kind.REBUILD)}


async def idle_hour(config, traffic):
    environ = {"RUNTIME_DIRECTORY": str(config.paths.state_dir)}
    async with trio.open_nursery() as nursery:
        nursery.start_soon(daemon.run, config, environ, SIMULATOR.get().runtime())
        await trio.sleep(900)
        traffic.requests.clear()
        traffic.logins.clear()
        await trio.sleep(3600)
        nursery.cancel_scope.cancel()


async def measure(directory, size, works):
    found = {}
    async with connected(directory, size) as parts:
        for work in works:
            with counting() as found[work]:
                if work == "idle":
                    await idle_hour(parts.config, found[work])
                else:
                    checked = await parts.updates.rollouts.check(*DRY_RUNS[work])
                    assert [facts.is_online for _, facts in checked] == [True] * size
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("works", nargs="*", default=[*DRY_RUNS, "idle"])
    parser.add_argument("--nodes", nargs="+", type=int, default=[3, 30])
    parser.add_argument("--paths", action="store_true", help="also print the requests by path")
    arguments = parser.parse_args()
    first = {}
    for size in arguments.nodes:
        with TemporaryDirectory() as directory, open(os.devnull, "w") as quiet, redirect_stdout(quiet):
            found = Simulation(SEED).run(partial(measure, Path(directory), size, arguments.works))
        for work, traffic in found.items():
            for what, count in (("requests", traffic.requests.total()), ("logins", traffic.logins.total())):
                ratio = count / size / first.setdefault((work, what), count / size)
                print(f"{work}, {size} nodes: {count} {what}, per node {ratio:.2f} times", flush=True)
            if arguments.paths:
                print(*(f"{count:6} {path}" for path, count in traffic.requests.most_common()), sep="\n")


if __name__ == "__main__":
    main()
