"""What the replies to a test DISCOVER mean for machines that should boot from provd.

Firmware chooses among offers by the same rules (EDK2's PxeBcDhcp4.c, iPXE's dhcp.c).
"""

from collections.abc import Collection, Iterable, Iterator, Sequence
from ipaddress import IPv4Address, IPv4Network
from urllib.parse import urlsplit

from provd.baremetal.pxe.dhcp.probe import DhcpOffer, DhcpServer
from provd.domain.checks import Check, blocked, ok, warning

CHECK = "DHCP"
KEEP_BOTH = "To keep it for other machines, see `provd manual your-tools`."


def check_replies(
    servers: Sequence[DhcpServer], own: Collection[IPv4Address], subnet: IPv4Network, interface: str
) -> Iterator[Check]:
    """Yield checks for the replies to a test DHCP DISCOVER: no DHCP server, several, and each one's offers.

    `own` are the addresses of this machine, and `servers` all that replied on `interface`.
    """
    dhcp = [server for server in servers if any(offer.address for offer in server.offers)]
    if not dhcp:
        yield blocked(
            CHECK,
            f"No DHCP server replied to a test DISCOVER on {interface}. Without an address, machines cannot "
            "boot from the network.",
            advice="Enable DHCP for this network in your router, and check cable and VLAN. A server that "
            "only serves known MAC addresses does not reply to this test.",
        )
    for server in servers:
        yield from check_server(server, own, subnet)
    if len(dhcp) > 1:
        yield warning(
            CHECK,
            f"{len(dhcp)} DHCP servers assign addresses: {', '.join(map(name_of, dhcp))}.",
            advice="Keep only one of them on this network, unless they are a failover pair.",
        )


def check_server(server: DhcpServer, own: Collection[IPv4Address], subnet: IPv4Network) -> Iterator[Check]:
    """Yield the checks for one server's offers, as a DHCP server and as a proxy-DHCP server.

    Warn if it is neither.
    """
    leases = [offer for offer in server.offers if offer.address]
    proxies = [offer for offer in server.offers if offer.proxy]
    if leases:
        yield from check_dhcp_offers(server, leases, own, subnet)
    if proxies:
        yield check_proxy_offers(server, proxies, own)
    if not leases and not proxies:
        yield warning(
            CHECK,
            f"{name_of(server)} sends offers with neither an address nor option 60, which firmware ignores.",
            advice="Identify the machine by its MAC address and check its DHCP settings.",
        )


def check_dhcp_offers(
    server: DhcpServer, gives: Sequence[DhcpOffer], own: Collection[IPv4Address], subnet: IPv4Network
) -> Iterator[Check]:
    """Yield the checks for a DHCP server that assigns addresses: their subnet, and options 60, 66 and 67.

    `gives` are its offers that have an address. `own` are the addresses of this machine.
    """
    yield ok(
        CHECK,
        f"{name_of(server)} assigns addresses.",
        f"offered {listed(str(offer.address) for offer in gives)}",
    )
    outside = [str(offer.address) for offer in gives if offer.address not in subnet]
    if outside:
        yield warning(
            CHECK,
            f"{name_of(server)} assigns {listed(outside)}, which is not in {subnet} (pxe.subnet).",
            advice="Correct pxe.subnet or pxe.interface: provd may be connected to another network.",
        )
    yield from check_boot_options(server, gives, own)


def check_boot_options(
    server: DhcpServer, gives: Sequence[DhcpOffer], own: Collection[IPv4Address]
) -> Iterator[Check]:
    """Yield the checks for the options 60, 66 and 67 in those offers of a server that have an address."""
    # UEFI then asks that server on port 4011 and gives up (PXE-E18, PXE-E55).
    if any(offer.vendor_class.startswith("PXEClient") and not offer.vendor_options for offer in gives):
        yield blocked(
            CHECK,
            f"{name_of(server)} sends option 60 = PXEClient with its addresses, so UEFI firmware expects "
            "a boot server there and never contacts provd.",
            advice="Remove option 60 (vendor class identifier) from that DHCP server.",
        )
    ours = [offer for offer in gives if offer.boot_file and target_of(offer, server) in own]
    foreign = [offer for offer in gives if offer.boot_file and offer not in ours]
    if ours:
        yield ok(CHECK, f"{name_of(server)} directs machines to provd.", files_of(ours, server))
    if foreign:
        yield warning(
            CHECK,
            f"{name_of(server)} names its own boot file (options 66 and 67), {files_of(foreign, server)}. "
            "Some firmware prefers it and never contacts provd.",
            advice="Remove PXE boot, next-server and options 66 and 67 from that DHCP server, or let "
            f"them name provd. {KEEP_BOTH}",
        )
    names = {offer.server_name for offer in gives if offer.server_name and not offer.boot_file}
    if names - {str(address) for address in own}:
        yield warning(
            CHECK,
            f"{name_of(server)} names {listed(names)} as boot server (option 66), without a boot file.",
            advice="Remove option 66 from that DHCP server, unless something else needs it.",
        )


def check_proxy_offers(
    server: DhcpServer, proxies: Sequence[DhcpOffer], own: Collection[IPv4Address]
) -> Check:
    """Return OK if this proxy-DHCP server is on provd's own machine, and a blocked check for any other."""
    files = files_of([offer for offer in proxies if offer.boot_file], server)
    if server.source in own:
        return ok(CHECK, "provd replies as proxy-DHCP server.", f"{name_of(server)} {files}".rstrip())
    return blocked(
        CHECK,
        f"{name_of(server)} is another proxy-DHCP server{f' and offers {files}' if files else ''}. Machines "
        "boot from whichever server replies first.",
        advice="Disable PXE boot there (dnsmasq: `dhcp-range=…,proxy`; also FOG, WDS, netboot.xyz or "
        f"another provd), or move it to another network. {KEEP_BOTH}",
    )


def target_of(offer: DhcpOffer, server: DhcpServer) -> IPv4Address | None:
    """Return the address of the server that has the offer's boot file.

    It comes from the file's URL, else `siaddr`, else option 66, else the DHCP server. Return None for a host
    name, which is not resolved here.
    """
    try:
        if "://" in offer.boot_file:
            return IPv4Address(urlsplit(offer.boot_file).hostname or "")
        if offer.next_server is not None:
            return offer.next_server
        return IPv4Address(offer.server_name) if offer.server_name else offer.server or server.source
    except ValueError:
        return None


def files_of(offers: Iterable[DhcpOffer], server: DhcpServer) -> str:
    """Return the boot files of the offers as comma-separated text, each as a URL or as "FILE on SERVER"."""
    return listed(
        offer.boot_file
        if "://" in offer.boot_file
        else f"{offer.boot_file} on {target_of(offer, server) or offer.server_name}"
        for offer in offers
    )


def name_of(server: DhcpServer) -> str:
    """Return the server's IP address for a message, with its MAC address if that is known."""
    return f"{server.source} ({server.mac})" if server.mac else str(server.source)


def listed(words: Iterable[str]) -> str:
    """Join the words with commas, without duplicates."""
    return ", ".join(dict.fromkeys(words))
