"""Follows an operation until it ends, also over a restart of provd."""

import json
import time
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from itertools import chain

import click

from provd.cli import views
from provd.cli.client import Client, View
from provd.cli.errors import Failed, NotAccepted, Unreachable
from provd.cli.words import title_of
from provd.domain.text.wording import capitalized
from provd.system import clock

RETRY_SECONDS = 1.0
RECONNECT_SECONDS = 300.0
"""How long to wait for a provd that does not respond."""
BATCH = 1000


def follow(client: Client, operation_id: int, after: int = 0) -> Iterator[Sequence[views.ActivityView]]:
    """Yield batches of an operation's log lines after the ID `after`, and new ones until it ends.

    It also yields an empty list after 10 seconds without a new line. If the connection is lost, it
    reconnects, and raises `Unreachable` after five minutes without a response.
    """
    answered = time.monotonic()
    is_reported = False
    while True:
        try:
            # Open the stream before the first request, so that no event is missed.
            with client.stream("/events") as stream:
                for has_news in chain([True], _events(stream.iter_lines(), operation_id)):
                    answered = time.monotonic()
                    is_reported = False
                    if not has_news:
                        yield []
                        continue
                    active = client.get(f"/api/operations/{operation_id}", returns=views.OperationView)[
                        "active"
                    ]
                    while lines := log_after(client, operation_id, after):
                        after = lines[-1]["id"]
                        yield lines
                    if not active:
                        return
        except Unreachable as exc:
            if isinstance(exc, NotAccepted) or time.monotonic() - answered > RECONNECT_SECONDS:
                raise
        if not is_reported:
            click.echo("The connection to provd was lost. Waiting for it…", err=True)
            is_reported = True
        clock.sleep(RETRY_SECONDS)


def reconnecting(client: Client, path: str, *, returns: type[View]) -> View:
    """Return the response to a GET request, for which it waits as `follow` does if provd is restarting."""
    start = time.monotonic()
    while True:
        try:
            return client.get(path, returns=returns)
        except Unreachable as exc:
            if isinstance(exc, NotAccepted) or time.monotonic() - start > RECONNECT_SECONDS:
                raise
        clock.sleep(RETRY_SECONDS)


def log_after(client: Client, operation_id: int, after: int) -> Sequence[views.ActivityView]:
    """Return the next batch of an operation's log lines after the ID `after`, oldest first."""
    return client.get(
        "/api/activity", operation_id=operation_id, after=after, limit=BATCH, returns=views.ActivityList
    )["activity"]


def _events(lines: Iterable[str], operation_id: int) -> Iterator[bool]:
    """Parse server-sent events: yield True if the operation may have changed, and False for a heartbeat."""
    event = ""
    for line in lines:
        key, _, value = line.partition(": ")
        if key == "event":
            event = value
        elif key == "data" and event == "activity" and json.loads(value)["operation_id"] == operation_id:
            yield True
        elif key == "data" and event in ("beat", "reset"):
            yield event == "reset"


def print_lines(lines: Iterable[views.ActivityView], *, err: bool = False) -> None:
    """Print log lines with their local time. Warnings and errors are coloured."""
    colours = {"warning": "yellow", "error": "red"}
    for line in lines:
        at = time.strftime("%H:%M:%S", time.localtime(epoch_seconds(line["at"])))
        click.echo(
            f"{click.style(at, dim=True)}  {click.style(line['message'], fg=colours.get(line['level']))}",
            err=err,
        )


def epoch_seconds(at: str) -> float:
    """Convert an ISO timestamp of the API to seconds since 1970."""
    return datetime.fromisoformat(at).timestamp()


def check_outcome(operation: views.OperationView) -> None:
    """Raise `Failed`, with the cause, evidence and advice, unless the operation succeeded."""
    if operation["outcome"] == "done":
        return
    title = f"{title_of(operation)} {operation['outcome']}:"
    reason = [operation["cause"] or operation["detail"], *operation["evidence"], *operation["advice"]]
    raise Failed(capitalized("\n  ".join([title, *filter(None, reason)])))
