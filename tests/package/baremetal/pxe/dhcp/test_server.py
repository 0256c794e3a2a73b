"""The proxy DHCP server with real sockets on loopback."""

import re
import socket
import subprocess
import sys
from collections import Counter
from collections.abc import AsyncIterator
from contextlib import closing
from ipaddress import IPv4Address, IPv4Network
from itertools import pairwise
from pathlib import Path

import pytest
import trio
from attrs import define, evolve, field, frozen
from trio.testing import MockClock

from deploy.lab.homelab import free_port
from package.baremetal.pxe.dhcp.client import GUID, MAC, OFFER, REQUEST, packet
from package.baremetal.pxe.dhcp.reply_checker import check_reply
from package.baremetal.pxe.dhcp.responder import DIRECTIONS
from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.proxy import DhcpPort, Ports
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.dhcp.server import Outgoing, Responder, ServerAddress, serve, serve_port
from provd.baremetal.pxe.dhcp.sockets import Sharing, open_boot_server, open_dhcp
from provd.baremetal.pxe.neighbours import Neighbours
from provd.baremetal.pxe.udp import Datagram, open_udp, send
from provd.config.provisioning import Unknown
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.errors import ConfigError
from provd.domain.hosts import Mac
from provd.domain.lifecycle import Boots
from support.timeouts import TIMEOUT

HOME = IPv4Address("127.0.0.1")
LOOPBACK = IPv4Network("127.0.0.0/8")
LO = socket.if_nametoindex("lo")
LABEL = "03020100-0504-0706-0809-0a0b0c0d0e0f"
"""The UUID of `GUID`."""
INSTALL = Policy(boots=Boots.INSTALLER)
Endpoint = tuple[str, int]


@define
class FixedPolicy:
    outsiders: set[str] = field(factory=set)
    contacts: list[BootContact] = field(factory=list)

    def policy(self, mac: Mac) -> Policy:
        return Policy(boots=None) if str(mac) in self.outsiders else INSTALL

    def on_contact(self, contact: BootContact) -> None:
        self.contacts.append(contact)


@define
class Recorder:
    packets: list[tuple[str, Endpoint, Endpoint, bytes]] = field(factory=list)

    def record(self, mac: Mac, *, source: Endpoint, target: Endpoint, payload: bytes) -> None:
        self.packets.append((str(mac), source, target, payload))


@frozen(kw_only=True)
class World:
    ports: Ports
    desk: FixedPolicy
    recorder: Recorder
    neighbours: Neighbours
    replies: Counter[str]
    client: trio.socket.SocketType
    """On the port where a firmware listens."""

    async def broadcast(self, data: bytes) -> None:
        target = "127.255.255.255", self.ports.dhcp
        await send(self.client, data, target, source=HOME, ifindex=LO)

    async def answer(self) -> bytes:
        with trio.fail_after(TIMEOUT):
            return await self.client.recv(2048)

    async def hears_nothing_more(self) -> None:
        """Asserts that earlier packets got no reply: the next one received belongs to a new request."""
        question = packet(mac="52:54:00:ff:ff:ff", xid=0xFFFFFFFF)
        await self.broadcast(question)
        check_reply(await self.answer(), question, server=str(HOME))


@pytest.fixture
async def world() -> AsyncIterator[World]:
    ports = Ports(dhcp=free_port(), boot_server=free_port(), client=free_port())
    desk = FixedPolicy()
    recorder = Recorder()
    neighbours = Neighbours()
    replies = Counter[str]()
    with await open_udp("0.0.0.0", ports.client, broadcast=True) as client:
        async with trio.open_nursery() as nursery:

            async def serve_here(task_status: trio.TaskStatus[tuple[ServerAddress, Sharing]]) -> None:
                await serve(
                    desk,
                    interface="lo",
                    subnet=LOOPBACK,
                    directions=DIRECTIONS,
                    unknown=Unknown.LOG,
                    neighbours=neighbours,
                    recorder=recorder,
                    ports=ports,
                    replies=replies,
                    reservation=PortReservation(None),
                    task_status=task_status,
                )

            post, sharing = await nursery.start(serve_here)
            assert post.address == HOME
            assert post.index == LO
            assert sharing == Sharing.ALONE
            yield World(
                ports=ports,
                desk=desk,
                recorder=recorder,
                neighbours=neighbours,
                replies=replies,
                client=client,
            )
            nursery.cancel_scope.cancel()


