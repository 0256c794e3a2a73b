"""Removes the advice from a forecast that only works with an installed provd."""

import re
from collections.abc import Sequence
from typing import Any

import attrs

from provd.domain.text.wording import capitalized

INSTALLING_ADDS = (
    "An installed provd checks this every day, tells you when it gets worse, and brings the guests and the "
    "node back after a failure."
)
_CHECK_AGAIN = "Check that by hand, or correct it and run this check again."
_NEEDS_DAEMON = re.compile(r"`provd (?!manual )")
_MARK = re.compile(r"mark (it|them|the volume) as expendable")
_SENTENCE_START = re.compile(r"(?<=[.!?]) (?=[A-Z`])")


def without_daemon_advice[T](items: Sequence[T]) -> list[T]:
    """Return the forecasts, gaps or texts without each sentence that names a command of the daemon."""
    return [_cleaned(item, "advice") for item in items]


def _cleaned(value: Any, field: str) -> Any:
    """Return the value of a field without those sentences, and without links into the dashboard."""
    if attrs.has(type(value)):
        fields = attrs.asdict(value, recurse=False)
        return attrs.evolve(value, **{name: _cleaned(inner, name) for name, inner in fields.items()})
    if isinstance(value, tuple):
        return tuple(_cleaned(inner, field) for inner in value)
    if field == "href":
        return ""
    if not isinstance(value, str) or not (_NEEDS_DAEMON.search(value) or _MARK.search(value)):
        return value
    kept = []
    follows_gap = False
    for sentence in _SENTENCE_START.split(_MARK.sub(r"ignore \1 here", value)):
        needs_daemon = _NEEDS_DAEMON.search(sentence) is not None
        if not needs_daemon:
            rest = sentence.removeprefix("Otherwise ") if follows_gap else sentence
            kept.append(rest if rest == sentence else capitalized(rest))
        follows_gap = needs_daemon
    return " ".join(kept) or (_CHECK_AGAIN if field == "advice" else value)
