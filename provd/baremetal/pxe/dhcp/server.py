"""The proxy DHCP server: receives requests, decides, replies, and reports the client.

Packets are handled one at a time: firmware waits only two to four seconds for a proxy. Regular checkpoints
keep the rest of the daemon responsive when many machines start together. The kernel queue is bounded;
clients repeat lost requests.
"""

import logging
import socket
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from ipaddress import IPv4Address, IPv4Network

import trio
from attrs import define, field, frozen

from provd.baremetal.pxe import interfaces
from provd.baremetal.pxe.boot_policy import BootPolicy
from provd.baremetal.pxe.capture_protocol import Recorder
from provd.baremetal.pxe.dhcp.packet import NOBODY, DhcpRequest, MessageType, build, parse
from provd.baremetal.pxe.dhcp.proxy import (
    Arrival,
    BootLocations,
    DhcpPort,
    NoReply,
    Ports,
    ReplyDecision,
    client_info,
    decide,
)
from provd.baremetal.pxe.dhcp.reservation import PortReservation
from provd.baremetal.pxe.dhcp.sockets import DhcpSocket, Sharing, open_boot_server, open_dhcp
from provd.baremetal.pxe.neighbours import Neighbours
from provd.baremetal.pxe.udp import Datagram
from provd.config.provisioning import Unknown
from provd.domain.errors import BadPacket
from provd.system.rate_limit import RateLimit

log = logging.getLogger("provd.netboot.dhcp.server")

LARGEST_DATAGRAM = 2048
"""Read limit in bytes, above the maximum that a client may send."""
AT_A_TIME = 8
"""Packets between two checkpoints: well below a millisecond of work. A checkpoint costs as much as a quarter
of a reply."""
WARN_EVERY = 1.0
"""Seconds between warnings. Any machine on the LAN can cause them and must not flood the journal."""


@frozen(kw_only=True)
class ServerAddress:
    """The interface and address of the DHCP server."""

    interface: str
    index: int
    address: IPv4Address
    """Named in replies on this LAN, even if the interface has other addresses."""


@frozen(kw_only=True)
class Outgoing:
    """A DHCP reply that is ready to send."""

    data: bytes
    source: IPv4Address
    target: tuple[str, int]
    ifindex: int


@define(kw_only=True)
class Responder:
    """Handles single datagrams; has no socket of its own."""

    boot_policy: BootPolicy
    server_address: ServerAddress
    directions: BootLocations
    unknown: Unknown
    neighbours: Neighbours
    recorder: Recorder
    ports: Ports
    replies: Counter[str] = field(factory=Counter)
    """The number of sent replies, by message type."""
    _warnings: RateLimit = field(factory=lambda: RateLimit(burst=1, seconds=WARN_EVERY))

    def respond(self, datagram: Datagram, dhcp_port: DhcpPort, send: Callable[[Outgoing], None]) -> None:
        """Parse one DHCP datagram, `send` a reply if one is due, and record the exchange and boot step.

        The reply comes first, because firmware is waiting for it. Invalid datagrams are only logged.
        """
        try:
            request = parse(datagram.data)
            if not datagram.whole:
                raise BadPacket("truncated DHCP packet")
        except BadPacket as exc:
            log.debug("invalid DHCP request from %s: %s", datagram.peer[0], exc)
            return
        arrival = Arrival(dhcp_port=dhcp_port, local=self._local(datagram), peer=datagram.peer)
        decision = decide(
            request,
            arrival,
            policy_of=self.boot_policy.policy,
            directions=self.directions,
            unknown=self.unknown,
            ports=self.ports,
        )
        answer: Outgoing | None = None
        if isinstance(decision, ReplyDecision):
            try:
                data = build(decision.reply)
            except BadPacket as exc:
                decision = NoReply(reason=str(exc), warning=True)
            else:
                answer = Outgoing(
                    data=data, source=arrival.local, target=decision.target, ifindex=datagram.ifindex
                )
                send(answer)
                self.replies[decision.reply.message_type.name.lower()] += 1
        self._remember(request)
        self._record(request, datagram, answer, dhcp_port)
        if decision.contact is not None:
            self.boot_policy.on_contact(decision.contact)
        if isinstance(decision, NoReply):
            log.debug("ignored DHCP request from %s: %s", request.mac, decision.reason)
            if decision.warning:
                self.warn(f"ignored DHCP request from {request.mac}: {decision.reason}")

    def warn(self, message: str) -> None:
        """Log a warning, at most one per `WARN_EVERY`."""
        if self._warnings.allows():
            log.warning("%s", message)

    def is_ours(self, ifindex: int) -> bool:
        """Whether a datagram arrived on our interface. It may have been recreated with a new index."""
        if ifindex == self.server_address.index:
            return True
        try:
            name = socket.if_indextoname(ifindex)
        except OSError:
            return False
        return name == self.server_address.interface

    def _local(self, datagram: Datagram) -> IPv4Address:
        """Return provd's address that the client or relay sent to, or for a broadcast that on the LAN."""
        return datagram.local if datagram.target == datagram.local else self.server_address.address

    def _record(
        self, request: DhcpRequest, incoming: Datagram, answer: Outgoing | None, dhcp_port: DhcpPort
    ) -> None:
        """Capture the exchange with a PXE client. Other DHCP traffic is not recorded."""
        if client_info(request) is None:
            return
        port = self.ports.dhcp if dhcp_port is DhcpPort.DHCP else self.ports.boot_server
        here = str(incoming.target), port
        self.recorder.record(request.mac, source=incoming.peer, target=here, payload=incoming.data)
        if answer is not None:
            there = str(answer.source), port
            self.recorder.record(request.mac, source=there, target=answer.target, payload=answer.data)

    def _remember(self, request: DhcpRequest) -> None:
        """Remember which MAC uses the IP address in a DHCPREQUEST. Other messages are ignored."""
        address = request.requested_address or request.ciaddr
        if request.message_type == MessageType.REQUEST and address != NOBODY:
            self.neighbours.on_contact(address, request.mac)


