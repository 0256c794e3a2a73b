"""Reads the state of a node that is back, and of its rescued guests."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import compress

from attrs import evolve, frozen

from provd.cluster.rescued_guests import commands
from provd.cluster.rescued_guests.devices import HomeNode, is_same_guest, mapping_of, paths_of, volumes_of
from provd.cluster.rescued_guests.storage_route import unmarked_mounts
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.failures import NoAnswer
from provd.domain.hosts import Host
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.old_volume_names import dated
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.placement.resources import read_offers
from provd.proxmox.read.probe import ClusterObservation, Probe, each, run_on
from provd.proxmox.read.storage_definitions import read_storages


@frozen(kw_only=True)
class HomeObservation:
    """The cluster, the node that is back, and the guests' configurations at one moment."""

    view: ClusterObservation
    home: HomeNode
    configs: Mapping[int, StoredGuest]
    """The configurations of all guests of the cluster."""

    def stored(self, guest: RescuedGuest) -> StoredGuest | None:
        """Return the rescued guest's present configuration, or None if it was deleted or its ID reused."""
        stored = self.configs.get(guest.vmid)
        return stored if stored is not None and is_same_guest(guest, stored) else None

    def verified(self, guest: RescuedGuest) -> RescuedGuest:
        """Return the guest's record with only the old volumes that may remain, under their present names."""
        for old in guest.volumes:
            if self.home.has(new := dated(old.name, guest.at)):
                guest = guest.with_name(old.name, new)
        volumes = (self.home.verified(volume, guest) for volume in guest.volumes)
        return evolve(guest, volumes=tuple(filter(None, volumes)))

    def with_status(self, vmid: int, *, runs: bool) -> HomeObservation:
        """Return the observation with the guest marked as running or stopped, unless it is paused.

        The list of the cluster is some seconds behind the guest's node.
        """
        status = "running" if runs else "stopped"
        guests = [
            evolve(guest, status=status) if guest.vmid == vmid and guest.status != "paused" else guest
            for guest in self.view.guests
        ]
        return evolve(self, view=evolve(self.view, guests=guests))


async def observe_home(admin: ClusterAdmin, host: Host, guests: Sequence[RescuedGuest]) -> HomeObservation:
    """Read the host's volumes, devices and shares for these rescued guests, and where the guests are.

    Raises `ClusterFailed`, and `Conflict` if the host is not online or the cluster has no quorum.
    """
    view = await ClusterObservation.read(admin)
    probe = Probe(partial(run_on, admin))
    listed = view.cluster.node(host.hostname) if view.cluster is not None else None
    if view.cluster is None or listed is None or not listed.online:
        advice = f"{'Start it, or use' if listed else 'Use'} `provd host replace {host.hostname}`"
        advice += f". {MAY_STAY_OFF}" if listed else ""
        raise Conflict(f"{host.hostname} is not online in the cluster. {advice}")
    if not view.cluster.quorate:
        raise Conflict(f"the cluster has no quorum. Start its other nodes. {MAY_STAY_OFF}")
    node = listed.name
    lines = [line for guest in guests for line in guest.left]
    vmids = (*(guest.vmid for guest in guests), *(guest.vmid for guest in view.guests))
    configs = {
        stored.vmid: stored
        for stored in _require_answer(await probe.ask([node], guest_reader.read_guests, node, vmids))
    }
    storages = _require_answer(await probe.ask([node], read_storages))
    named = {volume.partition(":")[0] for line in lines for volume in volumes_of(line)}
    named |= {volume.storage for guest in guests for volume in GuestConfig(guest.settings, False).volumes()}
    named |= {disk.storage for guest in guests if guest.vmid in configs for disk in configs[guest.vmid].disks}
    asked = [
        storage
        for storage in storages.values()
        if storage.is_on(node) and (storage.storage in named or _has_disks(storage))
    ]
    answers = await each(lambda storage: probe.ask([node], commands.read_times, node, storage), asked)
    home = HomeNode(
        node=node,
        machine=str(host.mac),
        storages=storages,
        listed={
            storage.storage: answer
            for storage, answer in zip(asked, answers, strict=True)
            if not isinstance(answer, NoAnswer)
        },
        errors={
            storage.storage: answer.reason
            for storage, answer in zip(asked, answers, strict=True)
            if isinstance(answer, NoAnswer)
        },
        in_use=frozenset(
            volume for stored in configs.values() for volume in _uses(stored, node, view, storages)
        ),
    )
    if paths := tuple(path for line in lines for path in paths_of(line)):
        home = evolve(
            home, absent=frozenset(_require_answer(await probe.ask([node], guest_reader.read_absent, paths)))
        )
    if any(key.startswith("usb") for key, _ in lines):
        home = evolve(home, usb=_require_answer(await probe.ask([node], commands.read_usb)))
    if any(map(mapping_of, lines)):
        offers = _require_answer(await probe.ask([node], read_offers, ()))
        home = evolve(home, mappings=frozenset(name for owner, name in offers.mappings if owner == node))
    away = [
        (guest, stored)
        for guest in guests
        if (stored := configs.get(guest.vmid)) and stored.node in {*view.online} - {node}
    ]
    places = sorted(
        {(stored.node, path) for guest, stored in away for path in unmarked_mounts(guest, stored).values()}
    )
    is_shared = await each(partial(_is_share_of_both, probe, node), places)
    return HomeObservation(
        view=view, home=evolve(home, shares=frozenset(compress(places, is_shared))), configs=configs
    )


async def _is_share_of_both(probe: Probe, home: str, place: tuple[str, str]) -> bool:
    """Whether `home` and the other node in `place` have the same network share mounted at its path.

    A container would also start on the empty mount point, and write to the disk of the node.
    """
    node, path = place
    here, there = await each(lambda name: probe.ask([name], guest_reader.read_directory, path), [home, node])
    return not isinstance(here, NoAnswer) and here.is_remote and here == there


def _require_answer[T](answer: T | NoAnswer) -> T:
    """Return the answer of a probe, or raise `ClusterFailed` if there is none."""
    if isinstance(answer, NoAnswer):
        raise ClusterFailed(answer.reason)
    return answer


def _has_disks(storage: StorageDefinition) -> bool:
    """Whether the storage is enabled, and allows the disks of VMs or containers."""
    return not storage.disable and any(takes_disks_of(kind, storage.content) for kind in ("qemu", "lxc"))


def _uses(
    guest: StoredGuest, node: str, view: ClusterObservation, storages: Mapping[str, StorageDefinition]
) -> Iterator[str]:
    """Yield the guest's volumes that are in use on `node`: its own there, shared ones, and active replicas.

    Snapshots do not count, because one can still name a volume that the guest had to leave.
    """
    is_replicated = any(job.target == node and not job.disabled for job in view.jobs_of(guest.vmid))
    for volume in guest.config.volumes():
        storage = storages.get(volume.storage, StorageDefinition(storage=volume.storage))
        is_replica = is_replicated and volume.replicate and storage.type == "zfspool"
        if guest.node == node or storage.is_shared or is_replica:
            yield volume.name
