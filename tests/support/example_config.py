"""The example's configuration, as a test without a network and without an image can use it."""

from pathlib import Path
from typing import Any

from attrs import evolve

from provd.config.provisioning import Config, ProxmoxSection, PxeSection, load_config
from provd.config.server_types import ServerTypes
from provd.proxmox.access import ClusterAccess
from provd.proxmox.credentials.files import ClusterCredentials
from provd.store.database import Store
from provd.system.keys import Seal

EXAMPLES = Path(__file__).parents[2] / "deploy" / "examples"


def example_config(directory: Path, *, server_types: str | None = None) -> Config:
    """State in `directory`; neither DHCP nor TFTP, and the installer on another web server."""
    (directory / "provisioning.yaml").write_text((EXAMPLES / "provisioning.yaml").read_text())
    if server_types is None:
        server_types = (EXAMPLES / "server-types.yaml").read_text()
    (directory / "server-types.yaml").write_text(server_types)
    config = load_config(directory / "provisioning.yaml", {"STATE_DIRECTORY": str(directory / "state")})
    elsewhere = evolve(config.proxmox, installer_url="http://192.0.2.1/pve")
    return evolve(config, pxe=PxeSection(enabled=False), proxmox=elsewhere)


def cluster_access(section: ProxmoxSection, store: Store, **credentials: Any) -> ClusterAccess:
    """Build access to the cluster in `section`. `credentials` are fields of `ClusterCredentials`."""
    config = evolve(load_config(EXAMPLES / "provisioning.yaml", {}), proxmox=section)
    types = ServerTypes(EXAMPLES / "server-types.yaml")
    return ClusterAccess(config, types, ClusterCredentials(**credentials), store, Seal(bytes(32)))
