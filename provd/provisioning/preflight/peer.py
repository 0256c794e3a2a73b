"""Finds the node whose VLAN tag a host takes if provd knows no network of its own."""

from contextlib import suppress

import trio

from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed, StoreError
from provd.domain.text.secrets import Secret
from provd.host_os.config_backup.collect import Detail
from provd.host_os.config_backup.read_node import SystemReader
from provd.provisioning.preflight.facts import Facts, Peer
from provd.store import hosts
from provd.store.host_os import config_backup

READ_SECONDS = 19.0
MOST_OPENED = 3


async def find_peer(old_system: SystemReader, facts: Facts, password: Secret | None) -> Peer | None:
    """One with a tag comes first, because the new system also tries to do without."""
    if facts.rest is None or facts.is_online or facts.own_network is not None:
        return None
    wanted = facts.host.options.address
    if saved := await _saved(old_system, {one.name.lower() for one in facts.rest.nodes}):
        return max(saved, key=lambda one: bool(one.tag(wanted)))
    name = next((one.name for one in facts.rest.nodes if one.online), None)
    if name is None or wanted is None:
        return None
    with trio.move_on_after(READ_SECONDS), suppress(ClusterFailed, SshFailed, ProfileFailed):
        return Peer(name, await old_system.read(name, password, Detail.FILES))
    return Peer(name, None)


async def _saved(old_system: SystemReader, names: set[str]) -> list[Peer]:
    newest = old_system.store.read(
        lambda db: {
            one.hostname: config_backup.latest(db, one.id)
            for one in hosts.everyone(db)
            if one.hostname in names
        }
    )
    found: list[Peer] = []
    for name, snapshot in newest.items():
        if snapshot is not None and len(found) < MOST_OPENED:
            with suppress(StoreError, ProfileFailed):
                found.append(Peer(name, await old_system.open(snapshot)))
    return found