async def serve(
    boot_policy: BootPolicy,
    *,
    interface: str,
    subnet: IPv4Network,
    directions: BootLocations,
    unknown: Unknown,
    neighbours: Neighbours,
    recorder: Recorder,
    ports: Ports,
    replies: Counter[str],
    reservation: PortReservation,
    task_status: trio.TaskStatus[tuple[ServerAddress, Sharing]] = trio.TASK_STATUS_IGNORED,
) -> None:
    """Run the proxy DHCP server until cancelled. Reports "started" when both ports are open.

    Raises `ConfigError` if the interface is missing, has no address in `subnet`, or a port is in use.
    """
    nic = interfaces.find(interface)
    address = interfaces.address_in(nic, subnet).ip
    server_address = ServerAddress(interface=interface, index=nic.index, address=address)
    responder = Responder(
        boot_policy=boot_policy,
        server_address=server_address,
        directions=directions,
        unknown=unknown,
        neighbours=neighbours,
        recorder=recorder,
        ports=ports,
        replies=replies,
    )
    dhcp, sharing = await open_dhcp(ports.dhcp, reservation)
    with closing(dhcp), closing(await open_boot_server(address, ports.boot_server)) as boot_server:
        async with trio.open_nursery() as nursery:
            nursery.start_soon(serve_port, dhcp, DhcpPort.DHCP, responder)
            nursery.start_soon(serve_port, boot_server, DhcpPort.BOOT_SERVER, responder)
            task_status.started((server_address, sharing))


async def serve_port(dhcp_socket: DhcpSocket, dhcp_port: DhcpPort, responder: Responder) -> None:
    """Serve one port until cancelled. Invalid datagrams and failed replies do not stop it."""

    def send(answer: Outgoing) -> None:
        try:
            dhcp_socket.send_nowait(answer.data, answer.target, source=answer.source, ifindex=answer.ifindex)
        except OSError as exc:
            responder.warn(f"cannot send DHCP reply to {answer.target[0]}: {exc.strerror}")

    while True:
        await trio.lowlevel.wait_readable(dhcp_socket)
        for _ in range(AT_A_TIME):
            try:
                datagram = dhcp_socket.receive_nowait(LARGEST_DATAGRAM)
            except BlockingIOError:
                break
            if responder.is_ours(datagram.ifindex):
                responder.respond(datagram, dhcp_port, send)
