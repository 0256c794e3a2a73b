"""The short answers to the three questions: does everything run, are updates due, what if a node dies?"""

from collections import Counter
from collections.abc import Collection, Sequence
from enum import StrEnum

from attrs import evolve, frozen

from provd.domain.health import AT_WORK, Contact, Status
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.result import GuestOutcome, NodeForecast
from provd.domain.text.wording import age, capitalized, counted, listed
from provd.monitoring.health.nodes import NodeReport
from provd.store.database import now
from provd.web.overview.guests import GuestState, NodeGuests
from provd.web.updates.pending import Pending
from provd.web.updates.schedule import ScheduleStatus

_OUT_OF_REACH = (GuestState.DOWN, GuestState.UNKNOWN)


class Tone(StrEnum):
    """How good or bad an answer is, which sets its color."""

    GOOD = "good"
    """provd has checked, and has found no problem."""
    BUSY = "busy"
    UNKNOWN = "unknown"
    WARNING = "warning"
    BAD = "bad"


@frozen
class StatusTile:
    """A short status on the Overview, with its tone and an optional second line."""

    tone: Tone
    text: str
    detail: str = ""


def cluster_summary(
    nodes: Collection[NodeReport], guests: Collection[NodeGuests], *, is_urgent: bool, is_unfinished: bool
) -> StatusTile:
    """Summarize the state of the nodes and guests, like `3 nodes online, 6 guests running`.

    `is_urgent`: something else needs a person at once. `is_unfinished`: an operation is stuck, or may
    have left a guest stopped.
    """
    online = sum(node.reading.contact is Contact.ONLINE for node in nodes)
    unseen = sum(node.reading.contact is Contact.UNKNOWN for node in nodes)
    if unseen == len(nodes):
        return StatusTile(Tone.UNKNOWN, "provd cannot tell what is running")
    if all(node.reading.contact is Contact.SILENT and node.health.is_trouble for node in nodes):
        return StatusTile(Tone.BAD, "No node answers")
    states = Counter(chip.state for node in guests for chip in node.chips if not chip.moved_to)
    is_known = all(node.is_known for node in guests)
    share = "" if online == len(nodes) else f"{online} of "
    phrases = [f"{share}{counted(nodes, 'node')} online"]
    if not (is_quorate := all(node.reading.quorate for node in nodes)):
        phrases.append("no quorum")
    for place, state in enumerate(candidate for candidate in GuestState if states[candidate]):
        phrases.append(f"{states[state] if place else counted(states[state], 'guest')} {state}")
    if not states:
        phrases.append("no guests" if is_known else "guests unknown")
    statuses = {node.health.status for node in nodes}
    if is_urgent or states[GuestState.DOWN] or Status.OFFLINE in statuses:
        tone = Tone.BAD
    elif statuses & {*AT_WORK, Status.MAINTENANCE}:
        tone = Tone.BUSY
    elif online < len(nodes) or states[GuestState.UNKNOWN] or not is_known or not is_quorate:
        tone = Tone.UNKNOWN
    else:
        tone = Tone.WARNING if is_unfinished or (states and not states[GuestState.RUNNING]) else Tone.GOOD
    return StatusTile(tone, ", ".join(phrases))


def updates_summary(nodes: Collection[NodeReport], pending: Pending, schedule: ScheduleStatus) -> StatusTile:
    """Summarize which nodes are being updated or have updates, with the schedule as the detail."""
    if busy := [node.name for node in nodes if node.health.status is Status.UPDATING]:
        return StatusTile(Tone.BUSY, f"Updating {listed(busy, 2)}", _schedule_text(schedule))
    if schedule["suspended"]:
        tone = Tone.WARNING
    elif pending.unchecked:
        tone = Tone.UNKNOWN
    else:
        tone = Tone.GOOD if all(row.is_current for row in pending.rows) else Tone.BUSY
    return StatusTile(tone, pending.sentence.removesuffix("."), _schedule_text(schedule))


def _schedule_text(status: ScheduleStatus) -> str:
    if status["schedule"] is None:
        return "No schedule"
    return "The schedule is suspended" if status["suspended"] else status["summary"].partition(": ")[0]


def recovery_summary(forecasts: Sequence[NodeForecast], guests: Collection[NodeGuests]) -> StatusTile:
    """Summarize how many guests would come back if their node died, according to the forecasts.

    There is no number while a guest has no result on the node that has it now, because it would count as
    lost. A result that is only out of date counts, but then the answer gives its age, and is never good.
    """
    known = [forecast for forecast in forecasts if forecast.scenarios]
    detail = capitalized(words.overall(forecasts, now())) if forecasts else ""
    if not known:
        return StatusTile(Tone.UNKNOWN, "Unknown", detail)
    is_at_risk = bool(words.at_risk(known))
    risk = f"; {words.overall([evolve(last, problem='') for last in known], now())}" if is_at_risk else ""
    if stale := [forecast.at for forecast in known if forecast.problem]:
        detail = f"Out of date: checked {age(min(stale), now())} ago{risk}"
    scenarios = [scenario for forecast in known for scenario in forecast.scenarios]
    seen = {(guest.vmid, guest.node.lower()) for scenario in scenarios for guest in scenario.guests}
    present = [(chip, node.node) for node in guests for chip in node.chips if not chip.moved_to]
    unchecked = [(chip, node) for chip, node in present if (chip.vmid, node) not in seen]
    if is_at_risk:
        tone = Tone.WARNING
    else:
        tone = Tone.UNKNOWN if unchecked or any(forecast.problem for forecast in forecasts) else Tone.GOOD
    if unchecked:
        # The next run may not cover a node that has never had a result, or that is out of reach.
        covered = {forecast.node.lower() for forecast in known}
        if all(node in covered and chip.state not in _OUT_OF_REACH for chip, node in unchecked):
            return StatusTile(tone, "Checking…", f"Guests have moved or are new{risk}")
        return StatusTile(tone, f"No current forecast for {counted(unchecked, 'guest')}", detail)
    outcomes = words.worst_outcomes(scenarios)
    counts = Counter(outcomes[chip.vmid] for chip, _ in present)
    if expendable := counts[GuestOutcome.EXPENDABLE]:
        detail += f"; {expendable} expendable"
    text = f"{counts[GuestOutcome.COMES_BACK]} of {counted(present, 'guest')} would come back"
    return StatusTile(tone, text if present else "No guest is known", detail)
