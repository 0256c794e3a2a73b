"""One look at a node that is back, and at its rescued guests."""

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from itertools import compress

from attrs import evolve, frozen

from provd.cluster.rescued_guests import commands
from provd.cluster.rescued_guests.devices import HomeNode, is_same_guest, mapping_of, paths_of, volumes_of
from provd.cluster.rescued_guests.storage_route import unmarked_mounts
from provd.domain.cluster.storage_content import takes_disks_of
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import Host
from provd.domain.recovery.failback import RescuedGuest
from provd.domain.recovery.old_volume_names import dated
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read import guests as remains
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import ClusterView, NoAnswer, Probe, T, each, run_on
from provd.proxmox.read.resources import read_offers


@frozen(kw_only=True)
class HomeObservation:
    view: ClusterView
    home: HomeNode
    configs: Mapping[int, StoredGuest]
    """Of all guests of the cluster."""

    def stored(self, guest: RescuedGuest) -> StoredGuest | None:
        """None: it was deleted."""
        found = self.configs.get(guest.vmid)
        return found if found is not None and is_same_guest(guest, found) else None

    def verified(self, guest: RescuedGuest) -> RescuedGuest:
        for old in guest.volumes:
            if self.home.has(new := dated(old.name, guest.at)):
                guest = guest.with_name(old.name, new)
        volumes = (self.home.verified(one, guest) for one in guest.volumes)
        return evolve(guest, volumes=tuple(filter(None, volumes)))

    def with_status(self, vmid: int, *, runs: bool) -> "HomeObservation":
        """The list of the cluster is some seconds behind the guest's node."""
        status = "running" if runs else "stopped"
        guests = [
            evolve(it, status=status) if it.vmid == vmid and it.status != "paused" else it
            for it in self.view.guests
        ]
        return evolve(self, view=evolve(self.view, guests=guests))


async def observe_home(admin: ClusterAdmin, host: Host, guests: Sequence[RescuedGuest]) -> HomeObservation:
    """Raises `ClusterFailed`, and `Conflict` if the host is not back."""
    view, probe = await ClusterView.read(admin), Probe(partial(run_on, admin))
    member = view.cluster.node(host.hostname) if view.cluster is not None else None
    if view.cluster is None or member is None or not member.online:
        advice = f"{'Start it, or use' if member else 'Use'} `provd host replace {host.hostname}`"
        advice += f". {MAY_STAY_OFF}" if member else ""
        raise Conflict(f"{host.hostname} is not online in the cluster. {advice}")
    if not view.cluster.quorate:
        raise Conflict(f"the cluster has no quorum. Start its other nodes. {MAY_STAY_OFF}")
    node, lines = member.name, [line for one in guests for line in one.left]
    vmids = (*(one.vmid for one in guests), *(one.vmid for one in view.guests))
    configs = {one.vmid: one for one in _said(await probe.ask([node], remains.read_guests, node, vmids))}
    storages = _said(await probe.ask([node], remains.read_storages))
    named = {it.partition(":")[0] for line in lines for it in volumes_of(line)}
    named |= {it.storage for one in guests for it in GuestConfig(one.settings, False).volumes()}
    named |= {it.storage for one in guests if one.vmid in configs for it in configs[one.vmid].disks}
    asked = [
        one for one in storages.values() if one.is_on(node) and (one.storage in named or _has_disks(one))
    ]
    answers = await each(lambda one: probe.ask([node], commands.read_times, node, one), asked)
    home = HomeNode(
        node=node,
        machine=str(host.mac),
        storages=storages,
        listed={
            one.storage: it for one, it in zip(asked, answers, strict=True) if not isinstance(it, NoAnswer)
        },
        errors={
            one.storage: it.reason for one, it in zip(asked, answers, strict=True) if isinstance(it, NoAnswer)
        },
        in_use=frozenset(it for one in configs.values() for it in _uses(one, node, view, storages)),
    )
    if paths := tuple(path for line in lines for path in paths_of(line)):
        home = evolve(home, absent=frozenset(_said(await probe.ask([node], remains.read_absent, paths))))
    if any(key.startswith("usb") for key, _ in lines):
        home = evolve(home, usb=_said(await probe.ask([node], commands.read_usb)))
    if any(map(mapping_of, lines)):
        offers = _said(await probe.ask([node], read_offers, ()))
        home = evolve(home, mappings=frozenset(name for owner, name in offers.mappings if owner == node))
    away = [
        (one, it) for one in guests if (it := configs.get(one.vmid)) and it.node in {*view.online} - {node}
    ]
    places = sorted({(it.node, path) for one, it in away for path in unmarked_mounts(one, it).values()})
    found = await each(partial(_is_share_of_both, probe, node), places)
    return HomeObservation(
        view=view, home=evolve(home, shares=frozenset(compress(places, found))), configs=configs
    )


async def _is_share_of_both(probe: Probe, home: str, place: tuple[str, str]) -> bool:
    """A container would also start on the empty mount point, and write to the disk of the node."""
    node, path = place
    here, there = await each(lambda one: probe.ask([one], remains.read_directory, path), [home, node])
    return not isinstance(here, NoAnswer) and here.is_remote and here == there


def _said(answer: T | NoAnswer) -> T:
    if isinstance(answer, NoAnswer):
        raise ClusterFailed(answer.reason)
    return answer


def _has_disks(storage: StorageDefinition) -> bool:
    return not storage.disable and any(takes_disks_of(kind, storage.content) for kind in ("qemu", "lxc"))


def _uses(
    guest: StoredGuest, node: str, view: ClusterView, storages: Mapping[str, StorageDefinition]
) -> Iterator[str]:
    """Its volumes as `node` sees them. A snapshot can still name one that it had to leave."""
    is_replicated = any(job.target == node and not job.disabled for job in view.jobs_of(guest.vmid))
    for one in guest.config.volumes():
        storage = storages.get(one.storage, StorageDefinition(storage=one.storage))
        is_replica = is_replicated and one.replicate and storage.type == "zfspool"
        if guest.node == node or storage.is_shared or is_replica:
            yield one.name
