"""Guests that are off during the installation of their node, and come back from a final backup.

These records are stored as JSON, so a new field needs a default.
"""

from collections.abc import Iterable

from attrs import frozen

from provd.domain.cluster.cluster import program_of
from provd.domain.errors import Invalid
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.infrastructure_guests import GuestRole
from provd.domain.text.wording import guest_label


@frozen(kw_only=True)
class BackedUpGuest:
    vmid: int
    kind: str
    name: str = ""
    uses: tuple[str, ...] = ()
    """What it uses (`GuestConfig.data_locations`), as the checks have judged it."""
    erased: tuple[str, ...] = ()
    """The keys of the volumes that its backup must have. Empty: it needs none."""
    serves: tuple[GuestRole, ...] = ()
    since: str = ""
    """The `run_name` of the operation that has first shut it down."""
    ran: bool = False
    """Whether it was running, and provd has shut it down."""
    backup: str = ""
    """The volume ID of its backup, once provd has verified it."""
    backed_up_in: str = ""
    """The `run_name` of the operation that has made that backup."""
    last_start: str = ""
    """The last task that has started it before that backup."""

    @property
    def label(self) -> str:
        return guest_label(self.kind, self.vmid, self.name)

    @property
    def program(self) -> str:
        """The program that manages the guest: `qm` or `pct`."""
        return program_of(self.kind)

    @property
    def order(self) -> GuestOrder | None:
        """The order that brings the guest back: a restore if it has a backup, a start if it ran, or None.

        A restore leaves a guest alone that still has its disks.
        """
        if self.backup:
            return GuestOrder(vmid=self.vmid, action=GuestAction.RESTORE, backup=self.backup, start=self.ran)
        return GuestOrder(vmid=self.vmid, action=GuestAction.START) if self.ran else None


def backups_that_stay(guests: Iterable[BackedUpGuest]) -> str:
    """Return a note that lists the guests' final backups, and says how to remove them. Empty: they have none.

    It is for guests that are back. No job prunes a protected backup.
    """
    kept = ", ".join(guest.backup for guest in guests if guest.backup)
    return kept and (
        f"These backups stay: {kept}. After your next regular backup, select them under Backup of the "
        "guest in Proxmox VE, and press Change Protection and Remove"
    )


@frozen(kw_only=True)
class FinalBackupPlan:
    """The owner's consent to final backups, and the plan that the checks have made for them."""

    storage: str = ""
    """Empty: provd chooses one, or needs none."""
    reader: str = ""
    """The node that verifies the backups."""
    guests: tuple[BackedUpGuest, ...] | None = None
    """In the order in which they stop. None: the operation has not started."""

    @classmethod
    def asked(cls, storage: str, *, is_allowed: bool) -> FinalBackupPlan | None:
        """Return the plan for a request, or None if it does not allow final backups.

        Raises `Invalid` if it names a storage without allowing them.
        """
        if storage and not is_allowed:
            raise Invalid("it needs back_up_guests (--back-up-guests)", "backup_storage")
        return cls(storage=storage) if is_allowed else None
