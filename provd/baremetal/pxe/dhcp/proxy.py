"""Decides how to reply to each DHCP packet of a machine that wants to boot from the network.

provd is a proxy DHCP server: it names the boot file and leaves addresses to the DHCP server of the LAN
(PXE 2.1 §2.2). Only PXE clients get a reply. The protocol has no refusal: a machine that must not boot
from provd gets no reply.
"""

from collections.abc import Callable, Mapping
from enum import Enum
from functools import lru_cache
from ipaddress import IPv4Address
from uuid import UUID

from attrs import frozen

from provd.baremetal.pxe.boot_policy import Policy
from provd.baremetal.pxe.dhcp.packet import NOBODY, DhcpReply, DhcpRequest, MessageType
from provd.config.provisioning import Unknown
from provd.domain.baremetal.architectures import FIRMWARES, Firmware, Via, firmware_of
from provd.domain.baremetal.machine_contacts import BootContact, Hop
from provd.domain.hosts import Discovery, Mac
from provd.domain.lifecycle import Boots

BROADCAST_FLAG = 0x8000
BROADCAST = "255.255.255.255"


class DhcpPort(Enum):
    """The two ports of a proxy DHCP server."""

    DHCP = 67
    BOOT_SERVER = 4011


ANSWERED: Mapping[tuple[DhcpPort, int], MessageType] = {
    (DhcpPort.DHCP, MessageType.DISCOVER): MessageType.OFFER,
    (DhcpPort.BOOT_SERVER, MessageType.REQUEST): MessageType.ACK,
}
"""The reply for each port and request.

All other messages belong to the DHCP server of the LAN: a second ACK would break its lease.
"""

VENDOR_CLASSES: Mapping[bytes, Via] = {b"PXEClient": Via.TFTP, b"HTTPClient": Via.HTTP}
"""Prefix of option 60. The reply must repeat it, or EDK2 drops the reply."""

HOPS: Mapping[DhcpPort, Hop] = {DhcpPort.DHCP: Hop.DISCOVER, DhcpPort.BOOT_SERVER: Hop.BOOT_SERVER}
QUESTIONS: Mapping[DhcpPort, str] = {DhcpPort.DHCP: "a boot server", DhcpPort.BOOT_SERVER: "its boot file"}

NO_DISCOVERY = bytes([6, 1, 8, 255])
"""Option 43: discovery control 8, use the boot file of this offer (PXE 2.1 §2.1). EDK2 then skips port 4011,
and a Supermicro X11SSE-F does not fail with PXE-E18."""
FIRST_PRIORITY = bytes([1, 1, 1])
"""Option 175 for iPXE: prefer this offer to a boot file from the LAN's DHCP server (DHCP_EB_PRIORITY)."""

# iPXE feature numbers (features.h). The version, 0xeb, is unreliable: iPXE 1.21.1 in Debian 13 reports 1.0.0,
# and a check of it would load iPXE in a loop.
HTTP = 0x13
BZIMAGE = 0x18
EFI = 0x24


BOOT_LOOP = "iPXE boot loop: it loaded iPXE three times and never requested its script"

RASPBERRY_PI = frozenset({"28:cd:c1", "2c:cf:67", "b8:27:eb", "d8:3a:dd", "dc:a6:32", "e4:5f:01"})
"""The MAC prefixes of the Raspberry Pi, whose boot ROM identifies itself as a BIOS PC."""
PC_BIOS = FIRMWARES[0]


@frozen(kw_only=True)
class Arrival:
    """Where a DHCP packet arrived, and from whom."""

    dhcp_port: DhcpPort
    local: IPv4Address
    """Our address for this client, named in the reply."""
    peer: tuple[str, int]


@frozen(kw_only=True)
class Ports:
    dhcp: int = 67
    boot_server: int = 4011
    client: int = 68


@frozen(kw_only=True)
class BootLocations:
    """Which boot files exist, and their URLs."""

    loader_for: Callable[[Firmware, str | None], str | None]
    """File name of the iPXE build for a firmware, or of the requested build. None: not available."""
    loader_url: Callable[[IPv4Address, str], str]
    """The URL of an iPXE build on our address."""
    script_url: Callable[[IPv4Address, Mac], str]
    """The URL of a machine's iPXE script, on our address."""


@frozen(kw_only=True)
class ReplyDecision:
    """The decision to reply: the reply, its destination, and the boot step to record."""

    reply: DhcpReply
    target: tuple[str, int]
    contact: BootContact


