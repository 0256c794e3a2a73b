"""Shows what updates and reboots have changed."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed
from provd.cli.output import minute, output_option, print_json, print_table


@click.command()
@click.option("--package", default="", metavar="TEXT", help="Only packages with this text in their name.")
@click.option("--limit", type=click.IntRange(1, 1000), default=20, help="Show so many runs. Default: 20.")
@output_option
@click.pass_obj
def history(client: Client, package: str, limit: int, output: str) -> None:
    """List past updates, and what they changed.

    Reboots, failed runs and skipped runs are listed too. `provd operation show` has the versions.
    """
    found = client.get(
        "/api/cluster/updates/history", package=package, limit=limit, returns=views.UpdateHistoryView
    )
    if output == "json":
        print_json(found)
        return
    if package.strip():
        _print_changes([attempt for run in found["runs"] for attempt in reversed(run["attempts"])], package)
    else:
        _print_runs(found["runs"])
    if found["caveat"]:
        click.secho(found["caveat"], fg="yellow", err=True)
    if found["next"]:
        click.echo("There are older runs. A higher --limit shows them.", err=True)


def _print_runs(runs: Sequence[views.UpdateRunView]) -> None:
    if not runs:
        click.echo("provd has not updated or rebooted a node yet", err=True)
    for run in runs:
        click.secho(f"{minute(run['started_at'])}  {run['summary']}", bold=True)
        for attempt in run["attempts"]:
            operation = attempt["operation"]
            click.echo(f"  {operation['hostname']} (operation {operation['id']}): {attempt['summary']}")


def _print_changes(attempts: Sequence[views.UpdateResultView], text: str) -> None:
    """Print a table of the package changes in these update attempts.

    `text` is the search term, for the message if there are none.
    """
    rows = [
        (
            minute(operation["started_at"]),
            operation["hostname"],
            package["name"],
            package["summary"],
            operation["id"],
        )
        for operation, packages in ((attempt["operation"], attempt["packages"]) for attempt in attempts)
        for package in packages or ()
    ]
    none = f"No recorded update has changed a package with “{text}” in its name"
    print_table(("when", "host", "package", "change", "operation"), rows, none=none)


def print_update_result(client: Client, operation: views.OperationView, *, err: bool = False) -> None:
    """Print what a finished update or reboot has changed: packages, guests and kept configuration files.

    It prints nothing for other kinds of operations, and for one that is still active.
    """
    if operation["kind"] not in ("update", "restart") or operation["active"]:
        return
    try:
        found = client.get(f"/api/operations/{operation['id']}/result", returns=views.UpdateResultView)
    except Failed as exc:  # The exit code is about the operation.
        click.echo(f"The result cannot be shown: {exc}", err=True)
        return
    details = [
        *(f"{package['name']}: {package['summary']}" for package in found["packages"] or ()),
        *(f"{name}: left unfinished" for name in found["unfinished_packages"]),
        *(guest["summary"] for guest in found["guests"] or ()),
        *(f"{path}: kept your version" for path in found["kept_files"] or ()),
    ]
    click.echo("\n  ".join([f"Result: {found['summary']}", *details]), err=err)