async def test_a_broadcast_is_answered_by_a_broadcast(world: World) -> None:
    """The offer comes from provd's address and port."""
    question = packet()
    await world.broadcast(question)
    with trio.fail_after(TIMEOUT):
        data, sender = await world.client.recvfrom(2048)
    assert sender == (str(HOME), world.ports.dhcp)
    assert check_reply(data, question, server=str(HOME)).boot_file == "x64.efi"
    assert world.replies == {"offer": 1}


async def test_reports_contacts_and_records_packets(world: World) -> None:
    """Packets are recorded in both directions, with source and target."""
    question = packet()
    await world.broadcast(question)
    data = await world.answer()
    assert world.desk.contacts == [
        BootContact(
            mac=Mac(MAC),
            hop=Hop.DISCOVER,
            message="UEFI x64 asked for a boot server and got x64.efi by TFTP",
            firmware="UEFI x64",
            label=LABEL,
        )
    ]
    client = (str(HOME), world.ports.client)
    ours = (str(HOME), world.ports.dhcp)
    assert world.recorder.packets == [
        (MAC, client, ("127.255.255.255", world.ports.dhcp), question),
        (MAC, ours, ("255.255.255.255", world.ports.client), data),
    ]


async def test_replies_to_a_relay_from_the_requested_address(world: World) -> None:
    """The reply names the same address."""
    with await open_udp("127.0.0.5", world.ports.dhcp, share=True) as relay:
        question = packet(giaddr="127.0.0.5", options=[GUID, (82, b"\1\4eth0")])
        await relay.sendto(question, ("127.0.0.9", world.ports.dhcp))
        with trio.fail_after(TIMEOUT):
            data, sender = await relay.recvfrom(2048)
    assert sender == ("127.0.0.9", world.ports.dhcp)
    assert check_reply(data, question, server="127.0.0.9").giaddr == "127.0.0.5"


async def test_the_boot_server_replies_to_the_source_port(world: World) -> None:
    """From port 4011, whatever the flags."""
    with await open_udp("127.0.0.8", 0) as firmware:
        question = packet(REQUEST, ciaddr="127.0.0.8", flags=0x8000)
        await firmware.sendto(question, (str(HOME), world.ports.boot_server))
        with trio.fail_after(TIMEOUT):
            data, sender = await firmware.recvfrom(2048)
    assert sender == (str(HOME), world.ports.boot_server)
    assert check_reply(data, question, server=str(HOME)).ciaddr == "127.0.0.8"
    assert [(contact.hop, contact.address) for contact in world.desk.contacts] == [
        (Hop.BOOT_SERVER, "127.0.0.8")
    ]


async def test_reports_but_does_not_answer_unregistered_machines(world: World) -> None:
    """The boot policy decides what to do with the contact."""
    world.desk.outsiders.add(MAC)
    await world.broadcast(packet())
    await world.hears_nothing_more()
    assert world.desk.contacts[0] == BootContact(
        mac=Mac(MAC),
        hop=Hop.DISCOVER,
        message="UEFI x64 asked for a boot server and got no reply: the MAC is not registered",
        firmware="UEFI x64",
        label=LABEL,
    )


async def test_invalid_packets_do_not_stop_the_server(world: World) -> None:
    """Empty, short, long, truncated or malformed ones. The next valid one gets a reply."""
    nonsense = [
        b"", b"\1", packet()[:239], packet().ljust(1501, b"\0"), packet().ljust(60_000, b"\0"), b"\xff" * 300,
        packet(tail=b"\x3c\xff"), packet(op=2), packet(giaddr="240.0.0.1"), packet(giaddr="0.0.0.1"),
        packet(options=[(82, b"x" * 255), (97, b"y" * 255)]),
    ]  # fmt: skip
    for data in nonsense:
        await world.broadcast(data)
        await world.client.sendto(data, (str(HOME), world.ports.boot_server))
    await world.hears_nothing_more()
    question = packet(REQUEST, ciaddr="127.0.0.1")
    await world.client.sendto(question, (str(HOME), world.ports.boot_server))
    check_reply(await world.answer(), question, server=str(HOME))


