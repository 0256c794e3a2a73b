"""Sends messages to people through apprise, which knows ntfy, Gotify, Telegram, mail and many others."""

import json
import os
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from urllib.parse import unquote, urlsplit

import trio

from provd.domain.errors import NotificationFailed
from provd.domain.text.secrets import Secret, without
from provd.domain.text.untrusted_json import one_line
from provd.monitoring.notifications.messages import Message
from provd.system.programs import TooMuchOutput, run_limited

PROGRAM = Path(__file__).with_name("apprise_process.py")
SHORTEST_SECRET = 4
MOST_LINES = 3
"""How many lines of apprise's errors are reported. The last ones say most."""

_at_once = trio.CapacityLimiter(2)
"""Limits the apprise processes, because each needs 60 MB."""


async def send(url: Secret, message: Message) -> None:
    """Send a message to an apprise URL, in a subprocess.

    Raises `NotificationFailed`. If cancelled, the message may have been sent.
    """
    document = {
        "title": message.title,
        "body": message.text,
        "notify_type": message.kind,
        "body_format": "text",  # messages quote machines, and some services interpret markup
    }
    await _run(url, document)


async def check(url: Secret) -> None:
    """Raise `NotificationFailed` if apprise cannot use a URL, as without its token. It sends nothing."""
    await _run(url, {})


async def _run(url: Secret, message: Mapping[str, str]) -> None:
    document = {"url": url.reveal(), **message}
    async with _at_once:
        try:
            done = await run_limited(
                [sys.executable, "-I", str(PROGRAM)], json.dumps(document).encode(), os.environ
            )
        except TooMuchOutput as exc:
            raise NotificationFailed("the reply of the service is too large") from exc
        except OSError as exc:  # no memory, or Python is being updated
            raise NotificationFailed(f"apprise cannot be started: {exc}") from exc
    if done.returncode:
        text = "; ".join((done.stdout + done.stderr).decode(errors="replace").splitlines()[-MOST_LINES:])
        raise NotificationFailed(
            one_line(hide(url, text), 300).rstrip(".") or f"exit status {done.returncode}"
        )


def hide(url: Secret, text: str) -> str:
    """Return `text` with *** in place of all parts of an apprise URL, except for the domain of a server."""
    try:
        server = urlsplit(url.reveal()).hostname or ""
    except ValueError:  # apprise rejects it, too
        server = ""
    parts = set(re.split(r"[/?&=@:,]+", url.reveal().partition("://")[2])) - {server if "." in server else ""}
    for part in sorted(parts | {unquote(part) for part in parts}, key=len, reverse=True):
        if len(part) >= SHORTEST_SECRET:
            text = without(Secret(part), text)
    return text
