"""Lists the backups with a guest's ID, and the storages that provd could not search."""

from collections import defaultdict
from collections.abc import Sequence

from attrs import evolve

from provd.cluster.dead_node.query import GuestQuery
from provd.cluster.storage.location import backups_in
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Place
from provd.proxmox.read import backups, guests
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import each

_LOCAL = "/var/lib/vz"
"""The directory of the installer's storage `local`. On btrfs, that storage is disabled."""


async def list_backups(
    guest_query: GuestQuery, guest: StoredGuest, only: str = ""
) -> tuple[list[backups.ListedBackup], list[str]]:
    """List the backups with the guest's ID, newest first, and the storages that could not be searched.

    It searches all backup storages, or `only` the one with that name.
    """
    storages = [
        evolve(storage, shared=0)
        if storage.is_shared and await is_local(guest_query, guest, storage)
        else storage
        for storage in guest_query.storages.values()
        if only in ("", storage.storage) and "backup" in storage.content.split(",")
    ]
    own = [
        (storage, "" if storage.is_shared else guest.node)
        for storage in storages
        if _may_have_backups(guest_query, guest, storage)
    ]
    others = [
        (storage, node)
        for storage in storages
        if not storage.is_shared and not storage.disable
        for node in guest_query.view.online
        if node != guest.node and storage.is_on(node) and not guest_query.has_died(storage.storage, node)
    ]
    places = own + others if guest_query.is_rescue else own
    listed, unsearched = await _search(guest_query, guest, places)
    names_by_reader = defaultdict[str, dict[str, str]](dict)
    for storage, node in places:
        names_by_reader[node or guest.node][storage.storage] = _place_name(guest, storage, node)
    for reader, names in names_by_reader.items():
        searched = [
            guest_query.storages[storage] for storage, name in names.items() if name not in unsearched
        ]
        unsearched += [names[storage] for storage in await _unmounted(guest_query, reader, searched)]
    if not listed and not guest_query.is_rescue and guest_query.node not in guest_query.view.online:
        # Such a storage is often configured for all nodes, and exists only on one.
        listed, _ = await _search(guest_query, guest, others)
    return sorted(listed, key=lambda backup: backup.at, reverse=True), unsearched


async def is_local(guest_query: GuestQuery, guest: StoredGuest, storage: StorageDefinition) -> bool:
    """Whether only the guest's own node can list its backups on this storage.

    The `shared` flag of a directory is only a claim, so it is checked against the mounts of the nodes.
    """
    if not storage.is_shared or not storage.is_directory:
        return not storage.is_shared
    nodes = _readers(guest_query, guest, storage)
    if not nodes or guest.node in nodes:
        return False
    directory = await guest_query.probe.ask(nodes, guests.read_directory, storage.path)
    if not isinstance(directory, NoAnswer) and directory.is_remote:
        return False
    mounts = (
        service
        for service in guest_query.infrastructure_guests.services
        if service.node == guest.node.lower()
    )
    if not any(mount.has_path(storage.path) for mount in mounts):
        return True
    # The dead node had a share there. The other node serves that, or has not mounted it.
    return not await guest_query.backups_on(storage.storage, nodes, guest)


async def _unmounted(guest_query: GuestQuery, node: str, storages: Sequence[StorageDefinition]) -> list[str]:
    """Return the storages whose disk or share the node has not mounted."""
    paths = {
        storage.storage: storage.path
        for storage in storages
        if storage.is_directory and storage.path != _LOCAL
    }
    if not paths or node not in guest_query.view.online:
        return []
    unmounted = await guest_query.probe.ask([node], guests.read_unmounted, tuple(paths.values()))
    return [name for name, path in paths.items() if isinstance(unmounted, NoAnswer) or path in unmounted]


async def _search(
    guest_query: GuestQuery, guest: StoredGuest, places: Sequence[tuple[StorageDefinition, str]]
) -> tuple[list[backups.ListedBackup], list[str]]:
    """List the guest's backups in these places, and return them with the places that did not answer.

    A place is a storage and a node. The node is empty if the storage is shared.
    """

    async def read(place: tuple[StorageDefinition, str]) -> Sequence[backups.ListedBackup] | NoAnswer:
        storage, node = place
        nodes = _readers(guest_query, guest, storage) if node in ("", guest.node) else [node]
        return await guest_query.backups_on(storage.storage, nodes, guest)

    # Most other nodes have no backup of this guest, and a task for each is costly in a large cluster.
    places = [
        (storage, node)
        for storage, node in places
        if node in ("", guest.node) or not guest_query.has_listed_none(storage.storage, node, guest)
    ]
    listed = []
    unsearched = []
    for (storage, node), answer in zip(places, await each(read, places), strict=True):
        if isinstance(answer, NoAnswer):
            unsearched.append(_place_name(guest, storage, node))
        else:
            listed += [evolve(backup, node=node) for backup in answer]
    return listed, unsearched


def _place_name(guest: StoredGuest, storage: StorageDefinition, node: str) -> str:
    """Return the storage's name for a message, with "of NODE" if it is on another node than the guest."""
    return storage.storage + ("" if node in ("", guest.node) else f" of {node}")


def _may_have_backups(guest_query: GuestQuery, guest: StoredGuest, storage: StorageDefinition) -> bool:
    """Whether the storage is shared, or is on the guest's node and may still hold its backups.

    A storage that cannot be listed does not count if it was on the system disk, or is the unused `local`.
    """
    if storage.is_shared:
        return True
    place = guest_query.saved_place(backups_in(storage.storage), guest.node)
    is_unused = bool(storage.disable) and place is Place.UNKNOWN and storage.path == _LOCAL
    can_list = guest.node in guest_query.view.online and not storage.disable
    return storage.is_on(guest.node) and (can_list or not (place is Place.SYSTEM_DISK or is_unused))


def _readers(guest_query: GuestQuery, guest: StoredGuest, storage: StorageDefinition) -> list[str]:
    """Return the online nodes that can list this storage for the guest. None can if its server is dead.

    If the guest's own node can, it is the only one returned, because a restore reads the backup there.
    """
    nodes = [node for node in guest_query.view.online if storage.is_on(node) and not storage.disable]
    if guest_query.outage.why_dead(storage.storage, guest.node):
        return []
    if guest.node in nodes:
        return [guest.node]
    return nodes if storage.is_shared and not guest_query.is_served_by_dead(storage.storage) else []


def nodes_with_backup(guest_query: GuestQuery, guest: StoredGuest, listed: backups.ListedBackup) -> list[str]:
    """Return the nodes that can open this backup."""
    storage = guest_query.storages[listed.volume.partition(":")[0]]
    return [listed.node] if listed.node else _readers(guest_query, guest, storage)
