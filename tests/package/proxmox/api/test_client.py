"""The API client for one node, with a simulated node over real HTTPS and arbitrary responses."""

import json
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from functools import partial
from ipaddress import ip_address
from pathlib import Path

import pytest
import trio
from attrs import frozen
from hypothesis import given
from hypothesis import strategies as st

from deploy.lab.cluster import Cluster
from deploy.lab.cluster.api.https_server import serve_api
from provd.domain.errors import ClusterFailed
from provd.domain.text.secrets import Secret
from provd.proxmox.api.client import (
    ApiClient,
    ClusterStatus,
    ConfigNode,
    LoginRefused,
    NodeStatus,
    Ticket,
    parse_status,
)
from provd.proxmox.api.logins import ApiLogins
from provd.proxmox.api.responses import error_text, parse, read_response
from provd.system.http.http_client import Response
from support.timeouts import TIMEOUT

PASSWORD = Secret("root's own password")
WRONG = ":".join(["AB"] * 32)

WHOLE = {"type": "cluster", "id": "cluster", "name": "lab", "nodes": 1, "version": 7, "quorate": 1}
NODE = {"type": "node", "id": "node/pve1", "name": "pve1", "nodeid": 1, "ip": "10.0.0.1", "online": 1}


@frozen
class Served:
    cluster: Cluster
    port: int

    async def status(self) -> ClusterStatus:
        async with self.open() as node:
            return await node.status()

    @asynccontextmanager
    async def open(self, password: Secret = PASSWORD, fingerprint: str = "") -> AsyncIterator[ApiClient]:
        pin = fingerprint or self.cluster.fingerprint("pve1")
        async with ApiLogins() as logins:
            yield await logins.log_in("127.0.0.1", self.port, pin, password)


@asynccontextmanager
async def served(directory: Path, name: str | None = "lab", profile: str = "pve91") -> AsyncIterator[Served]:
    """A cluster whose first node `pve1` listens on loopback and rejects requests without delay."""
    cluster = Cluster.create(
        directory / "cluster", name=name, ip="127.0.0.1", root_password=PASSWORD.reveal(), profile=profile
    )
    with cluster.edit() as state:
        state.timings.auth_delay = 0
    with trio.fail_after(TIMEOUT):
        async with trio.open_nursery() as nursery:
            _, port = await nursery.start(serve_api, cluster, "pve1")
            yield Served(cluster, port)
            nursery.cancel_scope.cancel()


# --- a node that behaves -------------------------------------------------------------------------


async def test_status_of_a_cluster(tmp_path: Path) -> None:
    """Name, quorum, version and all nodes, online or not."""
    async with served(tmp_path) as lab:
        lab.cluster.add_cluster_node("pve2", "127.0.0.2")
        lab.cluster.add_cluster_node("pve3", "127.0.0.3", online=False)
        with lab.cluster.edit() as state:
            state.nodes["pve3"].seen = False
        status = await lab.status()
        version = lab.cluster.read().config_version
    assert status.name == "lab"
    assert status.quorate is True
    assert status.version == version
    assert sorted(status.nodes, key=lambda node: node.name) == [
        NodeStatus(name="pve1", nodeid=1, ip=ip_address("127.0.0.1"), online=True, local=True),
        NodeStatus(name="pve2", nodeid=2, ip=ip_address("127.0.0.2"), online=True),
        NodeStatus(name="pve3", nodeid=3, ip=None, online=False),
    ]


async def test_status_without_quorum(tmp_path: Path) -> None:
    """The status says so."""
    async with served(tmp_path) as lab:
        for number in (2, 3):
            lab.cluster.add_cluster_node(f"pve{number}", f"127.0.0.{number}", online=False)
        assert not (await lab.status()).quorate


async def test_quorum_after_pvecm_expected(tmp_path: Path) -> None:
    """/cluster/status is wrong for minutes. The HA status is correct."""
    async with served(tmp_path) as lab, lab.open() as api:
        with lab.cluster.edit() as state:
            state.quorum_regained_at = time.time()
            state.timings.quorum_seen = 0
        [row] = [row for row in await api.get("/cluster/status") if row["type"] == "cluster"]
        assert row["quorate"] == 0
        assert (await api.status()).quorate


