"""Assumes that a running node is dead. This is all that a forecast tells the plans; the rest is read."""

from collections.abc import Collection, Sequence
from functools import cached_property

from attrs import evolve, frozen

from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.lost_storages import Outage
from provd.domain.cluster.cluster import Survey
from provd.domain.guests.infrastructure_guests import NETWORK, Role, Server, Service
from provd.proxmox.read.guest_config import Volume
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterView


@frozen
class AssumedOutage(Outage):
    """A real plan learns from a failed question that a storage is cut off. Today it still answers."""

    def why_dead(self, place: str, node: str) -> str:
        found = self.missing(place, node)
        return f"it needs {found[0]}" if found else ""

    def missing(self, place: str, node: str) -> list[Server]:
        if not self.down:
            return []
        way = self.servers.on_the_way_to(place.partition(":")[0])
        jobs = [self.serving(place, node), *([one for one in way if one.role is it] for it in NETWORK)]
        return [one for each in jobs if all(it.vmid in self.down for it in each) for one in each]


@frozen(kw_only=True, slots=False, eq=False)
class Death:
    survey: Survey
    """The cluster as it is."""
    today: RecoveryReader
    """It assumes nothing. Its node is the one that would die."""
    guests: Sequence[StoredGuest]
    """Those of all nodes."""

    @property
    def node(self) -> str:
        return self.today.node

    @cached_property
    def own(self) -> list[StoredGuest]:
        return [one for one in self.guests if one.node == self.node]

    @cached_property
    def stricken(self) -> dict[int, StoredGuest]:
        """Its own guests, and those on other nodes that lose a disk. Those can be servers in turn."""
        found = {one.vmid: one for one in self.own}
        while True:
            outage = self.outage(found)
            if not outage.down and not self._services:
                return found
            others = (one for one in self.guests if one.vmid not in found)
            if not (new := [one for one in others if any(self._loses(one, it, outage) for it in one.disks)]):
                return found
            found |= {one.vmid: one for one in new}

    @cached_property
    def stopped(self) -> frozenset[int]:
        return frozenset(one.vmid for one in self.survey.guests or () if one.status == "stopped")

    @cached_property
    def afterwards(self) -> Survey:
        """The node and its guests are off, the votes are counted again, and another node answers."""
        cluster = self.survey.cluster
        assert cluster is not None, "a node is in a cluster"
        if self.takes_qdevice:
            cluster = evolve(cluster, qdevice_online=False)
        guests = tuple(
            evolve(one, status="unknown") if one.vmid in self.stricken else one
            for one in self.survey.guests or ()
        )
        cluster, asked = cluster.with_off([self.node]), self.survey.asked
        if asked.partition(" ")[0] == self.node:
            asked = next((one.name for one in cluster.nodes if one.online), asked)
        return evolve(self.survey, asked=asked, cluster=cluster, guests=guests, tasks=())

    @cached_property
    def survivors(self) -> list[str]:
        return ClusterView.of(self.afterwards).online

    @cached_property
    def takes_qdevice(self) -> bool:
        """The QDevice is the node or one of its guests, or is behind such a router."""
        servers = self.today.servers
        for one in (it for it in servers.services if it.role is Role.QDEVICE):
            routers = servers.guests_at(Service(role=Role.GATEWAY, host=one.via)) if one.via else {}
            needed = (servers.guests_at(one), routers)
            if one in self._services or any(it and it.keys() <= self.stricken.keys() for it in needed):
                return True
        return False

    @property
    def loses_qdevice(self) -> bool:
        """Whether the QDevice is connected today, and would not be afterwards."""
        return self.takes_qdevice and self.survey.cluster is not None and self.survey.cluster.qdevice_online

    def outage(self, down: Collection[int]) -> AssumedOutage:
        today = self.today
        stopped = {server.vmid for server in today.servers.all if server.vmid in down}
        return AssumedOutage(today.servers, stopped, today.layout)

    def is_server_of(self, place: str, node: str) -> bool:
        """Whether the node itself serves a storage, a volume, or a path of `node`."""
        return self.today.locate(place, node).is_exported_by(self.node)

    @cached_property
    def _services(self) -> list[Service]:
        addresses = self.today.dead.addresses
        return [one for one in self.today.servers.services if one.is_machine(self.node, addresses)]

    def _loses(self, guest: StoredGuest, disk: Volume, outage: AssumedOutage) -> bool:
        """A share that is mounted already needs no name server."""
        missing = (one for one in outage.missing(disk.name, guest.node) if one.role is not Role.NAME_SERVER)
        return self.is_server_of(disk.name, guest.node) or any(missing)
