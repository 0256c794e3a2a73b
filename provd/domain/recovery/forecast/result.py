"""What would happen if a node died. It is stored as JSON, so a new field needs a default."""

from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.recovery.rescue import Loss
from provd.domain.text.wording import guest_label


class Failure(StrEnum):
    SYSTEM_DISK = "system_disk"
    """The machine and its data disks survive."""
    MACHINE = "machine"


class Severity(StrEnum):
    """The worst comes first."""

    LOSS = "loss"
    UNKNOWN = "unknown"
    OUTDATED = "outdated"
    OBSTACLE = "obstacle"
    """provd would refuse to go on until the owner has removed it."""
    NOTE = "note"
    """It costs time, but no data. Unlike the others, it does not put a node at risk."""

    @property
    def rank(self) -> int:
        return list(Severity).index(self)


class Origin(StrEnum):
    """Where the data of a volume comes from. The best comes first."""

    SHARED = "shared"
    DATA_DISK = "data_disk"
    REPLICA = "replica"
    BACKUP = "backup"
    UNKNOWN = "unknown"
    NOTHING = "nothing"


class Way(StrEnum):
    """What makes a guest run again."""

    RESCUE = "rescue"
    """Also if HA does the work."""
    REPLACEMENT = "replacement"
    SERVER = "server"
    """It is on another node, and only waits for its storage."""
    BY_HAND = "by_hand"
    """It has a copy, but provd would not bring it up as things are."""
    NONE = "none"


class Outcome(StrEnum):
    """The worst comes first."""

    LOST = "lost"
    INCOMPLETE = "incomplete"
    UNKNOWN = "unknown"
    BY_HAND = "by_hand"
    COMES_BACK = "comes_back"
    EXPENDABLE = "expendable"
    """It may not come back whole, and the owner accepts that."""


class Reason(StrEnum):
    NO_JOB = "no_job"
    JOB_DISABLED = "job_disabled"
    JOB_ELSEWHERE = "job_elsewhere"
    JOB_WITHOUT_RESULT = "job_without_result"
    SHARED_ID = "shared_id"
    """The newest backups with its ID on the job's storage are of another guest."""
    TOO_LARGE = "too_large"
    """A backup with this volume could fill its storage."""
    STORAGE_DIES = "storage_dies"
    NO_STORAGE = "no_storage"
    STORAGE_DISABLED = "storage_disabled"
    EXCLUDED = "excluded"
    HOLDS_BACKUPS = "holds_backups"
    """It is excluded, and a job would otherwise save it into itself."""
    MISSING = "missing"
    """Its storage does not have it even today."""
    UNUSED = "unused"
    OUTSIDE = "outside"
    """No backup of Proxmox VE can have it, like a bind mount."""
    PATHS = "paths"
    """`exclude-path` of a job, or else of /etc/vzdump.conf."""
    REPLICATION = "replication"
    CLOCK = "clock"
    """A copy has a date in the future, so it hides each newer one."""
    UNREAD = "unread"
    UNSEEN = "unseen"
    """A node did not tell its devices or its options for backups."""


@frozen
class Cause:
    """Why a volume has no recent copy. Volumes with the same one share a gap."""

    reason: Reason
    subject: str = ""
    """The job or the storage that is at fault."""
    storage: str = ""
    """One for backups that survives the node. Empty: there is none, or none is needed."""
    is_disabled: bool = False
    """The replication job is disabled, so its replica is set aside."""


@frozen(kw_only=True)
class VolumeForecast:
    key: str
    """Like `scsi0` or `mp1`."""
    name: str
    """`storage:volume`, or a directory or device of the node."""
    origin: Origin
    data_at: datetime | None = None
    """None: its data is current, or it has no copy."""
    survives: bool = False
    """Its current data is left, even if a rescue starts the guest from a copy."""
    older_backup: str = ""
    """The guest comes without it, but this backup has an earlier state of it."""
    cause: Cause | None = None
    """None: nothing is wrong."""
    is_expendable: bool = False

    @property
    def is_unused(self) -> bool:
        return self.key.startswith("unused")

    @property
    def is_saved(self) -> bool:
        return self.origin not in (Origin.UNKNOWN, Origin.NOTHING)


