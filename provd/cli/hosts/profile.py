"""`provd host apply-profile`: shows how nodes differ from their profiles, and removes that drift."""

import sys
from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import EXIT_CHANGES, Failed, WrongUse
from provd.cli.operations import finish
from provd.cli.output import can_ask, complete_host, confirm, operation_options, output_option, print_json
from provd.domain.text.wording import counted, listed


@click.command()
@click.argument("host", required=False, shell_complete=complete_host)
@click.option(
    "--all",
    "everyone",
    is_flag=True,
    help="All nodes that differ, one at a time. It waits for each, and stops at the first failure.",
)
@operation_options
@output_option
@click.pass_obj
def apply_profile(
    client: Client, host: str | None, everyone: bool, dry_run: bool, waits: bool, yes: bool, output: str
) -> None:
    """Apply the profile to a running node again.

    Prints each difference with its old and new value, asks at a terminal, and removes it. It also imports the
    node's data pools, and runs the script again. It does not reboot the host. With --dry-run, the exit code
    is 5 if there is a difference.
    """
    if everyone == (host is not None):
        raise WrongUse("Name one host, or use --all")
    result: views.DriftView | views.DriftList
    if host is not None:
        result = client.get(f"/api/hosts/{client.host(host)['id']}/drift", returns=views.DriftView)
        nodes: Sequence[views.DriftView] = [result]
    else:
        result = client.get("/api/drift", returns=views.DriftList)
        nodes = result["hosts"]
        for reason in result["skipped"]:
            click.echo(f"Left out: {reason}", err=True)
        if not nodes:
            raise Failed("There is no node that provd can apply a profile to")
    if dry_run:
        if output == "json":
            print_json({"plan": " ".join(map(_summary, nodes)), **result})
        else:
            for node in nodes:
                _print_drift(node, err=False)
        _require_read(nodes)
        if any(node["differences"] for node in nodes):
            raise click.exceptions.Exit(EXIT_CHANGES)
    elif everyone:
        _apply_to_all(client, nodes, yes, output)
    else:
        _print_drift(nodes[0], err=True)
        finish(client, _start(client, nodes[0], yes), waits, output)


def _apply_to_all(client: Client, nodes: Sequence[views.DriftView], yes: bool, output: str) -> None:
    """Apply the profile of each node that differs, and wait for it before the next one begins."""
    ended = []
    for number, node in enumerate(nodes):
        _print_drift(node, err=True)
        try:
            _require_read([node])
            if node["differences"]:  # The import of a pool, or the script, can remove an obstacle.
                operation = _start(client, node, yes)
                ended.append(operation["id"])
                finish(client, operation, True, output, has_own_json=True)
        except click.ClickException:
            if rest := [later["hostname"] for later in nodes[number + 1 :]]:
                click.echo(f"Stopped at {node['hostname']}. Not changed: {listed(rest, 30)}", err=True)
            raise
    if output == "json":
        print_json([client.get(f"/api/operations/{number}") for number in ended])


def _start(client: Client, node: views.DriftView, yes: bool) -> views.OperationView:
    """Ask at a terminal, and start the operation.

    A script needs no --yes, but without it confirms no disks, and so gets no pool on them.
    """
    disks = node["pool_disks"] if yes or sys.stdin.isatty() else ()
    if can_ask(yes):
        uses = f"This uses the blank disks {listed(disks, 30)}. " if disks else ""
        confirm(f"{uses}Apply the profile to {node['hostname']}?", yes)
    path = f"/api/hosts/{node['host_id']}/apply-profile"
    return client.post(path, {"pool_disks": disks}, returns=views.OperationView)


def _require_read(nodes: Sequence[views.DriftView]) -> None:
    if unread := [node["hostname"] for node in nodes if node["unread"]]:
        raise Failed(f"provd could not compare all of {listed(unread, 30)}")


def _summary(node: views.DriftView) -> str:
    name = node["hostname"]
    if node["differences"]:
        return f"{name} has {counted(node['differences'], 'difference')} from its profile."
    return (
        f"{name} was not compared completely." if node["unread"] else f"{name} is as its profile describes."
    )


def _print_drift(node: views.DriftView, *, err: bool) -> None:
    """Print each difference of a node with its old and new value, and what provd could not compare."""
    click.echo(_summary(node), err=err)
    for difference in node["differences"]:
        old, new = (difference["old"] or "none", difference["new"] or "none")
        click.echo(f"  {difference['setting']}: {old} → {new}", err=err)
        if difference["obstacle"]:
            click.secho(f"    Not possible: {difference['obstacle']}", fg="yellow", err=err)
    if node["reboot_for"]:
        click.secho(f"  It needs a reboot, for {listed(node['reboot_for'], 6)}.", fg="yellow", err=err)
    if node["script"]:
        click.echo(f"  The script {node['script']} has run in this version.", err=err)
    for reason in node["unread"]:
        click.secho(f"  Not compared: {reason}", fg="yellow", err=err)
