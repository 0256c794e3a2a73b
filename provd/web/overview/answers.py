"""The short answers to the three questions: does everything run, are updates due, what if a node dies?"""

from collections import Counter
from collections.abc import Collection, Sequence
from enum import StrEnum

from attrs import frozen

from provd.domain.health import AT_WORK, Contact, Status
from provd.domain.recovery.forecast import words
from provd.domain.recovery.forecast.result import NodeForecast, Outcome
from provd.domain.text.wording import capitalized, counted, listed
from provd.monitoring.health.nodes import NodeReport
from provd.web.overview.guests import GuestState, NodeGuests
from provd.web.updates.pending import Pending
from provd.web.updates.schedule import ScheduleStatus


class Tone(StrEnum):
    GOOD = "good"
    """provd has looked, and has found nothing."""
    BUSY = "busy"
    UNKNOWN = "unknown"
    WARNING = "warning"
    BAD = "bad"


@frozen
class Answer:
    tone: Tone
    text: str
    detail: str = ""


def of_cluster(
    nodes: Collection[NodeReport], guests: Collection[NodeGuests], *, is_urgent: bool, is_unfinished: bool
) -> Answer:
    """`3 nodes online, 6 guests running`. `is_urgent`: something else needs a person at once."""
    online = sum(one.reading.contact is Contact.ONLINE for one in nodes)
    unseen = sum(one.reading.contact is Contact.UNKNOWN for one in nodes)
    if unseen == len(nodes):
        return Answer(Tone.UNKNOWN, "provd cannot tell what is running")
    if all(one.reading.contact is Contact.SILENT and one.health.is_trouble for one in nodes):
        return Answer(Tone.BAD, "No node answers")
    states = Counter(chip.state for one in guests for chip in one.chips if not chip.moved_to)
    is_known = all(one.is_known for one in guests)
    said = [f"{'' if online == len(nodes) else f'{online} of '}{counted(nodes, 'node')} online"]
    if not (is_quorate := all(one.reading.quorate for one in nodes)):
        said.append("no quorum")
    for place, state in enumerate(one for one in GuestState if states[one]):
        said.append(f"{states[state] if place else counted(states[state], 'guest')} {state}")
    if not states:
        said.append("no guests" if is_known else "guests unknown")
    statuses = {one.health.status for one in nodes}
    if is_urgent or states[GuestState.DOWN] or Status.OFFLINE in statuses:
        tone = Tone.BAD
    elif statuses & {*AT_WORK, Status.MAINTENANCE}:
        tone = Tone.BUSY
    elif online < len(nodes) or states[GuestState.UNKNOWN] or not is_known or not is_quorate:
        tone = Tone.UNKNOWN
    else:
        tone = Tone.WARNING if is_unfinished or (states and not states[GuestState.RUNNING]) else Tone.GOOD
    return Answer(tone, ", ".join(said))


def of_updates(nodes: Collection[NodeReport], pending: Pending, schedule: ScheduleStatus) -> Answer:
    if busy := [one.name for one in nodes if one.health.status is Status.UPDATING]:
        return Answer(Tone.BUSY, f"Updating {listed(busy, 2)}", _when(schedule))
    if schedule["suspended"]:
        tone = Tone.WARNING
    elif pending.unchecked:
        tone = Tone.UNKNOWN
    else:
        tone = Tone.GOOD if all(one.is_current for one in pending.rows) else Tone.BUSY
    return Answer(tone, pending.sentence.removesuffix("."), _when(schedule))


def _when(status: ScheduleStatus) -> str:
    if status["schedule"] is None:
        return "No schedule"
    return "The schedule is suspended" if status["suspended"] else status["summary"].partition(": ")[0]


def of_recovery(forecasts: Sequence[NodeForecast], guests: Collection[NodeGuests]) -> Answer:
    """A guest only counts as coming back if the node that has it now has a current result for it."""
    current = [one for one in forecasts if not one.problem]
    detail = capitalized(words.overall(forecasts)) if forecasts else ""
    if not current:
        return Answer(Tone.UNKNOWN, "Unknown", detail)
    outcomes = words.worst_outcomes([it for one in current for it in one.scenarios])
    seen = {(it.vmid, it.node.lower()) for one in current for each in one.scenarios for it in each.guests}
    present = [(chip.vmid, one.node) for one in guests for chip in one.chips if not chip.moved_to]
    fates = Counter(outcomes[one[0]] if one in seen else None for one in present)
    if words.at_risk(forecasts):
        tone = Tone.WARNING
    elif len(current) < len(forecasts):
        tone = Tone.UNKNOWN
    elif fates[None]:
        tone, detail = Tone.UNKNOWN, "Guests have changed since the last check"
    else:
        tone = Tone.GOOD
    if expendable := fates[Outcome.EXPENDABLE]:
        detail += f"; {expendable} expendable"
    text = f"{fates[Outcome.COMES_BACK]} of {counted(present, 'guest')} would come back"
    if fates[None]:
        text = f"No current forecast for {counted(fates[None], 'guest')}"
    return Answer(tone, text if present else "No guest is known", detail)
