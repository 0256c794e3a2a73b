"""`provd host unfinished` and `provd host repair`: the steps that operations could not do or undo."""

from urllib.parse import quote

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed, WrongUse
from provd.cli.operations import finish, idle_host
from provd.cli.output import (
    host_argument,
    operation_options,
    output_option,
    print_dry_run,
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
    elif any("provd host apply-profile" not in message for _, message in rows):  # A repair confirms no disks.
        click.echo(f"To resolve this: provd host repair {found['hostname']}", err=True)


@click.command()
@host_argument
@click.option("--mark-ready", is_flag=True, help="Only mark a failed host as ready, if it is an online node.")
@operation_options
@output_option
@click.pass_obj
def repair(
    client: Client, host: str, mark_ready: bool, dry_run: bool, waits: bool, yes: bool, output: str
) -> None:
    """Repeat the unfinished steps, and bring guests back."""
    found = idle_host(client, host) if dry_run else client.host(host)
    path = f"/api/hosts/{found['id']}"
    if mark_ready and dry_run:
        raise WrongUse("--mark-ready starts no operation, so use it without --dry-run")
    if mark_ready:
        ready = client.post(f"{path}/ready", {}, returns=views.HostView)
        if output == "json":
            print_json(ready)
        click.echo(f"{found['hostname']} is marked as ready", err=True)
    elif dry_run:
        unfinished = client.get(f"{path}/leftovers", returns=views.LeftoverList)
        if unfinished["cannot_repair"]:
            raise Failed(unfinished["cannot_repair"])
        steps = [f"- {step['message']}" for step in unfinished["leftovers"]]
        if found["state"] == "failed":
            steps.append("- Its rebuild has failed. provd verifies its old system, and marks it as ready.")
        print_dry_run("\n".join(["This resolves:", *steps]), output)
    else:
        finish(client, client.post(f"{path}/repair", {}, returns=views.OperationView), waits, output)
