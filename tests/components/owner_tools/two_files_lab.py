"""A cluster, a mirror, an inventory and one blank machine on their usual ports, for a network namespace.

Its arguments are a directory and the names of the machine's cards, of which the first boots. SIGUSR1
resets the machine. The argument `WITH_PVE2` adds a node with guests, which can be rebuilt.
"""

import signal
import sys
from pathlib import Path

import trio

from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.state import Guest
from deploy.lab.homelab import CLUSTER_IP, CLUSTER_PASSWORD, serve_files
from deploy.lab.machine.cluster_node import ClusterNode
from deploy.lab.machine.existing_node import make_existing_node
from deploy.lab.machine.hardware import Nic
from deploy.lab.machine.machine import Machine, Phase
from support.daemon.inventory import Inventory

PROVD = "http://192.168.1.100:8080"
MIRROR_PORT = 9001
WITH_PVE2 = "--with-pve2"


def add_pve2(directory, cluster):
    node = Machine(
        mac="02:00:00:00:00:02",
        ip="127.77.0.2",
        ssh_port=22,
        directory=directory / "pve2",
        public_url=PROVD,
        cluster_dir=cluster.directory,
        on_event=print,
    )
    make_existing_node(node, "pve2", root_password=CLUSTER_PASSWORD)
    with cluster.edit() as state:
        state.guests += [Guest(vmid=100, node="pve2"), Guest(vmid=101, node="pve2", type="lxc")]
    return node


async def main(directory, arguments):
    cards = [argument for argument in arguments if argument != WITH_PVE2]
    cluster = Cluster.create(
        directory / "cluster", first_node="pve1", ip=CLUSTER_IP, api_port=8006, root_password=CLUSTER_PASSWORD
    )
    nics = [Nic(name=name, mac=f"02:00:00:00:{number:02}:1e") for number, name in enumerate(cards, start=1)]
    machine = Machine(
        mac=nics[0].mac,
        ip="127.77.1.30",
        ssh_port=22,
        directory=directory / "machine",
        public_url=PROVD,
        cluster_dir=cluster.directory,
        nics=tuple(nics),
        on_event=print,
    )
    with trio.open_signal_receiver(signal.SIGUSR1) as presses:
        async with Inventory(9000).up(), trio.open_nursery() as nursery:
            await nursery.start(
                ClusterNode(cluster=cluster, name="pve1", ssh_port=22, say=print).run_until_off
            )
            if WITH_PVE2 in arguments:
                pve2 = add_pve2(directory, cluster)
                nursery.start_soon(pve2.run_until_off)
                await pve2.wait_phase(Phase.IDLE)
            await nursery.start(serve_files, directory, MIRROR_PORT)
            print("the lab runs")
            async for _ in presses:
                machine.power_off()
                await machine.wait_phase(Phase.OFF)
                nursery.start_soon(machine.run_until_off)


if __name__ == "__main__":
    trio.run(main, Path(sys.argv[1]), sys.argv[2:])
