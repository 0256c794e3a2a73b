"""`provd host unfinished` and `provd host repair`: the steps that operations could not do or undo."""

from urllib.parse import quote

import click

from provd.cli.client import Client
from provd.cli.operations import finish
from provd.cli.output import host_argument, output_option, print_json, print_table, wait_option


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
    unfinished = client.get(path)
    if output == "json":
        print_json(unfinished)
        return
    rows = [(step["step"], step["message"]) for step in unfinished["leftovers"]]
    none = unfinished["cannot_repair"] if found["operation_id"] else "No step is unfinished."
    print_table(("step", "what is unfinished"), rows, none=none)
    if rows and unfinished.get("in_maintenance"):
        click.echo(
            f"It is in maintenance. To end it: provd host maintenance {found['hostname']} off", err=True
        )
    elif rows:
        click.echo(
            unfinished["cannot_repair"] or f"To resolve this: provd host repair {found['hostname']}", err=True
        )


@click.command()
@host_argument
@wait_option
@output_option
@click.pass_obj
def repair(client: Client, host: str, waits: bool, output: str) -> None:
    """Repeat the unfinished steps, and bring guests back."""
    finish(client, client.post(f"/api/hosts/{client.host(host)['id']}/repair", {}), waits, output)
