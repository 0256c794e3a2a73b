"""The command that removes a host."""

from typing import cast

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed
from provd.cli.operations import finish
from provd.cli.output import (
    confirm,
    host_argument,
    operation_options,
    output_option,
    password_option,
    print_dry_run,
)
from provd.cli.provisioning.wipe import describe_disk
from provd.cli.words import guest_labels


@click.command()
@host_argument
@click.option(
    "--cluster",
    type=click.Choice(["remove", "keep"]),
    help="For cluster nodes. remove: also from the cluster and the inventory. keep: only from provd.",
)
@click.option("--erase", "wipe", is_flag=True, help="With --cluster remove: also erase its disks.")
@password_option
@operation_options
@output_option
@click.pass_obj
def remove(
    client: Client,
    host: str,
    cluster: str | None,
    wipe: bool,
    password: str | None,
    dry_run: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Remove a host from provd."""
    found = client.host(host)
    checked = _check_removal(client, found, cluster, wipe, password)
    where = "provd, the cluster and the inventory" if cluster == "remove" else "provd"
    known = (
        client.get(f"/api/hosts/{found['id']}/wipe", returns=views.WipeChecksView)["disks"] if wipe else []
    )
    disks = ", ".join(map(describe_disk, known)) or "the disks that you select when it has reported them"
    erasure = f", and erase {disks}" if wipe else ""
    lost = ", ".join(guest_labels(checked, checked.get("lost_guests", ())))
    for sentence in (*checked["forgets"], *([f"These guests cannot migrate: {lost}."] if lost else [])):
        click.echo(sentence, err=True)
    if dry_run:
        print_dry_run(f"This would remove {found['hostname']} from {where}{erasure}.", output)
        return
    if yes and wipe:
        click.echo(f"This erases {disks}.", err=True)
    confirm(f"Remove {found['hostname']} from {where}{erasure}?", yes)
    body = {"cluster_password": password} if password else None
    query = {"cluster": cluster, "wipe": found["hostname"] if wipe else None}
    operation = cast(
        "views.OperationView | None", client.request("DELETE", f"/api/hosts/{found['id']}", body, **query)
    )
    if operation is not None:
        finish(client, operation, waits, output)
    else:
        click.echo(f"Removed {found['hostname']}", err=True)


def _check_removal(
    client: Client, host: views.HostView, cluster: str | None, wipe: bool, password: str | None
) -> views.RemovalView:
    """Ask the daemon whether the host can be removed, and return what that would entail.

    Raises `Failed` if provd would refuse the removal, or if the host is a node and `--cluster` is missing.
    """
    request = {"keep": cluster != "remove", "wipe": wipe, "cluster_password": password}
    checked = client.post(f"/api/hosts/{host['id']}/removal-check", request, returns=views.RemovalView)
    if checked["problem"]:
        raise Failed(checked["problem"])
    if checked["member"] and cluster is None:
        raise Failed(
            f"{host['hostname']} is in the cluster: use --cluster remove to also remove it from the "
            "cluster and the inventory, or --cluster keep to remove it from provd only"
        )
    return checked
