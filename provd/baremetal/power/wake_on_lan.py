"""Wake-on-LAN, the power driver for machines that have no other.

There is no reply. Machines that are on, or have Wake-on-LAN disabled, ignore the packet.
"""

from ipaddress import IPv4Address

import trio
from attrs import frozen

from provd.domain.baremetal.power import NotSupported, PowerFailed, PowerState
from provd.domain.hosts import Mac

PORT = 9
"""The discard port, by convention: NICs search for the pattern anywhere in a frame."""
TIMES = 3
GAP_SECONDS = 0.1
"""The pause between packets. Several are sent, because switches may drop broadcasts while a link comes up."""

LIMITED_BROADCAST = IPv4Address("255.255.255.255")


@frozen(kw_only=True)
class Lan:
    """The LAN of the hosts: provd's address and the broadcast address."""

    address: IPv4Address
    broadcast: IPv4Address
    port: int = PORT


@frozen(kw_only=True)
class WakeOnLanDriver:
    mac: Mac
    lan: Lan | None
    """The hosts' LAN, or None if provd has no address on it."""

    async def state(self) -> PowerState:
        """Return `UNKNOWN`: Wake-on-LAN cannot read the power state."""
        return PowerState.UNKNOWN

    async def on(self) -> None:
        """Broadcast the magic packet for the machine.

        Raises `PowerFailed` if provd has no address on its LAN.
        """
        if self.lan is None:
            raise PowerFailed("Wake-on-LAN needs pxe.enabled: true, and an address on the hosts' LAN")
        await wake(self.mac, broadcast=self.lan.broadcast, source=self.lan.address, port=self.lan.port)

    async def off(self) -> None:
        """Raise `NotSupported`: Wake-on-LAN can only switch on."""
        raise NotSupported("Wake-on-LAN can only switch on")

    async def reset(self) -> None:
        """Raise `NotSupported`: Wake-on-LAN can only switch on."""
        raise NotSupported("Wake-on-LAN can only switch on")

    async def boot_from_network_once(self) -> None:
        """Raise `NotSupported`: Wake-on-LAN cannot select the boot device."""
        raise NotSupported("Wake-on-LAN can only switch on")


def build_magic_packet(mac: Mac) -> bytes:
    """Build the packet: six bytes 0xFF, then the MAC 16 times (AMD, Magic Packet Technology, 1995)."""
    return b"\xff" * 6 + bytes.fromhex(mac.text.replace(":", "")) * 16


async def wake(mac: Mac, *, broadcast: IPv4Address, source: IPv4Address, port: int = PORT) -> None:
    """Send the packet three times to the LAN's broadcast address and 255.255.255.255. Raises `PowerFailed`.

    `source` is our address on that LAN. It makes Linux send 255.255.255.255 on that interface instead of
    the default route (`ip_route_output_key`).
    """
    packet = build_magic_packet(mac)
    try:
        with trio.socket.socket(trio.socket.AF_INET, trio.socket.SOCK_DGRAM) as socket:
            socket.setsockopt(trio.socket.SOL_SOCKET, trio.socket.SO_BROADCAST, 1)
            await socket.bind((str(source), 0))
            for number in range(TIMES):
                await trio.sleep(GAP_SECONDS if number else 0)
                for target in {broadcast, LIMITED_BROADCAST}:
                    await socket.sendto(packet, (str(target), port))
    except OSError as exc:
        raise PowerFailed(
            f"cannot send Wake-on-LAN packet for {mac} from {source}: {exc.strerror or exc}"
        ) from exc
