"""What an owner asks of a rescue, and the plan that answers it."""

from collections.abc import Iterable, Mapping
from datetime import datetime
from enum import StrEnum

from attrs import field, frozen

from provd.domain.checks import Check
from provd.domain.guests.data_sources import Source
from provd.domain.guests.guest_orders import ACTION_FOR, GuestOrder, GuestOrders
from provd.domain.text.channels import use_option
from provd.domain.text.wording import guest_label


@frozen(kw_only=True)
class GuestChoice:
    vmid: int
    target: str = ""
    """The node that takes it. Default: provd chooses."""
    backup: str = ""
    """The volume ID of the backup to restore. Default: its best source."""
    from_replica: bool = False
    """It comes from its replica, even if a backup is or may be better."""
    without: tuple[str, ...] = ()
    """It may come without these volumes, devices and settings, like `mp0`, `usb0` or `net1`."""
    storages: Mapping[str, str] = field(factory=dict, hash=False)
    """The storage for each volume that is restored, by its key. Default: provd chooses."""
    overcommit: bool = False
    """Your confirmation that it uses less memory and thin space than it has, so that it fits on a smaller
    node.
    """


@frozen(kw_only=True)
class RescueRequest:
    leave_out: tuple[int, ...] = ()
    """These guests stay where they are."""
    guests: tuple[GuestChoice, ...] = ()
    """Choices for single guests. The others come as provd plans it."""
    only_chosen: bool = False
    """No guest comes that `guests` does not name. The confirmation of a plan sets this."""
    old_system_is_off: bool = False
    """Your confirmation that the offline node is off and stays off. Needed unless a power driver reports it.
    """
    lower_expected_votes: bool = False
    """In a cluster of two, the survivor may decide alone."""
    discard_old_data: bool = False
    """Replication may overwrite what guests wrote on the dead node after their last replication."""
    keep_old_data: bool = False
    """Keep that data even if you have discarded it before."""
    old_data_of: tuple[int, ...] = ()
    """With `only_chosen`, the guests besides `guests` whose old data is kept or discarded."""

    def choice(self, vmid: int) -> GuestChoice:
        """Return the owner's choices for this guest, or the defaults if there are none."""
        return next((guest for guest in self.guests if guest.vmid == vmid), GuestChoice(vmid=vmid))


class Verdict(StrEnum):
    COMES = "comes"
    NEEDS_CONSENT = "needs_consent"
    """It comes if the request accepts its losses or names its outdated backup, and so for its servers."""
    CANNOT_COME = "cannot_come"
    LEFT_OUT = "left_out"
    BY_HA = "by_ha"
    """HA recovers it, and provd waits for that."""
    DONE = "done"
    """It is on another node already."""


@frozen
class Loss:
    """A volume, device or setting without which a guest would be rescued."""

    key: str
    """Of its configuration, like `mp0` or `usb0`."""
    reason: str
    """A clause like `pve1 lacks the bridge vmbr1`."""
    needs_consent: bool = True
    """False for a CD image from which the guest does not boot."""


def real_losses(losses: Iterable[Loss]) -> list[Loss]:
    """Return the losses apart from ejected CD images."""
    return [loss for loss in losses if loss.needs_consent]


@frozen
class BackupChoice:
    volume: str
    at: datetime


