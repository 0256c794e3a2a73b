"""`provd host inventory`: sends a host to the inventory service."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import WrongUse
from provd.cli.output import host_argument, output_option, print_json


@click.command()
@host_argument
@click.option("--id", "entry_id", metavar="ID", help="The host has this entry. Only without a find request.")
@click.option("--create", is_flag=True, help="Forget its entry, and create one unless find has a match.")
@click.option("--dry-run", is_flag=True, help="Only show the requests.")
@output_option
@click.pass_obj
def inventory(
    client: Client, host: str, entry_id: str | None, create: bool, dry_run: bool, output: str
) -> None:
    """Create or update the entry of a host in your inventory service."""
    if entry_id is not None and create:
        raise WrongUse("Use either --id or --create")
    found = client.host(host)
    result = client.post(
        f"/api/hosts/{found['id']}/inventory",
        {"create": create} if entry_id is None else {"id": entry_id},
        dry_run=str(dry_run).lower(),
        returns=views.InventoryRequestsView,
    )
    if output == "json":
        print_json(result)
    elif dry_run:
        click.echo("\n".join(f"{key}: {request}" for key, request in result["requests"].items()))
        click.echo("This was a dry run: nothing was sent.", err=True)
    elif result["registered"]:
        click.echo(f"{found['hostname']} is in the inventory", err=True)
    else:
        message = (
            f"Saved the ID {entry_id}. provd uses it when it has installed or rebuilt {found['hostname']}."
        )
        click.echo(message, err=True)
