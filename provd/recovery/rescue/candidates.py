"""How a guest would come up on one node, if that has the memory and the space."""

from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.cluster.guests.restore_volumes.sizes import planned_space
from provd.cluster.guests.restore_volumes.slots import is_cloud_init
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.guests.migration import NewVolume
from provd.domain.guests.recovery_options import Backup, MissingRoom, Place
from provd.domain.recovery.rescue import GuestChoice, Loss, Source
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.rescue import missing_devices
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts
from provd.recovery.rescue.sources import Copy

_CREATE_NO_VOLUMES = ("iscsi", "iscsidirect", "esxi")


@frozen(kw_only=True)
class Option:
    copy: Copy
    losses: tuple[Loss, ...]
    needs_consent: bool
    volumes: Sequence[NewVolume]
    drawbacks: tuple[float, ...]
    """Complete data counts most, then new data, and then devices."""


def best_option(
    facts: RescueFacts,
    one: AffectedGuest,
    copies: Sequence[Copy],
    choice: GuestChoice,
    node: str,
    *,
    starts: bool,
) -> Option | str:
    """Or why the node cannot take it, as a clause."""
    guest, config = one.guest, one.stored.config
    if node in facts.closed:
        return facts.closed[node]
    if isinstance(has := facts.offers.members.capacities.get(node, "no response"), str):
        return f"provd could not ask {node} ({has})"
    is_bound = guest.is_whole or any(it.place is Place.PRESENT for it in guest.volumes)
    if guest.is_node_online and is_bound and node != guest.node:
        return f"it is on {guest.node} already"
    if starts and guest.kind == "qemu" and (reason := missing_devices.why_too_weak(facts, config, node, has)):
        return reason
    facts = _with_servers_back(facts, one, node)
    devices = list(missing_devices.lacking(facts, config, node, has))
    found = [
        _refusal(facts, one, it, choice, node) or _option(facts, one, it, choice, node, devices)
        for it in copies
    ]
    if options := [it for it in found if isinstance(it, Option)]:
        return min(options, key=lambda it: it.drawbacks)
    return ", ".join(dict.fromkeys(map(str, found)))


def _with_servers_back(facts: RescueFacts, one: AffectedGuest, node: str) -> RescueFacts:
    """The guest comes after the servers of the volumes that nobody can reach now."""
    if not (awaited := [it for it in one.guest.volumes if it.place is Place.UNREACHABLE]):
        return facts
    inactive = facts.offers.members.inactive - {(node, it.name.partition(":")[0]) for it in awaited}
    shares = {(node, it.name) for it in awaited if it.is_path and facts.servers.of_path(it.name, node)}
    offers = evolve(facts.offers, members=evolve(facts.offers.members, inactive=inactive))
    return evolve(facts, offers=offers, present=facts.present | shares)


def _refusal(facts: RescueFacts, one: AffectedGuest, copy: Copy, choice: GuestChoice, node: str) -> str:
    if copy.nodes is not None and node not in copy.nodes:
        return f"{node} cannot read its {copy.source}"
    for disk in one.stored.disks:
        if disk.key in copy.restored:
            if not (names := _storages(facts, one, disk, node)):
                return f"{node} has no storage for the disks of such a guest"
            if (chosen := choice.storages.get(disk.key)) and chosen not in names:
                return f"{node} cannot restore {disk.key} to “{one_line(chosen)}”"
        elif disk.storage and disk.key not in copy.lacks and not facts.is_active(node, disk.storage):
            return f"the storage {disk.storage} is not active on {node}"
    return ""


def _option(
    facts: RescueFacts,
    one: AffectedGuest,
    copy: Copy,
    choice: GuestChoice,
    node: str,
    devices: Sequence[Loss],
) -> Option:
    data, reasons = list(_lost_data(facts, one, copy, node)), dict[str, list[str]]()
    if copy.backup and one.guest.backup and any(it.is_cloud_init for it in one.guest.backup.volumes):
        # The restore creates that drive beside the disks.
        drives = {it.key for it in one.stored.config.volumes() if is_cloud_init(it)}
        devices = [it for it in devices if it.key not in drives]
    for loss in (*data, *devices):
        reasons.setdefault(loss.key, []).append(one_line(loss.reason))
    ejected = missing_devices.idle_images(one.stored) if reasons else set()
    unaccepted = reasons.keys() - choice.without - ejected
    age = (facts.at - copy.at).total_seconds() if copy.at is not None else 0
    restored = sorted((it for it in one.stored.disks if it.key in copy.restored), key=lambda it: -it.size)
    return Option(
        copy=copy,
        losses=tuple(Loss(key, ", and ".join(each), key not in ejected) for key, each in reasons.items()),
        needs_consent=bool(unaccepted),
        volumes=[_new_volume(facts, one, copy, it, choice, node) for it in restored],
        drawbacks=(sum(it.key in unaccepted for it in data), max(age, 0), len(unaccepted), len(reasons)),
    )