@frozen(kw_only=True)
class GuestForecast:
    vmid: int
    kind: str
    name: str
    node: str
    """Another one than the dead node, if it only has its disks there."""
    identity: str = ""
    """Tells it from a later guest with the same ID."""
    runs: bool = True
    is_protected: bool = False
    way: Way
    target: str = ""
    """The node on which it comes back."""
    backup: str = ""
    """The volume ID of the backup from which it comes."""
    volumes: tuple[VolumeForecast, ...] = ()
    without: tuple[Loss, ...] = ()
    """What it lacks after a rescue."""
    after: tuple[int, ...] = ()
    """The servers that have to run first."""
    message: str = ""
    is_expendable: bool = False

    @property
    def label(self) -> str:
        return guest_label(self.vmid, self.name)

    @property
    def origin(self) -> Origin:
        """The worst one among the volumes with which it comes."""
        if self.way is Way.NONE:
            is_open = all(one.is_saved for one in self.volumes) or self._has(Origin.UNKNOWN)
            return Origin.UNKNOWN if is_open else Origin.NOTHING
        saved = (one.origin for one in self.volumes if one.is_saved)
        return max(saved, key=list(Origin).index, default=Origin.SHARED)

    @property
    def data_at(self) -> datetime | None:
        """Of the oldest volume that it uses."""
        return min((one.data_at for one in self.volumes if one.data_at and not one.is_unused), default=None)

    @property
    def outcome(self) -> Outcome:
        if self.way is Way.NONE:
            found = Outcome.UNKNOWN if self.origin is Origin.UNKNOWN else Outcome.LOST
        elif self._has(Origin.NOTHING):
            found = Outcome.INCOMPLETE
        elif self._has(Origin.UNKNOWN):
            found = Outcome.UNKNOWN
        elif self.way is Way.BY_HAND:
            found = Outcome.BY_HAND
        else:
            return Outcome.COMES_BACK
        return Outcome.EXPENDABLE if self.is_expendable else found

    def _has(self, origin: Origin) -> bool:
        return any(one.origin is origin and not one.is_expendable for one in self.volumes)


@frozen(kw_only=True)
class Effect:
    """Something that stops with the node, or stands in the way of its return."""

    name: str
    """Stable, for programs, like `quorum`, `provd`, `alarm` or the name of a check."""
    severity: Severity
    message: str
    advice: str = ""
    """What to do while the node runs. Effects with the same name and advice are one gap. Empty: no gap."""
    href: str = ""
    guests: tuple[int, ...] = ()
    """It is no gap if all of these are expendable."""


@frozen(kw_only=True)
class Scenario:
    failure: Failure
    guests: tuple[GuestForecast, ...] = ()
    """Servers come before their clients."""
    stops: tuple[Effect, ...] = ()
    obstacles: tuple[Effect, ...] = ()
    fits: bool | None = None
    """Whether the other nodes can take each guest that has a copy. None: no other node runs."""


@frozen(kw_only=True)
class BackupPlace:
    storage: str
    kind: str
    location: str
    """Its server with the export or datastore, or its directory."""
    survives: tuple[Failure, ...] = ()
    """It can be read after these, if need be when the node and its servers are back."""
    servers: tuple[str, ...] = ()
    """The labels of the guests that it needs."""
    is_encrypted: bool = False


@frozen(kw_only=True)
class NodeForecast:
    node: str
    at: datetime
    scenarios: tuple[Scenario, ...] = ()
    """One for each failure. Empty: provd has no result."""
    problem: str = ""
    """Why the result is missing or not current, as a clause. Then nothing counts as safe."""
    settings_at: datetime | None = None
    """When the saved settings of the node were last current. None: there are none."""
    lowers_votes: bool = False
    """A rescue or a replacement needs the consent to lower the expected votes."""
    backup_places: tuple[BackupPlace, ...] = ()

    def scenario(self, failure: Failure) -> Scenario | None:
        return next((one for one in self.scenarios if one.failure is failure), None)
