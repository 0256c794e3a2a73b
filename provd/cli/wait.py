"""`--wait`: shows the steps of an operation until it ends."""

import sys
from collections.abc import Sequence
from contextlib import suppress

import click
from rich.console import Console, Group
from rich.live import Live
from rich.spinner import Spinner
from rich.table import Table
from rich.text import Text

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import EXIT_INTERRUPTED, Failed, TimedOut, Unreachable
from provd.cli.follow import Follower, epoch_seconds, wait_lines
from provd.cli.output import print_json
from provd.cli.words import guest_progress, title_of
from provd.domain.text.wording import capitalized, duration
from provd.system import clock

SYMBOLS = {"done": ("✓", "green"), "stopped": ("✗", "red"), "ahead": ("·", "dim")}
STAGES = {"waiting": "dim", "done": "green", "failed": "red", "stays": "yellow", "interrupted": "yellow"}


class Steps:
    """The live display of an operation's steps with their durations.

    Rich redraws it several times a second.
    """

    def __init__(self, client: Client, operation: views.OperationView) -> None:
        self._client = client
        self._spinner = Spinner("dots", style="cyan")
        self.operation = operation
        self.steps: Sequence[views.StepView] = []
        self.guests: Sequence[views.GuestProgressView] = []
        self.notes: list[str] = []
        self.warning = ""
        """The last warning in the log."""

    def note_warnings(self, lines: Sequence[views.ActivityView]) -> None:
        """Remember the last warning among these new lines of the log."""
        self.warning = next(
            (line["message"] for line in lines[::-1] if line["level"] == "warning"), self.warning
        )

    def update(self, operation: views.OperationView) -> None:
        """Show this state of the operation, with its steps, guests and notes from the API."""
        self.operation = operation
        progress = self._client.get(f"/api/operations/{operation['id']}/progress", returns=views.ProgressView)
        self.steps = progress["steps"]
        self.guests = progress["guests"]
        self.notes = []
        with suppress(Failed):  # A removal and a test installation end with their host.
            self.notes = list(notes(self._client, self.operation))
        if self.operation["active"] and self.warning and not self.operation["waiting_for"]:
            self.notes.append(f"Last warning: {self.warning}")
        if self.operation["active"] and (percent := progress.get("installer_percent")) not in (None, 100):
            self.notes.append(f"Installer at {percent}%: {progress['installer_step']}")

    def __rich__(self) -> Group:
        """Render the steps with their durations, then the progress of the guests, then the notes."""
        grid = Table.grid(padding=(0, 1))
        for step in self.steps:
            symbol, style = SYMBOLS.get(step["place"], ("", "bold"))
            spins = step["place"] == "here"
            until = epoch_seconds(step["until"]) if step["until"] else clock.time()
            took = duration(max(0, until - epoch_seconds(step["since"]))) if step["since"] else ""
            grid.add_row(self._spinner if spins else Text(symbol, style), Text(step["title"], style), took)
            for substep in step["steps"]:
                if substep["outcome"] == "failed":
                    grid.add_row("", Text(f"  ✗ {substep['title']}", "red"), "")
                elif substep["since"] and not substep["outcome"] and substep["title"] != step["title"]:
                    grid.add_row("", Text(f"  {substep['title']}…", "cyan"), "")
        guests = (
            Text(f"  {guest_progress(guest)}", STAGES.get(guest["stage"], "cyan")) for guest in self.guests
        )
        return Group(grid, *guests, *(Text(note, "yellow") for note in self.notes))


def notes(client: Client, operation: views.OperationView) -> list[str]:
    """Return lines that say what an active operation waits for, and what the user can do about it."""
    if not operation["active"] or operation["host_id"] is None:
        return []
    if lines := wait_lines(operation):
        return lines
    host = client.get(f"/api/hosts/{operation['host_id']}", returns=views.HostView)
    return [f"Waiting for {host['expected']}"] if host["expected"] else []


def wait(client: Client, operation: views.OperationView, output: str = "table") -> views.OperationView:
    """Show an operation's progress until it ends, and return its final state.

    Without a terminal, its log is shown instead of the steps. Ctrl-C ends the command, but not the operation.
    So does `TimedOut`, after the operation was printed if `output` is JSON.
    """
    number = operation["id"]
    terminal = sys.stderr.isatty()
    title = capitalized(title_of(operation))
    click.echo(click.style(title, bold=True), err=True)
    follower = Follower(client, operation)
    try:
        if terminal:
            shown = Steps(client, operation)
            with Live(shown, console=Console(stderr=True), refresh_per_second=8):
                for lines in follower.batches():
                    shown.note_warnings(lines)
                    if not lines:
                        with suppress(Unreachable):  # The follower waits for provd.
                            shown.update(follower.operation)
        else:
            follower.print_log(err=True)
        return follower.operation
    except TimedOut:
        if output == "json":
            print_json(follower.operation)
        raise
    except KeyboardInterrupt:
        click.echo(
            f"\n{title} continues. To follow it: provd operation log -f {number}\n"
            f"To stop it: provd operation cancel {number}",
            err=True,
        )
        raise click.exceptions.Exit(EXIT_INTERRUPTED) from None
