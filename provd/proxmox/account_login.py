"""Asks a node of the connected cluster whether somebody's password and second factor are right."""

from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress

import trio
from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.domain.health import Contact
from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import Ticket, connect
from provd.proxmox.api.responses import parse_rows, read_response
from provd.proxmox.certificate_changes import being_installed
from provd.proxmox.connection import ClusterConnection
from provd.proxmox.known_nodes import ApiEndpoint
from provd.store import operations
from provd.store.admin import accounts
from provd.store.cluster import departures
from provd.store.database import Store
from provd.store.monitoring import node_readings

FIND_SECONDS = 3.0
"""Time limit for a node to show that it is up."""
LOGIN_SECONDS = 20.0
"""A node takes 3 s to refuse a password, and may have to ask a directory server."""


@frozen(kw_only=True)
class Realm:
    """A row of `/access/domains`."""

    realm: str
    type: str

    @property
    def has_passwords(self) -> bool:
        return self.type != "openid"

    @property
    def may_ignore_case(self) -> bool:
        """Only these types have the option `case-sensitive`, whose value the list does not have."""
        return self.type in ("ldap", "ad")


@frozen
class LoginNode:
    """A node that has just responded, with its authentication realms."""

    node: ApiEndpoint
    realms: Mapping[str, Realm]


@frozen(eq=False)
class AccountLogin:
    """Checks a user's Proxmox VE login against a node of the cluster, for the sign-in to provd."""

    connection: ClusterConnection
    store: Store
    is_on: Callable[[], bool] = lambda: True
    """The setting `proxmox.sign_in`."""

    @property
    def has_cluster(self) -> bool:
        return self.connection.section.existing_node is not None

    @property
    def sees_quorum(self) -> bool:
        """Whether an online node had quorum at provd's last check.

        False also if it could not read the cluster, or has never checked.
        """
        readings = self.store.read(node_readings.everyone).values()
        return any(reading.contact is Contact.ONLINE and reading.quorate for reading in readings)

    def nodes(self) -> list[ApiEndpoint]:
        """Return the nodes that may be sent a password, in the order in which to ask them.

        These are the nodes that the cluster has listed last, unless provd has removed or is installing them.
        One that is cut off misses changes of the accounts. It is left out while the others have quorum, and
        comes last otherwise.
        """
        section = self.connection.section
        if section.existing_node is None:
            return []
        ours, gone, installing = self.store.read(
            lambda db: (accounts.certificates(db), departures.gone(db), being_installed(db))
        )
        listed = [node for node in self.connection.known.listed_last() if node.fingerprint in ours]
        found = [ApiEndpoint(node.name, node.address, node.fingerprint) for node in listed]
        configured = ApiEndpoint("", str(section.existing_node), section.join_fingerprint)
        usable = (
            node
            for node in found or [configured]
            if node.name.lower() not in gone and node.address not in installing
        )
        readings = self.store.read(node_readings.everyone)
        away = {name for name, reading in readings.items() if reading.contact is not Contact.ONLINE}
        if self.sees_quorum:
            usable = (node for node in usable if node.name.lower() not in away)
        return sorted(
            usable, key=lambda node: (node.name.lower() in away, node.address != configured.address)
        )

    def was_reinstalled(self, node: ApiEndpoint) -> bool:
        """Whether provd has installed the node, so that its Linux accounts can have other passwords."""
        return node.name.lower() in self.store.read(operations.installed_hosts)

    async def find(self, without: Collection[ApiEndpoint] = ()) -> LoginNode | None:
        """Return the first of `nodes()` that responds with its pinned certificate, or None.

        It gets no secret yet.
        """
        nodes = [node for node in self.nodes() if node not in without]
        found: dict[ApiEndpoint, LoginNode] = {}
        asked = {node: trio.Event() for node in nodes}

        async def ask(node: ApiEndpoint) -> None:
            """Record the node with its realms if it responds in time, and signal that it was asked."""
            with suppress(ClusterFailed), trio.move_on_after(FIND_SECONDS):
                found[node] = LoginNode(node, {realm.realm: realm for realm in await self._realms(node)})
            asked[node].set()

        async with trio.open_nursery() as nursery:
            for node in nodes:
                nursery.start_soon(ask, node)
            for node in nodes:
                await asked[node].wait()
                if node in found:
                    nursery.cancel_scope.cancel(reason="one node is enough")
        return next((found[node] for node in nodes if node in found), None)

    async def request_ticket(
        self, node: ApiEndpoint, account: str, secret: Secret, challenge: str = ""
    ) -> Ticket | None:
        """Log in to `node` as `account`, and return the ticket, or None if the login is rejected.

        With the ticket of a `challenge`, `secret` is the second factor. Raises `ClusterFailed`.
        """
        if node not in self.nodes():
            raise ClusterFailed(f"{node} is no longer a node of the cluster")
        with trio.move_on_after(LOGIN_SECONDS):
            async with connect(node.address, self.connection.section.api_port, node.fingerprint) as api:
                return await api.request_ticket(secret, user=account, challenge=challenge)
        raise ClusterFailed(f"{node} did not respond within {LOGIN_SECONDS:.0f} s")

    async def _realms(self, node: ApiEndpoint) -> Sequence[Realm]:
        """Read a node's authentication realms, which needs no login."""
        async with connect(node.address, self.connection.section.api_port, node.fingerprint) as api:
            asked = f"{api.name}/access/domains"
            data = read_response(await api.send("GET", "/access/domains"), asked)
        return parse_rows(Realm, data, asked)