@frozen(kw_only=True)
class NoReply:
    """The decision not to reply to a packet."""

    reason: str
    """The reason for the log."""
    contact: BootContact | None = None
    """The boot step that is shown to the operator. None for requests that are not meant for provd."""
    warning: bool = False
    """Whether the operator has to fix something."""


@frozen(kw_only=True)
class ClientInfo:
    """The type of a PXE client."""

    via: Via
    firmware: Firmware | None
    """The client's firmware. None if no iPXE build exists for it."""
    ipxe: bool
    pi_or_pc: bool
    """Whether it is a BIOS PC or a Raspberry Pi: both identify as BIOS."""
    name: str
    """Its description in messages."""


@frozen(kw_only=True)
class PxeRequest:
    """A request from a PXE client that provd may answer."""

    request: DhcpRequest
    arrival: Arrival
    answered_with: MessageType
    client: ClientInfo

    @property
    def is_pi(self) -> bool:
        """Whether the client is a Raspberry Pi: it identifies as BIOS and has a MAC prefix of the Pi."""
        return self.client.pi_or_pc and str(self.request.mac)[:8] in RASPBERRY_PI

    def contact(self, outcome: str) -> BootContact:
        """Return the boot step to record for this request, with a message that ends in `outcome`."""
        ipxe = self.client.ipxe
        port = self.arrival.dhcp_port
        ciaddr = self.request.ciaddr
        question = "its script" if ipxe else QUESTIONS[port]
        return BootContact(
            mac=self.request.mac,
            hop=Hop.IPXE if ipxe else HOPS[port],
            message=f"{self.client.name} asked for {question} and {outcome}",
            address="" if ciaddr == NOBODY else str(ciaddr),
            firmware="" if self.is_pi else str(self.client.firmware or ""),
            label=uuid_of(self.request.machine_id),
        )

    def no_reply(self, reason: str, *, warning: bool = False) -> NoReply:
        """Return the decision to ignore this request, with a boot step that shows the operator why."""
        return NoReply(reason=reason, contact=self.contact(f"got no reply: {reason}"), warning=warning)


def uuid_of(machine_id: bytes) -> str:
    """Return the machine's UUID in DHCP option 97, read in the byte order of SMBIOS.

    Empty if there is none (RFC 4578 §2.3).
    """
    return str(UUID(bytes_le=machine_id[1:])) if len(machine_id) == 17 and machine_id[0] == 0 else ""


def decide(
    request: DhcpRequest,
    arrival: Arrival,
    *,
    policy_of: Callable[[Mac], Policy],
    directions: BootLocations,
    unknown: Unknown,
    ports: Ports,
) -> ReplyDecision | NoReply:
    """Decide how to reply to a DHCP packet: with a boot loader, with iPXE's script URL, or not at all.

    `policy_of` is called for PXE clients only.
    """
    client = client_info(request)
    if client is None:
        return NoReply(reason="not a PXE client")
    answered_with = ANSWERED.get((arrival.dhcp_port, request.message_type))
    if answered_with is None:
        return NoReply(reason="meant for the DHCP server of the LAN")
    if arrival.dhcp_port is DhcpPort.BOOT_SERVER and request.server_id not in (None, arrival.local):
        return NoReply(reason=f"meant for the server {request.server_id}")
    if not request.architectures:
        return NoReply(reason="the firmware type (option 93) is missing")
    pxe_request = PxeRequest(request=request, arrival=arrival, answered_with=answered_with, client=client)
    policy = policy_of(request.mac)
    if reason := reason_to_ignore(policy, unknown):
        return pxe_request.no_reply(reason)
    if client.ipxe:
        url = directions.script_url(arrival.local, request.mac)
        return _answer(pxe_request, policy, ports, file=url, outcome=f"was sent to {url}")
    if client.firmware is None:
        return pxe_request.no_reply("iPXE does not support this firmware")
    if pxe_request.is_pi:
        return pxe_request.no_reply("iPXE does not support the Raspberry Pi")
    if policy.looping:
        return pxe_request.no_reply(BOOT_LOOP, warning=True)
    if policy.hangs:
        return pxe_request.no_reply("its last boot stalled in the loader, and it is to boot from its disk")
    wanted = policy.http_loader if client.via is Via.HTTP else policy.loader
    loader = directions.loader_for(client.firmware, wanted)
    if loader is None:
        wanted = wanted or f"an iPXE build for {client.firmware}"
        return pxe_request.no_reply(f"{wanted} not found in pxe.loader_dir", warning=True)
    file = directions.loader_url(arrival.local, loader) if client.via is Via.HTTP else loader
    outcome = f"got {loader} by {client.via.upper()}"
    return _answer(pxe_request, policy, ports, file=file, outcome=outcome)


