"""Finds the storages that are down because the guest that serves them is. A query to one would hang."""

from collections.abc import Collection, Iterable, Sequence

from attrs import Factory, evolve, frozen

from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import locate
from provd.domain.cluster.cluster import Guest
from provd.domain.guests.condition import GuestCondition, Place
from provd.domain.guests.infrastructure_guests import (
    HOLD_DATA,
    GuestRole,
    InfrastructureGuests,
    InfrastructureRole,
    RoleEvidence,
)
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore.services import of_settings
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.node import services as uses
from provd.proxmox.read.probe import ClusterObservation, Probe, each


def known_servers(
    record: InfrastructureGuests,
    guests: Sequence[StoredGuest],
    storages: Iterable[StorageDefinition],
    node: str,
    old: SystemFiles | None,
) -> InfrastructureGuests:
    """Return the record of infrastructure guests, updated with the present guests and storages.

    If the record has no service of `node`, they are taken from its configuration backup `old`.
    """
    parsed = [storage.parsed() for storage in storages]
    services = uses.of_storages(parsed)
    if old is not None and not any(service.node == node.lower() for service in record.services):
        services += of_settings(node, old, parsed)
    configs = {guest.vmid: guest.config for guest in guests}
    return record.seeing(uses.candidates(map(_unlisted, guests), configs, record), services)


def _unlisted(guest: StoredGuest) -> Guest:
    """Convert a stored guest to an entry of the cluster's guest list, with an unknown status."""
    return Guest(vmid=guest.vmid, kind=guest.kind, node=guest.node, name=guest.name, status="unknown")


async def stopped_servers(
    probe: Probe, view: ClusterObservation, servers: InfrastructureGuests, stored: Sequence[StoredGuest]
) -> frozenset[int]:
    """Return the IDs of the infrastructure guests that are known not to run.

    The cluster lists a start some seconds late, and can still have the status from an old system.
    """

    async def is_down(guest: Guest) -> bool:
        if guest.node not in view.online:
            return True
        if guest.status == "running":
            return False
        return await probe.ask([guest.node], guest_reader.is_running, guest.kind, guest.vmid) is False

    every = {guest.vmid: guest for guest in (*view.guests, *map(_unlisted, stored))}
    asked = [guest for guest in every.values() if servers.of_guest(guest.vmid)]
    answers = zip(asked, await each(is_down, asked), strict=True)
    return frozenset(guest.vmid for guest, answer in answers if answer)


@frozen
class Outage:
    """The infrastructure guests that are down, and the storages and paths that depend on them."""

    infrastructure_guests: InfrastructureGuests
    down: Collection[int] = ()
    """The IDs of the infrastructure guests that are known not to run."""
    layout: ClusterLayout = Factory(ClusterLayout)
    """The layout of the cluster, which shows the shares that a node only re-exports."""

    def why_dead(self, place: str, node: str) -> str:
        """Return why a storage, volume or path is down with the guest that serves it. Empty if it may answer.

        A server that was only guessed from its name is not enough.
        """
        servers = self.serving(place, node)
        is_dead = servers and all(
            server.vmid in self.down and server.proof is not RoleEvidence.NAME for server in servers
        )
        return f"its server, {servers[0].label}, does not run" if is_dead else ""

    def explain(self, guest: GuestCondition) -> GuestCondition:
        """Add to the guest's state what it serves, and the stopped guests that its disks and backups need."""
        disks = [volume.name for volume in guest.volumes if volume.place is Place.UNREACHABLE]
        known = self.infrastructure_guests.candidates.get(guest.vmid)
        # Two servers would wait for each other, if each storage could have a backup of each.
        likely = [
            storage for storage in guest.unsearched if known is not None and storage in known.backups_on
        ]
        serves = self.infrastructure_guests.of_guest(guest.vmid)
        return evolve(
            guest,
            serves=serves,
            disks_wait_for=self._awaited(disks, guest.node),
            backups_wait_for=self._awaited(likely or guest.unsearched, guest.node),
            unsearched_behind_server=[
                place for place in guest.unsearched if serves and self._is_cut_off(place, guest.node)
            ],
        )

    def _is_cut_off(self, storage: str, node: str) -> bool:
        """Whether the storage needs a stopped guest.

        A server that was only guessed from its name does not count, nor does a DNS server with a running
        spare.
        """
        stopped = [
            server for server in self._awaited([storage], node) if server.proof is not RoleEvidence.NAME
        ]
        has_dns = any(
            server.role is InfrastructureRole.NAME_SERVER and server.vmid not in self.down
            for server in self.infrastructure_guests.on_the_way_to(storage)
        )
        return any(server.role is not InfrastructureRole.NAME_SERVER or not has_dns for server in stopped)

    def _awaited(self, places: Iterable[str], node: str) -> tuple[GuestRole, ...]:
        """Return the stopped guests that the node needs to reach these storages, volumes or paths."""
        servers: list[GuestRole] = []
        for place in places:
            servers += [
                *self.infrastructure_guests.on_the_way_to(place.partition(":")[0]),
                *self.serving(place, node),
            ]
        return tuple(server for server in dict.fromkeys(servers) if server.vmid in self.down)

    def serving(self, place: str, node: str) -> tuple[GuestRole, ...]:
        """Return the guests that serve a storage, a volume or a path, also through another node."""
        if place.startswith("/"):
            direct = self.infrastructure_guests.of_path(place, node)
        else:
            direct = self.infrastructure_guests.of_storage(place.partition(":")[0], node)
        if direct or not (location := locate(place, node, self.layout)).exported_by:
            return direct
        roles = [server for vmid in location.guests for server in self.infrastructure_guests.of_guest(vmid)]
        # Of a guest with several roles, the one with the strongest proof stays.
        roles.sort(key=lambda server: list(RoleEvidence).index(server.proof), reverse=True)
        return tuple({server.vmid: server for server in roles if server.role in HOLD_DATA}.values())
