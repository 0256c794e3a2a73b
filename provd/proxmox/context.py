"""What every step of an operation needs: the operation, its host, and the password of the cluster."""

from collections.abc import Sequence

from attrs import field, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.config_backup import ClusterEntry, ConfigBackup
from provd.domain.errors import Incomplete
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import ANSWERED
from provd.domain.operations import Departure, Kind, Operation, Safeguards, Stage
from provd.domain.text.secrets import Secret
from provd.store import activity, unfinished_steps
from provd.store.cluster import departures, safeguards
from provd.store.database import Store
from provd.store.host_changes import AppState
from provd.store.host_os import config_backup, profile_steps
from provd.store.host_os.profile_steps import ProfileStep


@frozen(kw_only=True)
class OperationContext:
    """An operation with its host, its stored records, and its activity log."""

    app_state: AppState = field(repr=False)
    operation: Operation
    password: Secret | None = None
    """The cluster's root password. None: provd uses its own SSH key, or does not have to log in yet."""
    node: str = field(init=False)
    """The host's name in the cluster."""

    @node.default
    def _node(self) -> str:
        """Read the host's name in the cluster, as the default of `node`."""
        operation = self.operation
        return self.store.read(lambda db: departures.name_in_cluster(db, operation.id, operation.hostname))

    @property
    def store(self) -> Store:
        return self.app_state.store

    @property
    def host(self) -> Host:
        """The operation's host, as it is in the database now."""
        return self.app_state.host(self.operation.host_id)

    @property
    def host_id(self) -> HostId:
        assert self.operation.host_id is not None, "a host with an operation is not removed"
        return self.operation.host_id

    @property
    def config_backup(self) -> ConfigBackup | None:
        """The configuration backup to restore, which is the pinned one, or None.

        An operation that installs nothing (a profile or a repair) uses the latest one if none is pinned.
        """
        pinned = self.store.read(lambda db: config_backup.pinned(db, self.host_id))
        if pinned is None and self.operation.kind in (Kind.PROFILE, Kind.REPAIR):
            return self.store.read(lambda db: config_backup.latest(db, self.host_id))
        return pinned

    @property
    def membership(self) -> ClusterEntry:
        """The entry that the host had in the cluster, also before failed attempts.

        It comes from the configuration backup, and is empty without one.
        """
        backup = self.config_backup
        return backup.facts.membership if backup is not None else ClusterEntry()

    @property
    def departure(self) -> Departure | None:
        """The host's former cluster membership, and how far it has left by now. None if it was not a node."""
        return self.store.read(lambda db: departures.of(db, self.operation.id))

    @property
    def must_leave(self) -> bool:
        """Whether the host was a node of the cluster when the operation began, and has not left it yet."""
        departure = self.departure
        return departure is not None and departure.stage is not Stage.LEFT

    @property
    def has_left(self) -> bool:
        """Whether the host was a node of the cluster when the operation began, and has left it since."""
        return self.departure is not None and not self.must_leave

    @property
    def is_answered(self) -> bool:
        """Whether the host is past the answer file of its installation."""
        return self.host.state in ANSWERED

    @property
    def has_lost_old_system(self) -> bool:
        """Whether the node's old system cannot come back, because it is removed or being erased."""
        return self.is_answered or self.has_left

    @property
    def awaits_old_system(self) -> bool:
        """Whether a rebuild has released the node, and its old system can still come back."""
        unfinished = self.store.read(lambda db: unfinished_steps.steps(db, self.host_id))
        return unfinished_steps.RETURN_OLD_SYSTEM in unfinished

    @property
    def was_paused(self) -> bool:
        """Whether the operation is or was paused, so that its record may lack what has happened since."""
        return self.store.read(lambda db: activity.has_in(db, self.operation.id, [Event.OPERATION_PAUSED]))

    @property
    def safeguards(self) -> Safeguards:
        """The safeguards that were stored for this operation, like whether its node runs Ceph."""
        return self.store.read(lambda db: safeguards.of(db, self.operation.id))

    @property
    def profile_steps(self) -> Sequence[ProfileStep]:
        """The steps of the host's profile that this operation has planned or taken."""
        return self.store.read(lambda db: profile_steps.of(db, self.operation.id))

    def activity(self, event: Event, message: str, level: Level = Level.INFO) -> NewActivity:
        """Build a line for the operation's activity log, without writing it."""
        return NewActivity(
            event=event,
            message=message,
            level=level,
            host_id=self.operation.host_id,
            operation_id=self.operation.id,
        )

    def incomplete(self, event: Event, message: str) -> Incomplete:
        """Log a warning, and return the error for a step that the operation can do without."""
        self.app_state.note_soon(self.activity(event, message, Level.WARNING))
        return Incomplete(message)

    async def report(self, event: Event, message: str, level: Level = Level.INFO) -> None:
        """Write a line to the operation's activity log."""
        await self.app_state.note(self.activity(event, message, level))
