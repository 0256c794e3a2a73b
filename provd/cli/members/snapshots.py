"""The command for the snapshots of a host."""

import click

from provd.cli.client import Client
from provd.cli.output import age, host_argument, minute, output_option, print_json, print_table
from provd.domain.text.wording import listed


@click.command()
@host_argument
@click.option("--take", is_flag=True, help="Take one now. It is stored if it differs from the last one.")
@output_option
@click.pass_obj
def snapshots(client: Client, host: str, take: bool, output: str) -> None:
    """List the snapshots of a node's settings."""
    path = f"/api/hosts/{client.host(host)['id']}/snapshots"
    found = client.post(path, {}) if take else client.get(path)
    if output == "json":
        print_json(found)
        return
    rows = [
        (
            one["id"],
            minute(one["taken_at"]),
            "; ".join(one["changes"]) or f"for operation {one['operation_id']}",
        )
        for one in found["snapshots"]
    ]
    print_table(("id", "taken", "changes"), rows, none="There is no snapshot yet.")
    for one in found["snapshots"]:
        if one["lost"]:
            lost = listed(one["lost"])
            click.echo(f"Warning: snapshot {one['id']} has lost essential files: {lost}", err=True)
        if one["damaged"]:
            click.echo(f"Warning: snapshot {one['id']} is damaged.", err=True)
    if found["checked_at"]:
        click.echo(f"Last compared with the host {age(found['checked_at'])}.", err=True)
    if found["error"]:
        click.echo(f"The last attempt failed: {found['error']}", err=True)
    if found["paused"]:
        click.echo(f"provd takes none now: {found['paused']}", err=True)