def reason_to_ignore(policy: Policy, unknown: Unknown) -> str:
    """Return why a machine with this boot policy gets no DHCP reply at all. Empty if it gets one."""
    if policy.boots is None:
        return "" if unknown is Unknown.MENU else "the MAC is not registered"
    if policy.boots is Boots.NOTHING:
        return "the database is unavailable"
    if policy.discovery is Discovery.OFF:
        return "the host option discovery is off"
    return ""


def client_info(request: DhcpRequest) -> ClientInfo | None:
    """Identify the client from the packet. None: not a PXE client."""
    return _client_info(
        request.vendor_class, request.architectures, request.user_classes, request.ipxe_features
    )


@lru_cache(maxsize=256)
def _client_info(
    vendor_class: bytes,
    architectures: tuple[int, ...],
    user_classes: tuple[bytes, ...],
    features: frozenset[int],
) -> ClientInfo | None:
    """Identify a client's firmware, and whether it runs iPXE, from DHCP options. None: not a PXE client.

    Cached, because many machines are of few types. iPXE is recognized by its name or its features. The iPXE
    in VirtualBox and in some NICs has neither, lacks commands that our scripts use, and therefore gets a full
    build first.
    """
    via = next((via for word, via in VENDOR_CLASSES.items() if vendor_class.startswith(word)), None)
    if via is None:
        return None
    known = firmware_of(architectures)
    # Option 93 is the architecture; option 60 says whether the boot file is read by TFTP or HTTP.
    firmware = known and Firmware(known.architecture, via)
    name = str(firmware or f"firmware of type {', '.join(map(str, architectures[:4]))}")
    ipxe = b"iPXE" in user_classes or (HTTP in features and (BZIMAGE in features or EFI in features))
    return ClientInfo(
        via=via,
        firmware=firmware,
        ipxe=ipxe,
        pi_or_pc=known is PC_BIOS,
        name=f"iPXE on {name}" if ipxe else name,
    )


def _answer(
    pxe_request: PxeRequest, policy: Policy, ports: Ports, *, file: str, outcome: str
) -> ReplyDecision:
    """Build the proxy DHCP reply that names `file` as the boot file, with its destination and boot step."""
    request = pxe_request.request
    arrival = pxe_request.arrival
    offer = arrival.dhcp_port is DhcpPort.DHCP
    # iPXE accepts only PXEClient in the offer of a proxy, whatever it sent itself (dhcp.c).
    ipxe = pxe_request.client.ipxe
    http = pxe_request.client.via is Via.HTTP and not ipxe
    skips_discovery = offer and not http and policy.discovery is Discovery.OFFER
    reply = DhcpReply(
        message_type=pxe_request.answered_with,
        xid=request.xid,
        # The client has no address yet, so every offer is a broadcast.
        flags=request.flags | BROADCAST_FLAG if offer else request.flags,
        ciaddr=NOBODY if offer else request.ciaddr,
        giaddr=request.giaddr,
        chaddr=request.chaddr,
        server=arrival.local,
        file=file.encode(),
        vendor_class=b"HTTPClient" if http else b"PXEClient",
        vendor_options=NO_DISCOVERY if skips_discovery else b"",
        ipxe_options=FIRST_PRIORITY if ipxe else b"",
        machine_id=request.machine_id,
        relay_agent=request.relay_agent,
        max_size=request.max_size,
    )
    return ReplyDecision(
        reply=reply,
        target=_target(request, arrival, ports),
        contact=pxe_request.contact(outcome),
    )


def _target(request: DhcpRequest, arrival: Arrival, ports: Ports) -> tuple[str, int]:
    """Return address and port for the reply: the sender on port 4011, else the relay, else a broadcast.

    These are the cases of RFC 2131 §4.1 that apply to a proxy.
    """
    if arrival.dhcp_port is DhcpPort.BOOT_SERVER:
        return arrival.peer
    if request.giaddr != NOBODY:
        return str(request.giaddr), ports.dhcp
    return BROADCAST, ports.client
