"""What provd has read from a cluster member, so that it can come back as itself."""

from datetime import datetime, timedelta

from attrs import field, frozen

from provd.domain.cluster.revival import Revival
from provd.domain.hosts import Host, HostId, OperationId
from provd.domain.installation.restore import Restore
from provd.domain.operations import Operation

ARCHIVE_LIVES = timedelta(days=30)


@frozen(kw_only=True)
class CephServices:
    release: str = ""
    """Empty: the node does not run Ceph."""
    daemons: tuple[str, ...] = ()
    """The kinds other than OSDs: mon, mgr, mds."""

    def __or__(self, newer: "CephServices") -> "CephServices":
        daemons = tuple(sorted({*self.daemons, *newer.daemons}))
        return CephServices(release=newer.release or self.release, daemons=daemons)


@frozen(kw_only=True)
class Membership:
    """A node's entry in the cluster."""

    nodeid: int | None = None
    votes: int = 1
    links: dict[int, str] = field(factory=dict)
    keep_entry: bool = False
    """The entry stays while the node is away."""


@frozen(kw_only=True)
class NodeFacts:
    """Stored as plain JSON, so each field needs a default, and none may be secret."""

    membership: Membership = Membership()
    ceph: CephServices = CephServices()
    restore: Restore = Restore.ESSENTIALS
    """How much of the snapshot the operator wants back."""
    guests: tuple[int, ...] = ()
    cards: dict[str, str] | None = None
    """On other hardware: the MAC address of the card that takes each old name."""
    revival: Revival | None = None


@frozen(kw_only=True)
class Snapshot:
    id: int
    operation_id: OperationId | None
    """The operation that took it."""
    taken_at: datetime
    facts: NodeFacts
    has_archive: bool
    """Whether the node's files were saved."""
    pinned: bool
    """The host is being restored from it. Until that is complete, no newer snapshot takes its place."""
    missing: str | None
    """What the new system does not have, as JSON. None: not compared yet."""
    changes: tuple[str, ...] | None = None
    """What differs from the regular snapshot before it. None: an operation took it."""
    tree: int | None = None
    """The ID of its files. None: it has none, or an earlier release has stored them as one tar.gz file."""
    lost: tuple[str, ...] = ()
    """The essential files of the regular snapshot before it that it does not have."""
    held: bool = False
    """It is kept longer, because the one after it has lost essential files."""
    damaged: bool = False
    """When it was read last."""

    @property
    def is_regular(self) -> bool:
        return self.changes is not None


@frozen(kw_only=True)
class Archive:
    """The files of an old system that its rebuild does not restore."""

    id: int
    host_id: HostId
    registered_at: datetime
    """Of the host. After a restore of the database, another host can get the same ID."""
    operation_id: OperationId
    started_at: datetime
    """Of the operation, for the same reason."""
    taken_at: datetime
    tree: int
    files: int
    size: int
    """Of all files, in bytes."""

    @property
    def expires_at(self) -> datetime:
        return self.taken_at + ARCHIVE_LIVES

    def is_of(self, host: Host) -> bool:
        return (self.host_id, self.registered_at) == (host.id, host.registered_at)

    def is_from(self, operation: Operation) -> bool:
        return (self.operation_id, self.started_at) == (operation.id, operation.started_at)


@frozen(kw_only=True)
class Attempt:
    """The last attempt to take a regular snapshot of a host."""

    tried_at: datetime
    succeeded_at: datetime | None = None
    """When the host was last found to be as in its newest snapshot."""
    failures: int = 0
    """In a row."""
    error: str = ""
