"""Reads the network cards of a member through the API, which has no field for their addresses.

Proxmox VE 9 lists the alternative names of each card, and udev makes one of them from its address. Otherwise
the system report has the output of `ip address`, but it takes 10 seconds or more (pve-manager 9.2).
"""

import re
from urllib.parse import quote

from provd.domain.baremetal.hardware import Link, hardware_name
from provd.domain.hosts import Mac
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import parse, rows, unexpected

_MAC_NAME = re.compile(r"enx([0-9a-f]{12})")
_IP_ADDRESS = re.compile(
    r"^\d+: (?!tap\d|veth\d|fw(?:br|pr|ln)\d)([^:@\s]+).*\n"
    r"\s+link/ether ([0-9a-f:]{17})(?:.* permaddr ([0-9a-f:]{17}))?",
    re.MULTILINE,
)
"""Without the interfaces of guests. A card in a bond has its own address as `permaddr`."""


async def read_cards(member: ApiClient, node: str) -> tuple[Link, ...]:
    """Empty unless the names have the addresses of all cards. Raises `ClusterFailed`."""
    path = f"/nodes/{quote(node, safe='')}/network"
    data, asked = await member.get(path), f"{member.name}{path}"
    cards = []
    for row in rows(data, asked):
        if row.get("type") != "eth" or not row.get("exists"):
            continue
        name = parse(str, row.get("iface"), asked)
        names = (name, *parse(tuple[str, ...], row.get("altnames", []), asked))
        found = next(filter(None, map(_MAC_NAME.fullmatch, names)), None)
        if found is None:
            return ()
        cards.append(Link(hardware_name(name), Mac(bytes.fromhex(found[1]).hex(":"))))
    return tuple(cards)


async def read_cards_in_report(member: ApiClient, node: str) -> tuple[Link, ...]:
    """At least one. Raises `ClusterFailed`."""
    path = f"/nodes/{quote(node, safe='')}/report"
    data, asked = await member.get(path), f"{member.name}{path}"
    found = parse_ip_address(data) if isinstance(data, str) else ()
    if not found:
        raise unexpected(asked, "no network card")
    return found


def parse_ip_address(output: str) -> tuple[Link, ...]:
    found = _IP_ADDRESS.findall(output)
    return tuple(Link(hardware_name(name), Mac(own or used)) for name, used, own in found)
