"""The guests of a dead node as rows: from what provd has stored, or from the plan of a rescue."""

from collections.abc import Collection, Mapping, Sequence
from datetime import datetime

from attrs import evolve, field, frozen

from provd.cluster.dead_node.is_dead import OLD_SYSTEM
from provd.domain.checks import Check
from provd.domain.guests.copy_time import how_old, older_limit
from provd.domain.guests.data_sources import Source
from provd.domain.guests.last_guests import LastGuest
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.result import Failure, GuestForecast, NodeForecast, Origin, Way
from provd.domain.recovery.rescue import PlannedGuest, RescuePlan, Verdict, real_losses
from provd.domain.text.wording import listed
from provd.recovery.replace.checks import QUORUM

_KEEP = "Keep the old disk."


@frozen(kw_only=True)
class OutageRow:
    """One guest in the table on the page of a dead node."""

    vmid: int
    label: str
    source: str = ""
    """Where the guest would come back from, with the age of that data, or where it is now."""
    loses_since: datetime | None = None
    warning: str = ""
    note: str = ""
    why: str = ""
    """Why it cannot be rescued, and what helps."""
    action: str = ""
    targets: Mapping[int, str] = field(factory=dict)
    """The target node of each guest that its action rescues: itself, and the guests that it depends on."""

    def request(self, vmids: Sequence[int]) -> dict[str, object]:
        """Return the rescue request of its action, which leaves out the others of these guests."""
        return {
            "leave_out": [vmid for vmid in vmids if vmid not in self.targets],
            "guests": [{"vmid": vmid, "target": target} for vmid, target in self.targets.items()],
        }


def stored_rows(
    last_known_guests: Sequence[LastGuest], forecast: NodeForecast | None, at: datetime
) -> list[OutageRow]:
    """Return a row for each last known guest of a dead node, saying how the forecast would bring it back.

    The rows assume that the whole machine is lost. Guests that are down come first, in the order of the
    forecast, which has infrastructure guests first.
    """
    worse, milder = (
        _guest_forecasts(forecast, failure) for failure in (Failure.MACHINE, Failure.SYSTEM_DISK)
    )
    order = {vmid: place for place, vmid in enumerate(worse)}
    rows = []
    for guest in sorted(
        last_known_guests, key=lambda guest: (not guest.is_down, order.get(guest.vmid, len(order)))
    ):
        row = OutageRow(vmid=guest.vmid, label=guest.label)
        if guest.moved_to:
            row = evolve(
                row, source=f"It {'runs' if guest.runs_there else 'is stopped'} on {guest.moved_to}."
            )
        elif guest.vmid in worse:
            row = _from_forecast(row, worse[guest.vmid], at)
            if guest.vmid in milder and milder[guest.vmid].origin is Origin.DATA_DISK:
                row = evolve(row, note="If its data disk has survived, the replacement uses that.")
        else:
            row = evolve(row, warning=f"Its backups are unknown. {_KEEP}")
        rows.append(row)
    return rows


def _guest_forecasts(forecast: NodeForecast | None, failure: Failure) -> dict[int, GuestForecast]:
    """Return the forecast for each of the node's own guests after this failure, by VMID, if there is one."""
    if forecast is None or (scenario := forecast.scenario(failure)) is None:
        return {}
    return {guest.vmid: guest for guest in scenario.guests if guest.node == forecast.node}


def _from_forecast(row: OutageRow, guest: GuestForecast, at: datetime) -> OutageRow:
    """Fill a guest's row from its forecast: the copy that it would come from, its age, and what it lacks."""
    if guest.way is Way.NONE:
        return evolve(
            row, warning=f"No {'known ' if guest.origin is Origin.UNKNOWN else ''}backup or replica. {_KEEP}"
        )
    lacks = [
        *(volume.key for volume in guest.volumes if not volume.is_saved),
        *(loss.key for loss in real_losses(guest.without)),
    ]
    return evolve(
        _with_source(row, words.source(guest), guest, at),
        warning=_missing_parts_text(dict.fromkeys(lacks)),
        note=f"It needs work by hand. {guest.message}" if guest.way is Way.BY_HAND else "",
    )


