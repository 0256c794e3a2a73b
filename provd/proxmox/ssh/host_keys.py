"""The SSH host keys of cluster nodes.

Hosts that provd installed have reported their keys. The key of any other node is pinned at the first
connection, which reveals only a public key and changes only that machine. Afterwards, other keys are
rejected.
"""

from attrs import frozen

from provd.config.provisioning import SshSection
from provd.domain.activity import Event, NewActivity
from provd.store import hosts
from provd.store.cluster import nodes
from provd.store.cluster.nodes import KnownNode
from provd.store.database import Db
from provd.store.host_changes import AppState
from provd.system.ssh.ssh_client import learn_host_key


@frozen(eq=False)
class NodeKeys:
    """Looks up the SSH host keys that provd accepts from each node."""

    _app_state: AppState
    _ssh: SshSection

    async def of(self, node: KnownNode) -> tuple[str, ...]:
        """Return a node's host keys as lines of `.pub` files.

        If none is known, it connects and pins the one it gets. Raises `SshFailed` if that connection fails.
        """
        if reported := self._app_state.store.read(lambda db: reported_keys(db, node)):
            return reported
        if node.ssh_host_keys:
            return node.ssh_host_keys
        key = await learn_host_key(node.address, self._ssh.port)
        await self._app_state.store.write(lambda db: nodes.pin_host_keys(db, node.name, [key.line]))
        await self._app_state.note(
            NewActivity(
                event=Event.CLUSTER_HOST_KEY_PINNED,
                message=f"pinned the host key {key.fingerprint} of {node.name} at the first SSH connection;"
                f" to accept another one, run `provd cluster forget {node.name}`",
            )
        )
        return (key.line,)


def reported_keys(db: Db, node: KnownNode) -> tuple[str, ...]:
    """Return the SSH host keys that a node reported after provd installed it. Empty for other nodes."""
    return next(
        (
            hosts.host_keys(db, host.id)
            for host in hosts.everyone(db)
            if str(host.ip) == node.address and host.hostname.lower() == node.name.lower()
        ),
        (),
    )
