"""Common options of the commands, tables, results of checks, and questions."""

import json
import re
import shutil
import sys
import textwrap
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import IO, Any

import click
from click.shell_completion import CompletionItem

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import WrongUse
from provd.cli.timeout import or_has_timeout, timeout_option
from provd.domain.text.channels import Channel, in_words_of
from provd.domain.text.labels import check_words
from provd.domain.text.wording import duration
from provd.system import clock
from provd.system.small_files import LARGEST_CREDENTIAL, decode_text

COMMAND_OF_FLAG = "provd.command_of_flag"
"""The key in click's `meta` for the flags that advice can name, but that only another command has."""

SYMBOLS: Mapping[str, tuple[str, str]] = {
    "ok": ("✓", "green"),
    "note": ("i", "cyan"),
    "warning": ("!", "yellow"),
    "unknown": ("?", "yellow"),
    "blocked": ("✗", "red"),
}
WIDEST = 110

# --- options and arguments ------------------------------------------------------------------------


def complete_host(context: click.Context, _: click.Parameter, start: str) -> list[CompletionItem]:
    """Return the host names that begin with `start`, for shell completion. There are none without provd."""
    client = context.find_object(Client) or Client()
    try:
        names = [host["hostname"] for host in client.hosts()]
    except click.ClickException:
        return []
    return [CompletionItem(name) for name in names if name.startswith(start)]


output_option = click.option(
    "-o",
    "--output",
    type=click.Choice(["table", "json"]),
    default="table",
    show_default=True,
    help="How to print the result.",
)
yes_option = click.option("-y", "--yes", is_flag=True, help="Do not ask for confirmation.")
dry_run_option = click.option("--dry-run", is_flag=True, help="Only show the checks, and what would happen.")
test_option = click.option(
    "--test",
    "test_minutes",
    type=int,
    is_flag=False,
    flag_value=10,
    default=0,
    metavar="[MINUTES]",
    help="Test disks and memory before anything is erased. MINUTES: for the memory. Default: 10.",
)
guests_option = click.option(
    "--restart-guests", is_flag=True, help="Guests that cannot migrate live may restart."
)
host_argument = click.argument("host", shell_complete=complete_host)


def wait_option[Command: Callable[..., Any]](command: Command) -> Command:
    """Add `--wait` and its `--timeout`."""
    wait = click.option(
        "--wait", "waits", is_flag=True, callback=or_has_timeout, help="Show the progress until it is done."
    )
    return wait(timeout_option(command))


def operation_options[Command: Callable[..., Any]](command: Command) -> Command:
    """Add `--dry-run`, `--wait`, `--timeout` and `--yes`, for a command that starts an operation."""
    return dry_run_option(wait_option(yes_option(command)))


def password_file_option[Command: Callable[..., Any]](what: str) -> Callable[[Command], Command]:
    """Return a decorator for `--password-file`, which passes the file's first line as `password`.

    `what` begins the help text.
    """
    return click.option(
        "--password-file",
        "password",
        type=click.File("rb"),
        metavar="FILE",
        callback=lambda _context, _option, file: read_password(file) if file else None,
        help=f"{what}; - for stdin.",
    )


password_option = password_file_option("The cluster's root password, if provd does not know it")


def read_password(file: IO[bytes]) -> str:
    """Return the first line of a file as a password. The rest of stdin may have the answers to questions."""
    line = file.readline(LARGEST_CREDENTIAL + 1)
    if len(line) > LARGEST_CREDENTIAL:
        raise click.BadParameter(f"its first line is larger than {LARGEST_CREDENTIAL} bytes")
    try:
        return decode_text(line.removesuffix(b"\n")).rstrip("\r\t")
    except UnicodeError as exc:
        raise click.BadParameter("it is not UTF-8 text") from exc


def can_ask(yes: bool) -> bool:
    """Whether a command asks the questions of its dialog: at a terminal, and without `--yes`."""
    return not yes and sys.stdin.isatty()


def choose(question: str, choices: Mapping[str, str]) -> str:
    """Ask for one of the numbered values of `choices`, and return its key. The first is the default."""
    click.echo(question, err=True)
    for number, text in enumerate(choices.values(), 1):
        click.echo(f"  {number}  {text}", err=True)
    chosen: int = click.prompt("Choose", default=1, type=click.IntRange(1, len(choices)), err=True)
    return list(choices)[chosen - 1]


def confirm(question: str, yes: bool, *, name: str | None = None) -> None:
    """Ask for confirmation unless `yes` is set, and raise `click.Abort` if the user declines.

    Without a terminal it raises `WrongUse`, so scripts need `--yes`. With a `name`, the user has to type it.
    """
    if yes:
        return
    if not sys.stdin.isatty():
        raise WrongUse(f"{question} Confirm it with --yes")
    if name is None:
        click.confirm(question, abort=True, err=True)
    elif click.prompt(f"{question} To erase, type {name}", "", show_default=False, err=True).strip() != name:
        click.echo(f"That is not {name}. Nothing was erased.", err=True)
        raise click.Abort


