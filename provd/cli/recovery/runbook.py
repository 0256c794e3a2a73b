"""`provd recovery sheet`"""

import click

from provd.cli.client import Client, Json
from provd.cli.output import folded, minute, output_option, print_json

WIDTH = 80
"""That of paper, whatever the terminal has."""


@click.command()
@output_option
@click.pass_obj
def sheet(client: Client, output: str) -> None:
    """Show the sheet for the day when a node dies, and the dashboard with it.

    It has the addresses, the disks to keep, the places of copies and backups, and the steps in their order.
    It has no secret. Print it, or save it outside the cluster.
    """
    found = client.get("/api/recovery/sheet")
    if output == "json":
        print_json(found)
    else:
        print_recovery_sheet(found)


def print_recovery_sheet(found: Json) -> None:
    click.secho(f"If a node of {found['cluster'] or 'the cluster'} dies", bold=True)
    click.echo(f"As of {minute(found['at'])}")
    click.echo(f"provd: {found['dashboard'] or 'address unknown'}")
    click.echo(f"SSH port of the nodes: {found['ssh_port']}")
    for warning in found["warnings"]:
        _item("! ", warning)
    if found["nodes"]:
        click.secho("\nSteps", bold=True)
        _item("", found["legend"])
        for number, step in enumerate(found["steps"], start=1):
            _item(f"{number}. ", f"{step['title']}. {step['text']}")
            for command in step["commands"]:
                click.echo(f"     {command}")
        click.secho("\nNodes, and the disks to keep", bold=True)
        click.echo("A disk behind a controller that is passed to a guest is not listed.")
        for node in found["nodes"]:
            _print_node(node)
    for one in found["lists"]:
        click.secho(f"\n{one['title']}", bold=True)
        for line in one["lines"]:
            _item("- ", line)


def _print_node(node: Json) -> None:
    _item(f"{node['name']}: ", ", ".join([node["address"] or "address unknown", *node["details"]]))
    disks = ["{model}, serial {serial}, {size}: {holds}".format_map(one) for one in node["disks"]]
    for line in disks or ["provd does not know its disks. Keep all of them."]:
        _item("  - ", line)
    if node["unsaved"]:
        _item("  ! ", f"In no known copy: {node['unsaved']}")


def _item(start: str, text: str) -> None:
    click.echo(start + folded(text, WIDTH - len(start), " " * len(start)))
