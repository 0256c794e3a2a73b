"""Finds the host of a node, and runs commands on nodes."""

from collections.abc import Sequence
from contextlib import suppress
from functools import partial

from attrs import define

from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import Host
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import Run
from provd.store import hosts
from provd.store.database import Db
from provd.system.ssh.ssh_client import Completed

NEXT_NODE_SECONDS = 30.0


def host_of(db: Db, node: str) -> Host | None:
    """Return the registered host with this node's name, or None without one."""
    return next((host for host in hosts.everyone(db) if host.hostname == node.lower()), None)


def register_advice(node: str) -> str:
    """Return the advice to import a node that provd does not know as a host."""
    return f"run `provd cluster import`, so that provd knows {node}"


def run_on_node(admin: ClusterAdmin, node: str) -> Run:
    """Return a function that runs commands on this node."""
    return partial(admin.ask, node)


@define(eq=False)
class AnyNode:
    """Runs commands for /etc/pve on a node that answers. They must be safe to repeat."""

    admin: ClusterAdmin
    _answered: str = ""
    """The node that ran the last one. It is asked first, so that a node that hangs delays only one."""

    async def run(self, nodes: Sequence[str], command: str, stdin: bytes = b"") -> Completed:
        """Run a command on the first of these nodes that answers, trying the last one to answer first."""
        *others, last = sorted(nodes, key=lambda node: node != self._answered)
        for node in others:
            with suppress(ClusterFailed, SshFailed):
                return await self._ask(node, command, stdin, NEXT_NODE_SECONDS)
        return await self._ask(last, command, stdin)

    async def _ask(self, node: str, command: str, stdin: bytes, seconds: float | None = None) -> Completed:
        """Run a command on a node within the time limit, and remember that this node has answered."""
        done = await self.admin.ask(node, command, stdin, seconds=seconds)
        self._answered = node
        return done
