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
from provd.cli.errors import EXIT_INTERRUPTED, Failed, Unreachable
from provd.cli.follow import epoch_seconds, follow, print_lines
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

    def update(self, operation_id: int, lines: Sequence[views.ActivityView] = ()) -> None:
        """Fetch the operation's current state, steps, guests and notes from the API.

        `lines` are the new ones of its log.
        """
        self.warning = next(
            (line["message"] for line in lines[::-1] if line["level"] == "warning"), self.warning
        )
        self.operation = self._client.get(f"/api/operations/{operation_id}", returns=views.OperationView)
        progress = self._client.get(f"/api/operations/{operation_id}/progress", returns=views.ProgressView)
        self.steps = progress["steps"]
        self.guests = progress["guests"]
        self.notes = []
        with suppress(Failed):  # A removal and a test installation end with their host.
            self.notes = list(notes(self._client, self.operation))
        if self.operation["active"] and self.warning:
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
    host = client.get(f"/api/hosts/{operation['host_id']}", returns=views.HostView)
    match host["attention"]:
        case "machine":
            return ["Confirm that this is your machine: provd machine list"]
        case "disks" if operation["kind"] == "rebuild":
            return [f"Select the disk to install on: provd operation disks {operation['id']}"]
        case "disks":
            return [f"Select the disks to erase: provd host erase {host['hostname']}"]
        case "password":
            return [f"Enter the cluster's password: provd operation password {operation['id']}"]
        case "paused":
            return [f"Paused: {operation['paused']}. To continue: provd operation resume {operation['id']}"]
        case "late" | "refused":
            late = client.get(f"/api/hosts/{host['id']}/lateness", returns=views.DelayView)
            first = "It waits for you." if host["attention"] == "refused" else "This takes longer than usual."
            return [first, *(reason["message"] for reason in late["reasons"])]
    return [f"Waiting for {host['expected']}"] if host["expected"] else []


def wait(client: Client, operation: views.OperationView) -> views.OperationView:
    """Show an operation's progress until it ends, and return its final state.

    Without a terminal, its log is shown instead of the steps. Ctrl-C ends the command, but not the operation.
    """
    number = operation["id"]
    terminal = sys.stderr.isatty()
    title = capitalized(title_of(operation))
    click.echo(click.style(title, bold=True), err=True)
    try:
        if terminal:
            shown = Steps(client, operation)
            with Live(shown, console=Console(stderr=True), refresh_per_second=8):
                for lines in follow(client, number):
                    with suppress(Unreachable):  # `follow` waits for provd
                        shown.update(number, lines)
        else:
            for lines in follow(client, number):
                print_lines(lines, err=True)
        return client.get(f"/api/operations/{number}", returns=views.OperationView)
    except KeyboardInterrupt:
        click.echo(
            f"\n{title} continues. To follow it: provd operation log -f {number}\n"
            f"To stop it: provd operation cancel {number}",
            err=True,
        )
        raise click.exceptions.Exit(EXIT_INTERRUPTED) from None
