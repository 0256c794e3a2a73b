"""Errors of commands, by exit code. `deploy/docs/command-line.md` lists the codes."""

from collections.abc import Mapping, Sequence
from typing import IO, Any

import click

from provd.cli import views

EXIT_CHANGES = 5
"""A dry run found changes."""
EXIT_INTERRUPTED = 130


class Failed(click.ClickException):
    """provd refused the request, or the operation failed."""

    exit_code = 1


class TooSoon(Failed):
    """provd has just done the same, and does not repeat it yet."""


class Unanswered(Failed):
    """provd needs one more field in the request. `field` names it, and `cause` says why."""

    def __init__(self, message: str, field: str, cause: str) -> None:
        super().__init__(message)
        self.cause = cause
        self.field = field


class WrongUse(click.ClickException):
    """The arguments or the configuration are wrong."""

    exit_code = 2

    def __init__(
        self, message: str, errors: Sequence[Mapping[str, Any]] = (), field: str | None = None
    ) -> None:
        super().__init__(message)
        self.field = field
        self.errors = errors
        """The `path` of each wrong field in the request, and `detail`."""


class Blocked(click.ClickException):
    """A rebuild is blocked, or a check found a problem."""

    exit_code = 3

    def __init__(self, message: str, checks: Sequence[views.CheckView] = ()) -> None:
        super().__init__(message)
        self.checks = checks


class Outdated(Blocked):
    """Nothing has started, because it would lose more than its plan has shown."""


class Unreachable(click.ClickException):
    """provd does not respond, or this user may not connect to it."""

    exit_code = 4


class NotAccepted(Unreachable):
    """The saved login is not valid any more."""


class Unfinished(click.ClickException):
    """The operation is done, but has left steps unfinished. It needs a repair, not a repetition."""

    exit_code = 6

    def show(self, file: IO[Any] | None = None) -> None:
        click.secho(f"Warning: {self.message}", fg="yellow", file=file, err=True)


class TimedOut(click.ClickException):
    """The time of `--timeout` is over, and the result is open. The code is that of timeout(1)."""

    exit_code = 124

    def show(self, file: IO[Any] | None = None) -> None:
        click.echo(self.message, file=file, err=True)
