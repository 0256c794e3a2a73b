"""Anonymous clients on the LAN while a host is being rebuilt."""

import json
from collections.abc import AsyncIterator
from pathlib import Path

import pytest
import trio

from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import Host, Mac
from provd.domain.lifecycle import State
from provd.domain.operations import Kind
from provd.parts import Parts
from provd.provisioning.hosts.register import HostDefinition
from provd.store import activity
from provd.web.app import create_app
from provd.web.http import anonymous_limit, server
from provd.web.http.auth import create_token
from provd.wiring import open_parts
from support.example_config import example_config
from support.timeouts import TIMEOUT

MAC = Mac("02:00:00:00:00:01")
SERVER_TYPES = "server_types: {nuc: {display_name: NUC, boot_disk: /dev/sda, hostname_prefix: nuc}}"


class Lan:
    def __init__(self, parts: Parts, host: Host, port: int) -> None:
        self.parts = parts
        self.host = host
        self.port = port

    async def ask(
        self, method: str, path: str, body: bytes = b"", *headers: str, address: str = "127.0.0.9"
    ) -> tuple[int, bytes]:
        """One request from `address`. The status is 0 if provd closed the connection."""
        lines = [f"{method} {path} HTTP/1.1", "Host: localhost", "Connection: close", *headers]
        head = "\r\n".join([*lines, f"Content-Length: {len(body)}", "", ""]).encode()
        answer = b""
        with trio.fail_after(TIMEOUT):
            async with await trio.open_tcp_stream("127.0.0.1", self.port, local_address=address) as stream:
                try:
                    await stream.send_all(head + body)
                    async for data in stream:
                        answer += data
                except trio.BrokenResourceError:
                    pass
        start, _, content = answer.partition(b"\r\n\r\n")
        return int(start.split()[1]) if start else 0, content

    async def the_rebuild_continues(self) -> None:
        """The real machine gets its script and answer file, and the operator sees it."""
        status, script = await self.ask("GET", f"/ipxe/{MAC}", address="127.0.0.2")
        assert status == 200
        assert b"proxmox-start-auto-installer" in script
        status, answer = await self.ask("POST", "/api/boot/answer", system("9.1"), address="127.0.0.2")
        assert status == 200, answer
        token = await create_token(self.parts.app_state, "laptop", by="a test")
        header = f"Authorization: Bearer {token.reveal()}"
        status, host = await self.ask("GET", f"/api/hosts/{self.host.id}", b"", header)
        assert status == 200
        assert json.loads(host)["state"] == State.INSTALLING


def system(release: str) -> bytes:
    """The installer's request for its answer file."""
    document = {
        "product": {"fullname": "Proxmox VE", "product": "pve", "enable_btrfs": True},
        "iso": {"release": release, "isorelease": "1"},
        "dmi": {"system": {"serial": "G6", "name": "NUC"}, "baseboard": {}, "chassis": {}},
        "network_interfaces": [{"link": "enp2s0", "mac": str(MAC)}],
    }
    return json.dumps(document).encode()


@pytest.fixture
async def lan(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[Lan]:
    """The limits are small, so that an attack is short."""
    monkeypatch.setattr(server, "MOST_CONNECTIONS", 20)
    monkeypatch.setattr(anonymous_limit, "OWN_SECONDS", 1e6)
    monkeypatch.setattr(anonymous_limit, "SHARED_BURST", 20)
    monkeypatch.setattr(anonymous_limit, "SHARED_SECONDS", 1e6)
    async with (
        open_parts(example_config(tmp_path, server_types=SERVER_TYPES), {}) as parts,
        trio.open_nursery() as nursery,
    ):
        host = await parts.provisioning.registry.register(
            HostDefinition(mac=MAC, server_type="nuc"), "a test"
        )
        await parts.operations.start(host.id, Kind.REBUILD, "a test")
        [(_, port)] = await nursery.start(server.serve, create_app(parts), [server.listen("127.0.0.1:0")])
        yield Lan(parts, host, port)
        nursery.cancel_scope.cancel()


async def test_idle_connections_lock_nobody_out(lan: Lan) -> None:
    """From two addresses, each with more than provd serves at a time."""
    async with trio.open_nursery() as nursery:

        async def idle(address: str) -> None:
            async with await trio.open_tcp_stream("127.0.0.1", lan.port, local_address=address):
                await trio.sleep_forever()

        for number in range(60):
            nursery.start_soon(idle, f"127.0.1.{number % 2 + 1}")
        await trio.testing.wait_all_tasks_blocked()
        await lan.the_rebuild_continues()
        nursery.cancel_scope.cancel()


@pytest.mark.parametrize(
    "attack",
    [
        ("POST", "/api/boot/answer", b"[" + b"[]," * 80_000 + b"0]"),
        ("POST", "/api/boot/answer", system("8.2")),
        ("GET", "/ipxe/02:00:00:00:01:{:02x}", b""),
        ("GET", f"/ipxe/{MAC}", b""),
        ("GET", "/api/hosts", b""),
    ],
    ids=["large JSON", "wrong answer request", "random MACs", "MAC of the host", "no token"],
)
async def test_many_requests_do_not_stop_a_rebuild(lan: Lan, attack: tuple[str, str, bytes]) -> None:
    """They are refused after a while, and add only a few rows to the history."""
    method, path, body = attack
    await lan.ask("GET", f"/ipxe/{MAC}", address="127.0.0.2")
    statuses = [(await lan.ask(method, path.format(number), body))[0] for number in range(80)]
    assert statuses[:50].count(429) == 0
    assert 429 in statuses
    await lan.the_rebuild_continues()
    await lan.parts.baremetal.boot_tracker.discovered_machines.write()
    assert await lan.parts.app_state.write_pending()
    assert len(lan.parts.store.read(lambda db: activity.after(db, 0, 100))) < 25


async def test_forged_dhcp_requests_do_not_stop_a_network_boot(lan: Lan) -> None:
    """The real machine is still offered iPXE."""
    for _ in range(100):
        lan.parts.baremetal.boot_policy.on_contact(
            BootContact(mac=MAC, hop=Hop.DISCOVER, message="asked for a boot server")
        )
    assert not lan.parts.baremetal.boot_policy.policy(MAC).looping
    await lan.the_rebuild_continues()
