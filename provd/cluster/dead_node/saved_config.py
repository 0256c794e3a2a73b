"""Opens the configuration backup of a dead node."""

import re
from collections.abc import Sequence

from provd.cluster.dead_node.disks import DeadNode
from provd.domain.cluster.cluster import Node
from provd.domain.cluster.config_backup import ConfigBackup
from provd.domain.errors import Invalid, ProfileFailed, StoreError, StoreUnavailable
from provd.domain.hosts import Host
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.store.database import Db
from provd.store.host_os import config_backup


async def dead_node(old_system: SystemReader, host: Host, node: Node | None) -> DeadNode:
    """Return what the best readable configuration backup of an offline node tells about it."""
    _, old, _ = await open_settings(old_system, host, None)
    return DeadNode(old, None, known_addresses(host, node, old))


async def open_settings(
    old_system: SystemReader, host: Host, wanted: int | None
) -> tuple[ConfigBackup | None, SystemFiles | None, str]:
    """Open the configuration backup that a replacement restores: the `wanted` one, or the best readable one.

    Returns the backup, its contents, and why the first choice is unreadable. Raises `Invalid` if the host
    lacks the `wanted` one.
    """
    return await open_first_readable(
        old_system, old_system.store.read(lambda db: candidate_backups(db, host, wanted))
    )


def known_addresses(host: Host, node: Node | None, old: SystemFiles | None) -> frozenset[str]:
    """Return a node's addresses: the host's, its corosync links, and those of its saved interfaces."""
    interfaces = old.read("etc/network/interfaces") if old is not None else ""
    configured = re.findall(r"(?m)^\s*address\s+([^\s/]+)", interfaces)
    links = node.links.values() if node is not None else ()
    return frozenset(str(address).lower() for address in (host.ip, *links, *configured) if address)


async def open_first_readable(
    old_system: SystemReader, choices: Sequence[ConfigBackup]
) -> tuple[ConfigBackup | None, SystemFiles | None, str]:
    """Return the first readable configuration backup, its contents, and why the very first is unreadable.

    If none is readable, it returns the first one without contents.
    """
    unread = ""
    for backup in choices:
        try:
            return backup, await old_system.open(backup), unread
        except StoreUnavailable:
            raise
        except (StoreError, ProfileFailed) as exc:
            unread = unread or f"in configuration backup {backup.id}, {exc}"
    return next(iter(choices), None), None, unread


def candidate_backups(db: Db, host: Host, wanted: int | None) -> Sequence[ConfigBackup]:
    """Return the host's configuration backups, best first, or only the `wanted` one. Raises `Invalid`.

    A pinned one is best, because an attempt that is not complete keeps its backup.
    """
    kept = config_backup.history(db, host.id)
    if wanted is None:
        return sorted(
            kept,
            key=lambda backup: (backup.pinned, not backup.facts.half_restored, backup.is_regular, backup.id),
            reverse=True,
        )
    for backup in kept:
        if backup.id == wanted:
            return [backup]
    known = ", ".join(str(backup.id) for backup in kept) or "none"
    raise Invalid(f"{host.hostname} has no configuration backup {wanted}. It has: {known}", "snapshot")
