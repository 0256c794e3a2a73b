"""The words that pages use for the names in the API."""

import re

from markupsafe import Markup, escape

from provd.domain.health import Status
from provd.domain.lifecycle import State
from provd.domain.operations import Kind

STATES: dict[str, str] = {
    State.PXE_READY: "waiting for boot",
    State.PXE_BOOTED: "starting installer",
    State.FIRST_BOOT: "setting up",
    Status.MAINTENANCE: "in maintenance",
}

KINDS: dict[str, str] = {
    Kind.REJOIN: "join",
    Kind.DECOMMISSION: "removal",
    Kind.GUESTS: "guest recovery",
    Kind.PROFILE: "profile update",
    Kind.RETURN: "end of maintenance",
    Kind.SELFTEST: "test installation",
    Kind.WIPE: "disk erasure",
}


def state_words(state: str) -> str:
    return STATES.get(state, state)


def kind_words(kind: str) -> str:
    return KINDS.get(kind, kind)


def prose(text: str) -> Markup:
    """Escapes `text`, and shows what it has between backticks as code."""
    return Markup(re.sub(r"`([^`\n]+)`", r"<code>\1</code>", str(escape(text))))  # noqa: S704
