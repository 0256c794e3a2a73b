"""Works out how a guest would be rescued onto a given node, assuming enough memory and space there."""

from collections.abc import Iterator, Mapping, Sequence

from attrs import evolve, frozen

from provd.cluster.guests.restore_volumes.capacity import RestoreCandidate
from provd.cluster.guests.restore_volumes.sizes import planned_space
from provd.cluster.guests.restore_volumes.slots import is_cloud_init
from provd.domain.cluster.cluster import CANNOT_ALLOCATE
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.failures import NoAnswer, NoPlan
from provd.domain.guests.condition import Backup, MissingRoom, Place
from provd.domain.guests.data_sources import Source
from provd.domain.guests.migration import NewVolume
from provd.domain.recovery.rescue import GuestChoice, Loss
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.rescue import missing_devices
from provd.recovery.rescue.facts import AffectedGuest, RescueFacts
from provd.recovery.rescue.sources import ReachableSource


@frozen(kw_only=True)
class Option:
    """One way to rescue a guest onto a node: the copy it uses, what it loses, and its new volumes."""

    copy: ReachableSource
    losses: tuple[Loss, ...]
    needs_consent: bool
    is_outdated: bool
    """Its copy is an outdated backup that the owner has not named."""
    volumes: Sequence[NewVolume]
    drawbacks: tuple[float, ...]
    """The sort key, where lower is better: that of the source on this node, then the missing devices."""


def best_option(
    facts: RescueFacts,
    affected: AffectedGuest,
    copies: Sequence[ReachableSource],
    choice: GuestChoice,
    node: str,
    *,
    starts: bool,
) -> Option | NoPlan:
    """Return the best way to rescue the guest onto `node`, or a clause that says why there is none."""
    guest = affected.guest
    config = affected.stored.config
    if node in facts.closed:
        return NoPlan(facts.closed[node])
    if isinstance(
        capacity := facts.offers.migrations.capacities.get(node, NoAnswer("no response")), NoAnswer
    ):
        return NoPlan(f"provd could not ask {node} ({capacity})")
    is_bound = guest.is_whole or any(volume.place is Place.PRESENT for volume in guest.volumes)
    if guest.is_node_online and is_bound and node != guest.node:
        return NoPlan(f"it is on {guest.node} already")
    if (
        starts
        and guest.kind == "qemu"
        and (reason := missing_devices.why_cpu_unfit(facts, config, node, capacity))
    ):
        return NoPlan(reason)
    facts = _with_servers_back(facts, affected, node)
    devices = list(missing_devices.lacking(facts, config, node, capacity))
    results = [
        _refusal(facts, affected, copy, choice, node) or _option(facts, affected, copy, choice, node, devices)
        for copy in copies
    ]
    if options := [option for option in results if isinstance(option, Option)]:
        return min(options, key=lambda option: option.drawbacks)
    return NoPlan(", ".join(dict.fromkeys(map(str, results))))


def _with_servers_back(facts: RescueFacts, affected: AffectedGuest, node: str) -> RescueFacts:
    """Return the facts as they will be on `node` once the servers of the guest's unreachable volumes run.

    The guest is rescued after those servers, so their storages and shares count as available.
    """
    if not (awaited := [volume for volume in affected.guest.volumes if volume.place is Place.UNREACHABLE]):
        return facts
    inactive = facts.offers.migrations.inactive - {
        (node, volume.name.partition(":")[0]) for volume in awaited
    }
    shares = {
        (node, volume.name)
        for volume in awaited
        if volume.is_path and facts.infrastructure_guests.of_path(volume.name, node)
    }
    offers = evolve(facts.offers, migrations=evolve(facts.offers.migrations, inactive=inactive))
    return evolve(facts, offers=offers, present=facts.present | shares)


def _refusal(
    facts: RescueFacts, affected: AffectedGuest, copy: ReachableSource, choice: GuestChoice, node: str
) -> str:
    """Return why `node` cannot read this copy or hold the guest's disks, or an empty string if it can."""
    if copy.nodes is not None and node not in copy.nodes:
        return f"{node} cannot read its {copy.data.kind}"
    for disk in affected.stored.disks:
        if disk.key in copy.data.restored:
            if not (names := _storages(facts, affected, disk, node)):
                return f"{node} has no storage for the disks of such a guest"
            if (chosen := choice.storages.get(disk.key)) and chosen not in names:
                return f"{node} cannot restore {disk.key} to “{one_line(chosen)}”"
        elif disk.storage and disk.key not in copy.data.lacks and not facts.is_active(node, disk.storage):
            return f"the storage {disk.storage} is not active on {node}"
    return ""