def _lost_data(facts: RescueFacts, one: AffectedGuest, copy: Copy, node: str) -> Iterator[Loss]:
    for volume in one.guest.volumes:
        if volume.key in copy.lacks and volume.is_path and (share := facts.share_of(volume.name)):
            advice = f"mount {share.source} at {share.mount_point} on {node} too"
            yield Loss(volume.key, f"{volume.name} is on a share: {advice}")
        elif volume.key in copy.lacks:
            where = "is not on its storage" if volume.place is Place.ABSENT else f"stays on {facts.node}"
            held = "" if copy.source is Source.SHARED else f", and is not in its {copy.source}"
            yield Loss(volume.key, f"{volume.name} {where}{held}")
        elif volume.is_path and volume.key not in copy.restored and (node, volume.name) not in facts.present:
            yield Loss(volume.key, f"{volume.name} is no shared directory on {node}")
    if one.task is not None and one.guest.has_moved:
        yield from (Loss(key, "an earlier attempt has left it behind") for key in one.task.came_without)


def _new_volume(
    facts: RescueFacts, one: AffectedGuest, copy: Copy, disk: Volume, choice: GuestChoice, node: str
) -> NewVolume:
    """A confirmation names each storage, so its guests fit in whatever order they are placed."""

    def is_thin(name: str) -> bool:
        storage = facts.storages[name]
        if storage.type == "zfspool":
            return one.guest.kind == "lxc" or bool(storage.sparse)
        # Another directory can be on the node's root disk, which must not fill up.
        return storage.type in ("lvmthin", "rbd", "nfs") or (storage.is_directory and name == disk.storage)

    names = [chosen] if (chosen := choice.storages.get(disk.key)) else _storages(facts, one, disk, node)
    sizes = dict.fromkeys(names, disk.size)
    if one.guest.kind == "lxc":
        sizes = {
            name: planned_space(disk, one.guest.backup, facts.storages[name], copy.restored) for name in names
        }
    return NewVolume(disk.key, sizes, thin=list(filter(is_thin, names)))


def missing_room(
    facts: RescueFacts, guest: StoredGuest, backup: Backup | None, node: str, storages: Mapping[str, str]
) -> MissingRoom | None:
    """Return the room that the temporary copies of a planned restore lack."""
    if backup is None:
        return None
    free = {storage: room for (name, storage), room in facts.offers.members.room.items() if name == node}
    fitting = RestoreCandidate(
        guest=guest, backup=backup, storages=storages, node=node, defined=facts.storages, free=free
    )
    return fitting.missing_room()


def _storages(facts: RescueFacts, one: AffectedGuest, disk: Volume, node: str) -> list[str]:
    """Its own comes first. A directory comes after the pools, because it is often on the node's root disk.

    No guest gets a new dependency on another one.
    """
    others = [
        it
        for it in facts.storages.values()
        if takes_disks_of(one.guest.kind, it.content) and not facts.servers.of_storage(it.storage, node)
    ]
    others.sort(
        key=lambda it: (is_detour(facts, disk, it.storage), it.is_shared, it.is_directory, it.storage)
    )
    names = dict.fromkeys((disk.storage, *(it.storage for it in others)))
    return [
        it for it in names if facts.is_active(node, it) and facts.storages[it].type not in _CREATE_NO_VOLUMES
    ]


def is_detour(facts: RescueFacts, disk: Volume, storage: str) -> bool:
    """Whether no offline migration leads from there to the disk's own storage. ZFS only sends to ZFS."""
    own, other = facts.storages.get(disk.storage), facts.storages[storage]
    return own is not None and not other.is_shared and (own.type == "zfspool") != (other.type == "zfspool")
