"""The words that pages use for the names in the API."""

import re

from markupsafe import Markup, escape

from provd.domain.health import Status
from provd.domain.lifecycle import State

STATES: dict[str, str] = {
    State.PXE_READY: "waiting for boot",
    State.PXE_BOOTED: "starting installer",
    State.FIRST_BOOT: "setting up",
    Status.MAINTENANCE: "in maintenance",
}

CHECKS = {
    "member": "node",
    "members": "nodes",
    "snapshot": "saved settings",
    "cards": "network cards",
    "nic": "network card",
}


def state_words(state: str) -> str:
    return STATES.get(state, state)


def check_words(name: str) -> str:
    return CHECKS.get(name, name)


def source_words(name: str) -> str:
    """`Saved settings 12` for `snapshot-12`."""
    return name.replace("snapshot", "saved settings").replace("-", " ").capitalize()


def prose(text: str) -> Markup:
    """Escapes `text`, and shows what it has between backticks as code."""
    return Markup(re.sub(r"`([^`\n]+)`", r"<code>\1</code>", str(escape(text))))  # noqa: S704
