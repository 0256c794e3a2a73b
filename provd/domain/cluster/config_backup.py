"""Configuration backups: what provd has read from a node, so that it can restore the node."""

from datetime import datetime, timedelta

from attrs import field, frozen

from provd.domain.activity import Event
from provd.domain.background_jobs import BackgroundJob
from provd.domain.hosts import Host, HostId, Mac, OperationId
from provd.domain.operations import Operation
from provd.domain.provisioning.restore import Restore
from provd.domain.recovery.last_node import Revival

RETENTION = timedelta(days=30)
"""How long provd keeps an archive of only logs and state, and the saved files of a removed host."""
OUTDATED_AFTER = timedelta(days=3)
"""A replacement warns of a configuration backup that provd has not confirmed for this long."""

CONFIG_BACKUP_JOB = BackgroundJob(
    name="snapshots",
    done="backed up the configuration of {subject}",
    every=timedelta(days=1),
    overdue_after=timedelta(hours=26),
    deadline=timedelta(minutes=20),
    catch_up=timedelta(hours=1),
    of_nodes=True,
    event=Event.CONFIG_BACKUP_FAILS,
    advice="A replacement would lack all later changes. Remove the cause, and try again.",
    label="Save the settings",
    command="provd host saved-settings --take {subject}",
    href="#snapshots",
)


@frozen(kw_only=True)
class CephServices:
    release: str = ""
    """Empty: the node does not run Ceph."""
    daemons: tuple[str, ...] = ()
    """The kinds other than OSDs: mon, mgr, mds."""

    def __or__(self, newer: CephServices) -> CephServices:
        """Merge two records: the daemons of both, and the release of `newer` if it has one."""
        daemons = tuple(sorted({*self.daemons, *newer.daemons}))
        return CephServices(release=newer.release or self.release, daemons=daemons)


@frozen(kw_only=True)
class ClusterEntry:
    """A node's entry in the cluster."""

    nodeid: int | None = None
    votes: int = 1
    links: dict[int, str] = field(factory=dict)
    keep_entry: bool = False
    """The entry stays while the node is away."""

    @property
    def votes_to_join(self) -> int:
        """The votes of the entry until the node has joined: one, unless the entry stays.

        A node with most of the votes would have quorum alone, so nothing could safely give the others their
        quorum back if its join broke off.
        """
        return self.votes if self.keep_entry else min(self.votes, 1)


@frozen(kw_only=True)
class NodeFacts:
    """What a configuration backup records besides files.

    It is stored as plain JSON, so each field needs a default, and none may be secret.
    """

    membership: ClusterEntry = ClusterEntry()
    ceph: CephServices = CephServices()
    restore: Restore = Restore.ESSENTIALS
    """How much of the configuration backup the operator wants back."""
    keep_root_password: bool = False
    is_password_chosen: bool = False
    """Whether the owner has chosen `keep_root_password`, so that another attempt keeps it."""
    guests: tuple[int, ...] = ()
    cards: dict[str, str] | None = None
    """On other hardware: the MAC address of the NIC that takes each old name."""
    revival: Revival | None = None
    half_restored: bool = False
    """It was taken while another configuration backup was pinned, so it may lack what that one has."""
    half_revived: bool = False
    """The same holds for its configuration of the cluster."""
    same_files_as: int | None = None
    """The ID of the first regular backup that has the same files, apart from where the guests are."""
    compared_with: str = ""
    """The machine ID of the new system that `missing` describes."""
    disks: dict[str, str] | None = None
    """What each disk holds, by its serial number, or else its device."""


@frozen(kw_only=True)
class ConfigBackup:
    id: int
    operation_id: OperationId | None
    """The operation that took it."""
    taken_at: datetime
    facts: NodeFacts
    has_archive: bool
    """Whether the node's files were saved."""
    pinned: bool
    """The host is being restored from it. Until that is complete, no newer backup takes its place."""
    missing: str | None
    """What the new system does not have, as JSON. None: not compared yet."""
    changes: tuple[str, ...] | None = None
    """What differs from the regular backup before it. None: an operation took it."""
    tree: int | None = None
    """The ID of its files. None: it has none, or they are not converted yet."""
    has_old_form: bool = False
    """Whether its files are still as an earlier release has stored them, so that nothing can read them."""
    lost: tuple[str, ...] = ()
    """The essential files of the regular backup before it that it does not have."""
    held: bool = False
    """It is kept longer, because the one after it has lost essential files."""
    damaged: bool = False
    """Whether it was damaged when it was last read."""

    @property
    def is_regular(self) -> bool:
        """Whether it is a regular backup, and not one that an operation took."""
        return self.changes is not None


@frozen(kw_only=True)
class RemovedHost:
    """A host that was removed from provd, as the owner of its saved files."""

    id: HostId
    hostname: str
    mac: Mac
    registered_at: datetime
    expires_at: datetime
    """When its configuration backups are deleted."""

    def is_back_as(self, host: Host) -> bool:
        """Whether `host` is this one, registered again.

        Both the name and the MAC address must match, so that no other machine gets its secrets restored.
        """
        return (self.hostname.lower(), self.mac) == (host.hostname.lower(), host.mac)


FileOwner = Host | RemovedHost


@frozen(kw_only=True)
class Archive:
    """The files of an old system that its rebuild does not restore."""

    id: int
    host_id: HostId
    registered_at: datetime
    """When the host was registered. After a restore of the database, another host can get the same ID."""
    operation_id: OperationId
    started_at: datetime
    """When the operation started, for the same reason."""
    taken_at: datetime
    tree: int
    files: int
    size: int
    """The size of all files, in bytes."""
    expires_at: datetime | None
    """None: it may have the owner's data, so it stays until the owner deletes it."""

    def is_of(self, host: FileOwner) -> bool:
        """Whether the archive belongs to this host, by its ID and time of registration."""
        return (self.host_id, self.registered_at) == (host.id, host.registered_at)

    def is_from(self, operation: Operation) -> bool:
        """Whether this operation made the archive, by its ID and start time."""
        return (self.operation_id, self.started_at) == (operation.id, operation.started_at)
