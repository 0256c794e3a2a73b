"""Finds the node whose VLAN tag a host takes if provd knows no network of its own."""

from contextlib import suppress

from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed, StoreError
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.read.collect import Detail
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.provisioning.preflight.fact_groups import Peer
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read_limit import reading
from provd.store import hosts
from provd.store.host_os import config_backup

MOST_OPENED = 3
"""The highest number of configuration backups that are opened."""


async def find_peer(old_system: SystemReader, facts: RebuildFacts, password: Secret | None) -> Peer | None:
    """Return another node of the cluster whose VLAN tag the host can take, or None if it needs or has none.

    Only a host that is not online and has no known network needs one. Configuration backups are tried first,
    and then a running node. A node with a tag is preferred, because the new system also tries to do without.
    """
    if facts.rest is None or facts.is_online or facts.own_network is not None:
        return None
    wanted = facts.host.options.address
    if saved := await _peers_from_backups(old_system, {node.name.lower() for node in facts.rest.nodes}):
        return max(saved, key=lambda peer: bool(peer.tag(wanted)))
    name = next((node.name for node in facts.rest.nodes if node.online), None)
    if name is None or wanted is None:
        return None
    with suppress(ClusterFailed, SshFailed, ProfileFailed), reading(name, "its network settings"):
        return Peer(name, await old_system.read(name, password, Detail.FILES))
    return Peer(name, None)


async def _peers_from_backups(old_system: SystemReader, names: set[str]) -> list[Peer]:
    """Return up to `MOST_OPENED` of the named hosts as peers, with their latest configuration backups.

    Hosts without a readable backup are left out.
    """
    newest = old_system.store.read(
        lambda db: {
            host.hostname: config_backup.latest(db, host.id)
            for host in hosts.everyone(db)
            if host.hostname in names
        }
    )
    peers: list[Peer] = []
    for name, backup in newest.items():
        if backup is not None and len(peers) < MOST_OPENED:
            with suppress(StoreError, ProfileFailed):
                peers.append(Peer(name, await old_system.open(backup)))
    return peers
