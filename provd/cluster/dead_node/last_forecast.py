"""Tells from the last forecast what to expect of backups that nobody can read now."""

from collections.abc import Collection
from datetime import datetime

from attrs import evolve

from provd.domain.guests.recovery_options import GuestRecovery, RecoveryOption
from provd.domain.recovery.forecast.expendable import guests_in
from provd.domain.recovery.forecast.result import NodeForecast, Origin
from provd.domain.text.wording import age


def with_last_forecast(
    recovery: GuestRecovery, forecasts: Collection[NodeForecast], at: datetime
) -> GuestRecovery:
    """Add to an unknown recovery option which backup of the guest the last forecast saw, or that it saw none.

    The option stays unknown, because backups can have been made or deleted since.
    """
    if recovery.fate is not RecoveryOption.UNKNOWN or recovery.guest.backup is not None:
        return recovery
    seen = [
        (forecast.at, guest)
        for forecast in forecasts
        for guest in guests_in([forecast])
        if (guest.vmid, guest.identity) == (recovery.guest.vmid, recovery.guest.identity)
    ]
    if backups := [
        (when, guest.data_at, guest.backup) for when, guest in seen if guest.backup and guest.data_at
    ]:
        seen_at, data_at, backup = max(backups)
        hint = f"The forecast of {age(seen_at, at)} ago saw the backup {backup}, now {age(data_at, at)} old."
        return evolve(recovery, message=f"{recovery.message} {hint}", had_backup=True)
    if {guest.origin for _, guest in seen} == {Origin.NOTHING}:
        hint = (
            f"The forecast of {age(max(when for when, _ in seen), at)} ago saw no backup that would survive."
        )
        return evolve(recovery, message=f"{recovery.message} {hint}", had_no_backup=True)
    return recovery
