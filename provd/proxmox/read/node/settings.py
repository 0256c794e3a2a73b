"""Reads the repository, DNS server, time zone and bridges of a node from the API (pve-manager 8.4 to 9.2)."""

import json
from collections.abc import Awaitable, Callable
from urllib.parse import quote

from attrs import frozen

from provd.domain.provisioning.network import is_on_the_node
from provd.domain.provisioning.node_settings import TEST_REPOSITORY, NodeSettings
from provd.domain.provisioning.profile import Repositories
from provd.proxmox.api.responses import parse, parse_rows, unexpected
from provd.proxmox.read.guests import Run, output_of
from provd.proxmox.ssh.shell import shell

Get = Callable[[str], Awaitable[object]]
"""Returns the data of an API path."""

_COMPONENTS = {
    "pve-no-subscription": Repositories.NO_SUBSCRIPTION.value,
    "pve-test": TEST_REPOSITORY,
    "pvetest": TEST_REPOSITORY,
    "pve-enterprise": Repositories.ENTERPRISE.value,
}
"""The first that a node has counts, because the installer's entry for enterprise often stays on unused."""


@frozen(kw_only=True)
class _Repository:
    Enabled: bool = True
    Types: tuple[str, ...] = ("deb",)
    Components: tuple[str, ...] = ()


@frozen(kw_only=True)
class _SourcesFile:
    repositories: tuple[_Repository, ...] = ()


@frozen(kw_only=True)
class _Sources:
    files: tuple[_SourcesFile, ...]


@frozen(kw_only=True)
class _Dns:
    dns1: str = ""
    dns2: str = ""
    dns3: str = ""


@frozen(kw_only=True)
class _Time:
    timezone: str = ""


@frozen(kw_only=True)
class _Interface:
    iface: str
    type: str = ""
    gateway: str = ""


async def read_node_settings(get: Get, node: str) -> NodeSettings:
    """Read the settings in which nodes should be alike. Raises `ClusterFailed`."""
    base = f"/nodes/{quote(node, safe='')}"
    sources = parse(_Sources, await get(path := f"{base}/apt/repositories"), path)
    dns = parse(_Dns, await get(path := f"{base}/dns"), path)
    time = parse(_Time, await get(path := f"{base}/time"), path)
    interfaces = parse_rows(_Interface, await get(path := f"{base}/network"), path)
    components = {
        component
        for file in sources.files
        for repository in file.repositories
        if repository.Enabled and "deb" in repository.Types
        for component in repository.Components
    }
    servers = (dns.dns1, dns.dns2, dns.dns3)
    return NodeSettings(
        repository=next((name for component, name in _COMPONENTS.items() if component in components), ""),
        dns=next((server for server in servers if server and not is_on_the_node(server)), ""),
        timezone=time.timezone.replace("Etc/UTC", "UTC"),
        bridges=frozenset(row.iface for row in interfaces if row.type in ("bridge", "OVSBridge")),
        management=next((row.iface for row in interfaces if row.gateway), ""),
    )


async def get_with_pvesh(run: Run, path: str) -> object:
    """Return the data of an API path, as the node on which `run` runs has it. Raises `ClusterFailed`."""
    try:
        return json.loads(await output_of(run, shell('pvesh get "$1" --output-format json', path)))
    except (ValueError, RecursionError) as exc:
        raise unexpected(f"pvesh get {path}", "no JSON") from exc
