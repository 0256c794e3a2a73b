"""The guests of a dead node as rows: from what provd has stored, or from the plan of a rescue."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from attrs import evolve, field, frozen

from provd.cluster.dead_node.is_dead import OLD_SYSTEM
from provd.domain.checks import Check
from provd.domain.guests.last_guests import LastGuest
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.result import Failure, GuestForecast, NodeForecast, Origin, Way
from provd.domain.recovery.rescue import PlannedGuest, RescuePlan, Source, Verdict, real_losses
from provd.domain.text.wording import age, guest_label, listed
from provd.recovery.replace.checks import QUORUM

_KEEP = "Keep the old disk."


@frozen(kw_only=True)
class Row:
    vmid: int
    name: str
    source: str = ""
    """With the age of its data."""
    loses_since: datetime | None = None
    warning: str = ""
    note: str = ""
    why: str = ""
    """Why it cannot come, and what helps."""
    action: str = ""
    targets: Mapping[int, str] = field(factory=dict)
    """The node for each guest that its action rescues: itself, and the servers that it needs."""


def stored_rows(
    last_known_guests: Sequence[LastGuest], forecast: NodeForecast | None, at: datetime
) -> list[Row]:
    """They assume the worse failure. The order is that of the forecast, which has servers first."""
    worse, milder = (_foreseen(forecast, one) for one in (Failure.MACHINE, Failure.SYSTEM_DISK))
    order, rows = {vmid: place for place, vmid in enumerate(worse)}, []
    for one in sorted(last_known_guests, key=lambda it: (not it.is_down, order.get(it.vmid, len(order)))):
        row = Row(vmid=one.vmid, name=one.name)
        if one.moved_to:
            row = evolve(row, source=f"It {'runs' if one.runs_there else 'is stopped'} on {one.moved_to}.")
        elif one.vmid in worse:
            row = _from_forecast(row, worse[one.vmid], at)
            if one.vmid in milder and milder[one.vmid].origin is Origin.DATA_DISK:
                row = evolve(row, note="If its data disk has survived, the replacement uses that.")
        else:
            row = evolve(row, warning=f"Its copies are unknown. {_KEEP}")
        rows.append(row)
    return rows


def _foreseen(forecast: NodeForecast | None, failure: Failure) -> dict[int, GuestForecast]:
    if forecast is None or (scenario := forecast.scenario(failure)) is None:
        return {}
    return {one.vmid: one for one in scenario.guests if one.node == forecast.node}


def _from_forecast(row: Row, guest: GuestForecast, at: datetime) -> Row:
    if guest.way is Way.NONE:
        return evolve(row, warning=f"No {'known ' if guest.origin is Origin.UNKNOWN else ''}copy. {_KEEP}")
    lacks = [
        *(one.key for one in guest.volumes if not one.is_saved),
        *(loss.key for loss in real_losses(guest.without)),
    ]
    return evolve(
        row,
        source=_with_age(words.source(guest), guest.data_at, at),
        loses_since=guest.data_at,
        warning=_without(dict.fromkeys(lacks)),
        note=f"It needs work by hand. {guest.message}" if guest.way is Way.BY_HAND else "",
    )


def obstacles(plan: RescuePlan) -> list[Check]:
    """What blocks the rescue, apart from the two consents for which its dialog asks."""
    asked = {OLD_SYSTEM: plan.needs_word, QUORUM: plan.lowers_votes}
    return [one for one in plan.checks if one.blocks and not asked.get(one.name)]


def planned_rows(plan: RescuePlan, last_known_guests: Sequence[LastGuest]) -> list[Row]:
    """In the order of the plan. Guests that have left without provd follow, since it may not know them."""
    guests = {one.vmid: one for one in plan.guests}
    moved = {one.vmid: one for one in last_known_guests if one.moved_to}
    rows = [
        _from_plan(one, guests, plan.at, has_moved=one.vmid in moved)
        for one in sorted(plan.guests, key=lambda it: it.verdict is Verdict.DONE)
    ]
    if obstacles(plan):
        rows = [evolve(one, action="") for one in rows]
    others = [one for one in moved.values() if one.vmid not in guests]
    return rows and [*rows, *stored_rows(others, None, plan.at)]


def _from_plan(
    guest: PlannedGuest, guests: Mapping[int, PlannedGuest], at: datetime, *, has_moved: bool
) -> Row:
    row = Row(vmid=guest.vmid, name=guest.name)
    if guest.verdict is Verdict.CANNOT_COME:
        return evolve(row, warning=f"Cannot be rescued. {_KEEP}", why=f"{guest.message} {guest.advice}")
    if guest.source is None:
        return evolve(row, source=guest.message)
    targets = _with_servers(guest, guests)
    # The row's action leaves out all other guests, so also those for which a stopped server would start.
    starts = any(vmid in targets for vmid in guest.starts_for) if guest.starts_for else guest.starts
    source, verb, notes = "Replica", "Start on" if starts else "Move to", []
    if guest.source is Source.BACKUP:
        source, verb = (
            f"Backup on {guest.backup.partition(':')[0]}" if guest.backup else "Backup",
            "Restore on",
        )
    elif guest.source is Source.SHARED:
        source = "Its own disks" if has_moved else "Shared storage"
    if guest.after:
        servers = listed([guest_label(vmid, guests[vmid].name) for vmid in guest.after])
        notes += [f"Comes after {servers}.", guest.message]
    elif guest.verdict is Verdict.BY_HA:
        notes.append("HA is about to recover it.")
    elif guest.source is Source.SHARED and not guest.has_real_loss:
        notes.append("Keeps its data.")
    if not starts and guest.verdict is not Verdict.BY_HA:
        notes.append("Stays off unless rescued with a guest that needs it." if guest.starts else "Stays off.")
    return evolve(
        row,
        source=_with_age(source, guest.data_at, at),
        loses_since=guest.data_at,
        warning=_without([loss.key for loss in real_losses(guest.losses)]),
        note=" ".join(notes),
        action="" if guest.verdict is Verdict.BY_HA else f"{verb} {guest.target}…",
        targets=targets,
    )


def _with_servers(guest: PlannedGuest, guests: Mapping[int, PlannedGuest]) -> dict[int, str]:
    found = {guest.vmid: guest.target}
    for vmid in guest.after:
        found |= _with_servers(guests[vmid], guests)
    return found


def _with_age(source: str, data_at: datetime | None, at: datetime) -> str:
    return f"{source}, {age(data_at, at)} old" if data_at else source


def _without(keys: Collection[str]) -> str:
    return f"Comes without {listed(keys)}." if keys else ""
