"""Finds the network services that a node depends on, according to its settings."""

from collections.abc import Collection

from provd.domain.cluster.cluster import Storage
from provd.domain.guests.infrastructure_guests import Service
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore.mounts import mounts, unescape
from provd.proxmox.read.node import services

_NETWORK_FILES = ("etc/network/interfaces", "etc/resolv.conf")


def of_settings(node: str, settings: SystemFiles, storages: Collection[Storage]) -> list[Service]:
    """Return the network services a node uses, from its network files, DNS settings, mounts and storages."""
    shares = [(mount.source, unescape(mount.target)) for mount in mounts(settings)]
    return services.of_node(node, "\n".join(map(settings.read, _NETWORK_FILES)), shares, storages)
