"""The other machines in a container's network: a cluster of three, a new PC, and a mirror of the ISOs.

They are the lab's simulated ones, on the ports of real ones, so provd needs no setting for the cluster.
Run as a program in that network, this file is those machines. Each line of input restarts the PC.
"""

import os
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

import trio
from attrs import frozen

from deploy.lab import homelab
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.machine.machine import Phase
from deploy.lab.machines import ALL_NODES
from support.timeouts import TIMEOUT

PORTS = homelab.Ports(daemon=8080, images=8081, api=8006, ssh=22, files=80)
MIRROR = "http://127.0.0.1/iso"
PC = next(spec for spec in ALL_NODES if not spec.register)
NODES = tuple(spec for spec in ALL_NODES if spec.hostname)


@frozen
class Neighbours:
    lab: homelab.Lab
    process: subprocess.Popen[bytes]

    @property
    def cluster(self) -> Cluster:
        return Cluster.open(self.lab.cluster_dir)

    def boot_new_pc(self) -> None:
        self.process.stdin.write(b"\n")

    def wipes(self) -> dict[str, int]:
        """How often the disks of each machine were erased, by address."""
        return {spec.ip: self.lab.machine(spec, pace=0, say=None).wipes() for spec in self.lab.specs}


@contextmanager
def neighbours(leader: int, directory: Path) -> Iterator[Neighbours]:
    """In the network of the process `leader`. What the machines say goes to the output of the test."""
    tests = Path(__file__).parents[2]
    with subprocess.Popen(
        ["nsenter", f"--target={leader}", "--net", sys.executable, "-m", __name__, directory],
        env={**os.environ, "PYTHONPATH": f"{tests}:{tests.parent}"},
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        bufsize=0,
    ) as process:
        try:
            assert process.stdout.readline() == b"running\n"
            yield Neighbours(homelab.Lab.open(directory), process)
        finally:
            process.stdin.close()
            process.wait(TIMEOUT)


async def run(directory: Path) -> None:
    with patch.object(homelab, "_free_ports", return_value=PORTS):
        lab = homelab.prepare(directory, port=PORTS.daemon, nodes=0, specs=(PC, *NODES), trusted=False)
    pc, *nodes = (
        lab.machine(spec, pace=0, say=lambda line: print(line, file=sys.stderr)) for spec in lab.specs
    )
    async with trio.open_nursery() as nursery:
        await nursery.start(homelab.serve_files, directory / "files", PORTS.files)
        for node in nodes:
            nursery.start_soon(node.run_until_off)
        with trio.fail_after(TIMEOUT):
            for node in nodes:
                await node.wait_phase(Phase.IDLE)
        print("running", flush=True)
        async with trio.lowlevel.FdStream(os.dup(0)) as lines:
            while await lines.receive_some(1):
                pc.power_off()
                await pc.wait_phase(Phase.OFF)
                nursery.start_soon(pc.run_until_off)
        nursery.cancel_scope.cancel()


if __name__ == "__main__":
    trio.run(run, Path(sys.argv[1]))
