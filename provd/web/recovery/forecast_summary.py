"""The answer to "What would I lose tonight?", for all nodes together."""

from collections.abc import Sequence

from provd.domain.recovery.forecast.result import GuestForecast, Outcome
from provd.domain.text.wording import age, listed
from provd.web.recovery.forecast_rows import NodeRow

_NAMED = 3
"""The maximum number of guests or nodes that a sentence names."""
_LOSSES = {Outcome.LOST: "{}", Outcome.INCOMPLETE: "part of {}"}
_DOUBTS = {
    Outcome.UNKNOWN: "provd cannot tell whether {} would come back.",
    Outcome.BY_HAND: "You would have to bring {} back by hand.",
}


def loss_sentences(nodes: Sequence[NodeRow]) -> list[str]:
    """Return the sentences that say which guests would be lost if a node died, the worst first.

    They only promise that nothing is lost if no node is at risk.
    """
    current = [node for node in nodes if node.forecast.scenarios and not node.forecast.problem]
    rows = [row for node in current for row in node.guests]
    names = {
        outcome: listed(dict.fromkeys(_name(row.guest) for row in rows if row.outcome is outcome), _NAMED)
        for outcome in Outcome
    }
    sentences, start = [], f"If {'a' if nodes[1:] else 'your'} node died tonight,"
    if losses := [text.format(names[outcome]) for outcome, text in _LOSSES.items() if names[outcome]]:
        sentences.append(f"{start} you could lose {', and '.join(losses)}.")
    if unknown := [node.forecast.node for node in nodes if node not in current]:
        sentences.append(f"provd cannot tell what you would lose with {listed(unknown, _NAMED)}.")
    sentences += [text.format(names[outcome]) for outcome, text in _DOUBTS.items() if names[outcome]]
    if sentences:
        return sentences
    if risky := [node.forecast.node for node in nodes if node.risk]:
        answer = f"provd has found no lost guest, but the recovery of {listed(risky, _NAMED)} has a gap."
    else:
        answer = (
            f"{start} you would lose {'only expendable guests' if names[Outcome.EXPENDABLE] else 'no guest'}."
        )
    return [answer, *_oldest_copy(current)]


def _name(guest: GuestForecast) -> str:
    """Return the guest's name in quotes with its VMID, because "112 photos" would read as an amount."""
    return f"“{guest.name}” ({guest.vmid})" if guest.name else f"guest {guest.vmid}"


def _oldest_copy(nodes: Sequence[NodeRow]) -> list[str]:
    """Return a sentence about the needed guest with the oldest backup or replica, in a list.

    Empty if none has one.
    """
    copies = [
        (guest.data_at, node.forecast.at, _name(guest))
        for node in nodes
        for scenario in node.forecast.scenarios
        for guest in scenario.guests
        if guest.data_at and not guest.is_expendable
    ]
    if not copies:
        return []
    data_at, at, label = min(copies)
    return [f"Changes since the last copy would be lost: {age(data_at, at)} for {label} at the last check."]