async def test_status_without_a_cluster(tmp_path: Path) -> None:
    """No name, version 0, and the node itself."""
    async with served(tmp_path, name=None) as lab:
        status = await lab.status()
        async with lab.open() as node:
            configured = await node.config_nodes()
    me = NodeStatus(name="pve1", nodeid=0, ip=ip_address("127.0.0.1"), online=True, local=True)
    assert status == ClusterStatus(name=None, quorate=True, version=0, nodes=(me,))
    assert configured == ()


async def test_configured_nodes(tmp_path: Path) -> None:
    """Numbers in corosync.conf arrive as strings."""
    async with served(tmp_path) as lab:
        lab.cluster.add_cluster_node("pve2", "127.0.0.2", online=False)
        async with lab.open() as cluster_node:
            nodes = await cluster_node.config_nodes()
    assert sorted(nodes, key=lambda node: node.nodeid) == [
        ConfigNode(name=f"pve{n}", nodeid=n, quorum_votes=1, ring0_addr=ip, links={0: ip})
        for n, ip in ((1, "127.0.0.1"), (2, "127.0.0.2"))
    ]


# --- a node that says no -------------------------------------------------------------------------


async def test_a_wrong_password(tmp_path: Path) -> None:
    """The error names the node, does not show the password, and is not retried."""
    async with served(tmp_path) as lab:
        with pytest.raises(LoginRefused, match="rejected the cluster's root password") as caught:
            async with lab.open(password=Secret("a guess")):
                raise AssertionError("not reached")
    assert f"127.0.0.1:{lab.port}" in str(caught.value)
    assert "guess" not in str(caught.value)


async def test_a_second_factor(tmp_path: Path) -> None:
    """Root with two-factor authentication cannot be used. The error has the solution."""
    async with served(tmp_path) as lab:
        with lab.cluster.edit() as state:
            state.tfa = "totp"
        with pytest.raises(LoginRefused, match=r"second factor.*provd cluster connect"):
            async with lab.open():
                raise AssertionError("not reached")


async def test_a_changed_certificate(tmp_path: Path) -> None:
    """No request is sent. The error has both fingerprints."""
    async with served(tmp_path) as lab:
        with pytest.raises(ClusterFailed, match="certificate") as caught:
            async with lab.open(fingerprint=WRONG):
                raise AssertionError("not reached")
        assert lab.cluster.fingerprint("pve1") in str(caught.value)
    assert WRONG in str(caught.value)


async def test_an_unreachable_node(tmp_path: Path) -> None:
    """The error has its address and the reason."""
    async with served(tmp_path) as lab:
        pass
    with pytest.raises(ClusterFailed, match=rf"127\.0\.0\.1:{lab.port}: Connection refused"):
        async with lab.open():
            raise AssertionError("not reached")


@pytest.mark.parametrize("address", ["::1", "127.0.0.1/x", "1.2.3.4@127.0.0.1", "[", ""])
async def test_invalid_addresses(address: str) -> None:
    """An error, and no request to another machine."""
    with trio.fail_after(TIMEOUT), pytest.raises(ClusterFailed, match="cannot connect"):
        async with ApiLogins() as logins:
            await logins.log_in(address, 1, WRONG, PASSWORD)


@pytest.mark.parametrize("profile", ["pve91", "pve81"])
async def test_errors_contain_the_message_of_the_node(tmp_path: Path, profile: str) -> None:
    """New releases send it in the body, old ones in the status line."""
    async with served(tmp_path, profile=profile) as lab, lab.open() as api:
        with pytest.raises(ClusterFailed, match=r"/nowhere answered 501 Method 'GET /nowhere' not impl"):
            await api.get("/nowhere")


# --- answers of every kind -------------------------------------------------------------------------


def answering(status: int, body: bytes, reason: bytes = b"Because") -> Response:
    return Response(status, content=body, extensions={"reason_phrase": reason})


def status_of(body: bytes) -> ClusterStatus:
    return parse_status(read_response(answering(200, body), "pve1"), "pve1")


