"""The health of a node: one rule for pages, commands, metrics and notifications."""

from collections.abc import Mapping
from datetime import datetime
from enum import StrEnum

from attrs import frozen

from provd.domain.guests.last_guests import LastGuest
from provd.domain.operations import BUILDS, Kind, Operation


class Contact(StrEnum):
    ONLINE = "online"
    OFFLINE = "offline"
    """Another node reports it as offline."""
    CUT_OFF = "cut_off"
    """Its API answers, but it has no contact with the majority of the nodes."""
    SILENT = "silent"
    """No node answers."""
    UNLISTED = "unlisted"
    """It was removed from the cluster."""
    UNKNOWN = "unknown"
    """The nodes that answer refuse provd, or may have an old list."""


class Status(StrEnum):
    OFFLINE = "offline"
    DEGRADED = "degraded"
    UNKNOWN = "unknown"
    REBUILDING = "rebuilding"
    UPDATING = "updating"
    RESTARTING = "restarting"
    REMOVING = "removing"
    MAINTENANCE = "maintenance"
    HEALTHY = "well"


AT_WORK = (Status.REBUILDING, Status.UPDATING, Status.RESTARTING, Status.REMOVING)


class Vote(StrEnum):
    """The state of the QDevice's vote for one node."""

    CAST = "cast"
    WITHHELD = "withheld"
    """The node has no contact with its server, or the server votes for other nodes."""
    STOPPED = "stopped"
    """corosync-qdevice does not run on the node."""
    UNKNOWN = "unknown"
    """corosync does not answer."""


@frozen(kw_only=True)
class QDevice:
    """The QDevice that corosync.conf names, as one node sees it."""

    vote: Vote
    votes: int = 1
    server: str = ""


@frozen(kw_only=True)
class UnbootableDisk:
    name: str
    partition: str = ""
    """A partition that can become its boot partition without a loss of data. Empty: it has none."""
    is_blank: bool = False
    """That partition has no file system."""


@frozen(kw_only=True)
class BootGap:
    """A root file system that would survive the loss of all disks that can boot it."""

    bootable: tuple[str, ...]
    needed: int
    others: tuple[UnbootableDisk, ...]
    uses_grub: bool
    uses_boot_tool: bool = True


@frozen(kw_only=True)
class Reading:
    """What provd last saw of a node. It is stored as JSON, so each field needs a default."""

    contact: Contact = Contact.UNKNOWN
    refusal: str = ""
    """Why the contact is unknown."""
    away_since: datetime | None = None
    """When provd first missed it."""
    silent_since: datetime | None = None
    """When it stopped answering. Unlike `away_since`, an answer from outside the cluster ends that too."""
    offline_since: datetime | None = None
    """Since when each reading has found it offline. While provd was stopped, it may have run."""
    expected: bool = False
    """An operation or a maintenance has explained that it is away."""
    is_locked_out: bool = False
    """A replacement has given the cluster a corosync key that this node lacks."""
    announced: Status | None = None
    """The status that provd has sent a notification about. If set, the node's return gets one too."""
    quorate: bool = True
    ha_maintenance: bool = False
    degraded: tuple[str, ...] = ()
    """A sentence without full stop for each pool or RAID that has lost a disk."""
    pools_at: datetime | None = None
    """When the pools were last read."""
    pools_error: str = ""
    """Why the last two attempts to read them have failed."""
    has_pools: bool = False
    boot_gap: BootGap | None = None
    qdevice: QDevice | None = None
    """It is read together with the pools."""
    release: str = ""
    """The release of Proxmox VE."""
    guests: tuple[LastGuest, ...] = ()


def lost_votes(readings: Mapping[str, Reading]) -> dict[str, QDevice]:
    """Return the QDevice state of each online node that lacks the QDevice's vote, by node name."""
    return {
        name: reading.qdevice
        for name, reading in readings.items()
        if reading.contact is Contact.ONLINE and not reading.pools_error
        if reading.qdevice is not None and reading.qdevice.vote in (Vote.WITHHELD, Vote.STOPPED)
    }


