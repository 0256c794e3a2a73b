"""The command that moves a running node to a new disk or machine."""

import click

from provd.cli import views
from provd.cli.client import Client, chosen_fields
from provd.cli.confirmation import Draft, Flags, plan_options, print_summary
from provd.cli.errors import WrongUse
from provd.cli.operations import finish
from provd.cli.output import guests_option, host_argument, print_json
from provd.cli.provisioning.rebuild import back_up_option, backup_storage_option


@click.command()
@host_argument
@guests_option
@back_up_option
@backup_storage_option
@click.option("--leave-behind", is_flag=True, help="Data that provd cannot take along stays on the old disk.")
@click.option("--back", is_flag=True, help="Go back to the old disk. Start the node from it first.")
@plan_options
@click.pass_obj
def move(client: Client, /, host: str, back: bool, flags: Flags, **options: object) -> None:
    """Move a running node to a new disk or machine.

    provd migrates or backs up its guests, saves it and switches it off. It erases nothing. Then you change
    the hardware, and `provd host replace` brings the node and its guests back. Run this command again to see
    the next step.
    """
    body = chosen_fields(options)
    if back and (body or flags.dry_run):
        raise WrongUse("--back takes neither --dry-run nor the options that prepare a move")
    path = f"/api/hosts/{client.host(host)['id']}/move"
    if back:
        finish(client, client.request("DELETE", path, returns=views.OperationView), flags.waits, flags.output)
        return
    if not body and not flags.dry_run and (prepared := client.get(path, returns=views.MoveView))["off_at"]:
        (print_json if flags.output == "json" else _print_next)(prepared)
        return
    Draft(client, path, body, flags, returns=views.MoveCheckView).run_operation()
    if flags.dry_run:
        return
    if flags.waits:
        _print_next(client.get(path, returns=views.MoveView))
    else:
        click.echo(f"When it has ended, this shows the next step: provd host move {host}", err=True)


def _print_next(prepared: views.MoveView) -> None:
    print_summary({"Next": prepared["next_steps"]})
