"""Follows an operation until it ends, also over a restart of provd."""

import json
import time
from collections.abc import Iterable, Iterator, Sequence
from datetime import datetime
from itertools import chain

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed, NotAccepted, TimedOut, Unfinished, Unreachable
from provd.cli.timeout import seconds_left, stopped_waiting
from provd.cli.words import title_of
from provd.domain.text.wording import capitalized
from provd.system import clock

RETRY_SECONDS = 1.0
RECONNECT_SECONDS = 300.0
"""How long to wait for a provd that does not respond."""
POLL_BELOW_SECONDS = 15.0
"""For so long before a timeout, it polls: the event stream can be silent for 10 seconds."""
BATCH = 1000


class Follower:
    """Reads the log and the state of an operation until it ends, or until the command's `--timeout`."""

    def __init__(self, client: Client, operation: views.OperationView) -> None:
        self._client = client
        self.operation = operation
        """Its state at the last request."""

    def batches(self) -> Iterator[Sequence[views.ActivityView]]:
        """Yield the lines of the log in batches, and an empty one after each update of `operation`.

        If the connection is lost, it reconnects, and raises `Unreachable` after five minutes without a
        response. Raises `TimedOut`.
        """
        number = self.operation["id"]
        after = 0
        answered = time.monotonic()
        is_reported = False
        while True:
            try:
                for has_news in self._changes():
                    answered = time.monotonic()
                    is_reported = False
                    if has_news:
                        self.operation = self._client.get(
                            f"/api/operations/{number}", returns=views.OperationView
                        )
                        while lines := log_after(self._client, number, after):
                            after = lines[-1]["id"]
                            yield lines
                        yield []
                    if has_news and not self.operation["active"]:
                        return
                    self._require_time()
            except Unreachable as exc:
                if isinstance(exc, NotAccepted) or time.monotonic() - answered > RECONNECT_SECONDS:
                    raise
            self._require_time()
            if not is_reported:
                click.echo("The connection to provd was lost. Waiting for it…", err=True)
                is_reported = True
            clock.sleep(RETRY_SECONDS)

    def print_log(self, *, err: bool = False) -> None:
        """Print the log until the operation ends, and on stderr what it needs from a person."""
        announced = None
        for lines in self.batches():
            print_lines(lines, err=err)
            if not lines and (wait := self.operation["waiting_for"]) != announced:
                announced = wait
                for line in wait_lines(self.operation):
                    click.secho(line, fg="yellow", err=True)

    def _changes(self) -> Iterator[bool]:
        """Yield True if the operation may have changed, and False for other news, until the stream ends."""
        if seconds_left() > POLL_BELOW_SECONDS:
            # Open the stream before the first request, so that no event is missed.
            with self._client.stream("/events") as stream:
                for has_news in chain([True], _events(stream.iter_lines(), self.operation["id"])):
                    yield has_news
                    if seconds_left() <= POLL_BELOW_SECONDS:
                        break
                else:
                    return
        while True:
            yield True
            clock.sleep(min(RETRY_SECONDS, seconds_left()))

    def _require_time(self) -> None:
        if not seconds_left():
            number = self.operation["id"]
            sentences = [
                f"{stopped_waiting()} {capitalized(title_of(self.operation))} continues.",
                *wait_lines(self.operation),
                f"To follow it: provd operation log -f {number}",
                f"To stop it: provd operation cancel {number}",
            ]
            raise TimedOut("\n".join(sentences))


def wait_lines(operation: views.OperationView) -> list[str]:
    """Return the lines that say what an operation needs from a person, and the command that answers."""
    if (wait := operation["waiting_for"]) is None:
        return []
    first = "This takes longer than usual." if wait["reason"] == "late" else "It waits for you."
    return [f"{first} {wait['message']}", *([f"To answer: {wait['command']}"] if wait["command"] else [])]


def reconnecting[View](client: Client, path: str, *, returns: type[View]) -> View:
    """Return the response to a GET request, for which it waits as `Follower` does if provd is restarting."""
    start = time.monotonic()
    while True:
        try:
            return client.get(path, returns=returns)
        except Unreachable as exc:
            if isinstance(exc, NotAccepted) or time.monotonic() - start > RECONNECT_SECONDS:
                raise
            if not seconds_left():
                raise TimedOut(f"{stopped_waiting()} provd does not respond.") from exc
        clock.sleep(RETRY_SECONDS)


def log_after(client: Client, operation_id: int, after: int) -> Sequence[views.ActivityView]:
    """Return the next batch of an operation's log lines after the ID `after`, oldest first."""
    return client.get(
        "/api/activity", operation_id=operation_id, after=after, limit=BATCH, returns=views.ActivityList
    )["activity"]


def _events(lines: Iterable[str], operation_id: int) -> Iterator[bool]:
    """Parse server-sent events: yield True if the operation may have changed, and False for news of others.

    A heartbeat counts as a change, because a wait can begin or end without a line in the log.
    """
    event = ""
    for line in lines:
        key, _, value = line.partition(": ")
        if key == "event":
            event = value
        elif key == "data" and event == "activity" and json.loads(value)["operation_id"] == operation_id:
            yield True
        elif key == "data" and event in ("activity", "beat", "reset"):
            yield event != "activity"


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
    """Raise `Failed` with the reason unless the operation is done, and `Unfinished` if it has left steps."""
    if operation["outcome"] == "done":
        if steps := operation["unfinished_steps"]:
            raise Unfinished(unfinished_message(operation, steps))
        return
    title = f"{title_of(operation)} {operation['outcome']}:"
    reason = [operation["cause"] or operation["detail"], *operation["evidence"], *operation["advice"]]
    raise Failed(capitalized("\n  ".join([title, *filter(None, reason)])))


def unfinished_message(operation: views.OperationView, steps: Sequence[views.LeftoverView]) -> str:
    """Return the lines that list the unfinished steps of an operation that is done, with what to do next."""
    if operation["host_id"] is None:
        advice = "The host is no longer in provd, so finish them by hand."
    else:
        advice = f"Do not repeat it. To see how to finish them: provd host unfinished {operation['hostname']}"
    return "\n  ".join(
        [
            f"{capitalized(title_of(operation))} is done, but has left steps unfinished:",
            *(step["message"] for step in steps),
            advice,
        ]
    )
