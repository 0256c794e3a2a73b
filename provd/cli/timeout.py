"""`--timeout`: limits how long a command waits. It never ends an operation."""

import re
from math import inf

import click

from provd.domain.text.wording import duration
from provd.system import clock

_UNITS = {"": 1, "s": 1, "m": 60, "h": 3600}
_SECONDS = "provd.timeout"
_DEADLINE = "provd.deadline"
"""Keys in click's `meta`, which the commands that one command runs share with it."""


def _remember(context: click.Context, _option: click.Parameter, text: str | None) -> None:
    if text is None:
        return
    match = re.fullmatch(r"([1-9][0-9]{0,5})([smh]?)", text)
    if match is None:
        raise click.BadParameter(f"{text!r} is not a time like 90s, 30m or 2h")
    context.meta[_SECONDS] = int(match[1]) * _UNITS[match[2]]


timeout_option = click.option(
    "--timeout",
    metavar="TIME",
    callback=_remember,
    expose_value=False,
    is_eager=True,
    help="Wait, but at most this long, like 30m. The operation continues.",
)


def or_has_timeout(context: click.Context, _option: click.Parameter, waits: bool) -> bool:
    """Return the value of the flag that makes a command wait. `--timeout` implies it."""
    return waits or _SECONDS in context.meta


def seconds_left() -> float:
    """Return how long the command may still wait. Its time begins at the first call, after its questions."""
    context = click.get_current_context(silent=True)
    if context is None or _SECONDS not in context.meta:
        return inf
    deadline: float = context.meta.setdefault(_DEADLINE, clock.boot_seconds() + context.meta[_SECONDS])
    return max(0.0, deadline - clock.boot_seconds())


def stopped_waiting() -> str:
    """Return the sentence with which a command begins to say that its time is over."""
    return f"Stopped waiting after {duration(click.get_current_context().meta[_SECONDS])}."
