"""Finds this machine's addresses, to propose interface, subnet and public URL."""

from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface, ip_address
from pathlib import Path
from urllib.parse import urlsplit

from attrs import frozen

from provd.baremetal.pxe import interfaces
from provd.config.provisioning import Config

ROUTES = Path("/proc/self/net/route")


@frozen
class OwnAddress:
    interface: str
    address: IPv4Interface


def own_addresses() -> list[OwnAddress]:
    """Return this machine's LAN addresses.

    The most likely one is first: on an interface that is up and has the default route.
    """
    try:
        nics = interfaces.interfaces()
    except OSError:
        return []
    routed = _default_routes()

    def rank(nic: interfaces.LocalInterface) -> tuple[bool, int]:
        """Return the sort key: interfaces that are up come first, then by the metric of the default route."""
        return not nic.up, routed.get(nic.name, 1 << 32)

    return [
        OwnAddress(nic.name, address)
        for nic in sorted(nics, key=rank)
        for address in nic.addresses
        # A VPN such as Tailscale has no MAC address, and no machine boots from it.
        if nic.mac and not nic.loopback and not address.is_link_local and address.network.prefixlen < 31
    ]


def _default_routes() -> dict[str, int]:
    """Return the metric of each interface's default route."""
    with suppress(OSError):
        routes = (line.split() for line in ROUTES.read_text().splitlines()[1:])
        return {route[0]: int(route[6]) for route in routes if route[1] == route[7] == "00000000"}
    return {}


def proposed_address(config: Config) -> OwnAddress | None:
    """Return the first LAN address that fits the PXE interface, subnet and listen settings, or None."""
    pxe = config.pxe
    listen = ip_address(config.server.listen_host)
    fitting = (
        own
        for own in own_addresses()
        if pxe.interface in (None, own.interface)
        and (pxe.subnet is None or own.address.ip in pxe.subnet)
        and (listen.is_unspecified or listen == own.address.ip)
    )
    return next(fitting, None)


def has_moved(config: Config) -> bool:
    """Whether the public URL led directly to provd, at an address that this machine no longer has.

    A name, another port or an address outside the subnet may be that of a proxy or a router.
    """
    server = config.server
    subnet = config.pxe.subnet
    url = urlsplit(server.public_url)
    try:
        address = IPv4Address(url.hostname or "")
        own = {assigned.ip for nic in interfaces.interfaces() for assigned in nic.addresses}
    except OSError, ValueError:
        return False
    is_own_port = url.scheme == "http" and (url.port or 80) == server.listen_port
    return is_own_port and subnet is not None and address in subnet and address not in own


def url_at(config: Config, own: OwnAddress | None) -> str:
    """Return provd's HTTP URL at the address `own`.

    Without one, use the listen address, or localhost for a wildcard.
    """
    server = config.server
    if own is not None:
        return f"http://{own.address.ip}:{server.listen_port}"
    if ip_address(server.listen_host).is_unspecified:
        return f"http://localhost:{server.listen_port}"
    return f"http://{server.listen}"
