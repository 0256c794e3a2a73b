"""Finds the NIC through which a node is reached, from its network configuration in the API."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import quote

from provd.domain.baremetal.hardware import Link
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import rows

Interface = Mapping[str, Any]

_BELOW = ("bond-primary", "bridge_ports", "slaves", "vlan-raw-device", "ovs_bridge", "ovs_ports", "ovs_bonds")
"""The keys that name the interfaces on which another one is built (PVE::Network::Interfaces)."""


async def read_interfaces(api: ApiClient, node: str) -> Sequence[Interface]:
    """Return the rows of a node's network configuration from the API. Raises `ClusterFailed`."""
    path = f"/nodes/{quote(node, safe='')}/network"
    return rows(await api.get(path), f"{api.name}{path}")


def find_management_nic(interfaces: Sequence[Interface], cards: Sequence[Link], address: str) -> Link | None:
    """Return the physical NIC through which the node is reached, or None if that is unclear.

    It is the only NIC, or else the one below the interface with the IPv4 gateway, with `address`, or with the
    IPv6 gateway. Of a bond, it is the first one.
    """
    if len(cards) == 1:
        return cards[0]
    by_name = {str(row.get("iface")): row for row in interfaces}
    own = {nic.name: nic for nic in cards}
    for name, row in by_name.items():
        for other in row.get("altnames") or ():
            if name in own or other in own:
                own[name] = own[other] = own.get(name) or own[other]
    tops = [name for name, row in by_name.items() if row.get("gateway")]
    tops += [name for name, row in by_name.items() if address in (row.get("address"), row.get("address6"))]
    tops += [name for name, row in by_name.items() if row.get("gateway6")]
    return next((own[name] for top in tops for name in _below(top, by_name, set()) if name in own), None)


def _below(name: str, by_name: Mapping[str, Interface], seen: set[str]) -> Iterator[str]:
    """Yield this interface and, depth first, all on which it is built.

    It skips those in `seen`, and adds to it.
    """
    if name in seen:
        return
    seen.add(name)
    yield name
    row = by_name.get(name, {})
    parents = [parent for key in _BELOW for parent in str(row.get(key, "")).split()]
    for parent in (*parents, name.rpartition(".")[0]):
        yield from _below(parent, by_name, seen)
