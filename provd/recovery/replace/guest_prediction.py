"""Which guests a replacement brings back, and in which order the servers among them start."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime
from functools import cached_property

from attrs import Factory, frozen

from provd.domain.guests.condition import GONE, Place
from provd.domain.guests.data_sources import rank_sources
from provd.domain.guests.final_backup import BackedUpGuest
from provd.domain.guests.infrastructure_guests import InfrastructureGuests, InfrastructureRole, RoleEvidence
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.recovery.forecast.expendable import Mark
from provd.recovery.forecast.not_backed_up import has_no_data


@frozen(kw_only=True, slots=False)
class GuestPrediction:
    """Predicts which guests a replacement restores and starts, given those that the owner has chosen."""

    recoveries: Sequence[GuestRecovery]
    record: InfrastructureGuests
    chosen: Collection[int] = ()
    backed_up_guests: Mapping[int, BackedUpGuest] = Factory(dict)
    starts_chosen: bool = False
    is_last_node: bool = False

    @cached_property
    def infrastructure_guests(self) -> Sequence[GuestRecovery]:
        """Return the infrastructure guests that have died with the node, in the order of their roles."""
        found = filter(self._is_dead_server, self.recoveries)
        return sorted(found, key=lambda server: list(InfrastructureRole).index(server.guest.serves[0].role))

    @cached_property
    def starts(self) -> tuple[int, ...]:
        """Return the IDs of the servers that come back with this request, each after those that it needs."""
        return self._in_order(self.chosen)

    @cached_property
    def could_start(self) -> tuple[int, ...]:
        """Return the IDs of the servers that would come back if the owner chose them all, in start order."""
        return self._in_order([server.guest.vmid for server in self.infrastructure_guests])

    def can_restore(self, found: GuestRecovery) -> bool:
        """Whether provd could restore the guest if the owner chose it and all servers.

        That includes a backup that provd can only search for when the node or a server is back.
        """
        return self._has_source(found, self.could_start)

    def recommended(self, now: datetime) -> tuple[int, ...]:
        """Return the guests that provd can restore, except those for which another source may be better."""
        return tuple(
            found.guest.vmid
            for found in self.recoveries
            if self.can_restore(found)
            and not self.final_backup(found)
            and not found.had_no_backup
            and (found.backup or not found.replica)
            and not rank_sources(found.guest).doubts_against_restore(now)
        )

    @property
    def newer_replicas(self) -> dict[str, int]:
        """Return the timestamp of each replica that is newer than its guest's backup, by the guest's ID."""
        return {
            str(found.guest.vmid): timestamp
            for found in self.recoveries
            if (timestamp := rank_sources(found.guest).newer_replica_timestamp)
        }

    def final_backup(self, found: GuestRecovery) -> str:
        """Return the name of the guest's final backup, or "" if none exists or the guest has moved."""
        backed_up_guest = self.backed_up_guests.get(found.guest.vmid)
        may_exist = found.guest.is_backup_chosen or self.is_last_node
        if backed_up_guest is None or not may_exist or found.guest.has_moved:
            return ""
        return backed_up_guest.backup

    def keeps_its_disks(self, found: GuestRecovery) -> bool:
        """Whether no volume of the guest is lost, and provd has shut down it or the servers of its disks."""
        guest = found.guest
        needed = {server.vmid for server in guest.disks_wait_for} or {guest.vmid}
        return has_its_disks(found) and needed <= self.backed_up_guests.keys()

    def only_on_old_system(self, found: GuestRecovery) -> list[str]:
        """Return the keys of the volumes that may stay in the old system, and are in no known copy."""
        return [] if self.final_backup(found) else [*_attached_without_copy(found), *found.other_losses]

    def is_partly_saved(self, found: GuestRecovery) -> bool:
        """Whether some of the guest's data is only on the old system, and it can come back with the rest."""
        has_copy = found.backup or found.replica or found.seen_in_backup
        needs_no_copy = found.guest.runs or (has_its_disks(found) and not _attached_without_copy(found))
        return bool(self.only_on_old_system(found) and (has_copy or needs_no_copy))

    def is_lost(self, found: GuestRecovery) -> bool:
        """Whether provd knows of nothing outside the old system with which the guest could come back."""
        has_no_copy = bool(self.only_on_old_system(found)) and not self.is_partly_saved(found)
        return has_no_copy or found.recovery_option is RecoveryOption.LOST

    def leaves_needed_data(self, found: GuestRecovery, marks: Collection[Mark]) -> bool:
        """Whether only the old system has data of the guest that is not marked as expendable."""
        expendable = {mark.key for mark in marks if mark.vmid == found.guest.vmid}
        return "" not in expendable and not expendable.issuperset(self.only_on_old_system(found))

    def restores(self, found: GuestRecovery) -> bool:
        """Whether this request restores the guest: it is chosen, and a backup is or may come within reach."""
        return found.guest.vmid in self.chosen and self._has_source(found, self.starts)

    def _is_dead_server(self, found: GuestRecovery) -> bool:
        """Whether this is an infrastructure guest that ran on the dead node, or is chosen to start.

        Guests that have moved, or that provd has shut down, do not count. A guest that was off can be an old
        copy of a router, and must not start unasked.
        """
        guest = found.guest
        seen = self.record.candidates.get(found.guest.vmid)
        if not guest.serves or guest.has_moved or guest.vmid in self.backed_up_guests:
            return False
        has_served = (
            not seen.is_off if seen else any(role.proof is not RoleEvidence.NAME for role in guest.serves)
        )
        return has_served or (self.starts_chosen and guest.vmid in self.chosen)

    def _in_order(self, chosen: Collection[int]) -> tuple[int, ...]:
        """Return the IDs of the servers that can start, each after those that it needs.

        A server can start if it has its disks, or if it is `chosen` and has a complete backup.
        """
        back: list[int] = []

        def comes(found: GuestRecovery) -> bool:
            """Whether this server can start next, after those in `back`."""
            guest = found.guest
            if guest.vmid in back or any(server.vmid not in back for server in guest.disks_wait_for):
                return False
            # Only the owner starts a guest that lacks data.
            is_complete = found.backup is None or not guest.backup_lacks
            return has_its_disks(found) or (
                guest.vmid in chosen and is_complete and self._has_source(found, back)
            )

        while found := next(filter(comes, self.infrastructure_guests), None):
            back.append(found.guest.vmid)
        return tuple(back)

    def _has_source(self, found: GuestRecovery, back: Collection[int]) -> bool:
        """Whether the guest has a backup, or its data may be reachable once the servers in `back` run."""
        guest = found.guest
        if found.backup is not None or found.recovery_option is not RecoveryOption.UNKNOWN:
            return found.backup is not None
        if guest.has_moved or any(server.vmid not in back for server in guest.disks_wait_for):
            return False
        if guest.disks_wait_for and (guest.backup or has_its_disks(found)):
            return True
        stuck = [server for server in guest.backups_wait_for if server.vmid not in back]
        if self.is_last_node and not stuck:
            return True
        return any(all(server.storage not in ("", place) for server in stuck) for place in guest.unsearched)


def has_its_disks(found: GuestRecovery) -> bool:
    """Whether none of the guest's volumes is known to be lost. provd checks before it starts the guest."""
    return not any(volume.place in (*GONE, Place.MISSING_DISK) for volume in found.guest.volumes)


def _attached_without_copy(found: GuestRecovery) -> list[str]:
    """Return the keys of the attached volumes that may stay in the old system, and are in no known copy."""
    guest = found.guest
    if guest.runs:
        return []
    copied = found.seen_in_backup.union(*(copy.holds for copy in (guest.backup, guest.replica) if copy))
    return [
        volume.key
        for volume in guest.volumes
        if volume.place in (Place.SYSTEM_DISK, Place.MISSING_DISK, Place.UNKNOWN)
        and volume.key not in copied
        and not has_no_data(volume.name)
    ]
