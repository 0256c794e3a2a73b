"""Everything from which the plan of a rescue is decided."""

from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import field, frozen

from provd.cluster.dead_node.power_check import SignsOfLife
from provd.cluster.storage.layout import ClusterLayout
from provd.cluster.storage.location import locate_path
from provd.domain.cluster.cluster import Cluster
from provd.domain.guests.guest_orders import GuestTask
from provd.domain.guests.infrastructure_guests import Servers
from provd.domain.guests.recovery_options import GuestCondition, GuestRecovery
from provd.proxmox.read.backups import ListedBackup
from provd.proxmox.read.guests import StorageDefinition, StoredGuest
from provd.proxmox.read.resources import Offers


@frozen(kw_only=True)
class AffectedGuest:
    """A guest that the dead node has, or had when it died."""

    stored: StoredGuest
    found: GuestRecovery
    backups: Sequence[ListedBackup] = ()
    task: GuestTask | None = None
    was_off: bool = False
    has_its_room: bool = False
    """The forecast assumes that HA or an earlier rescue has placed it."""

    @property
    def vmid(self) -> int:
        return self.stored.vmid

    @property
    def guest(self) -> GuestCondition:
        return self.found.guest


@frozen
class Share:
    source: str
    mount_point: str


@frozen(kw_only=True)
class RescueFacts:
    node: str
    at: datetime
    cluster: Cluster | str
    """A text says why provd could not read the cluster."""
    life: SignsOfLife = field(factory=SignsOfLife)
    guests: Sequence[AffectedGuest] = ()
    storages: Mapping[str, StorageDefinition] = field(factory=dict)
    servers: Servers = field(factory=Servers)
    layout: ClusterLayout = field(factory=ClusterLayout)
    offers: Offers = field(factory=Offers)
    closed: Mapping[str, str] = field(factory=dict)
    """Why a running member takes no guest, by its name."""
    present: frozenset[tuple[str, str]] = frozenset()
    """Nodes, each with a CD image or a shared directory of a guest that it has."""
    corosync_conf: str = ""
    """It is only read if the survivors have quorum without a majority."""
    backup_jobs: Sequence[str] = ()
    """Those that are known to run only on the dead node."""
    unread: Mapping[str, str] = field(factory=dict)
    """What the plan had to do without, with the reason."""

    @property
    def survivors(self) -> list[str]:
        return [] if isinstance(self.cluster, str) else [one.name for one in self.cluster.nodes if one.online]

    def share_of(self, path: str) -> Share | None:
        """Return the share that has this path, if it outlives the dead node."""
        location = locate_path(path, self.node, self.layout)
        if not location.share or location.is_exported_by(self.node):
            return None
        mount = self.layout.of(self.node).mounts[location.share]
        return Share(mount.source or mount.server, location.share) if mount.server else None

    def is_configured(self, node: str, storage: str) -> bool:
        found = self.storages.get(storage)
        return found is not None and found.is_on(node) and not found.disable

    def is_active(self, node: str, storage: str) -> bool:
        return self.is_configured(node, storage) and (node, storage) not in self.offers.members.inactive