async def test_answers_repeated_requests_in_order(world: World) -> None:
    """One reply per request."""
    questions = [packet(xid=xid) for xid in (1, 1, 2, 1, 2, 3, 3)]
    for question in questions:
        await world.broadcast(question)
    for question in questions:
        check_reply(await world.answer(), question, server=str(HOME))


async def test_learns_addresses_from_dhcp_requests(world: World) -> None:
    """Of all machines. Packets are recorded only for PXE clients."""
    accepted = (50, bytes([10, 0, 0, 9]))
    await world.broadcast(packet(REQUEST, vendor_class=None, options=[accepted, (54, bytes([10, 0, 0, 1]))]))
    await world.hears_nothing_more()
    assert world.neighbours.mac_of(IPv4Address("10.0.0.9")) == Mac(MAC)
    assert {mac for mac, *_ in world.recorder.packets} == {"52:54:00:ff:ff:ff"}, "a phone is on record"


async def test_many_packets_do_not_block_other_tasks(world: World) -> None:
    """All are answered, with regular checkpoints."""
    count = 160
    answers = 0
    at_each_turn = [0]

    async def take_turns() -> None:
        while answers < count:
            at_each_turn.append(len(world.desk.contacts))
            await trio.lowlevel.checkpoint()

    with (
        await open_udp("127.0.0.5", world.ports.dhcp, share=True) as relay,
        socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as burst,
    ):
        # All of it is there before the server has its first turn: no await in between.
        for number in range(count):
            data = packet(mac=f"52:54:00:00:00:{number:02x}", giaddr="127.0.0.5", xid=number)
            burst.sendto(data, (str(HOME), world.ports.dhcp))
        async with trio.open_nursery() as nursery:
            nursery.start_soon(take_turns)
            with trio.fail_after(TIMEOUT):
                while answers < count:
                    await relay.recv(2048)
                    answers += 1
    # Trio shuffles who is ready: two handfuls of eight may come in a row.
    assert max(after - before for before, after in pairwise(at_each_turn)) <= 16


async def test_logs_a_failed_reply(caplog: pytest.LogCaptureFixture) -> None:
    """The next reply is sent."""
    here = responder(ports=Ports(dhcp=free_port()))
    dhcp_socket = await open_boot_server(HOME, here.ports.dhcp)
    with closing(dhcp_socket), await open_udp("127.0.0.5", here.ports.dhcp, share=True) as relay:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(serve_port, dhcp_socket, DhcpPort.DHCP, here)
            for data in (packet(), packet(giaddr="127.0.0.5")):
                await relay.sendto(data, (str(HOME), here.ports.dhcp))
            with trio.fail_after(TIMEOUT):
                assert await relay.recv(2048)
            nursery.cancel_scope.cancel()
    assert caplog.messages == ["cannot send DHCP reply to 255.255.255.255: Permission denied"]


# --- without sockets -----------------------------------------------------------------------------


def responder(**changes: object) -> Responder:
    made = Responder(
        boot_policy=FixedPolicy(),
        server_address=ServerAddress(interface="lo", index=LO, address=IPv4Address("10.9.0.2")),
        directions=DIRECTIONS,
        unknown=Unknown.LOG,
        neighbours=Neighbours(),
        recorder=Recorder(),
        ports=Ports(),
    )
    return evolve(made, **changes)  # type: ignore[arg-type]


def datagram(data: bytes, **changes: object) -> Datagram:
    made = Datagram(
        data=data,
        whole=True,
        peer=("0.0.0.0", 68),
        local=IPv4Address("10.9.0.99"),
        ifindex=LO,
        target=IPv4Address("255.255.255.255"),
    )
    return evolve(made, **changes)  # type: ignore[arg-type]


def answers(responder: Responder, datagram: Datagram) -> list[Outgoing]:
    sent: list[Outgoing] = []
    responder.respond(datagram, DhcpPort.DHCP, sent.append)
    return sent


def test_uses_the_address_in_pxe_subnet() -> None:
    """Not the first address of the interface."""
    question = packet()
    [sent] = answers(responder(), datagram(question))
    assert sent.source == IPv4Address("10.9.0.2")
    assert sent.target == ("255.255.255.255", 68)
    assert sent.ifindex == LO
    check_reply(sent.data, question, server="10.9.0.2")


