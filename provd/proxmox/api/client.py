"""The REST API of one cluster node.

The node is identified by the fingerprint of its certificate. Only it, and nodes whose certificates it lists,
receive requests. Root's password gives full access, an API token only reads: adding and removing nodes needs
root@pam, whatever the token's privileges (pve-cluster 8.1 to 9.1). Each node has its own root password.
"""

import re
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager, suppress
from datetime import datetime
from email.utils import parsedate_to_datetime
from functools import partial
from typing import Any, Self
from urllib.parse import quote, unquote

import trio
from attrs import define, evolve, field, frozen

from provd.domain.accounts import ROOT
from provd.domain.errors import ClusterFailed
from provd.domain.hosts import IPAddress
from provd.domain.text.secrets import Secret
from provd.proxmox.api.repeats import Interrupted, Retries
from provd.proxmox.api.responses import parse, parse_rows, read_response, rows, unexpected
from provd.proxmox.credentials.api_token import ApiToken
from provd.proxmox.read_limit import note_response, note_silence
from provd.system.http.http_client import (
    DROPPED,
    AsyncClient,
    HTTPError,
    InvalidURL,
    Response,
    describe_failure,
    find_mismatch,
    open_client,
)
from provd.system.http.reply_limit import ReplyTooLarge

HA_STATUS = "/cluster/ha/status/current"

DIRECT_SECONDS = 2.0
"""Time limit for asking another node itself. provd may have no route to its address."""


class LoginRefused(ClusterFailed):
    """The password or token is invalid or not sufficient.

    Trying again does not help, and takes 3 s each time.
    """


class CertificateChanged(Interrupted):
    """The machine at the node's address presents another certificate than the pinned one."""

    def __init__(self, name: str, expected: str, actual: str) -> None:
        super().__init__(
            f"the certificate of {name} is not the pinned one: {expected} was expected, it presents {actual}"
        )
        self.expected = expected
        self.actual = actual


@frozen(kw_only=True)
class NodeStatus:
    """A row of type `node` in `/cluster/status`."""

    name: str
    nodeid: int
    """0 without a cluster."""
    ip: IPAddress | None = None
    """None if the requested node has not seen the node since it started."""
    online: bool
    local: bool = False
    """Whether this is the node that answered."""


@frozen(kw_only=True)
class ClusterStatus:
    """The cluster's name, quorum and nodes, as one node reports them."""

    name: str | None
    """None without a cluster."""
    quorate: bool
    version: int
    """The config_version in corosync.conf, which grows with every change of nodes. 0 without a cluster."""
    nodes: tuple[NodeStatus, ...]
    ha_reply: object = field(default=None, eq=False, repr=False)
    """The response to `HA_STATUS` that `quorate` is from. None without a cluster."""
    is_standalone: bool = False
    """Whether the node has no cluster configuration, and is the only one that provd knows.

    Only `ClusterConnection` sets it. A node that has left its cluster reports the same status.
    """

    @property
    def is_of_cluster(self) -> bool:
        """Whether the node speaks for provd's cluster, with or without quorum."""
        return self.name is not None or self.is_standalone

    def is_like(self, other: ClusterStatus | None) -> bool:
        """Whether both are the same status from the same node.

        The order of the nodes can differ between responses.
        """
        if other is None or set(self.nodes) != set(other.nodes):
            return False
        return evolve(self, nodes=other.nodes) == other


@frozen(kw_only=True)
class ConfigNode:
    """A node in corosync.conf, online or not."""

    name: str
    nodeid: int
    quorum_votes: int = 1
    """The default is that of corosync.conf(5)."""
    ring0_addr: str | None = None
    """An address, or a name that all nodes can resolve."""
    links: Mapping[int, str] = frozendict()
    """All addresses, by link number."""


@frozen(kw_only=True)
class ClusterRow:
    """The row of type `cluster` in `/cluster/status`."""

    name: str
    quorate: bool
    version: int


@frozen(kw_only=True)
class QuorumRow:
    """The row of type `quorum` in `/cluster/ha/status/current`."""

    quorate: bool


