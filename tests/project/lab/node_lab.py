"""Running nodes of a simulated cluster, each with a real API server and a real sshd."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import trio
from attrs import define

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.node import ssh_keys
from deploy.lab.homelab import free_port
from deploy.lab.machine.cluster_node import ClusterNode
from project.lab.cluster_lab import PASSWORD
from support.daemon.command import Ended
from support.timeouts import TIMEOUT


@define
class ClusterNodes:
    """`nodes` are pve1 and so on, at 127.77.0.1 and so on."""

    cluster: Cluster
    nodes: dict[str, ClusterNode]
    key: Path
    nursery: trio.Nursery

    async def ssh(self, who: str, command: str, *, key: Path | None = None) -> Ended:
        """Run a command on the node `who`, or on whatever has that address."""
        known = self.nodes.get(who)
        port = self.cluster.read().ssh_port
        return await ssh(known.ip if known else who, port, key or self.key, command)

    async def up(self, name: str) -> None:
        with trio.fail_after(TIMEOUT):
            await self.nursery.start(self.nodes[name].run_until_off)

    def online(self) -> dict[str, bool]:
        return {name: node.online for name, node in self.cluster.read().nodes.items()}


async def ssh(ip: str, port: int, key: Path, command: str) -> Ended:
    """Run a command on the node `who`, or on the machine with that address."""
    options = ("StrictHostKeyChecking=no", "UserKnownHostsFile=/dev/null", "BatchMode=yes", "LogLevel=ERROR")
    flags = [word for option in options for word in ("-o", option)]
    done = await trio.run_process(
        ["ssh", "-F", "none", "-i", str(key), "-p", str(port), *flags, ip, command],
        stdin=b"",
        capture_stdout=True,
        capture_stderr=True,
        check=False,
    )
    return Ended(done.returncode, done.stdout.decode(), done.stderr.decode())


@asynccontextmanager
async def open_nodes(directory: Path, count: int, *, profile: str = "pve91") -> AsyncIterator[ClusterNodes]:
    cluster = Cluster.create(directory / "cluster", ip="127.77.0.1", root_password=PASSWORD, profile=profile)
    for number in range(2, count + 1):
        cluster.add_cluster_node(f"pve{number}", f"127.77.0.{number}", root_password=PASSWORD)
    cluster.authorize(ssh_keys.make_key(directory / "operator", "operator"))
    port = free_port()
    nodes = {
        name: ClusterNode(cluster=cluster, name=name, ssh_port=port, say=print)
        for name in cluster.read().nodes
    }
    async with trio.open_nursery() as nursery:
        lab = ClusterNodes(cluster, nodes, directory / "operator", nursery)
        for name in nodes:
            await lab.up(name)
        yield lab
        nursery.cancel_scope.cancel(reason="the test is over")
