"""Notices that the cluster refuses both of provd's credentials, as it does after a takeover."""

from contextlib import suppress
from enum import Enum, auto

import trio
from attrs import define, field

from provd.cluster.connect.revoke import Verifier
from provd.cluster.monitor import ClusterMonitor
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import OutsideFailed
from provd.proxmox.access import ClusterAccess
from provd.proxmox.api.client import ApiClient, LoginRefused
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.credentials.api_token import ApiToken
from provd.store.cluster import departures
from provd.store.cluster.nodes import KnownNode
from provd.store.host_changes import AppState
from provd.system.http.http_client import open_client
from provd.system.keys import KeyPair

SECONDS = 10.0
"""The time limit for asking all nodes. A machine may be waiting, and a node takes 3 s to refuse a token."""
HEAD_START = 1.0
"""Seconds in which only the first node is asked."""
EVERY = 60.0

MESSAGE = (
    "The cluster refuses provd's API token and its SSH key. Most likely another provd has taken over with "
    "the recovery key. This one makes no more backups, and changes no machine."
)
ADVICE = (
    "Shut this provd down. If there is no other one, run `provd cluster disconnect --force`, and connect "
    "the cluster again."
)


class LoginVerdict(Enum):
    """What a node makes of provd's credentials."""

    ACCEPTED = auto()
    REFUSED = auto()
    NO_QUORUM = auto()
    """The node accepts the token, but can have missed a takeover."""


@define(eq=False)
class Lockout:
    """Tracks whether the cluster refuses both provd's API token and its SSH key."""

    access: ClusterAccess
    connection: ClusterConnection
    monitor: ClusterMonitor
    verifier: Verifier
    app_state: AppState
    _refused: object = field(init=False, default=None)
    """The credentials that were refused last."""

    @property
    def is_locked_out(self) -> bool:
        """Whether the cluster has refused the credentials that provd currently has."""
        return self._refused == self.access.credentials

    async def serve(self) -> None:
        """Until cancelled, test the credentials after each check of the cluster that fails or finds no
        quorum, and while provd is locked out.
        """
        seen = None
        while True:
            changed = self.app_state.change_signal.next()
            if (last := self.monitor.last) is not None and last is not seen:
                seen = last
                cluster = last.survey.cluster if last.survey is not None else None
                if last.failure or cluster is None or not cluster.quorate or self.is_locked_out:
                    await self.observe()
            with trio.move_on_after(EVERY):
                await changed.wait()

    async def observe(self) -> bool:
        """Test provd's credentials on the nodes, and return whether it is locked out. A new lockout is
        logged.

        A refusal counts unless another node disproves it. Without a response, nothing changes.
        """
        known = self.access.credentials
        if known.token is None or known.key is None:
            return False
        if verdicts := await self._ask_all(known.token, known.key):
            is_refused = LoginVerdict.REFUSED in verdicts and LoginVerdict.ACCEPTED not in verdicts
            was_known = self.is_locked_out
            self._refused = known if is_refused else None
            if self.is_locked_out and not was_known:
                message = f"{MESSAGE} {ADVICE} The token was {known.token.name}"
                await self.app_state.note_once(
                    NewActivity(event=Event.RECOVERY_LOCKED_OUT, message=message, level=Level.ERROR)
                )
        return self.is_locked_out

    async def _ask_all(self, token: ApiToken, key: KeyPair) -> set[LoginVerdict]:
        """Try the credentials on known nodes until one accepts them or time runs out, and return verdicts.

        A node that provd is installing is not asked: it does not have the credentials yet.
        """
        gone = self.app_state.store.read(departures.gone)
        verdicts = set[LoginVerdict]()
        nodes = [node for node in self.connection.remembered() if node.name.lower() not in gone]
        undecided = trio.Event()

        async def ask(cluster_node: KnownNode) -> None:
            """Add one node's verdict, giving the first node a head start.

            Cancel the others once one accepts.
            """
            if cluster_node is not nodes[0]:
                with trio.move_on_after(HEAD_START):
                    await undecided.wait()
            with suppress(OutsideFailed):
                verdicts.add(await self.ask(cluster_node, token, key))
            if LoginVerdict.ACCEPTED in verdicts:
                nursery.cancel_scope.cancel(reason="one node is enough")
            undecided.set()

        with trio.move_on_after(SECONDS):
            async with trio.open_nursery() as nursery:
                for node in nodes:
                    nursery.start_soon(ask, node)
        return verdicts

    async def ask(self, node: KnownNode, token: ApiToken, key: KeyPair) -> LoginVerdict:
        """Try the API token on a node and, if it is refused, the SSH key.

        Raises `OutsideFailed` if the node does not tell.
        """
        async with open_client(fingerprint=node.fingerprint) as client:
            with suppress(LoginRefused):
                api = ApiClient.at(node.address, self.verifier.api_port, client)
                await api.use_token(token)
                status = await api.status()
                return LoginVerdict.ACCEPTED if status.name and status.quorate else LoginVerdict.NO_QUORUM
        return LoginVerdict.ACCEPTED if await self.verifier.accepts_key(node, key) else LoginVerdict.REFUSED
