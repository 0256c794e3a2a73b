"""Everything from which the plan of a rescue is decided."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from attrs import field, frozen

from provd.cluster.dead_node.power_check import SignsOfLife
from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import locate_path
from provd.domain.cluster.cluster import Cluster
from provd.domain.failures import NoAnswer
from provd.domain.guests.condition import GuestCondition
from provd.domain.guests.guest_orders import GuestTask
from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.guests.recovery_options import GuestRecovery
from provd.proxmox.read.backups import ListedBackup
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.placement.resources import Offers


@frozen(kw_only=True)
class AffectedGuest:
    """A guest that the dead node has, or had when it died."""

    stored: StoredGuest
    found: GuestRecovery
    """What provd has found of the guest's disks, replicas and backups."""
    backups: Sequence[ListedBackup] = ()
    task: GuestTask | None = None
    """The guest's entry on the host's task list, if it has one."""
    was_off: bool = False
    has_its_room: bool = False
    """The forecast assumes that HA or an earlier rescue has placed it."""

    @property
    def vmid(self) -> int:
        return self.stored.vmid

    @property
    def guest(self) -> GuestCondition:
        """Return the guest's observed condition, such as its volumes and copies."""
        return self.found.guest


@frozen
class Share:
    """A network share, and where the dead node had mounted it."""

    source: str
    mount_point: str


@frozen(kw_only=True)
class RescueFacts:
    """What provd knows about a dead node, its guests and the surviving nodes when it plans a rescue."""

    node: str
    at: datetime
    cluster: Cluster | NoAnswer
    down_since: datetime | None = None
    """When the node last ran. None if that is unknown, or no guest waits for a backup server."""
    life: SignsOfLife = field(factory=SignsOfLife)
    guests: Sequence[AffectedGuest] = ()
    storages: Mapping[str, StorageDefinition] = field(factory=dict)
    infrastructure_guests: InfrastructureGuests = field(factory=InfrastructureGuests)
    layout: ClusterLayout = field(factory=ClusterLayout)
    offers: Offers = field(factory=Offers)
    closed: Mapping[str, str] = field(factory=dict)
    """Why a running node takes no guests, by its name."""
    present: frozenset[tuple[str, str]] = frozenset()
    """The (node, name) pairs where a node has a guest's CD image or shared directory."""
    corosync_conf: str = ""
    """The text of corosync.conf. It is only read if the survivors have quorum without a majority."""
    backup_jobs: Sequence[str] = ()
    """The backup jobs that are known to run only on the dead node."""
    unread: Mapping[str, str] = field(factory=dict)
    """What provd could not read for the plan, with the reason."""
    replica_nodes: Mapping[int, Collection[str]] = field(factory=dict)
    """The targets of each guest's replication jobs. The forecast leaves them out."""
    with_reversed_job: Collection[int] = ()
    """The guests that have left the dead node, and whose job may overwrite newer data there."""
    discarded: Collection[int] = ()
    """The guests whose old data the owner has discarded since the failure."""

    @property
    def survivors(self) -> list[str]:
        """Return the names of the online nodes, or none if the cluster could not be read."""
        return (
            []
            if isinstance(self.cluster, NoAnswer)
            else [node.name for node in self.cluster.nodes if node.online]
        )

    def share_of(self, path: str) -> Share | None:
        """Return the surviving network share that holds this path of the dead node, or None."""
        location = locate_path(path, self.node, self.layout)
        if not location.share or location.is_exported_by(self.node):
            return None
        mount = self.layout.of(self.node).mounts[location.share]
        return Share(mount.source or mount.server, location.share) if mount.server else None

    def is_configured(self, node: str, storage: str) -> bool:
        """Whether the storage is defined for this node and is not disabled."""
        definition = self.storages.get(storage)
        return definition is not None and definition.is_on(node) and not definition.disable

    def is_active(self, node: str, storage: str) -> bool:
        """Whether the storage is enabled on this node and is not reported as inactive there."""
        return self.is_configured(node, storage) and (node, storage) not in self.offers.migrations.inactive
