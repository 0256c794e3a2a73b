"""The examples of the manual's page about inventories, and a small REST service that fits the first."""

import json
import re
from contextlib import asynccontextmanager
from functools import partial
from urllib.parse import parse_qsl, unquote

import h11
import trio
import yaml
from attrs import define, field

from deploy.lab.homelab import free_port
from package.web.page_lab import config_in, register
from provd.admin.manual.pages import pages
from provd.config.provisioning import load_config
from provd.domain.baremetal.identity import HostIdentity, Identity
from provd.domain.errors import InventoryFailed
from provd.domain.lifecycle import State
from provd.provisioning.hosts.inventory_outbox import InventoryChoice
from provd.store import hosts
from provd.store.baremetal import identities
from provd.wiring import open_parts

REST, NETBOX = re.findall(r"```yaml\n(.*?)```", pages()["inventory"].text, re.DOTALL)
ONLY_CREATES = yaml.safe_load(REST)["infrastructure"]["create"] | {"never_updates": True}
TOKEN = "token-which-nobody-may-see"


def section_of(example, base_url, server_type="compute", **changes):
    """Return an example's section for this URL and server type. None removes a key."""
    section = yaml.safe_load(example)["infrastructure"]
    [type_id] = section["server_type_map"].values()
    section |= {"base_url": base_url, "server_type_map": {server_type: type_id}} | changes
    return {key: value for key, value in section.items() if value is not None}


def add_inventory(document, directory, section, token=TOKEN):
    """Put the section and a file with the token into the values of provisioning.yaml."""
    file = directory / "inventory-token"
    file.touch(mode=0o600)
    file.write_text(token)
    document["infrastructure"] = section
    document.setdefault("credentials", {})["infrastructure_token_file"] = str(file)


@asynccontextmanager
async def provd_with(directory, section, token=TOKEN):
    """Yield the parts of provd with this inventory. Its state stays in the directory."""
    file = config_in(directory)
    document = yaml.safe_load(file.read_text())
    add_inventory(document, directory, section, token)
    file.write_text(yaml.safe_dump(document, sort_keys=False))
    async with open_parts(load_config(file, {"STATE_DIRECTORY": str(directory / "state")}), {}) as parts:
        yield parts


async def installed(parts, name="pve1", number=1, serial="SERIAL-1"):
    """Return a ready host that provd has installed."""
    return await finish_installation(parts, await register(parts, name, number), number, serial)


async def finish_installation(parts, host, number=1, serial="SERIAL-1"):
    def write(change):
        hosts.set_address(change.db, host.id, f"192.0.2.{number}", f"uuid-{number}")
        hosts.set_state(change.db, host.id, State.READY, change.at)

    await parts.app_state.change(write)
    await set_serial(parts, host, serial)
    return parts.app_state.host(host.id)


async def set_serial(parts, host, serial):
    identity = HostIdentity(known=Identity(serials=(serial,)))
    await parts.store.write(lambda db: identities.put(db, host.id, identity))


async def send(parts, host, **choice):
    """Make one attempt to register the host. Return its error, or an empty text."""
    error = ""
    try:
        await parts.provisioning.inventory.send_now(host.id, InventoryChoice(**choice), "a test")
    except InventoryFailed as exc:
        error = str(exc)
    assert TOKEN not in error
    return error


async def remove(parts, host):
    return await parts.provisioning.inventory.remove(parts.app_state.host(host.id))


@define(eq=False)
class RestService:
    """Keeps servers at /api/servers. It gives each the lowest free number as its ID."""

    port: int = field(factory=free_port)
    servers: dict = field(factory=dict)
    requests: list = field(factory=list)
    """The method and the target of each."""
    ignores_filters: bool = False
    no_match: tuple = (200, [])
    """The reply to a search without a result."""
    id_field: str = "id"
    """The field by which a path names a server."""
    updates_by_name: bool = False
    """Whether a POST updates the server with its name, if there is one, and always gets 200."""
    instead: dict = field(factory=dict)
    """By method, a status and a body for its next request, which has no effect."""
    afterwards: dict = field(factory=dict)
    """The same for a request that has its effect. None closes the connection, and an event is awaited."""
    has_acted: trio.Event = field(factory=trio.Event)

    @property
    def base_url(self):
        return f"http://127.0.0.1:{self.port}/api"

    @property
    def changes(self):
        return [request for request in self.requests if not request.startswith("GET")]

    def add(self, **server):
        number = min(set(range(1, len(self.servers) + 2)) - set(self.servers))
        self.servers[number] = server | {"id": number}
        return self.servers[number]

    @asynccontextmanager
    async def up(self):
        async with trio.open_nursery() as nursery:
            await nursery.start(partial(trio.serve_tcp, self._receive, self.port, host="127.0.0.1"))
            yield self
            nursery.cancel_scope.cancel()

    def _act(self, method, target, body):
        path, _, query = target.partition("?")
        if path == "/api/servers" and method == "POST":
            values = json.loads(body)
            if not self.updates_by_name:
                return 201, self.add(**values)
            named = [server for server in self.servers.values() if server["name"] == values["name"]]
            server = named[0] if named else self.add()
            server.update(values)
            return 200, server
        if path == "/api/servers":
            wanted = {} if self.ignores_filters else dict(parse_qsl(query))
            found = [server for server in self.servers.values() if wanted.items() <= server.items()]
            return (200, found) if found else self.no_match
        by_path = {f"/api/servers/{server[self.id_field]}": server for server in self.servers.values()}
        if (server := by_path.get(unquote(path))) is None:
            return 404, {"error": "not found"}
        if method == "DELETE":
            return 200, self.servers.pop(server["id"])
        server.update(json.loads(body or "{}"))
        return 200, server

    async def _receive(self, stream):
        http = h11.Connection(h11.SERVER)
        body = b""
        async with stream:
            while not isinstance(event := http.next_event(), h11.EndOfMessage):
                if event is h11.NEED_DATA:
                    http.receive_data(bytes(await stream.receive_some(65536)))
                elif isinstance(event, h11.Request):
                    request = event
                elif isinstance(event, h11.Data):
                    body += event.data
                else:
                    return
            method = request.method.decode()
            self.requests.append(f"{method} {request.target.decode()}")
            if dict(request.headers).get(b"x-api-key") != TOKEN.encode():
                self.instead[method] = (401, {"error": "wrong token"})
            reply = self.instead.pop(method, None) or self._act(method, request.target.decode(), body)
            reply = self.afterwards.pop(method, reply)
            self.has_acted.set()
            if isinstance(reply, trio.Event):
                await reply.wait()
            elif reply is not None:
                content = json.dumps(reply[1]).encode()
                head = f"HTTP/1.1 {reply[0]} X\r\nContent-Length: {len(content)}\r\nConnection: close\r\n\r\n"
                await stream.send_all(head.encode() + content)
