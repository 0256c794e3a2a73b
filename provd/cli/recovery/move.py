"""The command that moves a running node to a new disk or machine."""

import click

from provd.cli import views
from provd.cli.client import Client, chosen_fields
from provd.cli.confirmation import losses, print_findings, print_summary, verbose_option
from provd.cli.errors import WrongUse, raise_if_blocked
from provd.cli.operations import finish
from provd.cli.output import (
    confirm_plan,
    guests_option,
    host_argument,
    operation_options,
    output_option,
    print_json,
)
from provd.cli.provisioning.rebuild import back_up_option, backup_storage_option


@click.command()
@host_argument
@guests_option
@back_up_option
@backup_storage_option
@click.option("--leave-behind", is_flag=True, help="Data that provd cannot take along stays on the old disk.")
@click.option("--back", is_flag=True, help="Go back to the old disk. Start the node from it first.")
@verbose_option
@operation_options
@output_option
@click.pass_obj
def move(
    client: Client,
    /,
    host: str,
    back: bool,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
    **options: object,
) -> None:
    """Move a running node to a new disk or machine.

    provd migrates or backs up its guests, saves it and switches it off. It erases nothing. Then you change
    the hardware, and `provd host replace` brings the node and its guests back. Run this command again to see
    the next step.
    """
    body = chosen_fields(options)
    if back and (body or dry_run):
        raise WrongUse("--back takes neither --dry-run nor the options that prepare a move")
    path = f"/api/hosts/{client.host(host)['id']}/move"
    if back:
        finish(client, client.request("DELETE", path, returns=views.OperationView), waits, output)
        return
    if not body and not dry_run and (prepared := client.get(path, returns=views.MoveView))["off_at"]:
        (print_json if output == "json" else _print_next)(prepared)
        return
    report = client.post(path, body, dry_run="true", returns=views.MoveCheckView)
    if dry_run and output == "json":
        print_json(report)
    raise_if_blocked([report])
    print_findings([report], verbose)
    _print_plan(report)
    if dry_run:
        return
    confirm_plan(f"This switches {report['hostname']} off.", yes)
    finish(client, client.post(path, body, returns=views.OperationView), waits, output)
    if waits:
        _print_next(client.get(path, returns=views.MoveView))
    else:
        click.echo(f"When it has ended, this shows the next step: provd host move {host}", err=True)


def _print_plan(report: views.MoveCheckView) -> None:
    """Print a summary of a move to new hardware: what happens, what stays on the old disk, the way back."""
    lists = losses([report])
    lists["Only on the old disk"] = lists.pop("Lost")
    plan = f"{report['hostname']} is saved and switched off. Then you change the hardware, and replace it."
    print_summary({"Move": [plan], **lists, "Erased": ["Nothing."], "Way back": [report["way_back"]]})


def _print_next(prepared: views.MoveView) -> None:
    print_summary({"Next": prepared["next_steps"]})
