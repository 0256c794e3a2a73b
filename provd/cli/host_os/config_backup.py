"""`provd host saved-settings`: the configuration backups of a host."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.output import age, host_argument, minute, output_option, print_json, print_table
from provd.domain.text.wording import listed


@click.command("saved-settings")
@host_argument
@click.option("--take", is_flag=True, help="Save them now. They are stored if they have changed.")
@output_option
@click.pass_obj
def snapshots(client: Client, host: str, take: bool, output: str) -> None:
    """List the configuration backups of a node, or make one now."""
    path = f"/api/hosts/{client.host(host)['id']}/snapshots"
    found = (
        client.post(path, {}, returns=views.SavedSnapshotList)
        if take
        else client.get(path, returns=views.SavedSnapshotList)
    )
    if output == "json":
        print_json(found)
        return
    rows = [
        (
            backup["id"],
            minute(backup["taken_at"]),
            "; ".join(backup["changes"]) or f"for operation {backup['operation_id']}",
        )
        for backup in found["snapshots"]
    ]
    print_table(("id", "saved", "changes"), rows, none="There is no configuration backup yet.")
    for backup in found["snapshots"]:
        if backup["lost"]:
            lost = listed(backup["lost"])
            click.echo(
                f"Warning: configuration backup {backup['id']} has lost essential files: {lost}", err=True
            )
        if backup.get("half_restored"):
            click.echo(f"Configuration backup {backup['id']} is of a half-restored system.", err=True)
        if backup["damaged"]:
            click.echo(f"Warning: configuration backup {backup['id']} is damaged.", err=True)
    if found["checked_at"]:
        click.echo(f"Last compared with the host {age(found['checked_at'])}.", err=True)
    if found["error"]:
        click.echo(f"The last attempt failed: {found['error']}", err=True)
    if found["paused"]:
        click.echo(f"provd saves none now: {found['paused']}", err=True)
