"""The alerts about the backups of provd."""

from collections.abc import Iterator
from datetime import timedelta

from attrs import evolve

from provd.admin.self_backup.parts import SelfBackup
from provd.admin.self_backup.survival import check_copies, is_recent, overdue
from provd.domain.activity import Event
from provd.domain.checks import Check
from provd.monitoring.health.alerts import Action, Alert, Finding, Unseen
from provd.store.admin.self_backup import DestinationKind
from provd.store.database import now

NAME = "recovery"
OPEN = Action(label="Open Recovery", href="/recovery#provd", command="provd recovery status")
GRACE = timedelta(minutes=40)
"""The delay before an alert is notified.

provd tries twice more in this time, so the reboot of a node causes none.
"""
LONG_GRACE = timedelta(hours=20)
"""The delay for problems that can wait: the owner may still be setting provd up, or the only other node may
sleep.
"""


def backup_alerts(recovery: SelfBackup) -> Iterator[Finding]:
    """Yield alerts on provd's backups: it is locked out or outdated, or backups are off, failing or overdue.

    Without a cluster or a directory, provd has no place for backups and no configuration backups to lose.
    """
    copies = recovery.copies
    check = recovery.check()
    state = copies.state
    has_cluster = copies.contents.access.exists
    yield from (
        Unseen(name=NAME, subject="failing", fact=place.name) for place in copies.places if place.is_offline
    )
    if check is None:
        return
    if copies.lockout.is_locked_out:  # It has an event of its own.
        yield from (_alert(check), Unseen(name=NAME))
    elif state.is_outdated:
        alert = _alert(check, "outdated", Event.ALERT_BEGAN)
        yield from (evolve(alert, is_urgent=True, grace=timedelta()), Unseen(name=NAME))
    else:
        gaps = list(_gaps(recovery)) if copies.key is not None and (has_cluster or state.directory) else []
        if has_cluster and not any(isinstance(gap, Alert) and gap.check == check for gap in gaps):
            yield evolve(_alert(check, event=Event.ALERT_BEGAN), grace=LONG_GRACE)
        yield from gaps


def _gaps(recovery: SelfBackup) -> Iterator[Finding]:
    """Yield an alert if the backups of provd are overdue, or else if saving them fails in some places."""
    state = recovery.copies.state
    places = recovery.copies.places
    at = now()
    if (check := check_copies(state, places, at)) is None:
        return
    failing = frozenset(place.name for place in places if place.has_failed)
    if overdue(state, places, at):
        yield evolve(_alert(check, "overdue", Event.RECOVERY_OVERDUE), facts=failing)
        yield Unseen(name=NAME, subject="failing")
    elif failing:
        # A NAS may sleep each night, and gets its backup when it wakes.
        lasting = failing - {
            place.name for place in places if place.kind is DestinationKind.DIRECTORY and is_recent(place, at)
        }
        yield evolve(_alert(check, "failing", Event.ALERT_BEGAN if lasting else None), facts=lasting)


def _alert(check: Check, subject: str = "", event: Event | None = None) -> Alert:
    """Return an alert about provd's backups with the message of `check`, which links to the page Recovery."""
    return Alert(
        name=NAME, subject=subject, message=check.message, action=OPEN, check=check, event=event, grace=GRACE
    )