def confirm_plan(plan: str, yes: bool) -> None:
    """Ask whether to go on with `plan`. With `yes` it is printed, so that the output still has it."""
    if yes:
        click.echo(plan, err=True)
    confirm(f"{plan} Continue?", yes)


# --- results --------------------------------------------------------------------------------------


def print_json(value: object) -> None:
    click.echo(json.dumps(value, indent=2, ensure_ascii=False))


def print_dry_run(plan: str, output: str) -> None:
    """Print what a command would do, if its operation has no report of checks."""
    if output == "json":
        print_json({"plan": plan})
    else:
        click.echo(f"{plan}\nThis was a dry run: nothing has started.")


def print_table(
    header: Sequence[str], rows: Iterable[Sequence[object]], *, none: str, indent: str = ""
) -> None:
    """Print rows in aligned columns under a header. If there are no rows, print `none` to stderr.

    With an `indent`, the table is part of a report, and its last column wraps.
    """
    cells = [[str(cell) for cell in row] for row in rows]
    if not cells:
        click.echo(none, err=True)
        return
    titles = [title.upper() for title in header]
    widths = [max(len(click.unstyle(cell)) for cell in column) for column in zip(titles, *cells, strict=True)]
    start = len(indent) + sum(widths[:-1]) + 2 * len(widths[:-1])
    for row in [titles, *cells]:
        if indent:
            row[-1] = wrapped_text(
                row[-1], min(shutil.get_terminal_size().columns, WIDEST) - start, " " * start
            )
        padded = (
            cell + " " * (width - len(click.unstyle(cell))) for cell, width in zip(row, widths, strict=True)
        )
        click.echo(indent + "  ".join(padded).rstrip())


def print_fields(fields: Mapping[str, object]) -> None:
    """Print each name with its value on a line, aligned. Empty values are left out."""
    known = {name: str(value) for name, value in fields.items() if value not in (None, "", [])}
    width = max(map(len, known))
    for name, value in known.items():
        click.echo(f"{click.style(name.ljust(width), dim=True)}  {value}")


def age(at: str | None) -> str:
    """Return how long ago an ISO timestamp was, like `3 min ago`, or `never` for None."""
    if at is None:
        return "never"
    return f"{duration(max(0, (clock.now() - datetime.fromisoformat(at)).total_seconds()))} ago"


def minute(at: str | None) -> str:
    """Format an ISO timestamp as local time to the minute, like `2026-03-14 09:30`, or `never` for None."""
    return f"{datetime.fromisoformat(at).astimezone():%Y-%m-%d %H:%M}" if at else "never"


# --- checks ---------------------------------------------------------------------------------------


def print_checks(checks: Iterable[views.CheckView], conclusion: str = "", *, err: bool = False) -> None:
    """Print check results, such as those of preflight or doctor, and then `conclusion` if there is one."""
    width = min(shutil.get_terminal_size().columns, WIDEST)
    for line in check_lines(list(checks), width):
        click.echo(line, err=err)
    if conclusion:
        click.echo(wrapped_text(conclusion, width, ""), err=err)


def check_lines(checks: Sequence[views.CheckView], width: int) -> Iterator[str]:
    """Yield the output lines of checks: symbol, name and message, then evidence and advice below."""
    name = max((len(check_words(check["name"])) for check in checks), default=0)
    indent = " " * (name + 4)
    for check in checks:
        symbol, colour = SYMBOLS["note" if check.get("note") else check["result"]]
        message = wrapped_text(check["message"], width - len(indent), indent)
        yield f"{click.style(symbol, fg=colour)} {check_words(check['name']):{name}}  {message}"
        if evidence := check["evidence"]:
            yield f"{indent}{wrapped_text(f'({evidence})', width - len(indent), indent)}"
        if check["advice"]:
            yield f"{indent}→ {wrapped_text(check['advice'], width - len(indent) - 2, indent + '  ')}"


def in_words_of_command(text: str) -> str:
    """Return `text` with options named by their flags, and by their command if the running one lacks them."""
    text = in_words_of(Channel.COMMAND, text)
    context = click.get_current_context(silent=True)
    commands = context.meta.get(COMMAND_OF_FLAG, {}) if context else {}
    return re.sub(
        "add `(--[a-z-]+)", lambda it: f"run `{commands[it[1]]} {it[1]}" if it[1] in commands else it[0], text
    )


def wrapped_text(text: str, width: int, indent: str) -> str:
    """Wrap text to `width`, with `indent` before each line after the first.

    Text in backticks stays on one line, so that it can be copied. Options are named by their flags.
    """
    text = in_words_of_command(text)
    glued = re.sub("`[^`]*`", lambda code: code[0].replace(" ", "\0"), text)
    lines = textwrap.wrap(glued, max(width, 30), break_long_words=False, break_on_hyphens=False)
    return f"\n{indent}".join(lines).replace("\0", " ")
