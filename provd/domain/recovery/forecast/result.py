"""What would happen if a node died. It is stored as JSON, so a new field needs a default."""

from datetime import datetime
from enum import StrEnum
from typing import Annotated

from attrs import frozen
from cattrs import override

from provd.domain.recovery.rescue import Loss
from provd.domain.text.wording import guest_label


class Failure(StrEnum):
    SYSTEM_DISK = "system_disk"
    """The machine and its data disks survive."""
    MACHINE = "machine"


class Severity(StrEnum):
    """How serious a gap is. The worst comes first."""

    LOSS = "loss"
    UNKNOWN = "unknown"
    OUTDATED = "outdated"
    OBSTACLE = "obstacle"
    """provd would refuse to go on until the owner has removed it."""
    NOTE = "note"
    """It costs time, but no data. Unlike the others, it does not put a node at risk."""

    @property
    def rank(self) -> int:
        """The position in the order of severities: 0 is the worst."""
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


class GuestOutcome(StrEnum):
    """What would become of a guest. The worst comes first."""

    LOST = "lost"
    INCOMPLETE = "incomplete"
    UNKNOWN = "unknown"
    BY_HAND = "by_hand"
    COMES_BACK = "comes_back"
    EXPENDABLE = "expendable"
    """It may not come back whole, and the owner accepts that."""


class GapReason(StrEnum):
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

    reason: GapReason
    subject: str = ""
    """The job or the storage that is at fault."""
    storage: str = ""
    """One for backups that survives the node. Empty: there is none, or none is needed."""
    is_disabled: bool = False
    """The replication job is disabled, so its replica is not used."""
    job: str = ""
    """An enabled job that leaves the guest out, and whose storage survives at least the system disk."""
    is_final: bool = False
    """The volume is missing, and no storage has a backup of its guest."""


@frozen(kw_only=True)
class VolumeForecast:
    key: str
    """Like `scsi0` or `mp1`."""
    name: str
    """`storage:volume`, or a directory or device of the node."""
    origin: Origin
    data_at: datetime | None = None
    """None: its data is current, or it has no copy."""
    earliest: datetime | None = None
    """The earliest time that `data_at` can mean. None: that is certain."""
    survives: bool = False
    """Its current data is left, even if a rescue starts the guest from a copy."""
    older_backup: str = ""
    """The guest comes without it, but this backup has an earlier state of it."""
    cause: Cause | None = None
    """None: nothing is wrong."""
    is_expendable: bool = False

    @property
    def is_unused(self) -> bool:
        """Whether the volume is a detached disk (`unusedN`) of its guest."""
        return self.key.startswith("unused")

    @property
    def is_saved(self) -> bool:
        """Whether the volume's data is known to survive, in place or in a backup or replica."""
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
    """The infrastructure guests that have to run first."""
    message: str = ""
    is_expendable: bool = False
    needs_older_backup: bool = False
    """Its data is only inside an older backup of its server, which provd does not restore."""

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def origin(self) -> Origin:
        """The worst source of data among the volumes with which the guest comes back.

        For a guest that does not come back, it is `NOTHING` or `UNKNOWN`.
        """
        if self.way is Way.NONE:
            is_open = all(volume.is_saved for volume in self.volumes) or self._has(Origin.UNKNOWN)
            return Origin.UNKNOWN if is_open else Origin.NOTHING
        saved = (volume.origin for volume in self.volumes if volume.is_saved)
        return max(saved, key=list(Origin).index, default=Origin.SHARED)

    @property
    def data_at(self) -> datetime | None:
        """The time of the oldest backup or replica among its attached volumes.

        None: none comes from a copy.
        """
        return min(
            (volume.data_at for volume in self.volumes if volume.data_at and not volume.is_unused),
            default=None,
        )

    @property
    def earliest(self) -> datetime | None:
        """The earliest time that its data can be from, which is `data_at` unless a time is uncertain."""
        times = (volume.earliest or volume.data_at for volume in self.volumes if not volume.is_unused)
        return min(filter(None, times), default=None)

    @property
    def outcome(self) -> GuestOutcome:
        """What would become of the guest.

        Anything but a full return is `EXPENDABLE` for an expendable guest.
        """
        if self.way is Way.NONE:
            outcome = GuestOutcome.UNKNOWN if self.origin is Origin.UNKNOWN else GuestOutcome.LOST
        elif self._has(Origin.NOTHING):
            outcome = GuestOutcome.INCOMPLETE
        elif self._has(Origin.UNKNOWN):
            outcome = GuestOutcome.UNKNOWN
        elif self.way is Way.BY_HAND:
            outcome = GuestOutcome.BY_HAND
        else:
            return GuestOutcome.COMES_BACK
        return GuestOutcome.EXPENDABLE if self.is_expendable else outcome

    @property
    def is_gone(self) -> bool:
        """Whether the guest is lost even now: it lacks a volume that it needs, and has no backup."""
        return self.way is Way.NONE and any(volume.cause and volume.cause.is_final for volume in self.volumes)

    def _has(self, origin: Origin) -> bool:
        """Whether a volume that is not expendable has this origin."""
        return any(volume.origin is origin and not volume.is_expendable for volume in self.volumes)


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
    """Whether the other nodes can take each guest whose data they reach. None: no other node runs."""
    resets: tuple[str, ...] = ()
    """The other nodes that HA would reset, because they lose quorum."""


@frozen(kw_only=True)
class BackupPlace:
    storage: str
    kind: str
    location: str
    """Its server with the export or datastore, or its directory."""
    survives: tuple[Failure, ...] = ()
    """It can be read after these, if need be when the node and its servers are back."""
    infrastructure_guests: Annotated[tuple[str, ...], override(rename="servers")] = ()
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
    """When the configuration backup of the node was last current. None: there is none."""
    lowers_votes: bool = False
    """A rescue or a replacement needs the consent to lower the expected votes."""
    backup_places: tuple[BackupPlace, ...] = ()

    def scenario(self, failure: Failure) -> Scenario | None:
        """Return the scenario for this kind of failure, or None if there is no result."""
        return next((scenario for scenario in self.scenarios if scenario.failure is failure), None)
