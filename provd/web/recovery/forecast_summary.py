"""The answer to "What would I lose tonight?", for all nodes together."""

from collections.abc import Sequence

from provd.domain.recovery.forecast.result import GuestForecast, Outcome
from provd.domain.text.wording import age, listed
from provd.web.recovery.forecast_rows import NodeRow

_NAMED = 3
_LOSSES = {Outcome.LOST: "{}", Outcome.INCOMPLETE: "part of {}"}
_DOUBTS = {
    Outcome.UNKNOWN: "provd cannot tell whether {} would come back.",
    Outcome.BY_HAND: "You would have to bring {} back by hand.",
}


def stakes(nodes: Sequence[NodeRow]) -> list[str]:
    """Sentences, the worst first. They only promise something if no node is at risk."""
    current = [one for one in nodes if one.forecast.scenarios and not one.forecast.problem]
    rows = [row for one in current for row in one.guests]
    names = {
        outcome: listed(dict.fromkeys(_name(row.guest) for row in rows if row.outcome is outcome), _NAMED)
        for outcome in Outcome
    }
    found, start = [], f"If {'a' if nodes[1:] else 'your'} node died tonight,"
    if losses := [text.format(names[outcome]) for outcome, text in _LOSSES.items() if names[outcome]]:
        found.append(f"{start} you could lose {', and '.join(losses)}.")
    if unknown := [one.forecast.node for one in nodes if one not in current]:
        found.append(f"provd cannot tell what you would lose with {listed(unknown, _NAMED)}.")
    found += [text.format(names[outcome]) for outcome, text in _DOUBTS.items() if names[outcome]]
    if found:
        return found
    if risky := [one.forecast.node for one in nodes if one.risk]:
        answer = f"provd has found no lost guest, but the recovery of {listed(risky, _NAMED)} has a gap."
    else:
        answer = (
            f"{start} you would lose {'only expendable guests' if names[Outcome.EXPENDABLE] else 'no guest'}."
        )
    return [answer, *_oldest_copy(current)]


def _name(guest: GuestForecast) -> str:
    """In these sentences, "112 photos" would read as an amount."""
    return f"“{guest.name}” ({guest.vmid})" if guest.name else f"guest {guest.vmid}"


def _oldest_copy(nodes: Sequence[NodeRow]) -> list[str]:
    copies = [
        (guest.data_at, one.forecast.at, _name(guest))
        for one in nodes
        for scenario in one.forecast.scenarios
        for guest in scenario.guests
        if guest.data_at and not guest.is_expendable
    ]
    if not copies:
        return []
    data_at, at, label = min(copies)
    return [f"Changes since the last copy would be lost: {age(data_at, at)} for {label} at the last check."]
