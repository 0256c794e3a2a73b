"""Which guests a replacement brings back, and in which order the servers among them start."""

from collections.abc import Collection, Mapping, Sequence
from functools import cached_property

from attrs import Factory, frozen

from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.infrastructure_guests import Proof, Role, Servers
from provd.domain.guests.recovery_options import GONE, GuestRecovery, Place, RecoveryOption


@frozen(kw_only=True, slots=False)
class GuestOutlook:
    fates: Sequence[GuestRecovery]
    record: Servers
    chosen: Collection[int] = ()
    backed_up_guests: Mapping[int, BackedUpGuest] = Factory(dict)
    starts_chosen: bool = False
    is_last_node: bool = False

    @cached_property
    def servers(self) -> Sequence[GuestRecovery]:
        """Those that have died with the node, in the order of their roles."""
        found = filter(self._is_dead_server, self.fates)
        return sorted(found, key=lambda one: list(Role).index(one.guest.serves[0].role))

    @cached_property
    def starts(self) -> tuple[int, ...]:
        """The servers that come back with this request, each after those that it needs."""
        return self._in_order(self.chosen)

    @cached_property
    def could_start(self) -> tuple[int, ...]:
        """The same, if the owner chose them all."""
        return self._in_order([one.guest.vmid for one in self.servers])

    def can_restore(self, found: GuestRecovery) -> bool:
        """Also if provd can only look for its backup when the node or a server is back."""
        return self._has_source(found, self.could_start)

    def final_backup(self, found: GuestRecovery) -> str:
        """Empty: the guest does not sit out with one, or that is gone."""
        backed_up_guest = self.backed_up_guests.get(found.guest.vmid)
        may_exist = found.guest.is_backup_chosen or self.is_last_node
        return (
            backed_up_guest.backup
            if backed_up_guest is not None and may_exist and not found.guest.has_moved
            else ""
        )

    def keeps_its_disks(self, found: GuestRecovery) -> bool:
        """It sits out without an erased volume, or the servers of its disks sit out."""
        guest = found.guest
        needed = {one.vmid for one in guest.disks_wait_for} or {guest.vmid}
        return has_its_disks(found) and needed <= self.backed_up_guests.keys()

    def restores(self, found: GuestRecovery) -> bool:
        return found.guest.vmid in self.chosen and self._has_source(found, self.starts)

    def _is_dead_server(self, found: GuestRecovery) -> bool:
        """A guest that was off can be an old copy of a router, and must not start unasked."""
        guest, seen = found.guest, self.record.candidates.get(found.guest.vmid)
        if not guest.serves or guest.has_moved or guest.vmid in self.backed_up_guests:
            return False
        has_served = not seen.is_off if seen else any(one.proof is not Proof.NAME for one in guest.serves)
        return has_served or (self.starts_chosen and guest.vmid in self.chosen)

    def _in_order(self, chosen: Collection[int]) -> tuple[int, ...]:
        back: list[int] = []

        def comes(found: GuestRecovery) -> bool:
            guest = found.guest
            if guest.vmid in back or any(one.vmid not in back for one in guest.disks_wait_for):
                return False
            # Only the owner starts a guest that lacks data.
            is_complete = found.backup is None or not guest.backup_lacks
            return has_its_disks(found) or (
                guest.vmid in chosen and is_complete and self._has_source(found, back)
            )

        while found := next(filter(comes, self.servers), None):
            back.append(found.guest.vmid)
        return tuple(back)

    def _has_source(self, found: GuestRecovery, back: Collection[int]) -> bool:
        guest = found.guest
        if found.backup is not None or found.fate is not RecoveryOption.UNKNOWN:
            return found.backup is not None
        if guest.has_moved or any(one.vmid not in back for one in guest.disks_wait_for):
            return False
        if guest.disks_wait_for and (guest.backup or has_its_disks(found)):
            return True
        stuck = [one for one in guest.backups_wait_for if one.vmid not in back]
        if self.is_last_node and not stuck:
            return True
        return any(all(one.storage not in ("", place) for one in stuck) for place in guest.unsearched)


def has_its_disks(found: GuestRecovery) -> bool:
    """As far as is known. provd looks for them before it starts the guest."""
    return not any(one.place in (*GONE, Place.MISSING_DISK) for one in found.guest.volumes)
