"""Lays out a fault report. Every line passes `_line`, which removes secrets and control characters.

Only headings and the summary at the top begin in the first column, so text from a machine cannot pass as one.
"""

import logging
from collections.abc import Callable, Iterable, Mapping, Sequence

from attrs import frozen

from provd.domain.errors import ProvdError
from provd.domain.text.untrusted_json import one_line
from provd.web.fault_report.redaction import Redaction

log = logging.getLogger("provd.web.report.document")

LONGEST_LINE = 4000
PRIVACY = (
    "It has private data: host and user names, IP and MAC addresses, serial numbers and file paths.",
    "Passwords, tokens and keys are left out. Read it before you send it.",
)


class Missing(ProvdError):
    """A part of the report cannot be read. It is raised, or passed as a value in place of that part."""


@frozen
class ReportSection:
    """A titled part of the report."""

    title: str
    lines: Sequence[str]
    missing: str = ""
    """Why it is empty or incomplete."""


def section(title: str, lines: Callable[[], Iterable[str]]) -> ReportSection:
    """Return a report section with what `lines` produces.

    If that fails, the section keeps the lines up to the failure, and has the error as its `missing`.
    """
    collected: list[str] = []
    try:
        collected.extend(lines())
    # Catch everything: reports are written when things are broken, and one part must not hide the others.
    except Exception as exc:
        log.debug("the part %s of a report failed", title, exc_info=True)
        return ReportSection(title, collected, reason_of(exc))
    return ReportSection(title, collected)


def reason_of(error: Exception) -> str:
    """Return an error's message, preceded by the name of its type unless it is one of provd's own errors."""
    return str(error) if isinstance(error, ProvdError) else f"{type(error).__name__}: {error}"


def fields(values: Mapping[str, object]) -> list[str]:
    """Return a line `name: value` for each value that is neither None nor an empty text."""
    return [f"{name}: {value}" for name, value in values.items() if value not in (None, "")]


def render(summary: Sequence[str], sections: Sequence[ReportSection], redaction: Redaction) -> str:
    """Return the report's text without secrets: the summary, what is missing, a privacy note, the sections.

    The summary ends at the first empty line. `provd report` prints it.
    """
    titles: dict[str, list[str]] = {}
    for part in sections:
        if part.missing:
            titles.setdefault(part.missing, []).append(part.title)
    lines = [*summary, *(f"Missing in {', '.join(names)}: {why}" for why, names in titles.items()), *PRIVACY]
    for part in sections:
        body = [*part.lines, f"Missing: {part.missing}"] if part.missing else part.lines or ["None."]
        lines += ["", f"== {part.title} ==", *(f"  {line}" for line in body)]
    return "".join(_line(line, redaction) for line in lines)


def _line(text: str, redaction: Redaction) -> str:
    """Return `text` as one line of the report: without secrets and control characters, and cut to length."""
    # In this order, because a secret that is cut or escaped is not found any more.
    return f"{one_line(redaction.apply(text), LONGEST_LINE).rstrip()}\n"