def test_replies_before_recording() -> None:
    """Firmware is waiting for the reply."""
    desk = FixedPolicy()
    recorder = Recorder()
    here = responder(boot_policy=desk, recorder=recorder)
    noted: list[int] = []

    def send(answer: Outgoing) -> None:
        noted.append(len(desk.contacts) + len(recorder.packets))

    here.respond(datagram(packet()), DhcpPort.DHCP, send)
    assert noted == [0]
    assert len(desk.contacts) == 1
    assert len(recorder.packets) == 2


def test_ignores_truncated_packets() -> None:
    """Even if the rest is a valid request."""
    assert answers(responder(), datagram(packet(), whole=False)) == []


async def test_limits_warnings_to_one_per_second(
    caplog: pytest.LogCaptureFixture, autojump_clock: MockClock
) -> None:
    """Other machines cannot flood the journal."""
    here = responder(directions=evolve(DIRECTIONS, loader_for=lambda _, __: None))
    for _ in range(5):
        assert answers(here, datagram(packet())) == []
        await trio.sleep(0.4)
    assert len(caplog.records) == 2


def test_ignores_packets_from_other_interfaces() -> None:
    """The interface is matched by name, because its index may change."""
    assert responder().is_ours(LO)
    assert not responder().is_ours(99_999)
    made_anew = ServerAddress(interface="lo", index=99_999, address=HOME)
    assert responder(server_address=made_anew).is_ours(LO)
    assert not responder(server_address=evolve(made_anew, interface="eth7")).is_ours(LO)


# --- what cannot be ------------------------------------------------------------------------------


async def refusal(interface: str, subnet: str, ports: Ports) -> str:
    with pytest.raises(ConfigError) as caught:
        await serve(
            FixedPolicy(),
            interface=interface,
            subnet=IPv4Network(subnet),
            directions=DIRECTIONS,
            unknown=Unknown.LOG,
            neighbours=Neighbours(),
            recorder=Recorder(),
            ports=ports,
            replies=Counter(),
            reservation=PortReservation(None),
        )
    return str(caught.value)


async def test_rejects_an_invalid_interface() -> None:
    """The error lists the available interfaces or addresses."""
    ports = Ports(dhcp=free_port(), boot_server=free_port(), client=free_port())
    assert "'nosuch0'" in await refusal("nosuch0", "127.0.0.0/8", ports)
    sentence = await refusal("lo", "192.0.2.0/24", ports)
    assert all(word in sentence for word in ("lo", "192.0.2.0/24", "127.0.0.1/8"))


async def test_fails_if_port_4011_is_in_use() -> None:
    """The error names the other program, and port 67 is closed."""
    with await open_udp("127.0.0.1", 0) as other:
        ports = Ports(dhcp=free_port(), boot_server=other.getsockname()[1], client=free_port())
        sentence = await refusal("lo", "127.0.0.0/8", ports)
        assert f"UDP port {ports.boot_server} is already in use by " in sentence
    line, sharing = await open_dhcp(ports.dhcp, PortReservation(None))
    line.close()
    assert sharing is Sharing.ALONE
    (await open_boot_server(HOME, ports.boot_server)).close()


HELD = """
import socket, sys, trio
from provd.domain.errors import ConfigError
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.dhcp.sockets import open_dhcp
held = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
held.bind(("0.0.0.0", int(sys.argv[1])))
try:
    print(trio.run(open_dhcp, int(sys.argv[1]), PortReservation(None))[1])
except ConfigError as exc:
    print(exc)
"""


def test_an_exclusively_used_port_67_needs_cap_net_raw() -> None:
    """The error names the other program and three solutions."""
    without = ["setpriv", "--bounding-set=-net_raw", "--inh-caps=-net_raw"]
    try:
        subprocess.run([*without, "true"], check=True, capture_output=True)
    except OSError, subprocess.CalledProcessError:
        without = []  # No root, so there is no such capability to give up.
    port = free_port()
    said = subprocess.run(
        [*without, sys.executable, "-c", HELD, str(port)],
        capture_output=True,
        text=True,
        check=True,
        timeout=TIMEOUT,
        cwd=Path(__file__).parents[5],
    ).stdout
    assert re.match(rf"UDP port {port} is used exclusively by \S+ \(process \d+\)\. ", said)
    assert all(way in said for way in ("bind-interfaces", "CAP_NET_RAW", "another machine"))


def test_ignores_offers_of_other_servers() -> None:
    """Two proxies never answer each other."""
    assert answers(responder(), datagram(packet(OFFER, op=2))) == []
