"""Finds a Proxmox system on a host that provd has neither installed nor seen in its cluster."""

from collections.abc import Callable, Collection
from ipaddress import IPv4Address, IPv6Address

from attrs import frozen

from provd.config.provisioning import Config
from provd.domain.hosts import Host, Mac
from provd.system.ports import listening

SECONDS = 2.0


def link_local(mac: Mac) -> IPv6Address:
    """Return the IPv6 link-local address that is derived from a MAC address (RFC 4291, appendix A).

    The bridge of Proxmox VE has the MAC address of its port.
    """
    octets = bytes.fromhex(str(mac).replace(":", ""))
    return IPv6Address(
        b"\xfe\x80" + bytes([0] * 6 + [octets[0] ^ 2]) + octets[1:3] + b"\xff\xfe" + octets[3:]
    )


@frozen(eq=False)
class UnknownSystems:
    config: Config
    addresses_of: Callable[[Mac], Collection[IPv4Address]]
    """Returns the addresses at which provd has seen a NIC."""

    async def find(self, host: Host, known: Collection[str]) -> str:
        """Return an address of the host at which the Proxmox API port is open, or an empty text.

        `known` addresses belong to others and are skipped. provd only probes in its own network.
        """
        pxe = self.config.pxe
        wanted = host.options.address
        candidates = {*self.addresses_of(host.mac), *([wanted.cidr.ip] if wanted is not None else [])}
        near = {str(ip) for ip in candidates if ip.is_loopback or (pxe.enabled and ip in pxe.lan[1])}
        if pxe.enabled:
            near.add(f"{link_local(host.mac)}%{pxe.lan[0]}")
        return min(await listening(near - set(known), [self.config.proxmox.api_port], SECONDS), default="")
