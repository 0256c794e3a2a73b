"""Reads the NICs of a node through the API, which has no field for their MAC addresses.

Proxmox VE 9 lists the alternative names of each NIC, and udev makes one of them from its address. Otherwise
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
"""Matches an interface in `ip address`, except those of guests.

A NIC in a bond has its own MAC as `permaddr`.
"""


async def read_nics(api: ApiClient, node: str) -> tuple[Link, ...]:
    """Return a node's physical NICs, with the MAC addresses from their `enx…` names.

    Returns none unless every NIC has such a name. Raises `ClusterFailed`.
    """
    path = f"/nodes/{quote(node, safe='')}/network"
    data = await api.get(path)
    asked = f"{api.name}{path}"
    nics = []
    for row in rows(data, asked):
        if row.get("type") != "eth" or not row.get("exists"):
            continue
        name = parse(str, row.get("iface"), asked)
        names = (name, *parse(tuple[str, ...], row.get("altnames", []), asked))
        found = next(filter(None, map(_MAC_NAME.fullmatch, names)), None)
        if found is None:
            return ()
        nics.append(Link(hardware_name(name), Mac(bytes.fromhex(found[1]).hex(":"))))
    return tuple(nics)


async def read_nics_in_report(api: ApiClient, node: str) -> tuple[Link, ...]:
    """Return a node's Ethernet interfaces from its system report.

    Raises `ClusterFailed`, also if it lists none.
    """
    path = f"/nodes/{quote(node, safe='')}/report"
    data = await api.get(path)
    asked = f"{api.name}{path}"
    nics = parse_ip_address(data) if isinstance(data, str) else ()
    if not nics:
        raise unexpected(asked, "no network card")
    return nics


def parse_ip_address(output: str) -> tuple[Link, ...]:
    """Return the name and permanent MAC of each interface in `ip address`, except those of guests."""
    found = _IP_ADDRESS.findall(output)
    return tuple(Link(hardware_name(name), Mac(own or used)) for name, used, own in found)
