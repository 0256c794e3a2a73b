"""What the owner has to know about the copies of provd."""

from collections.abc import Iterator
from datetime import timedelta

from attrs import evolve

from provd.admin.self_backup.parts import Recovery
from provd.admin.self_backup.survival import check_copies, is_recent, overdue
from provd.domain.activity import Event
from provd.domain.checks import Check
from provd.monitoring.health.alerts import Action, Alert, Finding, Unseen
from provd.store.admin.self_backup import Kind
from provd.store.database import now

NAME = "recovery"
OPEN = Action(label="Open Recovery", href="/recovery#provd", command="provd recovery status")
GRACE = timedelta(minutes=40)
"""provd tries twice more in this time, so the restart of a node is no alarm."""
LONG_GRACE = timedelta(hours=20)
"""The owner may still be setting provd up, or the only other node may sleep."""


def of_copies(recovery: Recovery) -> Iterator[Finding]:
    """Without a cluster or a directory, provd has no place for copies and no saved settings to lose."""
    copies, check = recovery.copies, recovery.check()
    state, has_cluster = copies.state, copies.contents.access.exists
    yield from (
        Unseen(name=NAME, subject="failing", fact=one.name) for one in copies.places if one.is_offline
    )
    if check is None:
        return
    if copies.lockout.is_locked_out:  # It has an event of its own.
        yield from (_alert(check), Unseen(name=NAME))
    elif state.is_outdated:
        found = _alert(check, "outdated", Event.CONCERN_BEGAN)
        yield from (evolve(found, is_urgent=True, grace=timedelta()), Unseen(name=NAME))
    else:
        gaps = list(_gaps(recovery)) if copies.key is not None and (has_cluster or state.directory) else []
        if has_cluster and not any(isinstance(one, Alert) and one.check == check for one in gaps):
            yield evolve(_alert(check, event=Event.CONCERN_BEGAN), grace=LONG_GRACE)
        yield from gaps


def _gaps(recovery: Recovery) -> Iterator[Finding]:
    state, places, at = recovery.copies.state, recovery.copies.places, now()
    if (check := check_copies(state, places, at)) is None:
        return
    failing = frozenset(one.name for one in places if one.has_failed)
    if overdue(state, places, at):
        yield evolve(_alert(check, "overdue", Event.RECOVERY_OVERDUE), facts=failing)
        yield Unseen(name=NAME, subject="failing")
    elif failing:
        # A NAS may sleep each night, and gets its copy when it wakes.
        lasting = failing - {one.name for one in places if one.kind is Kind.DIRECTORY and is_recent(one, at)}
        yield evolve(_alert(check, "failing", Event.CONCERN_BEGAN if lasting else None), facts=lasting)


def _alert(check: Check, subject: str = "", event: Event | None = None) -> Alert:
    return Alert(
        name=NAME, subject=subject, message=check.message, action=OPEN, check=check, event=event, grace=GRACE
    )
