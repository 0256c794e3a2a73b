"""Tells from the last forecast what to expect of backups and disks that nobody can read now."""

from collections.abc import Collection
from datetime import datetime

from attrs import evolve

from provd.domain.guests.copy_time import how_old
from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.recovery.forecast.expendable import EXCLUDE_PATH, guests_in
from provd.domain.recovery.forecast.result import Failure, GapReason, NodeForecast, Origin, VolumeForecast
from provd.domain.text.wording import age


def with_last_forecast(
    recovery: GuestRecovery, forecasts: Collection[NodeForecast], at: datetime
) -> GuestRecovery:
    """Add to an unknown recovery option which backup of the guest the last forecast saw, or that it saw none.

    The option stays unknown, because backups can have been made or deleted since.
    """
    if recovery.recovery_option is not RecoveryOption.UNKNOWN or recovery.guest.backup is not None:
        return recovery
    seen = [
        (forecast.at, guest)
        for forecast in forecasts
        for guest in guests_in([forecast])
        if (guest.vmid, guest.identity) == (recovery.guest.vmid, recovery.guest.identity)
        and not guest.needs_older_backup
    ]
    if backups := [
        (when, guest.data_at, guest.backup, how_old(guest.data_at, at, guest.earliest))
        for when, guest in seen
        if guest.backup and guest.data_at
    ]:
        seen_at, _, backup, words = max(backups)
        hint = f"The forecast of {age(seen_at, at)} ago saw the backup {backup}, now {words}."
        keys = {volume.key for _, guest in seen for volume in guest.volumes if volume.origin is Origin.BACKUP}
        return evolve(recovery, message=f"{recovery.message} {hint}", seen_in_backup=frozenset(keys))
    if {guest.origin for _, guest in seen} == {Origin.NOTHING}:
        hint = (
            f"The forecast of {age(max(when for when, _ in seen), at)} ago saw no backup that would survive."
        )
        return evolve(recovery, message=f"{recovery.message} {hint}", had_no_backup=True)
    return recovery


def with_other_losses(recovery: GuestRecovery, forecast: NodeForecast | None) -> GuestRecovery:
    """Add the detached disks and host paths that the dead node's forecast saw only on its system disk."""
    if forecast is None or (scenario := forecast.scenario(Failure.SYSTEM_DISK)) is None:
        return recovery
    guest = recovery.guest
    attached = {volume.name for volume in guest.volumes}

    def is_other_loss(volume: VolumeForecast) -> bool:
        if volume.origin is not Origin.NOTHING or (volume.cause and volume.cause.reason is GapReason.MISSING):
            return False
        if guest.has_moved:  # A rescue has asked before it left a path behind.
            return volume.is_unused
        is_host_path = volume.name.startswith("/") and volume.key != EXCLUDE_PATH
        return (volume.is_unused or is_host_path) and volume.name not in attached

    keys = (
        volume.key
        for seen in scenario.guests
        if (seen.vmid, seen.identity, seen.node) == (guest.vmid, guest.identity, forecast.node)
        for volume in filter(is_other_loss, seen.volumes)
    )
    return evolve(recovery, other_losses=tuple(dict.fromkeys(keys)))