def obstacles(plan: RescuePlan) -> list[Check]:
    """Return the checks that block the rescue, apart from the two confirmations for which its dialog asks."""
    asked = {OLD_SYSTEM: plan.needs_off_confirmation, QUORUM: plan.lowers_votes}
    return [check for check in plan.checks if check.blocks and not asked.get(check.name)]


def planned_rows(plan: RescuePlan, last_known_guests: Sequence[LastGuest]) -> list[OutageRow]:
    """Return a row for each guest of a rescue plan, in its order. A blocked plan offers no actions.

    Guests that have left without provd follow, since the plan may not know them.
    """
    guests = {guest.vmid: guest for guest in plan.guests}
    moved = {guest.vmid: guest for guest in last_known_guests if guest.moved_to}
    rows = [
        _from_plan(guest, guests, plan.at, has_moved=guest.vmid in moved)
        for guest in sorted(plan.guests, key=lambda guest: guest.verdict is Verdict.DONE)
    ]
    if obstacles(plan):
        rows = [evolve(row, action="") for row in rows]
    others = [guest for guest in moved.values() if guest.vmid not in guests]
    return rows and [*rows, *stored_rows(others, None, plan.at)]


def _from_plan(
    guest: PlannedGuest, guests: Mapping[int, PlannedGuest], at: datetime, *, has_moved: bool
) -> OutageRow:
    """Return the row for a guest of a rescue plan: its source, losses, notes and the label of its button."""
    row = OutageRow(vmid=guest.vmid, label=guest.label)
    if guest.is_undecided:
        return evolve(row, warning="Choose its source in the rescue.", why=f"{guest.message} {guest.advice}")
    if guest.verdict is Verdict.CANNOT_COME:
        return evolve(row, warning=f"Cannot be rescued. {_KEEP}", why=f"{guest.message} {guest.advice}")
    if guest.source is None:
        return evolve(row, source=guest.message)
    targets = _targets_with_dependencies(guest, guests)
    # The row's action leaves out all other guests, so also those for which a stopped server would start.
    starts = any(vmid in targets for vmid in guest.starts_for) if guest.starts_for else guest.starts
    source = "Replica"
    verb = "Start on" if starts else "Move to"
    notes = []
    if guest.source is Source.BACKUP:
        source = f"Backup on {guest.backup.partition(':')[0]}" if guest.backup else "Backup"
        verb = "Restore on"
    elif guest.source is Source.SHARED:
        source = "Its own disks" if has_moved else "Shared storage"
    if guest.after:
        servers = listed([guests[vmid].label for vmid in guest.after])
        notes += [f"Comes after {servers}.", guest.message]
    elif guest.verdict is Verdict.BY_HA:
        notes.append("HA is about to recover it.")
    elif guest.has_outdated_backup:
        notes.append(guest.message)
    elif guest.source is Source.SHARED and not guest.has_real_loss:
        notes.append("Keeps its data.")
    if not starts and guest.verdict is not Verdict.BY_HA:
        notes.append("Stays off unless rescued with a guest that needs it." if guest.starts else "Stays off.")
    return evolve(
        _with_source(row, source, guest, at),
        warning=_missing_parts_text([loss.key for loss in real_losses(guest.losses)]),
        note=" ".join(notes),
        action="" if guest.verdict is Verdict.BY_HA else f"{verb} {guest.target}…",
        targets=targets,
    )


def _targets_with_dependencies(guest: PlannedGuest, guests: Mapping[int, PlannedGuest]) -> dict[int, str]:
    """Return the target node of the guest, and of all guests that must run before it, by VMID."""
    targets = {guest.vmid: guest.target}
    for vmid in guest.after:
        targets |= _targets_with_dependencies(guests[vmid], guests)
    return targets


def _with_source(row: OutageRow, source: str, guest: GuestForecast | PlannedGuest, at: datetime) -> OutageRow:
    """Fill in the source of the guest's data with its age, like `Replica, 5 min old`, and what that loses."""
    if guest.data_at is None:
        return evolve(row, source=source)
    return evolve(
        row,
        source=f"{source}, {how_old(guest.data_at, at, guest.earliest)}",
        loses_since=older_limit(guest.data_at, at, guest.earliest),
    )


def _missing_parts_text(keys: Collection[str]) -> str:
    """Return a sentence that names the volumes or devices that a guest comes back without. Empty if none."""
    return f"Comes without {listed(keys)}." if keys else ""
