"""Reads the repository, DNS server, time zone and bridges of a node from the API (pve-manager 8.4 to 9.2)."""

from collections.abc import Awaitable, Callable, Collection
from urllib.parse import quote

from attrs import frozen

from provd.domain.provisioning.network import is_on_the_node
from provd.domain.provisioning.node_settings import TEST_REPOSITORY, NodeSettings
from provd.domain.provisioning.profile import Repositories
from provd.proxmox.api.responses import parse, rows, with_underscores
from provd.proxmox.read.guest_config import network_name
from provd.proxmox.read.guests import Run
from provd.proxmox.read.paths import read_paths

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
    vlan_raw_device: str = ""
    vlan_id: int | None = None
    ovs_bridge: str = ""
    ovs_tag: int | None = None

    def network(self, bridges: Collection[str]) -> str:
        """Return the bridge and VLAN that it is in, like `vmbr0.10`. Empty if it is on none of `bridges`."""
        parent, _, suffix = self.iface.partition(".")
        bridge = self.ovs_bridge or self.vlan_raw_device or parent
        # An interface like vlan10 has its tag in its name.
        tag = self.ovs_tag or self.vlan_id or suffix or (self.vlan_raw_device and parent.removeprefix("vlan"))
        return network_name(bridge, str(tag)) if bridge in bridges else ""


async def read_node_settings(get: Get, node: str) -> NodeSettings:
    """Read the settings in which nodes should be alike. Raises `ClusterFailed`."""
    of_sources, of_dns, of_time, of_network = _paths_of(node)
    sources = parse(_Sources, await get(of_sources), of_sources)
    dns = parse(_Dns, await get(of_dns), of_dns)
    time = parse(_Time, await get(of_time), of_time)
    listed = rows(await get(of_network), of_network)
    interfaces = [parse(_Interface, with_underscores(row), of_network) for row in listed]
    bridges = frozenset(row.iface for row in interfaces if row.type in ("bridge", "OVSBridge"))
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
        bridges=bridges,
        management=next((row.network(bridges) for row in interfaces if row.gateway), ""),
    )


async def read_own_settings(run: Run, node: str) -> NodeSettings:
    """Read the settings of `node` with one program, which `run` runs there. Raises `ClusterFailed`."""
    return await read_node_settings((await read_paths(run, _paths_of(node), asked=node)).get, node)


def _paths_of(node: str) -> list[str]:
    return [
        f"/nodes/{quote(node, safe='')}/{name}" for name in ("apt/repositories", "dns", "time", "network")
    ]
