"""`provd cluster connect`, `disconnect` and `import`."""

import sys
from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.admin.self_backup import print_other_instances, read_key, restore_from_backup
from provd.cli.client import Client
from provd.cli.cluster.root_login import PATH, ask_login, login_options, retry_login
from provd.cli.errors import Blocked, Unanswered
from provd.cli.output import confirm, output_option, print_json, print_table, yes_option
from provd.domain.cluster import unattended
from provd.domain.cluster.cluster import cluster_label


@click.command()
@click.argument("address", default="")
@login_options
@click.option("--create-cluster", metavar="NAME", help="Make a standalone node a cluster of one.")
@output_option
@click.pass_obj
def connect(
    client: Client,
    address: str,
    fingerprint: str | None,
    password: str | None,
    second_factor: str | None,
    create_cluster: str | None,
    output: str,
) -> None:
    """Connect your cluster or standalone node, and import its nodes.

    ADDRESS is any node. The default is proxmox.existing_node. provd logs in as root@pam once, creates its own
    API token and SSH key, and does not keep the password.
    """
    _print_unattended()
    login = ask_login(client, address, fingerprint, password, second_factor)
    try:
        imported = retry_login(
            login,
            lambda: client.post(PATH, {**login, "create_cluster": create_cluster}, returns=views.ImportView),
        )
    except Unanswered as exc:
        if not sys.stdin.isatty() or exc.field != "recovery_key":
            raise
        click.echo(f"{exc.cause} To recover it, give its recovery key", err=True)
        restore_from_backup(client, {"recovery_key": read_key(None)}, login)
        return
    click.echo(f"Connected to {cluster_label(imported['cluster'])}", err=True)
    print_nodes(imported, output)
    if not print_other_instances(imported):
        return
    if imported["other_copies"] and sys.stdin.isatty() and click.confirm("Recover it?", True, err=True):
        restore_from_backup(client, {"recovery_key": read_key(None)}, {})
        return
    click.echo(
        "With its recovery key, `provd recovery restore` gets it back. Without, its hosts, settings and "
        "configuration backups are lost, and `provd recovery others --remove` removes its access",
        err=True,
    )


def _print_unattended() -> None:
    """Print what provd does by itself once it is connected."""
    actions = (
        click.wrap_text(action, initial_indent="- ", subsequent_indent="  ") for action in unattended.ACTIONS
    )
    lines = [click.wrap_text(unattended.ACCESS), *actions, click.wrap_text(unattended.LIMIT), ""]
    click.echo("\n".join(lines), err=True)


@click.command()
@click.option("--force", is_flag=True, help="Also if provd cannot remove its token and key.")
@yes_option
@click.pass_obj
def disconnect(client: Client, force: bool, yes: bool) -> None:
    """Remove provd's access from the cluster, and forget it.

    That removes its API token and SSH key. The nodes keep running.
    """
    click.echo(
        "That ends a rollout, the update schedule and the saving of settings. It also signs out root@pam "
        "and all other Proxmox VE accounts for good, unless provisioning.yaml names the cluster. They lose "
        "their roles. To sign in afterwards, run `provd sign-in` on provd's machine.",
        err=True,
    )
    shown = client.get(f"{PATH}/unfinished", returns=views.UnfinishedChangesView)["changes"]
    _warn(shown)
    confirm("Remove provd's access from the cluster?", yes)
    left = client.request("DELETE", PATH, force=str(force).lower(), returns=views.DisconnectedView)["left"]
    click.echo("Disconnected" + ("" if left else ". The cluster no longer accepts token and key"), err=True)
    _warn([sentence for sentence in left if sentence not in shown])


def _warn(sentences: Sequence[str]) -> None:
    for sentence in sentences:
        click.secho(f"Warning: {sentence}", fg="yellow", err=True)


@click.command("import")
@click.option("--type", "server_type", metavar="KEY", help="The server type of the new hosts.")
@output_option
@click.pass_obj
def import_members(client: Client, server_type: str | None, output: str) -> None:
    """Register the nodes that are not hosts yet.

    Nothing is changed on them. The exit code is 3 if one could not be imported.
    """
    imported = client.post("/api/cluster/import", {"server_type": server_type}, returns=views.ImportView)
    print_nodes(imported, output)
    if any(node["host_id"] is None for node in imported["members"]):
        raise click.exceptions.Exit(Blocked.exit_code)


def print_nodes(imported: views.ImportView, output: str) -> None:
    """Print the result of a cluster import: each node with its host ID, or why it was not imported."""
    if output == "json":
        print_json(imported)
        return
    rows = [
        (node["name"], node["host_id"] or f"not imported: {node['problem'] or 'an operation is changing it'}")
        for node in imported["members"]
    ]
    print_table(("node", "host"), rows, none=f"No node was imported yet: {imported['problem']}")
