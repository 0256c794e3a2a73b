"""Warns of an infrastructure guest whose backups can only be read while it runs."""

from collections.abc import Iterator

from attrs import evolve

from provd.domain.guests.infrastructure_guests import InfrastructureGuests
from provd.domain.text.wording import listed
from provd.monitoring.health.alerts import CHECK_CLUSTER, Alert


def own_backup_alerts(record: InfrastructureGuests) -> Iterator[Alert]:
    """Yield an alert for each infrastructure guest whose backups can only be read while that guest runs."""
    for guest in record.locked_in:
        advice = (
            f"Add a backup job that saves {guest.label} to a storage that needs neither a guest nor "
            "its node, and run it once."
        )
        yield Alert(
            name="own_backup",
            subject=str(guest.vmid),
            message=f"provd finds backups of {guest.label} only on {listed(sorted(guest.backups_on))}. "
            "If its node dies, they cannot be read before that guest runs again.",
            action=evolve(CHECK_CLUSTER, href="/cluster#servers", advice=advice),
            can_accept=True,
        )
