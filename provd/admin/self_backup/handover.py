"""After a recovery: gives provd its own key and token, and locks the former provd out.

That needs a cluster with quorum. Until then it is owed, and provd uses the access of the former one.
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
from provd.proxmox.credentials.others import find_others, remove_others
from provd.proxmox.credentials.own_token import create_token
from provd.store import operations
from provd.store.admin import self_backup
from provd.store.cluster.nodes import KnownNode
from provd.store.host_changes import Change, Fleet
from provd.store.retry import retry_delay
from provd.system.keys import KeyPair, Seal

SECONDS = 300.0
LONGEST_PAUSE = 60.0
_CONTEXT = "recovery/former"


@frozen
class Former:
    """The credentials that the cluster has to refuse."""

    keys: Sequence[bytes] = field(default=(), repr=False)
    """Their seeds."""
    tokens: Sequence[ApiToken] = ()

    def seal(self, seal: Seal) -> bytes:
        values = [[one.hex() for one in self.keys], [one.text.reveal() for one in self.tokens]]
        return seal.seal(json.dumps(values).encode(), _CONTEXT)

    @classmethod
    def open(cls, sealed: bytes | None, seal: Seal) -> "Former":
        """Empty if there are none, or the sealing key is lost."""
        with suppress(StoreError):
            keys, tokens = json.loads(seal.open(sealed or b"", _CONTEXT))
            return cls([bytes.fromhex(one) for one in keys], [ApiToken.parse(Secret(one)) for one in tokens])
        return cls()


@define(kw_only=True, eq=False)
class Handover:
    access: ClusterAccess
    connection: ClusterConnection
    admin: ClusterAdmin
    verifier: Verifier
    seal: Seal
    fleet: Fleet
    problem: str = field(init=False, default="")
    """Why the last attempt has failed."""

    @property
    def is_owed(self) -> bool:
        return self.fleet.store.read_cached(self_backup.state).sealed_former is not None

    async def serve(self) -> None:
        failures = 0
        while self.is_owed:
            try:
                with trio.fail_after(SECONDS):
                    await self._hand_over()
            except (OutsideFailed, trio.TooSlowError) as exc:
                self.problem, failures = str(exc) or "the cluster did not respond", failures + 1
                await trio.sleep(min(retry_delay(failures), LONGEST_PAUSE))

    async def _hand_over(self) -> None:
        former = Former.open(self.fleet.store.read(self_backup.state).sealed_former, self.seal)
        api = await self.connection.member()
        status = await api.status()
        if status.name is None or not status.quorate:
            raise ClusterFailed("the cluster has no quorum, so it is read-only")
        online = {one.name for one in status.nodes if one.online}
        members = {one.name: one for one in self.connection.remembered() if one.name in online}
        if api.node_name not in members:
            raise ClusterFailed(f"provd does not know the address of {api.node_name}")
        key = self.access.credentials.key
        if key is not None and key.seed in former.keys:
            await self._get_own_access(members[api.node_name])
        removed = await self._lock_out(former, members[api.node_name])
        for member in members.values():
            for seed in former.keys:
                if await self.verifier.accepts_key(member, KeyPair(seed, "of the former provd")):
                    raise ClusterFailed(f"{member.name} still accepts the SSH key of the former provd")

        def save(change: Change) -> None:
            self_backup.update(change.db, sealed_former=None, other_access=())
            message = f"the cluster refuses the former provd. Removed and verified: {', '.join(removed)}"
            change.note(NewActivity(event=Event.RECOVERY_TAKEN_OVER, message=message))

        await self.fleet.change(save, deletes_secrets=True)

    async def _get_own_access(self, member: KnownNode) -> None:
        """Both are saved when they have worked. The next attempt replaces those of an interrupted one."""
        if running := [one for one in self.fleet.store.read(operations.active) if not one.paused]:
            raise ClusterFailed(
                f"{running[0].kind} {running[0].id} of {running[0].hostname} has to end first"
            )
        user, row = self.access.own_user, self.access.created
        key = KeyPair.generate(user)
        async with self.admin.open_node(member.name) as session:
            await session.run(commands.add_key_command(key))
            token = await create_token(session, user)
        if not (
            await self.verifier.accepts_key(member, key) and await self.verifier.accepts_token(member, token)
        ):
            raise ClusterFailed(f"{member.name} does not accept provd's new SSH key and API token")

        def save(change: Change) -> None:
            if row is None or self.access.created != row:
                raise ClusterFailed("provd's access to the cluster has changed meanwhile")
            self.access.plan(change.db, row.name, row.first_host, key)
            self.access.set_created(change.db, member.address, member.fingerprint, token)
            message = f"provd has its own SSH key, and the API token {token.name}"
            change.note(NewActivity(event=Event.CLUSTER_TOKEN_RENEWED, message=message))

        await self.fleet.change(save, deletes_secrets=True)

    async def _lock_out(self, former: Former, member: KnownNode) -> list[str]:
        """It also removes credentials that the former provd got after its last copy."""
        own = self.access.credentials
        accepts = partial(self.verifier.accepts_token, member)
        tokens = [one for one in former.tokens if one != own.token and await accepts(one)]
        async with self.admin.open_node(member.name) as session:
            found = await find_others(session, own)
            # An administrator may have given them any name.
            named = [one.name for one in tokens if one.user not in found.users]
            keys = {KeyPair(seed, "").body: "of the copy" for seed in former.keys}
            found = evolve(found, tokens=sorted({*found.tokens, *named}), keys={**keys, **found.keys})
            await remove_others(session, found, own)
        for token in tokens:
            if await accepts(token):
                raise ClusterFailed(f"{member.name} still accepts the API token {token.name}")
        return found.names or ["nothing"]
