"""`provd host inventory`: sends one host or all to the inventory service."""

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.errors import Failed, WrongUse
from provd.cli.output import complete_host, output_option, print_json
from provd.domain.text.wording import listed

_DRY_RUN = "This was a dry run: nothing was sent."


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.option("--all", "everyone", is_flag=True, help="Send each host that has a system.")
@click.option("--id", "entry_id", metavar="ID", help="The host has this entry. Only without a find request.")
@click.option("--create", is_flag=True, help="Forget its entry, and create one unless find has a match.")
@click.option("--dry-run", is_flag=True, help="Only show the requests.")
@output_option
@click.pass_obj
def inventory(
    client: Client,
    host: str | None,
    everyone: bool,
    entry_id: str | None,
    create: bool,
    dry_run: bool,
    output: str,
) -> None:
    """Create or update the entry of a host in your inventory service.

    With --all, a failure does not stop the other hosts, and the exit code is 1.
    """
    if everyone == (host is not None):
        raise WrongUse("Name a host, or use --all")
    if entry_id is not None and create:
        raise WrongUse("Use either --id or --create")
    if host is None:
        if entry_id is not None or create:
            raise WrongUse("--id and --create are about one host: name it instead of --all")
        _send_all(client, dry_run=dry_run, output=output)
        return
    found = client.host(host)
    result = _send(client, found, {"create": create} if entry_id is None else {"id": entry_id}, dry_run)
    if output == "json":
        print_json(result)
    elif dry_run:
        click.echo("\n".join(f"{key}: {request}" for key, request in result["requests"].items()))
        click.echo(_DRY_RUN, err=True)
    elif result["registered"]:
        click.echo(f"{found['hostname']} is in the inventory", err=True)
    else:
        message = (
            f"Saved the ID {entry_id}. provd uses it when it has installed or rebuilt {found['hostname']}."
        )
        click.echo(message, err=True)


def _send(client: Client, host: views.HostView, choice: Json, dry_run: bool) -> views.InventoryRequestsView:
    return client.post(
        f"/api/hosts/{host['id']}/inventory",
        choice,
        dry_run=str(dry_run).lower(),
        returns=views.InventoryRequestsView,
    )


def _send_all(client: Client, *, dry_run: bool, output: str) -> None:
    """Send each host that has a system, and print its result. Raises `Failed` at the end if any failed."""
    results: list[Json] = []
    for host in client.hosts():
        name = host["hostname"]
        if host["state"] == "registered":
            click.echo(f"{name}: left out, because it is neither installed nor imported", err=True)
            continue
        result: Json = {"hostname": name, "requests": {}, "registered": False, "error": None}
        try:
            result |= _send(client, host, {}, dry_run)
            requests = [f"{key}: {request}" for key, request in result["requests"].items()]
            lines = requests if dry_run else ["in the inventory"]
        except Failed as exc:
            result["error"] = exc.message
            lines = [f"failed: {exc.message}"]
        results.append(result)
        if output != "json":
            click.echo("\n".join(f"{name}: {line}" for line in lines))
    if output == "json":
        print_json(results)
    if dry_run:
        click.echo(_DRY_RUN, err=True)
    if not results:
        raise Failed("No host has a system. `provd cluster import` adds the nodes of your cluster")
    if failed := [result["hostname"] for result in results if result["error"]]:
        raise Failed(f"Failed for {listed(failed)}")
