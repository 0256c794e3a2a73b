"""`provd recovery sheet`: prints the runbook for the day when a node dies."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.output import minute, output_option, print_json, wrapped_text

WIDTH = 80
"""The line width, which suits paper and does not depend on the terminal."""


@click.command()
@output_option
@click.pass_obj
def sheet(client: Client, output: str) -> None:
    """Show the sheet for the day when a node dies, and the dashboard with it.

    It has the addresses, the disks to keep, the places of all backups, and the steps in their order.
    It has no secret. Print it, or save it outside the cluster.
    """
    found = client.get("/api/recovery/sheet", returns=views.RecoverySheet)
    if output == "json":
        print_json(found)
    else:
        print_recovery_sheet(found)


def print_recovery_sheet(found: views.RecoverySheet) -> None:
    """Print the runbook for a dead node: addresses, warnings, steps, nodes with disks, and other lists."""
    click.secho(f"If a node of {found['cluster'] or 'the cluster'} dies", bold=True)
    click.echo(f"As of {minute(found['at'])}")
    click.echo(f"provd: {found['dashboard'] or 'address unknown'}")
    click.echo(f"SSH port of the nodes: {found['ssh_port']}")
    for warning in found["warnings"]:
        _print_wrapped("! ", warning)
    if found["nodes"]:
        click.secho("\nSteps", bold=True)
        _print_wrapped("", found["legend"])
        for number, step in enumerate(found["steps"], start=1):
            _print_wrapped(f"{number}. ", f"{step['title']}. {step['text']}")
            for command in step["commands"]:
                click.echo(f"     {command}")
        click.secho("\nNodes, and the disks to keep", bold=True)
        click.echo("A disk behind a controller that is passed to a guest is not listed.")
        for node in found["nodes"]:
            _print_node(node)
    for section in found["lists"]:
        click.secho(f"\n{section['title']}", bold=True)
        for line in section["lines"]:
            _print_wrapped("- ", line)


def _print_node(node: views.RecoverySheetNode) -> None:
    """Print a node's entry in the runbook: its address, the disks to keep, and data that has no backup."""
    _print_wrapped(f"{node['name']}: ", ", ".join([node["address"] or "address unknown", *node["details"]]))
    disks = ["{model}, serial {serial}, {size}: {holds}".format_map(disk) for disk in node["disks"]]
    for line in disks or ["provd does not know its disks. Keep all of them."]:
        _print_wrapped("  - ", line)
    if node["unsaved"]:
        _print_wrapped("  ! ", f"In no known backup or replica: {node['unsaved']}")


def _print_wrapped(start: str, text: str) -> None:
    """Print `text` after the prefix `start`, wrapped to `WIDTH` with a hanging indent."""
    click.echo(start + wrapped_text(text, WIDTH - len(start), " " * len(start)))
