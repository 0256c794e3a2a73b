"""The proxy-DHCP server beside other DHCP servers, in network namespaces."""

import json
import os
import shutil
import sys
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from ipaddress import IPv4Address
from pathlib import Path

import pytest
import trio
from attrs import frozen

from package.baremetal.pxe.dhcp.client import ACK, GUID, OFFER, REQUEST, packet
from package.baremetal.pxe.dhcp.reply_checker import Packet, check_reply, read
from support.namespaces import Namespace, appears, bridge, configure, namespaces, needs_namespaces, plug
from support.timeouts import TIMEOUT

ROOT = Path(__file__).parents[5]
RESPONDER = Path(__file__).with_name("responder.py")
DNSMASQ = shutil.which("dnsmasq")
LAST = 0xFFFFFFFF

pytestmark = [
    needs_namespaces,
    pytest.mark.skipif(DNSMASQ is None, reason="needs Debian's package dnsmasq-base"),
]


@frozen(kw_only=True)
class Lan:
    switch: Namespace
    client: Namespace
    server: Namespace
    directory: Path

    @contextmanager
    def firmware(self, interface: str = "eth0", address: str = "0.0.0.0") -> Iterator[Firmware]:
        with self.client.udp(interface=interface, address=address, port=68) as sock:
            yield Firmware(trio.socket.from_stdlib_socket(sock))

    @asynccontextmanager
    async def provd(self) -> AsyncIterator[str]:
        """How it shares port 67."""
        log = self.directory / "provd.log"
        command = [sys.executable, str(RESPONDER), "--interface", "lan", "--subnet", "10.77.0.0/24"]
        environment = {**os.environ, "PYTHONPATH": str(ROOT)}
        async with self.server.process(*command, log=log, env=environment) as process:
            said = json.loads(await appears(process, log, r"^\{.*\}$"))
            assert said["address"] == "10.77.0.2"
            yield said["sharing"]

    @asynccontextmanager
    async def dnsmasq(self, namespace: Namespace, interface: str, *options: str) -> AsyncIterator[None]:
        """A DHCP server that assigns addresses only, as on most LANs."""
        log = self.directory / "dnsmasq.log"
        async with namespace.process(
            "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--user=root", "--port=0",
            "--no-ping", f"--interface={interface}", "--dhcp-range=10.77.0.100,10.77.0.200,1h",
            "--dhcp-authoritative", "--pid-file=", f"--dhcp-leasefile={self.directory}/leases",
            "--log-dhcp", "--log-facility=-",
            *options, log=log,
        ) as process:  # fmt: skip
            await appears(process, log, r"DHCP, IP range|failed to bind")
            yield


@frozen
class Firmware:
    sock: trio.socket.SocketType

    async def ask(self, data: bytes) -> None:
        await self.sock.sendto(data, ("255.255.255.255", 67))

    async def offers(self) -> tuple[bytes, bytes]:
        """The offer of the proxy and the offer of the DHCP server."""
        found: dict[bool, bytes] = {}
        with trio.fail_after(TIMEOUT):
            while len(found) < 2:
                data = await self.sock.recv(2048)
                found[read(data).yiaddr != "0.0.0.0"] = data
        return found[False], found[True]

    async def hears_nothing_more(self) -> None:
        """Asserts that no packet is pending: the next one received is the reply to a new request."""
        await self.ask(packet(mac="52:54:00:ff:ff:ff", xid=LAST))
        with trio.fail_after(TIMEOUT):
            while True:
                seen = read(await self.sock.recv(2048))
                assert seen.xid == LAST
                if seen.yiaddr == "0.0.0.0":
                    return


@pytest.fixture
def lan(tmp_path: Path) -> Iterator[Lan]:
    """A switch at 10.77.0.1, provd's machine at 10.77.0.2, and a machine without an address."""
    with namespaces("switch", "client", "server") as (switch, client, server):
        bridge(switch, "br0", "10.77.0.1/24")
        plug(client, "eth0", switch, "br0")
        plug(server, "lan", switch, "br0", "10.77.0.2/24")
        yield Lan(switch=switch, client=client, server=server, directory=tmp_path)


async def get_lease(firmware: Firmware, server: str) -> Packet:
    """A PXE client's exchange: two offers, and an address from the DHCP server."""
    asked = packet(options=[GUID])
    await firmware.ask(asked)
    ours, theirs = await firmware.offers()
    assert read(ours).option(53) == read(theirs).option(53) == bytes([OFFER])
    assert check_reply(ours, asked, server="10.77.0.2").boot_file == "x64.efi"
    address = read(theirs).yiaddr
    chosen = [(54, IPv4Address(server).packed), (50, IPv4Address(address).packed)]
    await firmware.ask(packet(REQUEST, options=[GUID, *chosen]))
    with trio.fail_after(TIMEOUT):
        lease = read(await firmware.sock.recv(2048))
    assert lease.option(53) == bytes([ACK])
    assert lease.yiaddr == address
    await firmware.hears_nothing_more()
    return lease


async def test_works_beside_a_dhcp_server(lan: Lan) -> None:
    """The client receives both offers and gets its address from the DHCP server."""
    async with lan.dnsmasq(lan.switch, "br0", "--bind-interfaces"), lan.provd() as sharing:
        assert sharing == "ALONE"
        with lan.firmware() as firmware:
            await get_lease(firmware, "10.77.0.1")
    seen = json.loads((lan.directory / "provd.log").read_text().splitlines()[1])
    assert seen["message"] == "UEFI x64 asked for a boot server and got x64.efi by TFTP"


