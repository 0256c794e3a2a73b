"""What remains to be done for the guests of a node that has died."""

from collections.abc import Mapping
from datetime import datetime
from enum import StrEnum
from typing import Annotated

from attrs import field, frozen
from cattrs import override

from provd.domain.guests.condition import GuestCondition
from provd.domain.guests.data_sources import Source, awaited_servers, rank_sources
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.text.wording import guest_label


class GuestAction(StrEnum):
    START = "start"
    REPLICA = "replica"
    """Move its configuration to the node with its replica, and start it there."""
    RESTORE = "restore"
    RESCUE = "rescue"
    """Bring it up on another node. The plan of a rescue turns this into one of the other actions."""


ACTION_FOR = {
    Source.SHARED: GuestAction.START,
    Source.REPLICA: GuestAction.REPLICA,
    Source.BACKUP: GuestAction.RESTORE,
}


@frozen(kw_only=True)
class GuestOrder:
    vmid: int
    action: GuestAction
    backup: str = ""
    """The volume ID for `restore`. Default: the newest suitable backup at that time."""
    start: bool = False
    """Start it after `restore`. The plan of a rescue sets this for each action."""
    without: tuple[str, ...] = ()
    """It may start without the data of these volumes, like `mp0`, which its replica or backup lacks.

    In a rescue, also without these devices and settings, like `usb0`, `net1` or `hookscript`.
    """
    target: str = ""
    """The node to which a rescue moves it."""
    storages: Mapping[str, str] = field(factory=dict)
    """The storage on `target` for each restored volume, by its key. The plan of a rescue sets this."""
    after: tuple[int, ...] = ()
    """The guests that serve its disks or its backup, and have to answer first. The plan sets this too."""

    @property
    def starts(self) -> bool:
        """Whether the guest is started: always, except that a restore or a rescue needs `start`."""
        return self.start or not (self.target or self.action is GuestAction.RESTORE)


@frozen(kw_only=True)
class GuestOrders:
    guests: tuple[GuestOrder, ...]
    old_system_is_off: bool = False
    """Your confirmation that the offline node is off and stays off. Needed unless a power driver reports it.
    """
    lower_expected_votes: bool = False
    """In a cluster of two, the survivor may decide alone."""
    keep_old_data: tuple[int, ...] = ()
    """The replicated guests whose volumes on the dead node are kept. The plan of a rescue sets this."""


@frozen(kw_only=True)
class Finding:
    """What provd has seen of a guest at its last check. Empty values mean that there is no such action."""

    name: str
    node: str
    recovery_option: Annotated[RecoveryOption, override(rename="fate")]
    message: str
    is_node_online: bool
    is_template: bool
    actions: tuple[GuestAction, ...]
    backup: str = ""
    backup_lacks: tuple[str, ...] = ()
    replica: str = ""
    """The node that has its replica."""
    replica_lacks: tuple[str, ...] = ()
    doubtful_actions: tuple[GuestAction, ...] = ()
    """Those that may not give it its newest data, because a better disk or copy exists or was not read."""
    doubts: str = ""
    """Why they may not, in sentences."""
    best_action: GuestAction | None = None
    """The action for its best source without doubts."""
    reason: str = ""
    """A sentence on the rank of that source, if it is a backup or replica."""
    has_disks_left: bool = False
    is_start_blocked: bool = False
    """It has its disks, and `message` says what the owner has to do before a start."""
    kind: str = ""
    was_off: bool = False
    """It was off on purpose before its node died."""

    def accepts(self, action: GuestAction, backup: str = "") -> bool:
        """Whether an order may ask for this action on the guest.

        A blocked start is accepted, because the owner can have removed the cause since this check. A `backup`
        that the order names is checked when the restore begins.
        """
        lacks_disks = self.recovery_option in (
            RecoveryOption.BACKUP,
            RecoveryOption.REPLICA,
            RecoveryOption.UNKNOWN,
            RecoveryOption.LOST,
        )
        if action is GuestAction.RESTORE and backup and self.is_node_online and lacks_disks:
            return True
        return action in self.actions or (action is GuestAction.START and self.is_start_blocked)


@frozen(kw_only=True)
class GuestTask:
    vmid: int
    finding: Finding
    checked_at: datetime
    came_without: tuple[str, ...]
    """The volumes whose data the backup or replica lacked from which provd has brought it back."""
    is_provisional: bool
    """The node was only offline. If it comes back with the guest's disks, nothing is left to do."""

    @property
    def label(self) -> str:
        return guest_label(self.finding.kind, self.vmid, self.finding.name)


def finding_of(recovery: GuestRecovery) -> Finding:
    """Summarize a guest's recovery option as the stored finding, with the actions that are possible now."""
    guest = recovery.guest
    replica = recovery.replica
    backup = recovery.backup if guest.is_node_online else None
    is_in_place = guest.is_whole and guest.is_node_online and not guest.is_template
    possible = {
        GuestAction.START: is_in_place and not guest.start_obstacles,
        GuestAction.REPLICA: replica is not None,
        GuestAction.RESTORE: backup is not None,
        GuestAction.RESCUE: not guest.is_node_online and not guest.has_moved and _may_have_source(guest),
    }
    offered = [source for source in rank_sources(guest).sources if possible[ACTION_FOR[source.kind]]]
    doubtful = {ACTION_FOR[source.kind] for source in offered if source.doubts}
    best = next((source for source in offered if not source.doubts), None)
    return Finding(
        kind=guest.kind,
        name=guest.name,
        node=guest.node,
        recovery_option=recovery.recovery_option,
        message=recovery.message,
        is_node_online=guest.is_node_online,
        is_template=guest.is_template,
        actions=tuple(action for action in GuestAction if possible[action]),
        backup=backup.volume if backup else "",
        backup_lacks=guest.backup_lacks if backup else (),
        replica=replica.node if replica else "",
        replica_lacks=guest.replica_lacks if replica else (),
        doubtful_actions=tuple(action for action in GuestAction if action in doubtful),
        doubts=" ".join(dict.fromkeys(doubt.value for source in offered for doubt in source.doubts)),
        best_action=ACTION_FOR[best.kind] if best else None,
        reason=f"Its {best.kind} {best.reason.value}." if best and best.kind is not Source.SHARED else "",
        has_disks_left=bool(guest.disks_left),
        is_start_blocked=is_in_place and bool(guest.start_obstacles),
    )


def _may_have_source(guest: GuestCondition) -> bool:
    """Whether a rescue may find data for the guest: a disk, replica or backup, or a server to wait for.

    Only the plan of a rescue tells whether a node can take it.
    """
    has_disk = guest.is_whole or any(
        volume.is_found and not volume.key.startswith("mp") for volume in guest.volumes
    )
    return not guest.is_unfinished and bool(
        has_disk or guest.replica or guest.backup or awaited_servers(guest)
    )


def is_open(recovery: GuestRecovery, task: GuestTask | None) -> bool:
    """Whether the guest belongs on the list of guests that need attention. `task` is its entry, if any."""
    guest = recovery.guest
    if guest.runs or (guest.is_whole and guest.is_template):
        return False
    if task is None:
        return recovery.recovery_option is not RecoveryOption.MOVED
    is_back = guest.is_whole and guest.is_node_online and not guest.has_moved
    return not (task.is_provisional and is_back)
