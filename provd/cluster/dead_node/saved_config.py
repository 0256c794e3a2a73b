"""Opens the configuration backup of a dead node."""

import re
from collections.abc import Sequence

from provd.cluster.dead_node.disks import DeadNode
from provd.domain.cluster.cluster import Node
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import Invalid, ProfileFailed, StoreError, StoreUnavailable
from provd.domain.hosts import Host
from provd.host_os.config_backup.read_node import SystemReader
from provd.host_os.config_backup.saved_system import Settings
from provd.store.database import Db
from provd.store.host_os import config_backup


async def dead_node(old_system: SystemReader, host: Host, member: Node | None) -> DeadNode:
    """What its newest readable snapshot tells about an offline member."""
    _, old, _ = await open_settings(old_system, host, None)
    return DeadNode(old, None, _addresses(host, member, old))


async def open_settings(
    old_system: SystemReader, host: Host, wanted: int | None
) -> tuple[ConfigBackup | None, Settings | None, str]:
    """Those that a replacement restores. Raises `Invalid` if the host lacks the `wanted` ones."""
    return await _open(old_system, old_system.store.read(lambda db: _snapshots(db, host, wanted)))


def _addresses(host: Host, member: Node | None, old: Settings | None) -> frozenset[str]:
    interfaces = old.read("etc/network/interfaces") if old is not None else ""
    configured = re.findall(r"(?m)^\s*address\s+([^\s/]+)", interfaces)
    links = member.links.values() if member is not None else ()
    return frozenset(str(one).lower() for one in (host.ip, *links, *configured) if one)


async def _open(
    old_system: SystemReader, choices: Sequence[ConfigBackup]
) -> tuple[ConfigBackup | None, Settings | None, str]:
    """The first one that can be read, and why the very first cannot."""
    unread = ""
    for snapshot in choices:
        try:
            return snapshot, await old_system.open(snapshot), unread
        except StoreUnavailable:
            raise
        except (StoreError, ProfileFailed) as exc:
            unread = unread or f"in the saved settings {snapshot.id}, {exc}"
    return next(iter(choices), None), None, unread


def _snapshots(db: Db, host: Host, wanted: int | None) -> Sequence[ConfigBackup]:
    """The best comes first. An attempt that is not complete keeps its snapshot."""
    kept = config_backup.history(db, host.id)
    if wanted is None:
        return sorted(
            kept,
            key=lambda one: (one.pinned, not one.facts.half_restored, one.is_regular, one.id),
            reverse=True,
        )
    for one in kept:
        if one.id == wanted:
            return [one]
    known = ", ".join(str(one.id) for one in kept) or "none"
    raise Invalid(f"{host.hostname} has no saved settings {wanted}. It has: {known}", "snapshot")
