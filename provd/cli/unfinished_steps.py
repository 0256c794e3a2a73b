"""`provd host unfinished`, `repair` and `retry`: list and continue what has stopped on a host."""

from urllib.parse import quote

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.errors import WrongUse
from provd.cli.output import (
    host_argument,
    output_option,
    password_option,
    print_json,
    print_table,
)


@click.command("unfinished")
@host_argument
@click.option("--dismiss", metavar="STEP", help="Forget this step. Changes nothing in the cluster.")
@output_option
@click.pass_obj
def leftovers(client: Client, host: str, dismiss: str | None, output: str) -> None:
    """List the steps that operations could not do or undo."""
    found = client.host(host)
    path = f"/api/hosts/{found['id']}/leftovers"
    if dismiss is not None:
        client.request("DELETE", f"{path}/{quote(dismiss, safe='')}")
    unfinished = client.get(path, returns=views.LeftoverList)
    if output == "json":
        print_json(unfinished)
        return
    rows = [(step["step"], step["message"]) for step in unfinished["leftovers"]]
    none = unfinished["cannot_repair"] if found["operation_id"] else "No step is unfinished."
    print_table(("step", "what is unfinished"), rows, none=none or "")
    if rows and unfinished.get("in_maintenance"):
        if shutdown := unfinished.get("shutdown"):
            click.echo(f"{shutdown['message']} {shutdown['advice']}".strip(), err=True)
        click.echo(
            f"It is in maintenance. To end it: provd host maintenance {found['hostname']} off", err=True
        )
    elif rows and unfinished["cannot_repair"]:
        click.echo(unfinished["cannot_repair"], err=True)
    elif rows:
        click.echo(f"To resolve this: provd host repair {found['hostname']}", err=True)


@click.command()
@host_argument
@click.option("--mark-ready", is_flag=True, help="Only mark a failed host as ready, if it is an online node.")
@password_option
@plan_options
@click.pass_obj
def repair(client: Client, host: str, mark_ready: bool, password: str | None, flags: Flags) -> None:
    """Continue what has stopped. Erases nothing.

    It retries a failed join, or repeats the unfinished steps and brings guests back. It names them first, and
    asks at a terminal.
    """
    if not mark_ready:
        _go_on(client, host, password, flags)
        return
    if flags.dry_run:
        raise WrongUse("--mark-ready starts no operation, so use it without --dry-run")
    ready = client.post(f"/api/hosts/{client.host(host)['id']}/ready", {}, returns=views.HostView)
    if flags.output == "json":
        print_json(ready)
    click.echo(f"{ready['hostname']} is marked as ready", err=True)


@click.command()
@host_argument
@password_option
@plan_options
@click.pass_obj
def retry(client: Client, host: str, password: str | None, flags: Flags) -> None:
    """Retry a failed join, without another installation.

    It is another name for `provd host repair`.
    """
    _go_on(client, host, password, flags)


def _go_on(client: Client, host: str, password: str | None, flags: Flags) -> None:
    path = f"/api/hosts/{client.host(host)['id']}/repair"
    draft = Draft(client, path, {"cluster_password": password}, flags, returns=views.OperationPlanView)
    draft.needs_yes = False
    draft.run_operation(with_text)