async def test_serves_the_configured_lan_only(lan: Lan) -> None:
    """The second LAN receives no replies, not even to its own requests."""
    bridge(lan.switch, "br1")
    plug(lan.server, "other", lan.switch, "br1", "10.78.0.2/24")
    plug(lan.client, "eth1", lan.switch, "br1")
    async with lan.provd():
        with lan.firmware("eth0") as here, lan.client.udp(interface="eth1", port=68) as there:
            there.sendto(packet(xid=1), ("255.255.255.255", 67))
            await here.hears_nothing_more()
            with pytest.raises(BlockingIOError):
                there.recv(2048)


async def test_uses_the_address_in_pxe_subnet(lan: Lan) -> None:
    """On an interface with several addresses, the kernel alone would use the first one."""
    lan.server.ip("address", "flush", "dev", "lan")
    configure(lan.server, "lan", ["172.20.0.2/16", "10.77.0.2/24"])
    async with lan.provd():
        with lan.firmware() as firmware:
            asked = packet()
            await firmware.ask(asked)
            with trio.fail_after(TIMEOUT):
                data, sender = await firmware.sock.recvfrom(2048)
            assert sender == ("10.77.0.2", 67)
            check_reply(data, asked, server="10.77.0.2")


async def renew(lan: Lan, lease: Packet) -> Packet:
    """A client with an address extends it by unicast (RFC 2131 §4.4.5)."""
    configure(lan.client, "eth0", [f"{lease.yiaddr}/24"])
    with lan.firmware(address=lease.yiaddr) as firmware:
        asked = packet(REQUEST, vendor_class=None, architecture=None, ciaddr=lease.yiaddr, xid=77, flags=0)
        await firmware.sock.sendto(asked, ("10.77.0.2", 67))
        with trio.fail_after(TIMEOUT):
            return read(await firmware.sock.recv(2048))


@pytest.mark.parametrize(
    ("options", "provd_first", "expected"),
    [
        (["--bind-interfaces"], False, "BROADCASTS"),
        (["--bind-interfaces"], True, "ALONE"),
        # On more than one interface its socket is bound to none, which makes it the weaker one.
        (["--bind-interfaces", "--interface=other"], False, "BROADCASTS"),
        (["--bind-interfaces", "--interface=other"], True, "ALONE"),
        (["--bind-dynamic"], True, "ALONE"),
        ([], False, "RAW"),
    ],
    ids=["first", "later", "first, two interfaces", "later, two interfaces", "dynamic", "keeps the port"],
)
async def test_shares_a_machine_with_a_dhcp_server(
    lan: Lan, options: list[str], provd_first: bool, expected: str
) -> None:
    """Both answer broadcasts, and the DHCP server receives the unicast renewals of its clients."""
    bridge(lan.switch, "br1")
    plug(lan.server, "other", lan.switch, "br1", "10.78.0.2/24")
    async with AsyncExitStack() as stack:
        if not provd_first:
            await stack.enter_async_context(lan.dnsmasq(lan.server, "lan", *options))
        assert await stack.enter_async_context(lan.provd()) == expected
        if provd_first:
            await stack.enter_async_context(lan.dnsmasq(lan.server, "lan", *options))
        with lan.firmware() as firmware:
            lease = await get_lease(firmware, "10.77.0.2")
        renewed = await renew(lan, lease)
        assert renewed.option(53) == bytes([ACK])
        assert renewed.yiaddr == lease.yiaddr


async def test_a_dhcp_server_started_later_receives_the_rollouts(lan: Lan) -> None:
    """Also if its socket is bound to neither an interface nor an address."""
    async with lan.provd() as sharing:
        assert sharing == "ALONE"
        configure(lan.client, "eth0", ["10.77.0.9/24"])
        with lan.server.udp(port=67) as other, lan.client.udp(address="10.77.0.9") as client:
            client.sendto(b"renewal", ("10.77.0.2", 67))
            with trio.fail_after(TIMEOUT):
                await trio.lowlevel.wait_readable(other)
            assert other.recv(100) == b"renewal"


HALF_A_HEADER = """
import socket
with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_UDP) as raw:
    raw.sendto(bytes([0, 68, 0, 67]), ("10.77.0.2", 0))
"""


async def test_a_raw_socket_replaces_the_udp_socket(lan: Lan) -> None:
    """If another program uses port 67 exclusively: relays get replies from port 67 with a valid checksum.

    An invalid packet is ignored.
    """
    async with lan.dnsmasq(lan.server, "lan"), lan.provd() as sharing:
        assert sharing == "RAW"
        configure(lan.client, "eth0", ["10.77.0.9/24"])
        lan.client.run(sys.executable, "-c", HALF_A_HEADER)
        asked = packet(giaddr="10.77.0.9", options=[GUID, (82, b"\1\4eth0")])
        with lan.client.udp(address="10.77.0.9", port=67) as plain:
            relay = trio.socket.from_stdlib_socket(plain)
            await relay.sendto(asked, ("10.77.0.2", 67))
            with trio.fail_after(TIMEOUT):
                while read((seen := await relay.recvfrom(2048))[0]).yiaddr != "0.0.0.0":
                    pass
        assert seen[1] == ("10.77.0.2", 67)
        check_reply(seen[0], asked, server="10.77.0.2")
