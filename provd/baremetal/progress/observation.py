"""Collects what provd has seen of a machine during an operation, for `diagnose`.

It comes from the activity log, so that a restart of provd forgets no cause.
"""

from collections.abc import Mapping, Sequence
from datetime import datetime

from attrs import evolve

from provd.baremetal.progress.diagnosis import DECIDED_LATE, BootFacts, Observed
from provd.domain.activity import Activity, Event
from provd.domain.baremetal.machine_contacts import FIRST_HOPS, Hop, TimedContact
from provd.domain.hosts import Host
from provd.domain.lifecycle import SETTLED, Boots, Fact, State
from provd.domain.operations import Operation, Outcome
from provd.domain.steps import StepRow
from provd.store import activity, hosts, steps
from provd.store.baremetal import hardware
from provd.store.cluster import departures
from provd.store.database import Store

HOPS: Mapping[str, Hop] = {
    **{f"boot.{hop}": hop for hop in Hop},
    f"host.{Fact.SCRIPT_FETCHED}": Hop.SCRIPT,
    f"host.{Fact.ANSWER_SENT}": Hop.ANSWER,
    f"host.{Fact.INSTALL_REPORTED}": Hop.REPORT,
    f"host.{Fact.PHONED_HOME}": Hop.PHONE_HOME,
}
"""The events that mark a step of a machine."""

NOT_ERASED_YET = "nothing is erased yet"
"""How a refusal of the live system begins."""
REFUSALS = (Event.MACHINE_TURNED_AWAY, Event.HOST_OTHER_MACHINE)
_DECISIONS = (Event.HOST_MACHINE_CONFIRMED, Event.DISKS_SELECTED)
_EVENTS = (
    *HOPS,
    *REFUSALS,
    *_DECISIONS,
    Event.DISKS_ERASING,
    Event.HOST_OLD_SYSTEM_BOOTED,
    Event.HOST_RESTARTED,
)

JOIN_STEP = "join"


def observe(
    store: Store, host: Host, operation: Operation, offer: BootFacts, last: TimedContact | None
) -> Observed:
    """Return what provd has seen of the host's machine in its present state.

    `last` is its last contact, which the log lacks if there were too many.
    """
    is_booting = host.state in (*SETTLED, State.PXE_READY, State.PXE_BOOTED)
    since = operation.started_at if host.state in (*SETTLED, State.PXE_BOOTED) else host.state_since
    seen = Observed(offer=offer, operation_id=operation.id, state=host.state, at=since)
    rows = store.read_cached(activity.milestones, operation.id, _EVENTS)
    if not any(row.event == Event.HOST_OTHER_MACHINE for row in rows):
        # The confirmation of a new machine answers no refusal.
        rows = [row for row in rows if row.event != Event.HOST_MACHINE_CONFIRMED]
    for row in rows:
        seen = _after_row(seen, row, since, is_booting=is_booting)
    if last is not None and last.at > max([since, *(row.at for row in rows)]):
        scripts = [row for row in rows if HOPS.get(row.event) is Hop.SCRIPT]
        if last.contact.hop is Hop.SCRIPT and scripts:  # The log only omits a script that is the same again.
            seen = _after_row(seen, evolve(scripts[-1], at=last.at), since, is_booting=is_booting)
        else:
            seen = _after_step(seen, last.contact.hop, last.at)
    if host.state in SETTLED:
        has_script = seen.reached is not None and seen.reached not in FIRST_HOPS - {Hop.SCRIPT}
        seen = evolve(seen, state=State.PXE_BOOTED if has_script else State.PXE_READY)
    if seen.state is State.PXE_READY and seen.reached is None:
        seen = _with_other_card(store, host, seen, since)
    if host.state is State.JOINING:
        seen = evolve(seen, step_after_join=_step_after_join(store.read_cached(steps.of, operation.id)))
    if (lock := store.read_cached(departures.lock_holder)) and lock.operation_id != operation.id:
        seen = evolve(seen, other_change=f"Operation {lock.operation_id} of {lock.hostname}")
    return seen


def _step_after_join(rows: Sequence[StepRow]) -> str:
    """Return the title of the last step that has begun, or an empty text unless the join is over."""
    if any(row.name == JOIN_STEP and row.outcome is not Outcome.DONE for row in rows):
        return ""
    return next((row.title for row in reversed(rows) if row.started_at is not None), "")


def _after_row(seen: Observed, row: Activity, since: datetime, *, is_booting: bool) -> Observed:
    hop = HOPS.get(row.event)
    if is_booting and hop is Hop.SCRIPT and row.message.endswith(f": {Boots.LOCAL_DISK}"):
        return evolve(_after_step(seen, hop, row.at), reached=None, was_sent_to_disk=True)
    if row.at < since:
        return seen
    if hop is not None:
        return _after_step(seen, hop, row.at)
    if row.event == Event.HOST_RESTARTED:
        if seen.state in SETTLED:  # Only a rehearsal logs its reboot before the machine can react.
            return evolve(seen, reached=None, was_sent_to_disk=False)
        return evolve(seen, at=row.at) if seen.state is State.PXE_READY and seen.reached is None else seen
    if row.event == Event.HOST_OLD_SYSTEM_BOOTED:
        return evolve(seen, runs_old_system=True)
    if row.event == Event.DISKS_ERASING:
        return evolve(seen, refusal="")
    if row.event in _DECISIONS:
        return evolve(seen, refusal=DECIDED_LATE if seen.refusal else "", at=row.at)
    # An installer that has its first-boot script needs nothing more, so the refusal was for another machine.
    is_waiting = is_booting or (seen.state is State.INSTALLING and seen.reached in (None, Hop.ANSWER))
    return evolve(seen, refusal=row.message, at=row.at) if is_waiting else seen


def _after_step(seen: Observed, hop: Hop, at: datetime) -> Observed:
    """Return the observation after a step, which ends each known cause."""
    is_live = hop is Hop.LIVE_SYSTEM
    if is_live and seen.refusal.startswith(NOT_ERASED_YET):  # It keeps asking.
        return seen
    return evolve(
        seen,
        reached=hop,
        at=at,
        refusal="",
        was_sent_to_disk=False,
        runs_old_system=False,
        live_boots=seen.live_boots + (is_live and seen.reached is Hop.KERNEL),
        has_run_ipxe=hop is Hop.IPXE or (seen.has_run_ipxe and hop is not Hop.SCRIPT),
        loader_boots=0 if hop is Hop.SCRIPT else seen.loader_boots + (hop is Hop.LOADER),
    )


def _with_other_card(store: Store, host: Host, seen: Observed, since: datetime) -> Observed:
    """Add an unregistered card that has booted meanwhile, if possible one of the host's machine."""
    cards = [
        sighting.mac
        for sighting in store.read_cached(hosts.sightings, replaced=host.id)
        if sighting.last_seen >= since and not sighting.ignored
    ]
    if not cards:
        return seen
    reported = store.read(lambda db: hardware.get(db, host.id))
    known = [link.mac for link in reported.hardware.links if link.mac in cards] if reported else []
    if known and reported is not None and reported.hardware.may_have(host.mac):
        return evolve(seen, other_card=known[0], has_other_card=True)
    # The report is of the machine that the host had before. Its cards must not get the installer.
    return evolve(seen, other_card=next((card for card in cards if card not in known), None))
