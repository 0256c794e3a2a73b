"""Lists the backups with a guest's ID, and the places where provd could not look for them."""

from collections.abc import Sequence

from attrs import evolve

from provd.cluster.dead_node.query import Inquiry
from provd.cluster.storage.location import backups_in
from provd.domain.guests.recovery_options import Place
from provd.proxmox.read import backups, guests
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import NoAnswer, each

_LOCAL = "/var/lib/vz"
"""The directory of the installer's storage `local`. On btrfs, that storage is disabled."""


async def list_backups(
    inquiry: Inquiry, guest: StoredGuest, only: str = ""
) -> tuple[list[backups.ListedBackup], list[str]]:
    """On all storages, or `only` on one. The newest comes first. Also returns where there may be more."""
    storages = [
        evolve(storage, shared=0)
        if storage.is_shared and await is_local(inquiry, guest, storage)
        else storage
        for storage in inquiry.storages.values()
        if only in ("", storage.storage) and "backup" in storage.content.split(",")
    ]
    own = [
        (one, "" if one.is_shared else guest.node)
        for one in storages
        if _may_have_backups(inquiry, guest, one)
    ]
    others = [
        (one, node)
        for one in storages
        if not one.is_shared and not one.disable
        for node in inquiry.view.online
        if node != guest.node and one.is_on(node) and not inquiry.has_died(one.storage, node)
    ]
    places = own + others if inquiry.is_rescue else own
    listed, unsearched = await _search(inquiry, guest, places)
    for reader in dict.fromkeys(node or guest.node for _, node in places):
        names = {
            storage.storage: _place_name(guest, storage, node)
            for storage, node in places
            if (node or guest.node) == reader
        }
        searched = [inquiry.storages[storage] for storage, name in names.items() if name not in unsearched]
        unsearched += [names[storage] for storage in await _unmounted(inquiry, reader, searched)]
    if not listed and not inquiry.is_rescue and inquiry.node not in inquiry.view.online:
        # Such a storage is often configured for all nodes, and exists only on one.
        listed, _ = await _search(inquiry, guest, others)
    return sorted(listed, key=lambda one: one.at, reverse=True), unsearched


async def is_local(inquiry: Inquiry, guest: StoredGuest, storage: StorageDefinition) -> bool:
    """Whether only the guest's node can show what it has there. A directory's `shared` is only a claim."""
    if not storage.is_shared or not storage.is_directory:
        return not storage.is_shared
    nodes = _readers(inquiry, guest, storage)
    if not nodes or guest.node in nodes:
        return False
    directory = await inquiry.witnesses.ask(nodes, guests.read_directory, storage.path)
    if not isinstance(directory, NoAnswer) and directory.is_remote:
        return False
    mounts = (service for service in inquiry.servers.services if service.node == guest.node.lower())
    if not any(mount.has_path(storage.path) for mount in mounts):
        return True
    # The dead node had a share there. The other node serves that, or has not mounted it.
    return not await inquiry.backups_on(storage.storage, nodes, guest)


async def _unmounted(inquiry: Inquiry, node: str, storages: Sequence[StorageDefinition]) -> list[str]:
    """Return the storages whose disk or share the node has not mounted."""
    paths = {
        storage.storage: storage.path
        for storage in storages
        if storage.is_directory and storage.path != _LOCAL
    }
    if not paths or node not in inquiry.view.online:
        return []
    unmounted = await inquiry.witnesses.ask([node], guests.read_unmounted, tuple(paths.values()))
    return [name for name, path in paths.items() if isinstance(unmounted, NoAnswer) or path in unmounted]


async def _search(
    inquiry: Inquiry, guest: StoredGuest, places: Sequence[tuple[StorageDefinition, str]]
) -> tuple[list[backups.ListedBackup], list[str]]:
    """Each storage that is not shared comes with a node."""

    async def read(place: tuple[StorageDefinition, str]) -> Sequence[backups.ListedBackup] | NoAnswer:
        storage, node = place
        nodes = _readers(inquiry, guest, storage) if node in ("", guest.node) else [node]
        return await inquiry.backups_on(storage.storage, nodes, guest)

    listed, unsearched = [], []
    for (storage, node), answer in zip(places, await each(read, places), strict=True):
        if isinstance(answer, NoAnswer):
            unsearched.append(_place_name(guest, storage, node))
        else:
            listed += [evolve(it, node=node) for it in answer]
    return listed, unsearched


def _place_name(guest: StoredGuest, storage: StorageDefinition, node: str) -> str:
    return storage.storage + ("" if node in ("", guest.node) else f" of {node}")


def _may_have_backups(inquiry: Inquiry, guest: StoredGuest, storage: StorageDefinition) -> bool:
    if storage.is_shared:
        return True
    place = inquiry.saved_place(backups_in(storage.storage), guest.node)
    is_unused = bool(storage.disable) and place is Place.UNKNOWN and storage.path == _LOCAL
    can_list = guest.node in inquiry.view.online and not storage.disable
    return storage.is_on(guest.node) and (can_list or not (place is Place.SYSTEM_DISK or is_unused))


def _readers(inquiry: Inquiry, guest: StoredGuest, storage: StorageDefinition) -> list[str]:
    """The guest's own node is the best one, because a restore reads the backup there."""
    nodes = [one for one in inquiry.view.online if storage.is_on(one) and not storage.disable]
    if inquiry.outage.why_dead(storage.storage, guest.node):
        return []
    if guest.node in nodes:
        return [guest.node]
    return nodes if storage.is_shared and not inquiry.is_served_by_dead(storage.storage) else []


def holders(inquiry: Inquiry, guest: StoredGuest, listed: backups.ListedBackup) -> list[str]:
    """Return the nodes that can open this backup."""
    storage = inquiry.storages[listed.volume.partition(":")[0]]
    return [listed.node] if listed.node else _readers(inquiry, guest, storage)
