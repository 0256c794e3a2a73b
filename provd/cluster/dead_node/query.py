"""The state that all queries about the guests of one dead node share."""

from collections.abc import Callable, Collection, Mapping, Sequence
from datetime import datetime
from functools import cache, cached_property, partial

from attrs import Factory, evolve, frozen

from provd.cluster.dead_node.disks import DeadNode
from provd.cluster.dead_node.lost_storages import Outage
from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import Location, locate
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import Place
from provd.domain.guests.copy_time import TimeRange
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.proxmox.read import backups
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.probe import ClusterObservation, Probe

LISTED_TOGETHER = 100
"""For how many guests one command lists the backups. Its output has a limit."""


@frozen(kw_only=True, eq=False)
class GuestQuery:
    """The cluster, its storages and the cached answers for the queries about one dead node's guests."""

    probe: Probe
    view: ClusterObservation
    node: str
    dead: DeadNode
    """What is known about the old system of `node`. It only counts while that is offline."""
    storages: Mapping[str, StorageDefinition]
    vmids: tuple[int, ...]
    infrastructure_guests: InfrastructureGuests
    down: Collection[int]
    """The guests that are known not to run."""
    is_rescue: bool = False
    """Whether the guests may come up on any node that runs."""
    opened: dict[backups.ListedBackup, backups.BackupContent] = Factory(dict)

    @cached_property
    def outage(self) -> Outage:
        """The infrastructure guests that are down, with the storages that depend on them."""
        return Outage(self.infrastructure_guests, self.down, self.layout)

    @cached_property
    def layout(self) -> ClusterLayout:
        """The storages, shares and addresses of the cluster, with the disks of the dead node."""
        nodes = self.view.cluster.nodes if self.view.cluster else ()
        return self.dead.in_cluster(self.node, self.storages, self.infrastructure_guests, nodes)

    def locate(self, volume: str, node: str) -> Location:
        """Return where a volume, a storage or a path of this node is, according to provd's records."""
        return self._cached_locate(volume, node)

    @cached_property
    def _cached_locate(self) -> Callable[[str, str], Location]:
        """`locate` for this layout, with a cache. Each guest's search asks for the storages of all nodes."""
        return cache(partial(locate, layout=self.layout))

    def saved_place(self, volume: str, home: str) -> Place:
        """Return on which disk of the dead node a volume, storage or path was, by its configuration backup.

        It is `UNKNOWN` if `home` is another node.
        """
        return self.dead.place_of(self.locate(volume, home), home) if home == self.node else Place.UNKNOWN

    def has_died(self, place: str, node: str) -> bool:
        """Whether the server of a storage, a volume or a path is known not to answer."""
        return self.is_served_by_dead(place, node) or bool(self.outage.why_dead(place, node))

    async def backups_on(
        self, storage: str, nodes: Sequence[str], guest: StoredGuest
    ) -> Sequence[backups.ListedBackup] | NoAnswer:
        """List the guest's backups on a storage through one of these nodes. One query serves many guests."""
        vmids = self._listed_with(guest)
        listed = await self.probe.ask(nodes, backups.read_backups, storage, vmids, self.dead.zone)
        if isinstance(listed, NoAnswer):
            return listed
        return [
            evolve(backup, time_range=await self.range_of_copy(guest, backup.at, backup.time_range))
            for backup in listed
            if backup.vmid == guest.vmid and backup.kind == guest.kind
        ]

    async def range_of_copy(
        self, guest: StoredGuest, at: datetime, known: TimeRange | None = None
    ) -> TimeRange | None:
        """Return the possible times of a backup or replica that is dated `at`, or None if that is certain."""
        dates = self.view.future_dates
        # Only a guest without its disks needs a copy. HA may have moved it, but it has not run since.
        home = self.node if guest.node in self.view.online else guest.node
        stopped_at = None if home in self.view.online else dates.offline_since(home)
        return await dates.range_of(guest.vmid, at, known, stopped_at)

    def has_listed_none(self, storage: str, node: str, guest: StoredGuest) -> bool:
        """Whether the node has already listed this storage, and found no backup with the guest's ID."""
        listed = self.probe.cached(
            node, backups.read_backups, storage, self._listed_with(guest), self.dead.zone
        )
        return listed is not None and all(backup.vmid != guest.vmid for backup in listed)

    def _listed_with(self, guest: StoredGuest) -> tuple[int, ...]:
        """Return the IDs of this guest and of the others whose backups the same command lists."""
        start = self.vmids.index(guest.vmid) // LISTED_TOGETHER * LISTED_TOGETHER
        return self.vmids[start : start + LISTED_TOGETHER]

    def is_served_by_dead(self, place: str, *nodes: str) -> bool:
        """Whether the dead node serves a storage or path to one of these nodes, or without nodes to any."""
        if self._is_node_online:
            return False
        seen_from = nodes or (self.node, *self.view.online)
        return any(self.locate(place, node).is_exported_by(self.node) for node in seen_from)

    @cached_property
    def _is_node_online(self) -> bool:
        return self.node in self.view.online
