"""Reads whether nodes can exchange guests: the networks for that, and the storages that work on each."""

import re
from contextlib import suppress
from ipaddress import ip_address, ip_network
from urllib.parse import quote

from attrs import frozen

from provd.domain.cluster.traffic_networks import TrafficNetwork
from provd.domain.hosts import IPAddress
from provd.proxmox.api.responses import parse, rows, unexpected
from provd.proxmox.read.guests import Run, output_of
from provd.proxmox.read.node.settings import Get
from provd.proxmox.read.placement.migrations import ResourceRow
from provd.proxmox.ssh.shell import shell


@frozen(kw_only=True)
class _Traffic:
    network: str = ""


@frozen(kw_only=True)
class _Options:
    migration: _Traffic = _Traffic()
    replication: _Traffic = _Traffic()
    """Only Proxmox VE 9 has it. Without it, replication uses the network of the migration."""


@frozen(kw_only=True)
class StorageState:
    storage: str
    type: str = ""
    shared: bool = False
    enabled: bool = True
    """False also for a storage that is restricted to other nodes."""
    active: bool = False


async def read_traffic_networks(get: Get) -> tuple[TrafficNetwork, ...]:
    """Read the networks in the datacenter's options, which needs Sys.Audit. Raises `ClusterFailed`."""
    options = parse(_Options, await get(path := "/cluster/options"), path)
    texts = {"migration": options.migration.network, "replication": options.replication.network}
    try:
        # The dialog of Proxmox VE stores the address of a node, such as 10.0.21.11/24.
        return tuple(
            TrafficNetwork(purpose, ip_network(text, strict=False)) for purpose, text in texts.items() if text
        )
    except ValueError as exc:
        raise unexpected(path, "an invalid network") from exc


async def read_addresses(run: Run) -> set[IPAddress]:
    """Read the addresses on the interfaces of a node that are up. Raises `ClusterFailed`."""
    addresses = set()
    for text in re.findall(r" inet6? ([^\s/]+)", await output_of(run, shell("ip -o address show up"))):
        with suppress(ValueError):
            addresses.add(ip_address(text))
    return addresses


async def read_inactive_storages(get: Get, node: str) -> list[StorageState]:
    """Read the enabled storages that the node cannot use. It tries to mount them. Raises `ClusterFailed`."""
    path = f"/nodes/{quote(node, safe='')}/storage"
    states = (parse(StorageState, row, path) for row in rows(await get(path), path))
    return [state for state in states if state.enabled and not state.active]


async def read_storage_users(get: Get) -> dict[str, set[str]]:
    """Read on which nodes each storage works. Raises `ClusterFailed`."""
    users: dict[str, set[str]] = {}
    for row in rows(await get(path := "/cluster/resources"), path):
        if row.get("type") == "storage" and (found := parse(ResourceRow, row, path)).status == "available":
            users.setdefault(found.storage, set()).add(found.node)
    return users
