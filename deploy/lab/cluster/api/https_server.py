"""The HTTPS server of one node: sockets, TLS, HTTP/1.1 and the response format. `routes.py` has the API.

Every connection gets the node's current certificate. The listening socket is closed while the node's API is
down, so that clients get real errors.
"""

import hashlib
import json
import math
import re
import socket
import ssl
import struct
from base64 import b64encode
from collections.abc import Callable, Iterable
from contextlib import suppress
from email.utils import formatdate
from pathlib import Path
from typing import Any
from urllib.parse import parse_qsl, unquote

import h11
import trio
from attrs import frozen

from deploy.lab.cluster.api.request import PMXCFS_DOWN, View, fail_parameters, view_of_node
from deploy.lab.cluster.api.routes import answer
from deploy.lab.cluster.api.web_shell import serve_terminal
from deploy.lab.cluster.cluster import Cluster
from deploy.lab.cluster.locked_file import read_file
from deploy.lab.cluster.node import served_certificate
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.node.network import management_address
from deploy.lab.cluster.node.tickets import ApiError
from deploy.lab.cluster.state import ClusterNode, ClusterState
from deploy.lab.runtime import SIMULATOR, true_time, wait_for_change

MAX_BODY = 512 * 1024

Headers = Iterable[tuple[bytes, bytes]]
"""The names are in lower case."""