@frozen(kw_only=True)
class NodeRow:
    """A row of `/nodes`."""

    node: str
    ssl_fingerprint: str | None = None
    """None while a node is being added and has no certificate yet."""


@frozen(kw_only=True)
class CorosyncFiles:
    """What makes a machine a cluster node. Whoever has the key can become root on every node."""

    conf: bytes
    authkey: bytes = field(repr=False)


@frozen(kw_only=True)
class Ticket:
    """The response of `/access/ticket`."""

    ticket: str = field(repr=False)
    CSRFPreventionToken: str = field(default="", repr=False)
    """Required for requests that change something. Missing if a second factor is needed."""
    NeedTFA: bool = False
    username: str = ""
    """As Proxmox VE spells it."""


@define(eq=False)
class ApiClient:
    """A client for the API of one node. Call `log_in` or `use_token` first."""

    name: str
    """`address:port`, for messages."""
    client: AsyncClient
    headers: dict[str, str] = field(factory=dict, repr=False)
    user: str = ""
    """`root@pam`, or the name of a token."""
    node_name: str = ""
    """Its name in the cluster; empty until the first call of `status`."""
    _repeats: Retries = field(factory=Retries, init=False, repr=False)

    @classmethod
    def at(cls, address: str, port: int, client: AsyncClient) -> Self:
        """Return a client for the API at this address and port, without a login."""
        return cls(f"[{address}]:{port}" if ":" in address else f"{address}:{port}", client)

    @property
    def is_root(self) -> bool:
        """Whether it is logged in as root@pam, which adding and removing nodes requires."""
        return self.user == ROOT

    async def log_in(self, password: Secret) -> None:
        """Log in as root@pam. Raises `LoginRefused` if the password is invalid or not sufficient."""
        answer = await self.request_ticket(password)
        if answer is None:
            raise LoginRefused(
                f"{self.name} rejected the cluster's root password",
                advice=["Enter the correct one, or correct credentials.cluster_password_file"],
            )
        if answer.NeedTFA:
            raise LoginRefused(
                f"root@pam has a second factor on {self.name}, so its password is not enough: give provd an"
                " API token and an SSH key, for example with `provd cluster connect`"
            )
        self.use_ticket(answer)

    async def request_ticket(
        self, password: Secret, *, user: str = ROOT, challenge: str = ""
    ) -> Ticket | None:
        """Request a login ticket for `user`.

        Returns None if the node rejects the password. With the ticket of a `challenge`, `password` is the
        second factor.
        """
        path = "/access/ticket"
        form = {"username": user, "password": password.reveal()}
        response = await self.send("POST", path, form | ({"tfa-challenge": challenge} if challenge else {}))
        if response.status_code == 401:
            return None
        return parse(Ticket, read_response(response, f"{self.name}{path}"), f"{self.name}{path}")

    def use_ticket(self, answer: Ticket) -> None:
        """Authenticate all further requests with this ticket of root@pam."""
        self.user = ROOT
        # Tickets can contain characters that end a cookie (RFC 6265 §4.1.1).
        self.headers["Cookie"] = f"PVEAuthCookie={quote(answer.ticket, safe='')}"
        self.headers["CSRFPreventionToken"] = answer.CSRFPreventionToken

    async def use_fallback_ticket(self, token: ApiToken, ticket: Secret) -> bool:
        """Log in with a ticket in place of the token, and return whether the node accepts it.

        Without a CSRF token, a ticket only reads.
        """
        self.user = token.name
        self.headers["Cookie"] = f"PVEAuthCookie={quote(ticket.reveal(), safe='')}"
        if (await self.send("GET", "/version")).status_code == 200:
            return True
        del self.headers["Cookie"]
        return False

    async def use_token(self, token: ApiToken) -> None:
        """Authenticate all further requests with an API token.

        Raises `LoginRefused` if the node does not accept it.
        """
        self.user = token.name
        self.headers["Authorization"] = token.header
        response = await self.send("GET", "/version")
        if response.status_code == 401:
            raise LoginRefused(
                f"{self.name} rejected the API token {token.name}. Unless another provd has taken over,"
                " disconnect and connect the cluster again,"
                " or correct credentials.cluster_token_file; `pveum user token list` shows all tokens"
            )
        read_response(response, f"{self.name}/version")

    async def status(self) -> ClusterStatus:
        """Read the cluster status as this node sees it.

        Without quorum, the other nodes can see another one.
        """
        status = parse_status(await self.get("/cluster/status"), f"{self.name}/cluster/status")
        self.node_name = next((node.name for node in status.nodes if node.local), self.node_name)
        if status.name is None:
            return status
        quorate, ha_reply = await self.quorum()
        return evolve(status, quorate=quorate, ha_reply=ha_reply)

    async def quorum(self) -> tuple[bool, object]:
        """Return whether HA sees a quorum, and its whole response, which also lists the services.

        `quorate` in `/cluster/status` can be minutes old: each API worker caches it until the nodes change
        (pve-cluster 9.1, cfs_update).
        """
        reply = await self.get(HA_STATUS)
        asked = f"{self.name}{HA_STATUS}"
        for row in rows(reply, asked):
            if row.get("type") == "quorum":
                return parse(QuorumRow, row, asked).quorate, reply
        raise unexpected(asked, "no row about the quorum")

    async def config_nodes(self) -> tuple[ConfigNode, ...]:
        """Return the nodes in corosync.conf with their votes and links. Empty without a cluster."""
        asked = f"{self.name}/cluster/config/nodes"
        return tuple(
            evolve(parse(ConfigNode, {**row, "links": {}}, asked), links=parse_links(row, asked))
            for row in rows(await self.get("/cluster/config/nodes"), asked)
        )

    async def fingerprints(self) -> dict[str, str]:
        """Return the SHA-256 fingerprint of each node's API certificate, as upper-case pairs."""
        asked = f"{self.name}/nodes"
        found = parse_rows(NodeRow, await self.get("/nodes"), asked)
        return {row.node: row.ssl_fingerprint.upper() for row in found if row.ssl_fingerprint}

    async def add_node(self, name: str, options: Mapping[str, str]) -> CorosyncFiles:
        """Add `name` to the cluster, and return the corosync files that it needs.

        Needs root's password. Raises `ClusterFailed`.
        """
        path = f"/cluster/config/nodes/{quote(name, safe='')}"
        asked = f"{self.name}{path}"
        match read_response(await self.send("POST", path, dict(options)), asked):
            # Each byte of the key is one character.
            case {"corosync_conf": str(conf), "corosync_authkey": str(key)} if max(key, default="") <= "\xff":
                return CorosyncFiles(conf=conf.encode(), authkey=key.encode("latin-1"))
        raise unexpected(asked, "no key for corosync")

    async def delete_node(self, name: str) -> None:
        """Remove another node from the cluster. Needs root's password.

        Raises `ClusterFailed` if the cluster has no quorum, or if the node is unknown, which includes one
        that was removed before.
        """
        path = f"/cluster/config/nodes/{quote(name, safe='')}"
        read_response(await self.send("DELETE", path), f"{self.name}{path}")

    async def get(self, path: str) -> Any:
        """GET an API path and return its `data`.

        It retries after a temporary failure. Raises `ClusterFailed`.
        """
        return read_response(await self._repeats.read(partial(self._read, path)), f"{self.name}{path}")

    async def _read(self, path: str) -> Response:
        """GET a path once. If this node cannot forward the request to another (status 596), ask that one
        directly.

        For a minute after a node got a new certificate, as in a join, the others forward nothing to it
        (pve-manager, CertCache.pm). Tickets and tokens are valid on all nodes.
        """
        response = await self.send("GET", path)
        if response.status_code == 596 and (node := re.match("/nodes/([^/]+)/", path)):
            with trio.move_on_after(DIRECT_SECONDS), suppress(ClusterFailed):
                return await self._read_from(unquote(node[1]), path) or response
        return response

    async def _read_from(self, node: str, path: str) -> Response | None:
        """GET a path directly from another node, with this client's login.

        Returns None if this node lists no address or certificate of `node`, or the login is not valid there.
        """
        status = parse_status(await self.get("/cluster/status"), f"{self.name}/cluster/status")
        address = next((entry.ip for entry in status.nodes if entry.name == node), None)
        fingerprint = (await self.fingerprints()).get(node)
        if address is None or fingerprint is None:
            return None
        async with connect(str(address), int(self.name.rpartition(":")[2]), fingerprint) as other:
            other.headers = self.headers
            response = await other.send("GET", path)
        return response if response.status_code != 401 else None

    async def send(self, method: str, path: str, form: dict[str, str] | None = None) -> Response:
        """Send one request and return the response, whatever its status.

        Raises `ClusterFailed` if the connection fails, or `CertificateChanged`.
        """
        url = f"https://{self.name}/api2/json{path}"
        began = trio.current_time()
        try:
            response = await self.client.request(method, url, data=form, headers=self.headers)
        except ReplyTooLarge as exc:
            raise ClusterFailed(f"provd cannot use {self.name}{path}: {exc}") from exc
        except (HTTPError, InvalidURL) as exc:
            if mismatch := find_mismatch(exc):
                raise CertificateChanged(self.name, mismatch.expected, mismatch.actual) from exc
            note_silence(began)
            kind = Interrupted if isinstance(exc, DROPPED) else ClusterFailed
            raise kind(f"cannot connect to the node {self.name}: {describe_failure(exc)}") from exc
        note_response()
        return response


