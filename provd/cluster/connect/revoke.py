"""Removes provd's API token and SSH key from a cluster, and verifies that the cluster refuses both."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

from attrs import frozen

from provd.config.provisioning import SshSection
from provd.domain.errors import ClusterFailed
from provd.proxmox.api.client import ApiClient, LoginRefused
from provd.proxmox.credentials import commands
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.ssh.host_keys import NodeKeys
from provd.proxmox.ssh.key_removal import remove_key_command
from provd.store.cluster.nodes import KnownNode
from provd.system.http.http_client import open_client
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import AuthRefused, Session, connect


def user_remains(user: str) -> str:
    """Return the sentence that provd's user and token may remain in the cluster, and how to delete them."""
    return f"The user {user} and its API token may remain: run `pveum user delete {user}` on a node"


def key_remains(key: KeyPair) -> str:
    """Return the sentence that provd's SSH key may remain in the cluster, and how to delete it."""
    return f"provd's SSH key may remain: delete the line that ends with `{key.comment}` in {commands.KEYS}"


@frozen(kw_only=True, eq=False)
class Verifier:
    """Tests whether a node accepts an SSH key or an API token.

    Raises `OutsideFailed` if the node gives no clear answer. It has no deadline.
    """

    ssh: SshSection
    api_port: int
    node_keys: NodeKeys

    @asynccontextmanager
    async def log_in(self, node: KnownNode, key: KeyPair) -> AsyncIterator[Session]:
        """Open an SSH session on the node with this key, and verify the node's host keys."""
        host_keys = await self.node_keys.of(node)
        async with connect(node.address, self.ssh.port, self.ssh.user, key, host_keys) as session:
            yield session

    async def accepts_key(self, node: KnownNode, key: KeyPair) -> bool:
        try:
            async with self.log_in(node, key):
                return True
        except AuthRefused:
            return False

    async def accepts_token(self, node: KnownNode, token: ApiToken) -> bool:
        return await accepts_token(node, self.api_port, token)


async def accepts_token(node: KnownNode, port: int, token: ApiToken) -> bool:
    """Whether the node's API accepts the token. Failures other than a refused login are raised."""
    async with open_client(fingerprint=node.fingerprint) as client:
        try:
            await ApiClient.at(node.address, port, client).use_token(token)
        except LoginRefused:
            return False
    return True


async def revoke(verifier: Verifier, node: KnownNode, key: KeyPair, token: ApiToken) -> None:
    """Delete provd's user and SSH key through this node, and verify that it refuses token and key.

    The key goes last, so that a failed attempt can be repeated. Raises `ClusterFailed` and `SshFailed`. The
    caller sets the deadline.
    """
    async with verifier.log_in(node, key) as session:
        done = await session.run(commands.remove_user_command(token.user))
        if await verifier.accepts_token(node, token):
            raise ClusterFailed(f"{node.name} did not delete the user {token.user}: {done.last_lines}")
        done = await session.run(remove_key_command(key.body))
    if done.exit_status != 0:
        raise ClusterFailed(f"{node.name} did not remove provd's SSH key: {done.last_lines}")
    if await verifier.accepts_key(node, key):
        raise ClusterFailed(f"{node.name} still accepts provd's SSH key")