def enveloped(data: object) -> bytes:
    return json.dumps({"data": data}).encode()


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"not json",
        b"\xff",
        b"[" * 100_000,
        b"{}",
        b"[]",
        b"null",
        enveloped(None),
        enveloped({}),
        enveloped([]),
        enveloped([1]),
        enveloped([WHOLE]),
        enveloped([WHOLE, WHOLE, NODE]),
        enveloped([NODE, {"type": "qdevice"}]),
        enveloped([NODE, {}]),
        enveloped([NODE, {**WHOLE, "quorate": "yes"}]),
        enveloped([NODE, {**WHOLE, "quorate": 2}]),
        enveloped([NODE, {**WHOLE, "quorate": None}]),
        enveloped([NODE, {**WHOLE, "version": 1.5}]),
        enveloped([NODE, {**WHOLE, "version": "-1"}]),
        enveloped([NODE, {**WHOLE, "version": "9" * 5000}]),
        enveloped([NODE, {**WHOLE, "name": 7}]),
        enveloped([WHOLE, {**NODE, "online": []}]),
        enveloped([WHOLE, {**NODE, "ip": "10.0.0.999"}]),
        enveloped([WHOLE, {**NODE, "ip": 1}]),
        enveloped([WHOLE, {**NODE, "name": "a\nb"}]),
        enveloped([WHOLE, {**NODE, "name": "\ud800"}]),
        enveloped([WHOLE, {key: value for key, value in NODE.items() if key != "online"}]),
    ],
)
def test_rejects_invalid_statuses(body: bytes) -> None:
    """With a printable one-line error. A missing quorum field is never guessed."""
    with pytest.raises(ClusterFailed, match="sent an unexpected response") as caught:
        status_of(body)
    assert str(caught.value).isprintable()


def test_accepts_numbers_as_strings() -> None:
    """Perl sends "1" for 1. Unknown keys of newer releases are ignored."""
    whole = {**WHOLE, "version": "7", "quorate": "1", "new": {}}
    node = {**NODE, "nodeid": "1", "online": "0", "new": []}
    status = status_of(enveloped([node, whole]))
    assert status.version == 7
    assert status.quorate is True
    assert status.nodes == (NodeStatus(name="pve1", nodeid=1, ip=ip_address("10.0.0.1"), online=False),)


json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.floats() | st.text(max_size=8),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(st.text(max_size=8), inner, max_size=3),
    max_leaves=8,
)
keys = st.sampled_from(["type", "name", "nodeid", "ip", "online", "quorate", "version", "ring0_addr"])
likely = st.sampled_from(["node", "cluster", 1, "1", "10.0.0.1"])
documents = st.lists(st.dictionaries(keys, json_values | likely, max_size=7) | json_values, max_size=3)


@pytest.mark.parametrize("shape", [Ticket, NodeStatus, ConfigNode])
@given(data=documents | json_values)
def test_random_json_raises_only_cluster_failed(shape: type[object], data: object) -> None:
    """With a one-line message."""
    complaints = []
    for read in (parse_status, partial(parse, shape)):
        try:
            read(data, "pve1")
        except ClusterFailed as exc:
            complaints.append(str(exc))
    assert all(complaint.isprintable() for complaint in complaints)


@given(st.binary(max_size=60), st.integers(201, 599))
def test_any_other_status_is_an_error(body: bytes, status: int) -> None:
    """Every status except 200 raises `ClusterFailed` with the status."""
    with pytest.raises(ClusterFailed, match=f"pve1 answered {status}"):
        read_response(answering(status, body), "pve1")


def test_errors_name_the_parameters() -> None:
    """The message and the reason for each parameter are on one line."""
    envelope = {"message": "Parameter verification failed.\n", "errors": {"node": "invalid\nformat"}}
    assert error_text(answering(400, b""), envelope) == (
        "400 Parameter verification failed. (node: invalid format)"
    )
    assert error_text(answering(595, b"", b"No route to host"), {}) == "595 No route to host"


async def test_a_ticket_is_not_shown(tmp_path: Path) -> None:
    """`repr` of a ticket and of a node does not contain it."""
    assert "PVE:root@pam" not in repr(Ticket(ticket="PVE:root@pam:1234"))
    async with served(tmp_path) as lab, lab.open() as node:
        assert "PVE" in node.headers["Cookie"]
        assert "PVE" not in repr(node)