async def serve_api(
    cluster: Cluster,
    node: str,
    *,
    root: Path | None = None,
    poll_seconds: float = 0.1,
    task_status: trio.TaskStatus[tuple[str, int]] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Serve the API of `node` until cancelled. Reports its address and port.

    `node` is a member of `cluster`. With `root` it is the machine in that directory, which can join later.
    Nodes use the cluster's `api_port`. Every `poll_seconds`, checks whether another process has
    stopped or started the API.
    """
    async with trio.open_nursery() as nursery:
        server = Server(cluster, node, root, nursery)
        with suppress(FileNotFoundError):
            server.certificate()
        ip = server.ip()
        listener = await _listen(ip, cluster.read().api_port)
        port = listener.socket.getsockname()[1]
        if cluster.read().api_port == 0:
            with cluster.edit() as state:
                state.api_port = port
        task_status.started((ip, port))
        while True:
            async with listener, trio.open_nursery() as accepting:
                accepting.start_soon(server.accept, listener)
                await server.wait_until(poll_seconds, down=True, or_leaves=ip)
                accepting.cancel_scope.cancel(reason="the simulated API goes down")
            await server.wait_until(poll_seconds, down=False)
            listener = await _listen(ip := server.ip(), port)


async def _listen(ip: str, port: int) -> trio.SocketListener:
    [listener] = await trio.open_tcp_listeners(port, host=ip)
    return listener


@frozen
class Reply:
    status: int
    reason: str
    headers: list[tuple[str, str]]
    body: bytes


class Server:
    def __init__(self, cluster: Cluster, node: str, root: Path | None, nursery: trio.Nursery) -> None:
        self._cluster = cluster
        self._first_name = node
        self._root = root
        self._can_change = root is not None and Machine(root).read().by_hand
        self._nursery = nursery
        self._documents = [cluster.document, *([Machine(root).document] if root else [])]
        self._contexts: dict[bytes, ssl.SSLContext] = {}
        self._former: bytes | None = None
        """The old certificate, which some workers of pveproxy serve after a join."""
        self._old_worker = False
        """Whether the last connection got the old certificate."""

    # --- the current state of the node ----------------------------------------------------------------

    @property
    def _node(self) -> str:
        return Machine(self._root).read().hostname if self._can_change and self._root else self._first_name

    def ip(self) -> str:
        if self._root is not None:
            return Machine(self._root).read().ip
        return management_address(self._cluster.glance().nodes[self._node])

    def is_node(self) -> bool:
        """Whether it has ever joined. It may have been removed since."""
        return self._root is None or Machine(self._root).read().joined

    def is_down(self) -> bool:
        if self._root is not None and "pveproxy" in Machine(self._root).read().stopped_units:
            return True
        if not self.is_node():
            return False
        state = self._cluster.glance()
        node = state.nodes.get(self._node)
        if self._node in (*state.faults.peer_down, *state.faults.cut_off):
            return True
        return node is None and self._root is None

    def view(self) -> View:
        """Raises `ApiError` while the node has no /etc/pve."""
        state = self._cluster.read()
        if self.is_node():
            return view_of_node(self._cluster, state, self._node, self._root)
        assert self._root is not None  # otherwise it is a node
        machine = Machine(self._root)
        own = machine.read()
        if not own.pve_cluster or own.corosync:
            raise ApiError(500, PMXCFS_DOWN)
        alone = ClusterState(name=None, profile=state.profile, api_port=state.api_port, timings=state.timings)
        alone.nodes[self._node] = ClusterNode(
            nodeid=0, links={"0": own.ip}, online=True, seen=True, root_password=own.root_password
        )
        return View(alone, machine.pve, self._node, machine, self._cluster)

    def certificate(self) -> bytes:
        """Return the certificate for a new connection; without /etc/pve the last one, like pveproxy.

        After a join the old one is served until pveproxy has reloaded, then both alternate.
        """
        leaf = self._leaf()
        pem = _content(leaf)
        if pem is None:
            if self._former is None:
                raise FileNotFoundError(leaf)
            return self._former
        if pem not in self._contexts:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(leaf, leaf.with_suffix(".key"))
            context.num_tickets = 0  # No client resumes a session.
            context.set_ecdh_curve("prime256v1")  # the defaults of some systems are many times slower
            self._contexts[pem] = context
        state = self._cluster.glance()
        node = state.nodes.get(self._node)
        joined_at = 0.0 if node is None else node.joined_at if node.root else math.inf
        reloaded_at = joined_at + state.timings.old_certificate
        if self._former is None or true_time() > reloaded_at + state.timings.mixed_certificates:
            self._former = pem
        self._old_worker = not self._old_worker
        return self._former if true_time() < reloaded_at or self._old_worker else pem

    def _leaf(self) -> Path:
        """The file with the current certificate."""
        pve = Machine(self._root).pve if self._root else self._cluster.pve
        return served_certificate.served_leaf(pve, self._node)

    async def wait_until(self, poll_seconds: float, *, down: bool, or_leaves: str = "") -> None:
        while True:
            before = self._written()
            if self.is_down() is down or (self._can_change and or_leaves not in ("", self.ip())):
                return
            while self._written() == before:
                await wait_for_change(poll_seconds)

    def _written(self) -> list[bytes]:
        """Return the files that `is_down` reads. Two versions can have the same inode and time."""
        return [read_file(document) for document in self._documents]

    # --- connections --------------------------------------------------------------------------------

    async def accept(self, listener: trio.SocketListener) -> None:
        """Accept connections until cancelled, also after an outage that was too short to be noticed."""
        simulator = SIMULATOR.get()
        place = listener.socket.getsockname()
        listening = simulator.api_servers if simulator else {}
        listening[place] = self
        try:
            while True:
                stream = await listener.accept()
                if self.is_down():
                    # Too late for a refused connection, so reset it, like a server that is just stopping.
                    stream.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                    await stream.aclose()
                else:
                    self._nursery.start_soon(self.serve_connection, stream)
        finally:
            del listening[place]

    def watch_connection(self) -> Callable[[], bool]:
        """Return a function that says whether a connection that begins now is still open."""
        certificate = _content(self._leaf())
        written = self._written()

        def is_open() -> bool:
            nonlocal written
            before = written
            written = self._written()
            return written == before or (not self.is_down() and _content(self._leaf()) == certificate)

        return is_open

    async def serve_connection(self, stream: trio.SocketStream) -> None:
        """Serve one connection until either side closes it."""
        async with stream:
            try:
                dropped = self.drops_packets_of(stream.socket.getpeername()[0])
                context = self._contexts[self.certificate()]
            except OSError:
                return  # the client has left, or the node has no certificate yet
            try:
                if dropped:
                    while await stream.receive_some():
                        pass  # a firewall drops packets silently
                    return
                tls = trio.SSLStream(stream, context, server_side=True, https_compatible=True)
                await self._serve_http(tls)
            except* trio.BrokenResourceError, h11.RemoteProtocolError:
                pass  # Errors of a client only affect its own connection, also in a terminal's nursery.

    def drops_packets_of(self, peer: str) -> bool:
        state = self._cluster.glance()
        node = state.nodes.get(self._node)
        return self.is_node() and node is not None and node.firewalled and peer not in state.management

    async def _serve_http(self, stream: trio.SSLStream[trio.SocketStream]) -> None:
        http = h11.Connection(h11.SERVER)

        async def receive() -> h11.Event | type[h11.NEED_DATA] | type[h11.PAUSED]:
            while (event := http.next_event()) is h11.NEED_DATA:
                http.receive_data(bytes(await stream.receive_some(65536)))
            return event

        is_open = self.watch_connection()
        while isinstance(request := await receive(), h11.Request):
            if not is_open():
                return  # pveproxy has stopped, or restarted with another certificate
            body = b""
            while isinstance(part := await receive(), h11.Data):
                body += part.data
                if len(body) > MAX_BODY:
                    return
            reply = await self._respond(request.method, request.target, request.headers, body)
            if reply.status == 200 and request.target.partition(b"?")[0].endswith(b"/vncwebsocket"):
                await self._open_terminal(stream, http, request)
                return
            events = (
                h11.Response(status_code=reply.status, reason=reply.reason.encode(), headers=reply.headers),
                h11.Data(data=reply.body),
                h11.EndOfMessage(),
            )
            await stream.send_all(b"".join(http.send(event) or b"" for event in events))
            if http.our_state is h11.MUST_CLOSE:
                return
            http.start_next_cycle()

    async def _open_terminal(
        self, stream: trio.SSLStream[trio.SocketStream], http: h11.Connection, request: h11.Request
    ) -> None:
        key = dict(request.headers)[b"sec-websocket-key"]
        accept = b64encode(hashlib.sha1(key + b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11").digest()).decode()
        headers = [("Upgrade", "websocket"), ("Connection", "upgrade"), ("Sec-WebSocket-Accept", accept)]
        await stream.send_all(http.send(h11.InformationalResponse(status_code=101, headers=headers)) or b"")
        # For the shell of another node, termproxy logs in there over SSH.
        view = self.view()
        node = request.target.decode().partition("/nodes/")[2].partition("/")[0]
        root = (
            view.machine.root
            if node == view.node
            else Path(view.cluster.read().nodes[node].root or "/nonexistent")
        )
        await serve_terminal(stream, http.trailing_data[0], root)

    async def respond_in_task(
        self, method: bytes, target: bytes, fields: Headers, body: bytes
    ) -> Reply | None:
        """Answer a request without a socket, also if the caller leaves. None: the node has stopped."""
        reply = None
        ended = trio.Event()

        async def respond() -> None:
            nonlocal reply
            try:
                reply = await self._respond(method, target, fields, body)
            finally:
                ended.set()

        self._nursery.start_soon(respond)
        await ended.wait()
        return reply

    async def _respond(self, method: bytes, target: bytes, fields: Headers, body: bytes) -> Reply:
        status, reason, content = await self._answer(method, target, fields, body)
        headers = [
            ("Date", formatdate(true_time() + self._cluster.glance().faults.clock_ahead, usegmt=True)),
            ("Server", "pve-api-daemon/3.0"),
            ("Cache-Control", "max-age=0"),
            ("Content-Type", "application/json;charset=UTF-8"),
            ("Content-Length", str(len(content))),
            *([("Connection", "close")] if status >= 400 else []),
        ]
        return Reply(status, reason, headers, content)

    async def _answer(
        self, method: bytes, target: bytes, fields: Headers, body: bytes
    ) -> tuple[int, str, bytes]:
        """Status, reason phrase and body."""
        path, _, query = target.decode("latin-1").partition("?")
        headers = {name.decode("latin-1"): value.decode("latin-1") for name, value in fields}
        message_in_body = self._cluster.glance().release.message_in_body
        try:
            data = await answer(
                self.view(),
                method=method.decode("latin-1"),
                path=unquote(path),
                headers=headers,
                parameters=parameters_in(query, headers.get("content-type", ""), body),
            )
        except ApiError as error:
            message = str(error)
            reason = re.sub(r"[\x00-\x1f\x7f]", " ", message.partition("\n")[0])
            if error.status == 401:
                await trio.sleep(self._cluster.glance().timings.auth_delay)
            if error.status == 401 or error.status >= 595:
                return error.status, reason, b""
            document: dict[str, Any] = {"data": None}
            if message_in_body:
                document["message"] = f"{message}\n"
            if error.errors:
                document["errors"] = error.errors
            return error.status, reason, json.dumps(document).encode()
        return 200, "OK", json.dumps({"data": data}, ensure_ascii=False).encode()


def _content(path: Path) -> bytes | None:
    """None if there is no such file."""
    with suppress(FileNotFoundError):
        return path.read_bytes()
    return None


def parameters_in(query: str, content_type: str, body: bytes) -> dict[str, str]:
    """All parameters from query and body as strings. Raises `ApiError` for an unreadable body."""
    found = dict(parse_qsl(query, keep_blank_values=True))
    text = body.decode("utf-8", "replace")
    if not text:
        return found
    if not re.match(r"application/json\b", content_type):
        return found | dict(parse_qsl(text, keep_blank_values=True))
    try:
        document = json.loads(text)
    except ValueError, RecursionError:
        document = None
    if not isinstance(document, dict):
        fail_parameters({"body": "malformed JSON string"})
    return found | {
        name: str(int(value)) if isinstance(value, bool) else str(value)
        for name, value in document.items()
        if value is not None
    }
