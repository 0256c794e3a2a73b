"""The names that the cluster has or had. `pvecm delnode` leaves a node's directory, and its guests in it."""

from contextlib import suppress

import trio
from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.proxmox.read.node.node_machines import REFRESH_SECONDS, NodeMachines
from provd.proxmox.ssh.shell import shell
from provd.store.guests import known_guests

_DIRECTORIES = 'ls "${PROVD_ROOT:-}/etc/pve/nodes/"'


@frozen(eq=False)
class UsedNames:
    """Finds the names for which /etc/pve has files."""

    node_machines: NodeMachines

    async def read(self) -> frozenset[str]:
        """Update the list of nodes, and return the names with a directory or with guests, in lower case.

        Only SSH shows a directory without guests. If the cluster does not answer in a few seconds, the
        guests that it listed last count.
        """
        admin = self.node_machines.admin
        if not admin.has_cluster:
            return frozenset()
        await self.node_machines.refresh()
        guests = self.node_machines.store.read(known_guests.everyone)
        names = frozenset[str]()

        async def list_directories() -> None:
            nonlocal names
            if names := await self.directories():
                nursery.cancel_scope.cancel()

        async with trio.open_nursery() as nursery:
            nursery.start_soon(list_directories)
            with trio.move_on_after(REFRESH_SECONDS), suppress(ClusterFailed):
                guests = tuple(await admin.guests(None, avoid=""))
        return names or frozenset(guest.node.lower() for guest in guests)

    async def directories(self) -> frozenset[str]:
        """Return the directories in /etc/pve/nodes, in lower case. Empty if provd cannot read them."""
        with trio.move_on_after(REFRESH_SECONDS), suppress(ClusterFailed):
            return frozenset((await self.node_machines.admin.run(shell(_DIRECTORIES))).stdout.lower().split())
        return frozenset()
