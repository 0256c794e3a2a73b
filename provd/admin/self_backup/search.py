"""Finds and removes the credentials and backups that another provd has left in the cluster."""

from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, suppress

import trio
from attrs import frozen

from provd.admin.self_backup import nodes
from provd.admin.self_backup.file_format import BadCopy, OtherKey, owner_of, read_summary
from provd.admin.self_backup.key import FIELD, CopyKey
from provd.admin.self_backup.sources import OTHER_KEY, BackupSources
from provd.admin.self_backup.write import BackupWriter
from provd.cluster.connect.connect import RootLogin
from provd.cluster.connect.ssh_ports import other_ports
from provd.config.provisioning import SshSection
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import ClusterFailed, Conflict, Invalid, NeedsAnswer
from provd.proxmox.access import ClusterAccess
from provd.proxmox.credentials.others import (
    OtherCredentials,
    find_other_credentials,
    remove_other_credentials,
)
from provd.store.admin import self_backup
from provd.store.host_changes import Change
from provd.system.keys import KeyPair
from provd.system.ports import listening
from provd.system.ssh.ssh_client import Session, connect, learn_host_key

PORT_SECONDS = 5.0


@frozen(eq=False)
class Search:
    access: ClusterAccess
    copies: BackupWriter

    async def offer_without_quorum(self, login: RootLogin) -> None:
        """Offer a recovery by raising `NeedsAnswer` if the node has no quorum, so provd cannot connect, but
        has backups of provd.
        """
        with suppress(ClusterFailed):
            if not login.status.quorate and await nodes.read_heads(login.root):
                raise NeedsAnswer(
                    f"the node {login.root.node_name} has no quorum, so provd cannot connect. But it has "
                    "backups of a former provd.",
                    FIELD,
                    [f"To recover it, give its recovery key: `provd recovery restore {login.address}`"],
                )

    async def observe(self) -> None:
        """Search the nodes for credentials and backups of other provds, and record them.

        Raises `ClusterFailed` if no node tells.
        """

        async def read(session: Session) -> tuple[bool, OtherCredentials]:
            """Return whether the node has backups of another provd, and other provds' credentials there."""
            return bool(await self._foreign_copies(session)), await find_other_credentials(session, own)

        own = self.access.credentials
        found, problems = await nodes.on_each(self.copies.admin.open_node, self.copies.nodes, read)
        if not found:
            raise ClusterFailed("; ".join(problems.values()) or "provd has no cluster: connect one first")
        holders = tuple(name for name, (has_copies, _) in found.items() if has_copies)
        access = tuple(dict.fromkeys(name for _, others in found.values() for name in others.names))

        def save(change: Change) -> None:
            """Store what was found, and log a warning if it has changed."""
            before = self_backup.state(change.db)
            self_backup.update(change.db, other_copies=holders, other_access=access)
            if (holders or access) and (holders, access) != (before.other_copies, before.other_access):
                things = [*access, *([f"backups on {', '.join(holders)}"] if holders else [])]
                message = f"another provd has {', '.join(things)}. Recover or remove it on the page Recovery"
                change.note(NewActivity(event=Event.RECOVERY_FOUND, message=message, level=Level.WARNING))

        await self.copies.app_state.change(save)

    async def remove(self, by: str, *, with_copies: bool) -> Mapping[str, str]:
        """Remove the access of other provds, and with `with_copies` their backups.

        Return the nodes that were not cleaned, with the reason.
        """
        own = self.access.credentials
        lock = trio.Lock()

        async def remove(session: Session) -> None:
            async with lock:  # All nodes share users and keys.
                await remove_other_credentials(session, await find_other_credentials(session, own), own)
            if with_copies:
                await nodes.remove_copies(session, await self._foreign_copies(session))

        done, problems = await nodes.on_each(self.copies.admin.open_node, self.copies.nodes, remove, 180.0)
        if not done:
            raise ClusterFailed("; ".join(problems.values()) or "provd has no cluster: connect one first")
        message = f"{by} removed the access of other provds"
        message += f", and their backups on {', '.join(done)}" if with_copies else ""
        await self.copies.app_state.note(NewActivity(event=Event.RECOVERY_CHANGED, message=message))
        await self.observe()
        return problems

    async def _foreign_copies(self, session: Session) -> list[str]:
        """Return the names of the backup files on the node that are from another provd.

        Without a key, that is all of them, because provd cannot use those with its own ID either.
        """
        own = self.copies.owner if self.copies.key is not None else ""
        return [name for name in await nodes.list_copies(session) if owner_of(name) != own]


async def _find_ssh_port(login: RootLogin, configured: int) -> int:
    """Return an SSH port that is open on the node: the configured one, else another that the node reports.

    If none is open, return the configured one.
    """

    async def is_open(port: int) -> bool:
        return bool(await listening([str(login.address)], [port], PORT_SECONDS))

    if not await is_open(configured):
        for port in await other_ports(login.root, configured):
            if await is_open(port):
                return port
    return configured


async def sources_without_quorum(login: RootLogin, key: CopyKey, ssh: SshSection) -> BackupSources:
    """Return the nodes as sources of backups, reached with the former provd's SSH key from a backup's header.

    A cluster without quorum cannot add an SSH key. Raises `Refused` and `ClusterFailed`.
    """
    seed = b""
    errors = list[BadCopy]()
    for head in await nodes.read_heads(login.root):
        try:
            seed = seed or read_summary(head, key).ssh_key
        except BadCopy as exc:
            errors.append(exc)
    if not seed:
        if errors and all(isinstance(error, OtherKey) for error in errors):
            raise Invalid(OTHER_KEY, FIELD)
        raise Conflict(f"{login.root.node_name} has no usable backup. Try another node, or a file")
    # A holder that this node counts as offline may still answer.
    addresses = {node.name: str(node.ip) for node in login.status.nodes if node.ip is not None}
    addresses[login.root.node_name] = str(login.address)
    port = await _find_ssh_port(login, ssh.port)

    @asynccontextmanager
    async def open_node(name: str) -> AsyncIterator[Session]:
        """Open an SSH session to the node with the former provd's key, accepting any host key."""
        # Any host key will do: nothing secret is sent, and the recovery key authenticates the backup.
        host_key = await learn_host_key(addresses[name], port)
        pair = KeyPair(seed, "of the former provd")
        async with connect(addresses[name], port, ssh.user, pair, [host_key.line]) as session:
            yield session

    return BackupSources(open_node, sorted(addresses))
