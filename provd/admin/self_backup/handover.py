"""After a recovery: gives provd its own key and token, and locks the former provd out.

That needs a cluster with quorum. Until then the handover is pending, and provd uses the access of the former
one.
"""

import json
from collections.abc import Sequence
from contextlib import suppress
from functools import partial

import trio
from attrs import define, evolve, field, frozen

from provd.cluster.connect.revoke import Verifier
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed, OutsideFailed, StoreError
from provd.domain.text.secrets import Secret
from provd.proxmox.access import ClusterAccess
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials import commands
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.credentials.others import find_other_credentials, remove_other_credentials
from provd.proxmox.credentials.own_token import create_token
from provd.store import operations
from provd.store.admin import self_backup
from provd.store.cluster.nodes import KnownNode
from provd.store.host_changes import AppState, Change
from provd.store.retry import retry_delay
from provd.system.keys import KeyPair, Seal

SECONDS = 300.0
LONGEST_PAUSE = 60.0
_CONTEXT = "recovery/former"


@frozen
class Former:
    """The credentials of the former provd, which the cluster has to refuse."""

    keys: Sequence[bytes] = field(default=(), repr=False)
    """The seeds of its SSH keys."""
    tokens: Sequence[ApiToken] = ()

    def seal(self, seal: Seal) -> bytes:
        """Return the keys and tokens encrypted, for the database."""
        values = [[seed.hex() for seed in self.keys], [token.text.reveal() for token in self.tokens]]
        return seal.seal(json.dumps(values).encode(), _CONTEXT)

    @classmethod
    def open(cls, sealed: bytes | None, seal: Seal) -> Former:
        """Decrypt the stored credentials.

        The result is empty if there are none, or the sealing key is lost.
        """
        with suppress(StoreError):
            keys, tokens = json.loads(seal.open(sealed or b"", _CONTEXT))
            return cls(
                [bytes.fromhex(seed) for seed in keys], [ApiToken.parse(Secret(text)) for text in tokens]
            )
        return cls()


@define(kw_only=True, eq=False)
class Handover:
    """Replaces the former provd's access to the cluster with new credentials after a recovery."""

    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    verifier: Verifier
    seal: Seal
    app_state: AppState
    problem: str = field(init=False, default="")
    """Why the last attempt has failed."""

    @property
    def is_due(self) -> bool:
        """Whether the former provd's credentials still have to be removed from the cluster."""
        return self.app_state.store.read_cached(self_backup.state).sealed_former is not None

    async def serve(self) -> None:
        """Retry the handover, with growing pauses, until the former provd is locked out."""
        failures = 0
        while self.is_due:
            try:
                with trio.fail_after(SECONDS):
                    await self._hand_over()
            except (OutsideFailed, trio.TooSlowError) as exc:
                self.problem = str(exc) or "the cluster did not respond"
                failures = failures + 1
                await trio.sleep(min(retry_delay(failures), LONGEST_PAUSE))

    async def _hand_over(self) -> None:
        """Get new credentials if needed, remove the former provd's, verify they are refused, and record that.

        Raises `ClusterFailed`, for example without quorum.
        """
        former = Former.open(self.app_state.store.read(self_backup.state).sealed_former, self.seal)
        reached = await self.connection.reach()
        api = reached.api
        status = reached.status
        if not status.is_of_cluster or not status.quorate:
            raise ClusterFailed("the cluster has no quorum, so it is read-only")
        online = {node.name for node in status.nodes if node.online}
        nodes = {node.name: node for node in self.connection.remembered() if node.name in online}
        if api.node_name not in nodes:
            raise ClusterFailed(f"provd does not know the address of {api.node_name}")
        key = self.access.credentials.key
        if key is not None and key.seed in former.keys:
            await self._get_own_access(nodes[api.node_name])
        removed = await self._lock_out(former, nodes[api.node_name])
        for node in nodes.values():
            for seed in former.keys:
                if await self.verifier.accepts_key(node, KeyPair(seed, "of the former provd")):
                    raise ClusterFailed(f"{node.name} still accepts the SSH key of the former provd")

        def save(change: Change) -> None:
            self_backup.update(change.db, sealed_former=None, other_access=())
            message = f"the cluster refuses the former provd. Removed and verified: {', '.join(removed)}"
            change.note(NewActivity(event=Event.RECOVERY_TAKEN_OVER, message=message))

        await self.app_state.change(save, deletes_secrets=True)

    async def _get_own_access(self, node: KnownNode) -> None:
        """Create an SSH key and API token for provd through this node, and save them once both have worked.

        Raises `ClusterFailed` while an operation runs. The next attempt replaces those of an interrupted one.
        """
        if running := [
            operation for operation in self.app_state.store.read(operations.active) if not operation.paused
        ]:
            raise ClusterFailed(
                f"{running[0].noun} {running[0].id} of {running[0].hostname} has to end first"
            )
        user = self.access.own_user
        row = self.access.created
        key = KeyPair.generate(user)
        async with self.admin.open_node(node.name) as session:
            await session.run(commands.add_key_command(key))
            token = await create_token(session, user)
        if not (
            await self.verifier.accepts_key(node, key) and await self.verifier.accepts_token(node, token)
        ):
            raise ClusterFailed(f"{node.name} does not accept provd's new SSH key and API token")

        def save(change: Change) -> None:
            """Store the new key and token. Raises `ClusterFailed` if the access has changed meanwhile."""
            if row is None or self.access.created != row:
                raise ClusterFailed("provd's access to the cluster has changed meanwhile")
            self.access.plan(change.db, row.name, row.first_host, key)
            self.access.set_created(change.db, node.address, node.fingerprint, token)
            message = f"provd has its own SSH key, and the API token {token.name}"
            change.note(NewActivity(event=Event.CLUSTER_TOKEN_RENEWED, message=message))

        await self.app_state.change(save, deletes_secrets=True)

    async def _lock_out(self, former: Former, node: KnownNode) -> list[str]:
        """Remove the keys, tokens and users of other provds from the cluster, and return their names.

        It also removes credentials that the former provd got after its last backup. Raises `ClusterFailed` if
        a former token still works.
        """
        own = self.access.credentials
        accepts = partial(self.verifier.accepts_token, node)
        tokens = [token for token in former.tokens if token != own.token and await accepts(token)]
        async with self.admin.open_node(node.name) as session:
            others = await find_other_credentials(session, own)
            # An administrator may have given them any name.
            named = [token.name for token in tokens if token.user not in others.users]
            keys = {KeyPair(seed, "").body: "of the backup" for seed in former.keys}
            others = evolve(others, tokens=sorted({*others.tokens, *named}), keys={**keys, **others.keys})
            await remove_other_credentials(session, others, own)
        for token in tokens:
            if await accepts(token):
                raise ClusterFailed(f"{node.name} still accepts the API token {token.name}")
        return others.names or ["nothing"]
