"""An inventory service that checks provd's requests against `deploy/inventory-openapi.yaml`.

Tests can stop it, start it again, and choose its responses.
"""

import json
import re
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from functools import partial
from pathlib import Path
from typing import Any
from urllib.parse import unquote
from uuid import uuid4

import h11
import trio
import yaml
from attrs import define, field, frozen

from deploy.lab.homelab import free_port
from support.daemon.world import Json, World
from support.timeouts import TIMEOUT

CONTRACT = yaml.safe_load((Path(__file__).parents[3] / "deploy" / "inventory-openapi.yaml").read_text())
TYPE_ID = "compute-small"
TOKEN = f'{uuid4().hex}/token+"with=marks'
"""With characters that are escaped in JSON, HTML and URLs."""


@frozen
class ReceivedServer:
    hardware_id: str
    server: Json
    authorization: str


@define(eq=False)
class Inventory:
    port: int
    answer: Callable[[str], bytes] = lambda authorization: (
        b"HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n"
    )
    """The whole response, for the received `Authorization` header."""
    received: list[ReceivedServer] = field(factory=list)
    may_answer: trio.Event = field(factory=trio.Event)
    """A test can replace it by another event to delay the response."""
    _more: trio.Event = field(factory=trio.Event)

    def __attrs_post_init__(self) -> None:
        self.may_answer.set()

    @property
    def base_url(self) -> str:
        return f"http://127.0.0.1:{self.port}/api/v1"

    @asynccontextmanager
    async def up(self) -> AsyncIterator[None]:
        async with trio.open_nursery() as nursery:
            await nursery.start(partial(trio.serve_tcp, self._receive, self.port, host="127.0.0.1"))
            yield
            nursery.cancel_scope.cancel()

    async def asked(self, times: int) -> None:
        """Wait for this number of requests."""
        with trio.fail_after(TIMEOUT):
            while len(self.received) < times:
                await self._more.wait()

    async def _receive(self, stream: trio.SocketStream) -> None:
        http = h11.Connection(h11.SERVER)
        request = None
        body = b""
        async with stream:
            while not isinstance(event := http.next_event(), h11.EndOfMessage):
                if event is h11.NEED_DATA:
                    http.receive_data(bytes(await stream.receive_some(65536)))
                elif isinstance(event, h11.Request):
                    request = event
                elif isinstance(event, h11.Data):
                    body += event.data
            assert request is not None
            received = read(request, body)
            self.received.append(received)
            self._more.set()
            self._more = trio.Event()
            await self.may_answer.wait()
            await stream.send_all(self.answer(received.authorization))


def new_inventory() -> Inventory:
    """Return a stopped inventory server with a free port."""
    return Inventory(free_port())


def plain(status: str, body: str) -> bytes:
    """A response with a status such as "401 Unauthorized"."""
    content = body.encode()
    head = f"HTTP/1.1 {status}\r\nContent-Length: {len(content)}\r\nConnection: close\r\n\r\n"
    return head.encode() + content


def read(request: h11.Request, body: bytes) -> ReceivedServer:
    """Fails if the request does not match the contract."""
    fields = {name.decode(): value.decode() for name, value in request.headers}
    prefix, _, segment = request.target.decode().rpartition("/")
    assert request.method == b"PUT"
    assert prefix == "/api/v1/servers"
    assert fields["content-type"] == "application/json"
    server = json.loads(body)
    schema: dict[str, Any] = CONTRACT["components"]["schemas"]["Server"]
    assert set(server) == set(schema["required"]) == set(schema["properties"])
    for name, rule in schema["properties"].items():
        assert re.search(rule.get("pattern", "."), server[name]), f"{name}: {server[name]}"
    return ReceivedServer(unquote(segment), server, fields.get("authorization", ""))


def use_inventory(world: World, inventory: Inventory, **types: str) -> None:
    """Configure it before the daemon starts. `types` is the map of server types."""
    token = world.lab.directory / "inventory-token"
    token.touch(mode=0o600)
    token.write_text(TOKEN + "\n")

    def change(document: Json) -> None:
        document["infrastructure"] = {"base_url": inventory.base_url, "server_type_map": types}
        document["credentials"]["infrastructure_token_file"] = str(token)

    world.configure(change)
