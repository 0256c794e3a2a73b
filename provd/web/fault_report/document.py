"""Lays out a fault report. Every line passes `_line`, which removes secrets and control characters.

Only headings and the summary at the top begin in the first column, so text from a machine cannot pass as one.
"""

import logging
from collections.abc import Callable, Iterable, Mapping, Sequence

from attrs import frozen

from provd.domain.errors import ProvdError
from provd.domain.text.untrusted_json import one_line
from provd.web.fault_report.redaction import Redaction

log = logging.getLogger("provd.web.fault_report.document")

LONGEST_LINE = 4000
PRIVACY = (
    "It has private data: host and user names, IP and MAC addresses, serial numbers and file paths.",
    "Passwords, tokens and keys are left out. Read it before you send it.",
)


class Missing(ProvdError):
    """Why a part of the report cannot be read."""


@frozen
class Section:
    title: str
    lines: Sequence[str]
    missing: str = ""
    """Why it is empty or incomplete."""


def section(title: str, lines: Callable[[], Iterable[str]]) -> Section:
    """Keeps the lines up to a failure."""
    found: list[str] = []
    try:
        found.extend(lines())
    # A fence: reports are written when things are broken, and one part must not hide the others.
    except Exception as exc:
        log.debug("the part %s of a report failed", title, exc_info=True)
        return Section(title, found, reason_of(exc))
    return Section(title, found)


def reason_of(error: Exception) -> str:
    return str(error) if isinstance(error, ProvdError) else f"{type(error).__name__}: {error}"


def fields(values: Mapping[str, object]) -> list[str]:
    """One line for each value that is not empty."""
    return [f"{name}: {value}" for name, value in values.items() if value not in (None, "")]


def render(summary: Sequence[str], sections: Sequence[Section], redaction: Redaction) -> str:
    """The summary ends at the first empty line. `provd report` prints it."""
    titles: dict[str, list[str]] = {}
    for one in sections:
        if one.missing:
            titles.setdefault(one.missing, []).append(one.title)
    lines = [*summary, *(f"Missing in {', '.join(names)}: {why}" for why, names in titles.items()), *PRIVACY]
    for one in sections:
        body = [*one.lines, f"Missing: {one.missing}"] if one.missing else one.lines or ["None."]
        lines += ["", f"== {one.title} ==", *(f"  {line}" for line in body)]
    return "".join(_line(line, redaction) for line in lines)


def _line(text: str, redaction: Redaction) -> str:
    # In this order, because a secret that is cut or escaped is not found any more.
    return f"{one_line(redaction.apply(text), LONGEST_LINE).rstrip()}\n"
