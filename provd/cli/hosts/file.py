"""`provd apply` and `provd export`: all hosts in one file."""

import json
import shlex
from collections.abc import Iterator
from pathlib import Path
from typing import IO

import click
lazy import yaml

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import EXIT_CHANGES, Blocked, WrongUse
from provd.cli.output import WIDEST, confirm, output_option, print_json, print_table, yes_option
from provd.cli.output_file import FILE, STDOUT, writing
from provd.domain.checks import blocked, check_view
from provd.domain.errors import ConfigError
from provd.system.small_files import exists
lazy from provd.config.yaml_file import Document
lazy from provd.domain.text.input_parser import MAX_ITEMS
lazy from provd.provisioning.hosts.declared import HostsFile

LARGEST_FILE = 1024 * 1024
FORMATS = {
    "yaml": "/api/hosts/export",
    "json": "/api/hosts/export",
    "ansible": "/api/hosts/ansible-inventory",
    "known_hosts": "/api/hosts/known-hosts",
}


@click.command()
@click.argument("file", type=click.File("rb"))
@click.option("--dry-run", is_flag=True, help="Only show the changes. The exit code is 5 if there are any.")
@yes_option
@output_option
@click.pass_obj
def apply(client: Client, file: IO[bytes], dry_run: bool, yes: bool, output: str) -> None:
    """Register and change hosts as defined in a file.

    Shows all changes and asks before it makes them. Never starts a rebuild and never removes a host. FILE is
    YAML or JSON as `provd export` writes it, or - for stdin.
    """
    document = Document(Path(file.name), file, LARGEST_FILE)
    if not document.values:
        raise ConfigError(f"{file.name}: is empty. It needs a list `hosts`, as `provd export` writes it")
    if ("hosts", MAX_ITEMS) in document.lines:
        raise ConfigError(f"{file.name}: has more than {MAX_ITEMS} hosts. Split it into several files")
    hosts = document.as_json(HostsFile)
    try:
        plan = client.post("/api/hosts/apply", hosts, dry_run="true", returns=views.PlanView)
    except WrongUse as exc:
        if not exc.errors:
            raise
        errors = [(tuple(error["path"]), error["detail"]) for error in exc.errors]
        raise ConfigError(document.explain(errors, HostsFile)) from exc
    if output == "json":
        print_json(plan)
    else:
        print_plan(plan, file.name)
    if problems := [change for change in plan["changes"] if change["problem"]]:
        checks = [check_view(blocked(change["hostname"], change["problem"])) for change in problems]
        raise Blocked("Nothing has changed, because not all changes are possible", checks)
    if dry_run:
        raise click.exceptions.Exit(EXIT_CHANGES if plan["changes"] else 0)
    if plan["changes"]:
        confirm("Make these changes?", yes)
    # Also without changes, provd has to know what the file declares.
    client.post("/api/hosts/apply", hosts, plan=plan["plan"])
    if plan["changes"]:
        click.echo("\n".join(["Done.", *plan.get("next_steps", ())]), err=True)


def print_plan(plan: views.PlanView, file: str) -> None:
    """Print the changes that `provd apply` would make, and the hosts that are not in the file."""
    rows = [row for change in plan["changes"] for row in rows_of(change)]
    print_table(("host", "setting", "now", "new"), rows, none=f"All hosts are as defined in {file}")
    for note in plan["notes"]:
        click.echo(note, err=True)
    if plan["unlisted"]:
        click.echo(f"Not in the file, and not changed: {', '.join(plan['unlisted'])}", err=True)


def rows_of(change: views.HostChangeView) -> Iterator[tuple[str, str, str, str]]:
    """Yield a table row for each changed setting of a host, with its old and new value.

    The name of the host is in the first row only.
    """
    host = (
        click.style(f"+ {change['hostname']}", fg="green") if change["is_new"] else f"~ {change['hostname']}"
    )
    for field in change["fields"]:
        yield host, field["name"], text_of(field["before"]), text_of(field["after"])
        host = ""


def text_of(value: object) -> str:
    """Format a JSON value for a table cell. None is `-`, and lists are joined with commas."""
    match value:
        case None:
            return "-"
        case list():
            return ", ".join(map(text_of, value))
        case str():
            return value
    return json.dumps(value)


@click.command()
@click.argument("file", type=FILE, required=False)
@click.option(
    "-o",
    "--output",
    type=click.Choice(list(FORMATS)),
    default="yaml",
    show_default=True,
    help="The format. ansible: a dynamic inventory. known_hosts: the SSH host keys that provd has pinned.",
)
@yes_option
@click.pass_obj
def export(client: Client, file: Path | None, output: str, yes: bool) -> None:
    """Write the definitions of all hosts to a file, or to stdout.

    `provd apply` accepts the file, also for another provd.
    """
    text = _exported(client, output)
    if file is None or file == STDOUT:
        click.echo(text, nl=False)
        return
    if output == "known_hosts" and exists(file):
        raise WrongUse(
            f"{file} may have the keys of other machines. To add those of provd, run: "
            f"provd export -o known_hosts >> {shlex.quote(str(file))}"
        )
    if exists(file):
        confirm(f"Replace {file}?", yes)
    with writing(file, ["export", "--output", output], mode=0o666) as target:
        target.write(text.encode())


def _exported(client: Client, output: str) -> str:
    if output == "known_hosts":
        with client.stream(FORMATS[output]) as response:
            return response.read().decode()
    document = client.get(FORMATS[output])
    if output == "yaml":
        return yaml.safe_dump(document, allow_unicode=True, sort_keys=False, width=WIDEST)
    return json.dumps(document, indent=2, ensure_ascii=False) + "\n"
