"""Reads the free space that a restore depends on."""

from collections.abc import Collection, Sequence

from attrs import evolve

from provd.cluster.dead_node.query import GuestQuery
from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate, usable
from provd.domain.guests.recovery_options import GuestCondition, MissingRoom, split_volumes
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import Probe, each
from provd.proxmox.read.resources import read_free_space


async def with_free_space(
    fitting: RestoreCandidate, probe: Probe, online: Sequence[str], dead: Collection[str] = ()
) -> RestoreCandidate:
    """Ask for the storages that the restore writes to, and for others only if those are too small.

    The `dead` storages would not answer. If the node is offline, others can only tell of shared storages.
    """
    free: dict[str, int] = {}

    async def read(name: str) -> None:
        nodes = [node for node in online if node == fitting.node]
        if not nodes and (storage := fitting.defined.get(name)) is not None and storage.is_shared:
            nodes = [node for node in online if storage.is_on(node)]
        if name not in dead and isinstance(answer := await probe.ask(nodes, read_free_space, name), int):
            free[name] = usable(answer)

    await each(read, sorted(fitting.ordinary().storages))
    if (missing := evolve(fitting, free=free).missing_room()) and missing.is_known:
        await each(read, fitting.other_storages())
    return evolve(fitting, free=free)


async def missing_at_home(
    guest_query: GuestQuery, guest: StoredGuest, found: GuestCondition
) -> MissingRoom | None:
    """Return the room that a restore on the guest's own node lacks."""
    if guest_query.is_rescue or found.backup is None:
        return None
    restored = split_volumes(found).restored
    storages = {disk.key: disk.storage for disk in guest.disks if disk.key in restored}
    fitting = RestoreCandidate(
        guest=guest, backup=found.backup, storages=storages, node=guest.node, defined=guest_query.storages
    )
    if fitting.missing_room() is None:  # It needs no temporary copy.
        return None
    dead = [name for name in guest_query.storages if guest_query.has_died(name, guest.node)]
    return (await with_free_space(fitting, guest_query.probe, guest_query.view.online, dead)).missing_room()
