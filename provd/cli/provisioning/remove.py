"""The command that removes a host."""

from typing import override

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.errors import Failed
from provd.cli.operations import finish
from provd.cli.output import (
    host_argument,
    password_option,
)


@click.command()
@host_argument
@click.option(
    "--cluster",
    type=click.Choice(["remove", "keep"]),
    help="For cluster nodes. remove: also from the cluster and the inventory. keep: only from provd.",
)
@click.option("--erase", "wipe", is_flag=True, help="With --cluster remove: also erase its disks.")
@password_option
@plan_options
@click.pass_obj
def remove(
    client: Client, host: str, cluster: str | None, wipe: bool, password: str | None, flags: Flags
) -> None:
    """Remove a host from provd."""
    found = client.host(host)
    name = found["hostname"]
    request = {"keep": cluster != "remove", "wipe": wipe, "cluster_password": password}
    draft = _Removal(
        client, f"/api/hosts/{found['id']}/removal-check", request, flags, returns=views.RemovalView
    )
    if problem := draft.plan["problem"]:
        raise Failed(problem)
    if draft.plan["member"] and cluster is None:
        raise Failed(
            f"{name} is in the cluster: use --cluster remove to also remove it from the "
            "cluster and the inventory, or --cluster keep to remove it from provd only"
        )
    draft.query = {"cluster": cluster, "wipe": name if wipe else None}
    if operation := draft.run(views.OperationView, with_text):
        finish(client, operation, flags.waits, flags.output)
    elif not flags.dry_run:
        click.echo(f"Removed {name}", err=True)


class _Removal(Draft[views.RemovalView]):
    """A removal has a route of its own for the plan, and takes its choices in the query."""

    query: Json

    @override
    def dry_run(self) -> views.RemovalView:
        return self.client.post(self.path, self.request, returns=views.RemovalView)

    @override
    def start[Started](self, started: type[Started]) -> Started:
        body = {"cluster_password": self.request["cluster_password"], **self.plan["as_shown"]}
        path = self.path.removesuffix("/removal-check")
        return self.client.request("DELETE", path, body, returns=started, **self.query)
