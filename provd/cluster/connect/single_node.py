"""Makes a standalone node a cluster of one, which other nodes can join. Its guests keep running."""

from importlib.resources import files

import trio
from attrs import frozen

from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import IPAddress
from provd.proxmox.api.client import ApiClient, ClusterStatus
from provd.proxmox.ssh.shell import shell
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Session

CREATE_SECONDS = 300.0
VERIFY_SECONDS = 60.0
# Exit statuses of the script.
NOT_BEGUN = 3
UNDONE = 4


_SCRIPT = files(__package__).joinpath("single_node.sh").read_text()


async def require_standalone(root: ApiClient) -> None:
    """Raise `Conflict` if a node reports no cluster only because its corosync does not run."""
    if await root.config_nodes():
        raise Conflict(
            f"the node {root.node_name} has a cluster configuration, but corosync does not run. Run "
            "`systemctl restart corosync pve-cluster` there, and connect again"
        )


@frozen(kw_only=True)
class ClusterOfOne:
    """The plan to turn a standalone node into a cluster of one."""

    name: str
    link: IPAddress
    """The address for corosync: that of the node's host name, as Proxmox VE would choose.

    provd may reach the node through a VPN.
    """

    @classmethod
    def plan(cls, status: ClusterStatus, name: str) -> ClusterOfOne:
        """Return the plan for the standalone node with this status. Raises `Conflict` without an address."""
        [node] = status.nodes
        if node.ip is None:
            raise Conflict(f"the host name {node.name} has no address. Add it to /etc/hosts there")
        return cls(name=name, link=node.ip)

    async def create(self, root: ApiClient, session: Session) -> None:
        """Run `pvecm create` on the node, and wait until the API reports the cluster with quorum.

        The SSH session outlasts the restart of pve-cluster, during which no key or ticket is valid. Raises
        `ClusterFailed` and `SshFailed`.
        """
        with trio.fail_after(CREATE_SECONDS):
            done = await session.run(shell(_SCRIPT, self.name, str(self.link)))
        if done.exit_status == NOT_BEGUN:
            raise ClusterFailed(f"{root.node_name} was not changed, because {done.last_lines}")
        if done.exit_status == UNDONE:
            raise ClusterFailed(
                f"`pvecm create` failed, and {root.node_name} is a single node again: {done.last_lines}",
                advice=["Remove the cause, which `journalctl -u corosync` may show there, and try again"],
            )
        if done.exit_status != 0:
            raise ClusterFailed(
                f"`pvecm create` failed on {root.node_name}, and could not be undone: {done.last_lines}",
                advice=["No guest can start there while corosync is down: see `journalctl -u corosync`"],
            )
        problem = "it has no quorum"
        pauses = Pauses(1.0)
        with trio.move_on_after(VERIFY_SECONDS):
            while True:
                try:
                    status = await root.status()
                    if status.name == self.name and status.quorate:
                        return
                except ClusterFailed as exc:
                    problem = str(exc)
                await pauses.wait()
        raise ClusterFailed(f"{root.node_name} does not report the new cluster {self.name}: {problem}")
