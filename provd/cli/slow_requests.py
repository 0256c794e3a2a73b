"""Shows at a terminal what provd is reading, while a request takes long."""

import re
import shutil
import sys
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import count

import click

from provd.domain.text.wording import capitalized

QUIET_SECONDS = 2.0
POLL_SECONDS = 5
PLAN_SECONDS = 7 * 24 * 3600.0
"""How long a command waits for a request that reads nodes. provd limits each read with `deadlines.read`."""
CLEAR_LINE = "\r\033[K"

SUBJECTS = (
    (r"/recovery/check|/rescue|/replace|/return|/guests", "the nodes, their guests and the backups"),
    (r"/snapshots|/system|/apply-profile", "the node's configuration"),
    (
        r"/rebuild|/rehearse|/renewal|/move|/install|/add|/wipe",
        "the cluster, and the machine's disks and guests",
    ),
    (r"/update|/restart|/maintenance", "the nodes' packages and guests"),
    (r"/doctor", "the network, the cluster and the inventory"),
    (r"/api/cluster$", "the cluster"),
)
"""What provd reads for a request, by a part of its path. The first match counts."""


def subject_of(path: str) -> str:
    """Return what provd reads for a request to this path, or an empty text if it reads no node."""
    return next((subject for pattern, subject in SUBJECTS if re.search(pattern, path)), "")


@contextmanager
def shown_if_slow(path: str, slow_read: Callable[[], str] = str) -> Iterator[None]:
    """Keep a line on stderr from `QUIET_SECONDS` after the start of the block until its end.

    `slow_read` returns which read provd has begun to wait for since the last call, or an empty text.
    """
    if not sys.stderr.isatty():
        yield
        return
    subject = subject_of(path)
    began = time.monotonic()
    ended = threading.Event()

    def show() -> None:
        if ended.wait(QUIET_SECONDS):
            return
        text = f"Reading {subject}" if subject else "Waiting for provd"
        for second in count():
            if subject and second % POLL_SECONDS == 0:
                text = capitalized(slow_read()) or text
            elapsed = f"… {time.monotonic() - began:.0f} s"
            room = shutil.get_terminal_size().columns - len(elapsed) - 1  # A wrapped line would stay.
            click.echo(f"{CLEAR_LINE}{text[:room]}{elapsed}", nl=False, err=True)
            if ended.wait(1):
                break
        click.echo(CLEAR_LINE, nl=False, err=True)

    thread = threading.Thread(target=show, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