def _option(
    facts: RescueFacts,
    affected: AffectedGuest,
    copy: ReachableSource,
    choice: GuestChoice,
    node: str,
    devices: Sequence[Loss],
) -> Option:
    """Build the option of rescuing the guest onto `node` from `copy`, with its losses and its ranking.

    `devices` are the devices that the node lacks. A loss that `choice` does not accept needs consent, except
    for an idle CD image.
    """
    data = list(_lost_data(facts, affected, copy, node))
    reasons = dict[str, list[str]]()
    if (
        copy.backup
        and affected.guest.backup
        and any(volume.is_cloud_init for volume in affected.guest.backup.volumes)
    ):
        # The restore creates that drive beside the disks.
        drives = {volume.key for volume in affected.stored.config.volumes() if is_cloud_init(volume)}
        devices = [device for device in devices if device.key not in drives]
    for loss in (*data, *devices):
        reasons.setdefault(loss.key, []).append(one_line(loss.reason))
    ejected = missing_devices.idle_images(affected.stored) if reasons else set()
    unaccepted = reasons.keys() - choice.without - ejected
    lost = [loss.key for loss in data if loss.key in unaccepted]
    restored = sorted(
        (disk for disk in affected.stored.disks if disk.key in copy.data.restored),
        key=lambda disk: -disk.size,
    )
    is_outdated = copy.data.is_outdated(facts.at) and not choice.backup
    return Option(
        copy=copy,
        losses=tuple(Loss(key, ", and ".join(reason), key not in ejected) for key, reason in reasons.items()),
        needs_consent=bool(unaccepted) or is_outdated,
        is_outdated=is_outdated,
        volumes=[_new_volume(facts, affected, copy, disk, choice, node) for disk in restored],
        drawbacks=(*copy.data.sort_key(lost), len(unaccepted), len(reasons)),
    )


def _lost_data(
    facts: RescueFacts, affected: AffectedGuest, copy: ReachableSource, node: str
) -> Iterator[Loss]:
    """Yield each volume or bind mount that the guest would lose if it came up on `node` from `copy`."""
    for volume in affected.guest.volumes:
        if volume.key in copy.data.lacks and volume.is_path and (share := facts.share_of(volume.name)):
            advice = f"mount {share.source} at {share.mount_point} on {node} too"
            yield Loss(volume.key, f"{volume.name} is on a share: {advice}")
        elif volume.key in copy.data.lacks and volume.is_in_memory:
            yield Loss(
                volume.key, f"{volume.name} was in the memory of {facts.node}, and has no data to lose"
            )
        elif volume.key in copy.data.lacks:
            where = "is not on its storage" if volume.place is Place.ABSENT else f"stays on {facts.node}"
            held = "" if copy.data.kind is Source.SHARED else f", and is not in its {copy.data.kind}"
            yield Loss(volume.key, f"{volume.name} {where}{held}")
        elif (
            volume.is_path
            and volume.key not in copy.data.restored
            and (node, volume.name) not in facts.present
        ):
            yield Loss(volume.key, f"{volume.name} is no shared directory on {node}")
    if affected.task is not None and affected.guest.has_moved:
        yield from (Loss(key, "an earlier attempt has left it behind") for key in affected.task.came_without)


def _new_volume(
    facts: RescueFacts,
    affected: AffectedGuest,
    copy: ReachableSource,
    disk: Volume,
    choice: GuestChoice,
    node: str,
) -> NewVolume:
    """Describe a disk to restore: the storages on `node` that could take it, and its size on each.

    A confirmed plan names each storage, so its guests fit in whatever order they are placed.
    """

    def is_thin(name: str) -> bool:
        """Whether this storage allocates the restored disk thinly, so that it can be overcommitted."""
        storage = facts.storages[name]
        if storage.type == "zfspool":
            return affected.guest.kind == "lxc" or bool(storage.sparse)
        # Another directory can be on the node's root disk, which must not fill up.
        return storage.type in ("lvmthin", "rbd", "nfs") or (storage.is_directory and name == disk.storage)

    names = [chosen] if (chosen := choice.storages.get(disk.key)) else _storages(facts, affected, disk, node)
    sizes = dict.fromkeys(names, disk.size)
    if affected.guest.kind == "lxc":
        sizes = {
            name: planned_space(disk, affected.guest.backup, facts.storages[name], copy.data.restored)
            for name in names
        }
    return NewVolume(disk.key, sizes, thin=list(filter(is_thin, names)))


def missing_room(
    facts: RescueFacts, guest: StoredGuest, backup: Backup | None, node: str, storages: Mapping[str, str]
) -> MissingRoom | None:
    """Return the space that a planned restore lacks for its temporary copies, or None if it lacks none."""
    if backup is None:
        return None
    free = {storage: room for (name, storage), room in facts.offers.migrations.room.items() if name == node}
    fitting = RestoreCandidate(
        guest=guest, backup=backup, storages=storages, node=node, defined=facts.storages, free=free
    )
    return fitting.missing_room()


def _storages(facts: RescueFacts, affected: AffectedGuest, disk: Volume, node: str) -> list[str]:
    """Return the active storages on `node` that can take the restored disk, best first.

    The disk's own storage comes first. A directory comes after the pools, because it is often on the node's
    root disk. Other storages that a guest serves are left out, so that no guest gets a new dependency on
    another one.
    """
    others = [
        storage
        for storage in facts.storages.values()
        if takes_disks_of(affected.guest.kind, storage.content)
        and not facts.infrastructure_guests.of_storage(storage.storage, node)
    ]
    others.sort(
        key=lambda storage: (
            is_detour(facts, disk, storage.storage),
            storage.is_shared,
            storage.is_directory,
            storage.storage,
        )
    )
    names = dict.fromkeys((disk.storage, *(storage.storage for storage in others)))
    return [
        name
        for name in names
        if facts.is_active(node, name) and facts.storages[name].type not in CANNOT_ALLOCATE
    ]


def is_detour(facts: RescueFacts, disk: Volume, storage: str) -> bool:
    """Whether a disk on `storage` could not migrate offline straight back to its original storage.

    That is the case if `storage` is local and only one of the two is ZFS, because ZFS only sends to ZFS.
    """
    own = facts.storages.get(disk.storage)
    other = facts.storages[storage]
    return own is not None and not other.is_shared and (own.type == "zfspool") != (other.type == "zfspool")
