"""Measures a whole forecast: `python tests/benchmarks/recovery_check.py [NODES...]`, by default 3 and 30.

Each simulated node has ten containers with local disks, and nine of them have a backup on a NAS. The first
round opens those backups, and the second is like that of the next day. Time and memory are the daemon's own.
"""

import argparse
import os
import re
import shutil
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

import trio
from attrs import evolve

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.state import Storage
from deploy.lab.machine.boot.firmware import DISK
from deploy.lab.machine.machine import Phase
from scenarios.cluster.connecting import connect
from scenarios.recovery.dead_nodes import container, share
from support.daemon.world import open_world

GUESTS_PER_NODE = 10


def instrument(log, **_):
    """Runs in the process of the daemon. `log` gets the number of opened backups for each SSH command."""
    from provd.recovery.forecast import service
    from provd.system.ssh.paramiko_session import ParamikoSession

    async def run(session, command, *arguments, real=ParamikoSession.run, **more):
        with log.open("a") as file:
            print(command.count("extractconfig"), file=file)
        return await real(session, command, *arguments, **more)

    ParamikoSession.run = run
    service.PAUSE_SECONDS = 86400


def used_by(pid):
    """Seconds of processor time, and the most memory so far in MiB."""
    ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:13]
    peak = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[1]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK"), int(peak) >> 10


async def fill(world, nodes):
    vmids = range(100, 100 + nodes * GUESTS_PER_NODE)
    (world.lab.directory / "server-types.yaml").unlink()
    shutil.rmtree(world.lab.cluster_dir)
    Cluster.create(world.lab.cluster_dir, first_node=None, api_port=world.lab.ports.api)
    machines = [world.node_machine(number) for number in range(1, nodes + 1)]
    with world.cluster.edit() as state:
        state.storages += [
            Storage(storage="local", content="backup"),
            Storage(storage="local-lvm", type="lvmthin"),
        ]
        state.storages.append(share("nas", vmids[nodes:]))
        state.guests += [evolve(container(vmid), node=f"pve{vmid % nodes + 1}") for vmid in vmids]
    world.client.timeout = 900
    await world.start()
    for machine in machines:
        world.cluster.repair_configuration(world.hostname(machine))
        machine.boot_order.put_first(DISK)
        world.nursery.start_soon(machine.run_until_off)
        await machine.wait_phase(Phase.IDLE)
    await connect(world, address=machines[0].ip)
    for host in range(1, nodes + 1):
        await world.call("POST", f"/api/hosts/{host}/snapshots")


async def measure(directory, nodes):
    log = directory / "commands"
    guests = nodes * GUESTS_PER_NODE

    with patch("support.daemon.world._before", partial(instrument, log)):
        async with open_world(directory, nodes=0) as world:
            await fill(world, nodes)
            for turn in ("first", "second"):
                log.write_text("")
                before, _ = used_by(world.daemon.pid)
                found = await world.call("POST", "/api/recovery/check", {})
                after, memory = used_by(world.daemon.pid)
                outcomes = [
                    guest["outcome"]
                    for node in found["nodes"]
                    for scenario in node["scenarios"][:1]
                    for guest in scenario["guests"]
                ]
                assert sorted(outcomes) == ["comes_back"] * (guests - nodes) + ["lost"] * nodes, found["gaps"]
                cost = (after - before) / guests
                commands = list(map(int, log.read_text().split()))
                print(
                    f"{nodes} nodes, {turn} round: per guest {cost * 1000:.0f} ms of processor time and "
                    f"{len(commands) / guests:.2f} SSH commands; {sum(commands)} backups opened; {memory} MiB"
                )
    return cost


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("nodes", type=int, nargs="*", default=[3, 30])
    costs = []
    for nodes in parser.parse_args().nodes:
        with TemporaryDirectory() as directory:
            costs.append(trio.run(measure, Path(directory), nodes))
    print(f"processor time per guest, last run against first: {costs[-1] / costs[0]:.2f}")


if __name__ == "__main__":
    main()