_WORK: Mapping[Kind, tuple[Status, str]] = {
    **dict.fromkeys(BUILDS, (Status.REBUILDING, "is being rebuilt")),
    Kind.ADD: (Status.REBUILDING, "is being added"),
    Kind.UPDATE: (Status.UPDATING, "is being updated"),
    Kind.REBOOT: (Status.RESTARTING, "is being rebooted"),
    Kind.REHEARSAL: (Status.RESTARTING, "is being rebooted for a rehearsal"),
    Kind.DECOMMISSION: (Status.REMOVING, "is being removed"),
    Kind.WIPE: (Status.REMOVING, "is being erased"),
    Kind.MAINTENANCE: (Status.MAINTENANCE, "enters maintenance"),
    Kind.MOVE: (Status.MAINTENANCE, "is being prepared for its move"),
    Kind.END_MAINTENANCE: (Status.MAINTENANCE, "returns from maintenance"),
}

_AWAY: Mapping[Contact, str] = {
    Contact.OFFLINE: "is offline",
    Contact.CUT_OFF: "runs, but has no contact with the cluster",
    Contact.SILENT: "does not answer, and provd reaches no other node",
    Contact.UNLISTED: "is no longer in the cluster",
}


@frozen(kw_only=True)
class NodeState:
    """All inputs that decide the health of a node."""

    name: str
    reading: Reading
    operation: Operation | None = None
    """The active operation of its host."""
    may_go_down: bool = False
    """Whether that operation has reached the point at which the node reboots or leaves."""
    in_maintenance: bool = False
    """Whether the node is in maintenance, with provd or with HA."""
    is_moving: bool = False
    """That maintenance is a prepared move."""

    @property
    def is_expected_away(self) -> bool:
        """Whether maintenance, or an unpaused operation that takes the node down, explains its absence."""
        is_at_work = self.operation is not None and not self.operation.paused
        return self.in_maintenance or (is_at_work and self.may_go_down)


@frozen(kw_only=True)
class Health:
    status: Status
    message: str
    since: datetime | None = None
    is_trouble: bool = False
    """Whether the node needs attention from a person."""


def health_of(node: NodeState) -> Health:
    """Return the node's status with a message, from its contact, operation, maintenance and pools."""
    name = node.name
    reading = node.reading
    operation = node.operation
    is_away = reading.contact is not Contact.ONLINE
    if is_away and not node.is_expected_away:
        if reading.expected:
            return Health(status=Status.UNKNOWN, message=f"provd is checking whether {name} is back.")
        if reading.contact is Contact.UNKNOWN:
            status = Status.UNKNOWN
            message = f"provd cannot check {name}: {reading.refusal}."
        else:
            status = Status.OFFLINE
            message = f"{name} {_AWAY[reading.contact]}."
        return Health(status=status, message=message, since=reading.away_since, is_trouble=True)
    if operation is not None and not operation.paused and operation.kind in _WORK:
        status, words = _WORK[operation.kind]
        if operation.is_first_installation:
            words = "is being installed"
        return Health(status=status, message=f"{name} {words}.", since=operation.started_at)
    if node.in_maintenance:
        message = f"{name} is in maintenance{', and offline' if is_away else ''}."
        if node.is_moving:
            message += f" Its move is prepared: `provd host move {name}` shows the next step."
        return Health(status=Status.MAINTENANCE, message=message)
    if is_away:
        return Health(status=Status.RESTARTING, message=f"{name} is away for an operation.")
    if reading.degraded:
        message = f"On {name}, {'; '.join(reading.degraded)}."
        return Health(status=Status.DEGRADED, message=message, is_trouble=True)
    if reading.pools_error:
        message = f"{name} is online, but provd cannot read its pools: {reading.pools_error}."
        return Health(status=Status.UNKNOWN, message=message, is_trouble=True)
    if reading.pools_at is None:
        return Health(status=Status.UNKNOWN, message=f"{name} is online, but provd has not read its pools.")
    return Health(status=Status.HEALTHY, message=f"{name} is online.")
