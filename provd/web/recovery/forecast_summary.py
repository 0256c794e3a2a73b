"""The answer to "What would I lose tonight?", for all nodes together."""

from collections.abc import Sequence

from provd.domain.guests.copy_time import ANY_TIME
from provd.domain.recovery.forecast.result import GuestOutcome
from provd.domain.recovery.forecast.words import data_limit
from provd.domain.text.wording import age, listed
from provd.web.recovery.forecast_rows import ShownNode

_NAMED = 3
"""The maximum number of guests or nodes that a sentence names."""
_LOSSES = {GuestOutcome.LOST: "{}", GuestOutcome.INCOMPLETE: "part of {}"}
_DOUBTS = {
    GuestOutcome.UNKNOWN: "provd cannot tell whether {} would come back.",
    GuestOutcome.BY_HAND: "You would have to bring {} back by hand.",
}


def loss_sentences(nodes: Sequence[ShownNode]) -> list[str]:
    """Return the sentences that say which guests would be lost if a node died, the worst first.

    They only promise that nothing is lost if no node is at risk.
    """
    known = [node for node in nodes if node.forecast.scenarios]
    current = [node for node in known if not node.forecast.problem]
    rows = [row for node in known for row in node.guests if not row.guest.is_gone]
    names = {
        outcome: listed(dict.fromkeys(row.guest.label for row in rows if row.outcome is outcome), _NAMED)
        for outcome in GuestOutcome
    }
    sentences = []
    start = f"If {'a' if nodes[1:] else 'your'} node died tonight,"
    if losses := [text.format(names[outcome]) for outcome, text in _LOSSES.items() if names[outcome]]:
        sentences.append(f"{start} you could lose {', and '.join(losses)}.")
    gone = (row.guest for node in known for row in node.guests if row.guest.is_gone)
    if lost := dict.fromkeys(guest.label for guest in gone if not guest.is_expendable):
        sentences.append(f"Lost already: {listed(lost, _NAMED)}.")
    if unknown := [node.forecast.node for node in nodes if node not in known]:
        sentences.append(f"provd cannot tell what you would lose with {listed(unknown, _NAMED)}.")
    if stale := [node.forecast.node for node in known if node not in current]:
        sentences.append(f"The result for {listed(stale, _NAMED)} is out of date.")
    sentences += [text.format(names[outcome]) for outcome, text in _DOUBTS.items() if names[outcome]]
    if sentences:
        return sentences
    if risky := [node.forecast.node for node in nodes if node.risk]:
        answer = f"provd has found no lost guest, but the recovery of {listed(risky, _NAMED)} has a gap."
    else:
        answer = (
            f"{start} you would lose "
            f"{'only expendable guests' if names[GuestOutcome.EXPENDABLE] else 'no guest'}."
        )
    return [answer, *_oldest_copy(current)]


def _oldest_copy(nodes: Sequence[ShownNode]) -> list[str]:
    """Return a sentence about the needed guest with the oldest backup or replica, in a list.

    Empty if none has one.
    """
    copies = [
        (data_limit(guest, node.forecast.at) or ANY_TIME, node.forecast.at, guest.label, guest.data_at)
        for node in nodes
        for scenario in node.forecast.scenarios
        for guest in scenario.guests
        if guest.data_at and not guest.is_expendable
    ]
    if not copies:
        return []
    limit, at, label, data_at = min(copies)
    span = (
        "an unknown time" if limit == ANY_TIME else f"{'up to ' if limit < data_at else ''}{age(limit, at)}"
    )
    return [
        f"Changes since the last backup or replication would be lost: {span} for {label} at the last check."
    ]