@frozen(kw_only=True)
class PlannedGuest:
    vmid: int
    kind: str
    name: str
    verdict: Verdict
    message: str
    """What happens to it or why it stays, in sentences. They repeat neither `losses` nor `advice`."""
    advice: str = ""
    source: Source | None = None
    target: str = ""
    data_at: datetime | None = None
    """The time of its replica or backup. None: its data is current, or its backup is chosen later."""
    earliest: datetime | None = None
    """The earliest time that `data_at` can mean. None: that is certain."""
    backup: str = ""
    losses: tuple[Loss, ...] = ()
    """What it comes without."""
    storages: Mapping[str, str] = field(factory=dict)
    """The storage for each restored volume, by its key."""
    after: tuple[int, ...] = ()
    """The guests that serve its disks or its backup."""
    starts: bool = False
    starts_for: tuple[int, ...] = ()
    """It was off, and only starts because these guests wait for it."""
    needs_overcommit: bool = False
    """It only fits with `overcommit`."""
    has_outdated_backup: bool = False
    """Its backup is old, and older than its replica. It only comes if the request names that backup."""
    is_undecided: bool = False
    """It stays until the request names its source, because provd cannot tell which one is the newest."""
    has_replica: bool = False
    targets: tuple[str, ...] = ()
    """The nodes that could take it."""
    backups: tuple[BackupChoice, ...] = ()
    """The backups to choose from, the newest first. provd opens one only when it is chosen."""

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def stays_behind(self) -> bool:
        """Whether the guest stays because its rescue is impossible or needs consent, not as one left out."""
        return self.verdict in (Verdict.NEEDS_CONSENT, Verdict.CANNOT_COME)

    @property
    def has_real_loss(self) -> bool:
        """Whether the guest would lose more than an ejected CD image."""
        return bool(real_losses(self.losses))

    @property
    def why_it_stays(self) -> str:
        """Sentences that say why the guest is not rescued, and what the owner can do."""
        if self.verdict is Verdict.CANNOT_COME or self.has_outdated_backup:
            return f"{self.message} {self.advice}"
        losses = " and ".join(f"{loss.key} ({loss.reason})" for loss in real_losses(self.losses))
        cause = f"It would come without {losses}." if losses else "Its server would come with losses."
        accept = use_option("--accept-missing", '"without"')
        return f"{cause} To accept that, {accept}."


@frozen(kw_only=True)
class OldData:
    """The volumes that a replicated guest leaves on the dead node, which may be newer than its replica."""

    vmid: int
    label: str
    sizes: Mapping[str, int]
    """Their bytes, by storage."""
    copied_to: tuple[str, ...]
    """The nodes that need a full copy if they are kept."""
    has_other_replica: bool
    has_ha: bool
    can_discard: bool
    is_kept: bool


@frozen(kw_only=True)
class RescuePlan:
    node: str
    at: datetime
    request: RescueRequest
    checks: tuple[Check, ...]
    guests: tuple[PlannedGuest, ...] = ()
    """Servers come before their clients."""
    lowers_votes: bool = False
    """The survivor has no quorum until the rescue lowers the expected votes."""
    needs_off_confirmation: bool = False
    """Only the owner can tell that the old system is off, and the request does not say so."""
    old_data: tuple[OldData, ...] = ()

    @property
    def decided_old_data(self) -> list[OldData]:
        """The old data of the guests that do not stay behind."""
        behind = {guest.vmid for guest in self.guests if guest.stays_behind}
        return [old for old in self.old_data if old.vmid not in behind]

    @property
    def is_blocked(self) -> bool:
        return any(check.blocks for check in self.checks)

    @property
    def has_work(self) -> bool:
        """Whether the rescue would lower the expected votes, bring up a guest, or settle old data."""
        return self.lowers_votes or bool(self.orders().guests or self.decided_old_data)

    def orders(self) -> GuestOrders:
        """Return orders that carry out the plan, for each guest that has a source and is not left behind."""
        guests = tuple(
            GuestOrder(
                vmid=guest.vmid,
                action=ACTION_FOR[guest.source],
                backup=guest.backup,
                start=guest.starts,
                without=tuple(loss.key for loss in guest.losses),
                target=guest.target,
                storages=guest.storages,
                after=guest.after,
            )
            for guest in self.guests
            if not guest.stays_behind and guest.source is not None
        )
        return GuestOrders(
            guests=guests,
            keep_old_data=tuple(old.vmid for old in self.decided_old_data if old.is_kept),
            old_system_is_off=self.request.old_system_is_off,
            lower_expected_votes=self.request.lower_expected_votes,
        )

    def accepted(self) -> tuple[GuestChoice, ...]:
        """Return the choices that confirm this plan: targets, storages, backups and exactly its losses."""
        return tuple(
            GuestChoice(
                vmid=guest.vmid,
                target=guest.target,
                backup=guest.backup,
                from_replica=self.request.choice(guest.vmid).from_replica,
                without=tuple(loss.key for loss in guest.losses),
                storages=guest.storages,
                overcommit=self.request.choice(guest.vmid).overcommit,
            )
            for guest in self.guests
            if guest.target
        )
