"""Reads the free space that a restore depends on."""

from collections.abc import Collection, Sequence

from attrs import evolve

from provd.cluster.dead_node.query import GuestQuery
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate, usable
from provd.domain.guests.condition import GuestCondition, MissingRoom, split_volumes
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.placement.resources import read_free_space
from provd.proxmox.read.probe import Probe, each


async def with_free_space(
    candidate: RestoreCandidate, probe: Probe, online: Sequence[str], dead: Collection[str] = ()
) -> RestoreCandidate:
    """Return the restore with the usable free space of the storages that it writes to.

    Other storages are only queried if those are too small. The `dead` storages are left out, because they
    would not answer. If the node is offline, other nodes can only report shared storages.
    """
    free: dict[str, int] = {}

    async def read(name: str) -> None:
        nodes = [node for node in online if node == candidate.node]
        if not nodes and (storage := candidate.defined.get(name)) is not None and storage.is_shared:
            nodes = [node for node in online if storage.is_on(node)]
        if name not in dead and isinstance(answer := await probe.ask(nodes, read_free_space, name), int):
            free[name] = usable(answer)

    await each(read, sorted(candidate.ordinary().storages))
    if (missing := evolve(candidate, free=free).missing_room()) and missing.is_known:
        await each(read, candidate.other_storages())
    return evolve(candidate, free=free)


async def missing_room_on_own_node(
    guest_query: GuestQuery, guest: StoredGuest, condition: GuestCondition
) -> MissingRoom | None:
    """Return the storage space that a restore on the guest's own node lacks, or None. A rescue gets None."""
    if guest_query.is_rescue or condition.backup is None:
        return None
    restored = split_volumes(condition).restored
    storages = {disk.key: disk.storage for disk in guest.disks if disk.key in restored}
    candidate = RestoreCandidate(
        guest=guest, backup=condition.backup, storages=storages, node=guest.node, defined=guest_query.storages
    )
    if candidate.missing_room() is None:  # It needs no temporary copy.
        return None
    dead = [name for name in guest_query.storages if guest_query.has_died(name, guest.node)]
    return (await with_free_space(candidate, guest_query.probe, guest_query.view.online, dead)).missing_room()