async def check_certificate(address: str, port: int, fingerprint: str) -> None:
    """Compare the certificate at this address in a TLS handshake.

    Raises `CertificateChanged` if it differs, and `ClusterFailed` if there is no answer.
    """
    async with connect(address, port, fingerprint) as api:
        await api.send("GET", "/version")


async def read_clock(address: str, port: int, fingerprint: str) -> datetime:
    """Return the time on a node, from the Date header of its API. Needs no login. Raises `ClusterFailed`."""
    async with connect(address, port, fingerprint) as api:
        # pveproxy answers this path without a login. For others it waits three seconds.
        response = await api.send("GET", "/access/domains")
    try:
        return parsedate_to_datetime(response.headers["Date"])
    except (LookupError, ValueError) as exc:
        raise unexpected(api.name, "no valid Date header") from exc


@asynccontextmanager
async def connect(address: str, port: int, fingerprint: str) -> AsyncIterator[ApiClient]:
    """Open an API connection without a login, which only accepts the certificate with this fingerprint."""
    async with open_client(fingerprint=fingerprint) as client:
        yield ApiClient.at(address, port, client)


def parse_links(row: dict[str, Any], asked: str) -> Mapping[int, str]:
    """Return a node's corosync addresses by link number, from the `ringN_addr` keys of its row."""
    return {
        int(found[1]): parse(str, value, asked)
        for key, value in row.items()
        if (found := re.fullmatch(r"ring([0-7])_addr", key))
    }


def parse_status(data: object, asked: str) -> ClusterStatus:
    """Parse the rows of `/cluster/status`. Raises `ClusterFailed` if they are inconsistent."""
    clusters: list[ClusterRow] = []
    nodes: list[NodeStatus] = []
    for row in rows(data, asked):
        match row.get("type"):
            case "cluster":
                clusters.append(parse(ClusterRow, row, asked))
            case "node":
                nodes.append(parse(NodeStatus, row, asked))
            case other:
                raise unexpected(asked, f"a row of type {other!r}")
    if not nodes or len(clusters) > 1:
        raise unexpected(asked, f"{len(nodes)} nodes in {len(clusters)} clusters")
    if not clusters:  # a standalone node always has quorum
        return ClusterStatus(name=None, quorate=True, version=0, nodes=tuple(nodes))
    [cluster] = clusters
    return ClusterStatus(
        name=cluster.name, quorate=cluster.quorate, version=cluster.version, nodes=tuple(nodes)
    )
