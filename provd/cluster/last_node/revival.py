"""Tells whether the host of an operation becomes a cluster, instead of joining one."""

from provd.domain.recovery.last_node import Revival
from provd.operations.context import Context
from provd.store.host_os import config_backup


def revival_of(context: Context) -> Revival | None:
    """Return the cluster that the host brings back as its last node, or None if other nodes are left."""
    pinned = context.store.read(lambda db: config_backup.pinned(db, context.host_id))
    return pinned.facts.revival if pinned is not None else None


def is_first_node(context: Context) -> bool:
    """Whether the host has no cluster to join, because it creates one or brings one back."""
    return context.services.access.creates(context.host) or revival_of(context) is not None
