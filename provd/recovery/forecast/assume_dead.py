"""Assumes that a running node is dead. This is all that a forecast tells the plans; the rest is read."""

from collections.abc import Collection, Sequence
from functools import cached_property

from attrs import evolve, frozen

from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.lost_storages import Outage
from provd.domain.cluster.cluster import Survey
from provd.domain.guests.infrastructure_guests import NETWORK, GuestRole, InfrastructureRole, Service
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterObservation


@frozen
class AssumedOutage(Outage):
    """A simulated outage of some servers, which derives from their roles what would be cut off.

    A real plan learns that from a failed query. In a forecast, the storage still answers.
    """

    def why_dead(self, place: str, node: str) -> str:
        """Return which stopped server this storage, volume or path needs, or an empty string if none."""
        found = self.missing(place, node)
        return f"it needs {found[0]}" if found else ""

    def missing(self, place: str, node: str) -> list[GuestRole]:
        """Return the stopped servers without which `node` cannot reach a storage, volume or path.

        A role (storage server, gateway or DNS server) is missing only if all guests that fill it are down.
        """
        if not self.down:
            return []
        way = self.infrastructure_guests.on_the_way_to(place.partition(":")[0])
        jobs = [
            self.serving(place, node),
            *([server for server in way if server.role is role] for role in NETWORK),
        ]
        all_down = (group for group in jobs if all(server.vmid in self.down for server in group))
        return [server for group in all_down for server in group]


@frozen(kw_only=True, slots=False, eq=False)
class AssumedDeath:
    """The assumed death of a running node, and its direct effects on guests, quorum and the QDevice."""

    survey: Survey
    """The cluster as it is."""
    today: RecoveryReader
    """The reader for the cluster as it really is. Its node is the one that would die."""
    guests: Sequence[StoredGuest]
    """The guests of all nodes."""

    @property
    def node(self) -> str:
        """Return the name of the node that is assumed to die."""
        return self.today.node

    @cached_property
    def own(self) -> list[StoredGuest]:
        """Return the guests on the node that is assumed to die."""
        return [guest for guest in self.guests if guest.node == self.node]

    @cached_property
    def affected_guests(self) -> dict[int, StoredGuest]:
        """Return the guests that would stop, by ID: the node's own, and those elsewhere that lose a disk.

        Those can be servers in turn, so their clients are included too.
        """
        affected = {guest.vmid: guest for guest in self.own}
        while True:
            outage = self.outage(affected)
            if not outage.down and not self._services:
                return affected
            others = (guest for guest in self.guests if guest.vmid not in affected)
            if not (
                new := [
                    guest for guest in others if any(self._loses(guest, disk, outage) for disk in guest.disks)
                ]
            ):
                return affected
            affected |= {guest.vmid: guest for guest in new}

    @cached_property
    def stopped(self) -> frozenset[int]:
        """Return the IDs of the guests that are already stopped before the failure."""
        return frozenset(guest.vmid for guest in self.survey.guests or () if guest.status == "stopped")

    @cached_property
    def afterwards(self) -> Survey:
        """Return the cluster survey as it would be after the node's death.

        The node and the affected guests are off, the votes are counted again, and another node answers.
        """
        cluster = self.survey.cluster
        assert cluster is not None, "a node is in a cluster"
        if self.takes_qdevice:
            cluster = evolve(cluster, qdevice_online=False)
        guests = tuple(
            evolve(guest, status="unknown") if guest.vmid in self.affected_guests else guest
            for guest in self.survey.guests or ()
        )
        cluster = cluster.with_off([self.node])
        asked = self.survey.asked
        if asked.partition(" ")[0] == self.node:
            asked = next((node.name for node in cluster.nodes if node.online), asked)
        return evolve(self.survey, asked=asked, cluster=cluster, guests=guests, tasks=())

    @cached_property
    def survivors(self) -> list[str]:
        """Return the names of the nodes that would still be online."""
        return self.afterwards.online

    @property
    def view(self) -> ClusterObservation:
        """The cluster as a rescue would see it after the death."""
        return ClusterObservation.of(self.afterwards, self.today.view.future_dates)

    @cached_property
    def takes_qdevice(self) -> bool:
        """Whether the QDevice would fail too: it is the node, an affected guest, or behind such a router."""
        servers = self.today.infrastructure_guests
        for qdevice in (
            service for service in servers.services if service.role is InfrastructureRole.QDEVICE
        ):
            routers = (
                servers.guests_at(Service(role=InfrastructureRole.GATEWAY, host=qdevice.via))
                if qdevice.via
                else {}
            )
            needed = (servers.guests_at(qdevice), routers)
            if qdevice in self._services or any(
                guests and guests.keys() <= self.affected_guests.keys() for guests in needed
            ):
                return True
        return False

    @property
    def loses_qdevice(self) -> bool:
        """Whether the QDevice is connected today, and would not be afterwards."""
        return self.takes_qdevice and self.survey.cluster is not None and self.survey.cluster.qdevice_online

    def outage(self, down: Collection[int]) -> AssumedOutage:
        """Return the simulated outage in which the infrastructure guests among `down` are stopped."""
        today = self.today
        stopped = {server.vmid for server in today.infrastructure_guests.all if server.vmid in down}
        return AssumedOutage(today.infrastructure_guests, stopped, today.layout)

    def is_server_of(self, place: str, node: str) -> bool:
        """Whether the node itself serves a storage, a volume, or a path of `node`."""
        return self.today.locate(place, node).is_exported_by(self.node)

    @cached_property
    def _services(self) -> list[Service]:
        """Return the recorded services that run directly on the node that is assumed to die."""
        addresses = self.today.dead.addresses
        return [
            service
            for service in self.today.infrastructure_guests.services
            if service.is_machine(self.node, addresses)
        ]

    def _loses(self, guest: StoredGuest, disk: Volume, outage: AssumedOutage) -> bool:
        """Whether the guest would lose access to this disk, because the node or a stopped guest serves it.

        A share that is mounted already needs no DNS server.
        """
        missing = (
            server
            for server in outage.missing(disk.name, guest.node)
            if server.role is not InfrastructureRole.NAME_SERVER
        )
        return self.is_server_of(disk.name, guest.node) or any(missing)
