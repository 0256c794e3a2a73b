"""Creates provd's SSH key and API token in a cluster, with one login as root.

No API call installs an SSH key, so the shell of the web interface does it. That shell also reports the node's
SSH host keys, so the certificate that the operator has accepted vouches for them.
"""

import math
from collections.abc import Sequence
from contextlib import suppress

import trio
from attrs import define, frozen

from provd.cluster.connect.revoke import key_remains, user_remains
from provd.cluster.connect.single_node import ClusterOfOne
from provd.cluster.connect.ssh_ports import other_ports
from provd.config.provisioning import SshSection
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.hosts import IPAddress
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.root_shell import run_as_root
from provd.proxmox.credentials import commands
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.credentials.own_token import create_token
from provd.proxmox.ssh.key_removal import remove_key_command
from provd.system.keys import KeyPair
from provd.system.ssh.ssh_client import connect

LOGIN_SECONDS = 20.0
TOKEN_SECONDS = 90.0


@frozen(kw_only=True)
class Granted:
    """The result of a `Grant`: the new API token, the node's SSH host keys, and the SSH port that works."""

    token: ApiToken
    host_keys: Sequence[str]
    port: int


@define(kw_only=True, eq=False)
class Grant:
    """One attempt to create provd's SSH key and API token. It remembers what `undo` has to remove."""

    root: ApiClient
    """The API client, logged in as root@pam."""
    address: IPAddress
    ssh: SshSection
    key: KeyPair
    user: str
    new_cluster: ClusterOfOne | None = None
    """The cluster to create before the user, if the node is in none. `undo` does not remove it."""
    _has_logged_in: bool = False
    _may_have_key: bool = False
    _may_have_user: bool = False

    async def run(self) -> Granted:
        """Install the SSH key, create the API token over SSH, and verify both. Raises `ClusterFailed`."""
        self._may_have_key = True
        done = await run_as_root(self.root, commands.add_key_command(self.key))
        host_keys = commands.parse_host_keys(done.stdout)
        if done.exit_status != 0 or not host_keys:
            output = one_line(done.stdout) or "no output"
            raise ClusterFailed(f"the SSH key could not be added on {self.root.node_name}: {output}")
        port, token = await self._add_token_on_any_port(host_keys)
        await ApiClient(self.root.name, self.root.client).use_token(token)
        return Granted(token=token, host_keys=host_keys, port=port)

    async def _add_token_on_any_port(self, host_keys: Sequence[str]) -> tuple[int, ApiToken]:
        """Create the API token over SSH, and return the port that has worked and the token.

        The configured port comes first. If provd cannot log in there, it asks the node for others. Raises
        `ClusterFailed` if none works.
        """
        ports = [self.ssh.port]
        errors = list[str]()
        while len(errors) < len(ports) and not self._has_logged_in:
            port = ports[len(errors)]
            try:
                return port, await self._add_token(port, host_keys)
            except (SshFailed, trio.TooSlowError) as exc:
                errors.append(str(exc) or f"no response on port {port}")
            if len(errors) == 1 and not self._has_logged_in:
                with suppress(ClusterFailed):  # The advice names the setting.
                    ports += await other_ports(self.root, port)
        tried = " or ".join(map(str, ports))
        raise ClusterFailed(
            f"SSH to {self.root.node_name} failed: {'; '.join(errors)}",
            advice=[
                f"provd needs to log in as {self.ssh.user} with a key, on port {tried}",
                "If your nodes use another port, run `provd settings set ssh.port PORT`",
            ],
        )

    async def _add_token(self, port: int, host_keys: Sequence[str]) -> ApiToken:
        """Log in by SSH on `port`, create the cluster if that is planned, then add the user and token."""
        with trio.fail_after(LOGIN_SECONDS) as limit:
            async with connect(str(self.address), port, self.ssh.user, self.key, host_keys) as session:
                self._has_logged_in = True
                limit.relative_deadline = math.inf
                if self.new_cluster is not None:
                    await self.new_cluster.create(self.root, session)
                limit.relative_deadline = TOKEN_SECONDS
                self._may_have_user = True
                return await create_token(session, self.user)

    @property
    def remaining_access(self) -> list[str]:
        """Sentences about the user and the SSH key if they may remain, and how to remove them."""
        return [
            *([user_remains(self.user)] if self._may_have_user else []),
            *([key_remains(self.key)] if self._may_have_key else []),
        ]

    async def undo(self) -> None:
        """Try to remove the user and the SSH key that `run` has created.

        `remaining_access` lists what may remain.
        """
        if self._may_have_user:
            self._may_have_user = not await self._remove_user()
        if self._may_have_key:
            try:
                done = await run_as_root(self.root, remove_key_command(self.key.body))
            except ClusterFailed:
                return
            self._may_have_key = done.exit_status != 0

    async def _remove_user(self) -> bool:
        """Delete provd's user and its token, and return whether the user is gone.

        The status of the deletion does not tell, because the user may never have existed.
        """
        try:
            await self.root.send("DELETE", f"/access/users/{self.user}/token/{commands.TOKEN_ID}")
            await self.root.send("DELETE", f"/access/users/{self.user}")
            users = await self.root.get("/access/users")
        except ClusterFailed:
            return False
        return isinstance(users, list) and not any(row.get("userid") == self.user for row in users)
