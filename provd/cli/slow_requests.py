"""Shows at a terminal what provd is reading, while a request takes long."""

import re
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager

import click

QUIET_SECONDS = 2.0
CLEAR_LINE = "\r\033[K"

SUBJECTS = (
    (r"/recovery/check|/rescue|/replace|/return|/guests", "the nodes, their guests and the backups"),
    (r"/snapshots|/system|/apply-profile", "the node's configuration"),
    (r"/rebuild|/rehearse|/renewal|/move|/install", "the cluster, and the machine's disks and guests"),
    (r"/update|/restart|/maintenance", "the nodes' packages and guests"),
    (r"/doctor", "the network, the cluster and the inventory"),
    (r"/api/cluster$", "the cluster"),
)
"""What provd reads for a request, by a part of its path. The first match counts."""


@contextmanager
def shown_if_slow(path: str) -> Iterator[None]:
    """Keep a line on stderr from `QUIET_SECONDS` after the start of the block until its end."""
    if not sys.stderr.isatty():
        yield
        return
    subject = next((subject for pattern, subject in SUBJECTS if re.search(pattern, path)), None)
    text = f"Reading {subject}" if subject else "Waiting for provd"
    began = time.monotonic()
    ended = threading.Event()

    def show() -> None:
        if ended.wait(QUIET_SECONDS):
            return
        while not ended.is_set():
            click.echo(f"{CLEAR_LINE}{text}… {time.monotonic() - began:.0f} s", nl=False, err=True)
            ended.wait(1)
        click.echo(CLEAR_LINE, nl=False, err=True)

    thread = threading.Thread(target=show, daemon=True)
    thread.start()
    try:
        yield
    finally:
        ended.set()
        thread.join()
