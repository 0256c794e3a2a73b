"""Gives the daemon's parts their SSH sessions and API responses through the owner's login."""

import json
import re
from collections.abc import Collection, Mapping
from contextlib import AbstractAsyncContextManager
from functools import partial
from shlex import quote
from typing import Any, NoReturn, Self
from urllib.parse import unquote

import trio
from attrs import Factory, evolve, frozen

from provd.domain.errors import ClusterFailed, SshFailed
from provd.first_look.login import AgentSession
from provd.proxmox.api.client import ClusterStatus, parse_status
from provd.proxmox.api.responses import parse_rows, unexpected
from provd.proxmox.read.cache import SharedAnswers
from provd.proxmox.read.paths import NO_SUCH_PATH
from provd.system import clock
from provd.system.http import http_client
from provd.system.http.http_client import AsyncBaseTransport, Request, Response
from provd.system.keys import KeyPair
from provd.system.runtime import REAL, Runtime
from provd.system.ssh import ssh_client
from provd.system.ssh.ssh_client import Completed, OutputStream, Session
from provd.system.ssh.ssh_session import HostKey

ANSWER_SECONDS = 30.0
"""The time limit for an API path, as pveproxy has it."""

_VERIFIED = HostKey("ssh-ed25519", b"verified by ssh")


@frozen
class _StorageRow:
    node: str
    storage: str
    status: str = ""


@frozen(kw_only=True, eq=False)
class Nodes:
    """The nodes behind a login."""

    login: AgentSession
    status: ClusterStatus
    release: str
    active_storages: Mapping[str, Collection[str]]
    """For each node, the storages that Proxmox VE has activated there by itself."""
    _answers: SharedAnswers = Factory(SharedAnswers)

    @classmethod
    async def read(cls, login: AgentSession) -> Self:
        """Ask the node of the login for its release and its cluster. Raises `OutsideFailed`."""

        async def get(path: str) -> Any:
            with trio.move_on_after(ANSWER_SECONDS):
                if (done := await login.get(login.node, "", path)).exit_status != 0:
                    raise ClusterFailed(f"{login.node} cannot read {path}: {done.last_lines}")
                try:
                    return json.loads(done.stdout)
                except ValueError as exc:
                    raise unexpected(f"{login.node}{path}", "no JSON") from exc
            raise ClusterFailed(f"{login.node} did not read {path} in time. See there: `pvecm status`")

        version = await get("/version")
        storages = "/cluster/resources?type=storage"
        status = parse_status(await get("/cluster/status"), f"{login.node}/cluster/status")
        active: dict[str, list[str]] = {node.name: [] for node in status.nodes}
        for row in parse_rows(_StorageRow, await get(storages), f"{login.node}{storages}"):
            if row.status == "available" and row.node in active:
                active[row.node].append(row.storage)
        release = str(version.get("version", "")) if isinstance(version, dict) else ""
        return cls(login=login, status=status, release=release, active_storages=active)

    @property
    def addresses(self) -> Mapping[str, str]:
        """The address of each node that has one. The node of the login needs none, and comes first."""
        listed = sorted(self.status.nodes, key=lambda node: not node.local)
        return {node.name: str(node.ip or "127.0.0.1") for node in listed if node.ip or node.local}

    @property
    def runtime(self) -> Runtime:
        """The runtime in which provd reaches these nodes, and no other machine."""
        return evolve(
            REAL,
            wall_clock=clock.CLOCK.get(),
            open_ssh_session=self._open_session,
            open_http_transport=lambda _fingerprint, _legacy_tls: _Api(self),
        )

    def at(self, address: str) -> str | None:
        """Return the name of the node with this address, or None."""
        return next((name for name, own in self.addresses.items() if own == address), None)

    async def run(self, node: str, command: str) -> Completed:
        """Run a command on a node, and tell its scripts which storages they may use. Raises `SshFailed`."""
        storages = quote(" ".join(self.active_storages[node]))
        command = f"export PROVD_ACTIVE_STORAGES={storages}; {command}"
        done = await self.login.run(node, self._address_of(node), command)
        if len(done.stdout) + len(done.stderr) > ssh_client.OUTPUT_LIMIT:
            raise SshFailed(f"a command on {node} has printed too much")
        return done

    async def get(self, node: str, path: str) -> Completed:
        """Read an API path on a node, once for the whole look. Raises `SshFailed`."""
        return await self._answers.get(
            (node, path), partial(self.login.get, node, self._address_of(node), path)
        )

    def _address_of(self, node: str) -> str:
        """Return the address of an online node. Raises `SshFailed` for any other."""
        if node not in self.addresses or not any(
            row.name == node and row.online for row in self.status.nodes
        ):
            raise SshFailed(f"{node} is offline")
        return self.addresses[node]

    async def _open_session(self, address: str, _port: int, _peer: str) -> Session:
        await trio.lowlevel.checkpoint()
        if (node := self.at(address)) is None:
            raise SshFailed(f"{address} is no node of the cluster")
        return _Session(self, node)


class _Session(Session):
    """Runs commands on one node. `ssh` has verified the node and has logged in, so the keys do not matter."""

    is_worth_keeping = False

    def __init__(self, nodes: Nodes, node: str) -> None:
        self._nodes = nodes
        self.peer = node

    async def run(self, command: str, stdin: bytes = b"") -> Completed:
        if stdin:
            self._refuse()
        return await self._nodes.run(self.peer, command)

    def open_stream(self, command: str, stdin: bytes = b"") -> AbstractAsyncContextManager[OutputStream]:
        self._refuse()

    async def host_key(self, pinned: Collection[HostKey] | None) -> HostKey:
        await trio.lowlevel.checkpoint()
        return _VERIFIED

    async def log_in(self, user: str, key: KeyPair) -> bool:
        await trio.lowlevel.checkpoint()
        return True

    async def close(self) -> None:
        await trio.lowlevel.checkpoint()

    def _refuse(self) -> NoReturn:
        raise self.failed("a first look copies no files")


@frozen
class _Api(AsyncBaseTransport):
    """Answers GET requests like pveproxy, which also sends each path of a node to that node."""

    _nodes: Nodes

    async def handle_async_request(self, request: Request) -> Response:
        if (asked := self._nodes.at(request.url.host)) is None:
            raise http_client.HTTPError(f"{request.url.host} is no node of the cluster")
        if request.method != "GET":
            return _failure(403, "a first look changes nothing")
        path = unquote(request.url.raw_path.decode()).removeprefix("/api2/json")
        node = named[1] if (named := re.match("/nodes/([^/?]+)", path)) else asked
        try:
            with trio.fail_after(ANSWER_SECONDS):
                done = await self._nodes.get(node, path)
        except (SshFailed, trio.TooSlowError) as exc:
            return _failure(599, str(exc))
        if done.exit_status != 0:
            return _failure(501 if NO_SUCH_PATH in done.stderr else 500, done.last_lines)
        return Response(200, text=f'{{"data": {done.stdout}}}')


def _failure(status: int, message: str) -> Response:
    return Response(status, json={"data": None, "message": message})
