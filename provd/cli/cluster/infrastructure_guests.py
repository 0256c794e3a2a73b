"""`provd cluster servers`: the infrastructure guests, which the nodes depend on."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.output import output_option, print_json, print_table
from provd.cli.words import guest_label

PATH = "/api/cluster/servers"
ROLES = ("gateway", "name_server", "qdevice", "storage", "backup_server")

guest_argument = click.argument("vmid", type=click.IntRange(100, 999_999_999))
role_argument = click.argument("role", type=click.Choice(ROLES, case_sensitive=False), metavar="ROLE")


@click.group(invoke_without_command=True)
@click.pass_context
def servers(context: click.Context) -> None:
    """Show or correct which guests the nodes depend on."""
    if context.invoked_subcommand is None:
        context.invoke(list_servers, output="table")


@servers.command("list")
@output_option
@click.pass_obj
def list_servers(client: Client, output: str) -> None:
    """List the infrastructure guests.

    `provd cluster check` looks again.
    """
    print_servers(client.get(PATH, returns=views.ServerGuestList), output)


@servers.command()
@guest_argument
@role_argument
@click.option("--storage", metavar="ID", default="", help="The storage that it serves.")
@click.option("--address", metavar="IP", default="", help="Where the nodes reach it.")
@output_option
@click.pass_obj
def add(client: Client, /, vmid: int, output: str, **chosen: str) -> None:
    """Name an infrastructure guest that provd has not found.

    ROLE is gateway, name_server, qdevice, storage or backup_server.
    """
    print_servers(client.request("POST", f"{PATH}/{vmid}", chosen, returns=views.ServerGuestList), output)


@servers.command()
@guest_argument
@role_argument
@click.option("--storage", metavar="ID", default="", help="Deny it only for this storage.")
@output_option
@click.pass_obj
def deny(client: Client, /, vmid: int, output: str, **chosen: str) -> None:
    """Say that a guest does not have a listed role."""
    denial = {**chosen, "denied": True}
    print_servers(client.request("POST", f"{PATH}/{vmid}", denial, returns=views.ServerGuestList), output)


@servers.command()
@guest_argument
@output_option
@click.pass_obj
def reset(client: Client, vmid: int, output: str) -> None:
    """Remove your corrections of a guest."""
    print_servers(client.request("DELETE", f"{PATH}/{vmid}", returns=views.ServerGuestList), output)


def print_servers(found: views.ServerGuestList, output: str) -> None:
    """Print the infrastructure guests with their roles, and the roles that the user has denied."""
    if output == "json":
        print_json(found)
        return
    rows = [
        (
            guest_label(server),
            server["role"],
            server["storage"] or server["path"],
            server["address"],
            server["reason"],
        )
        for server in found["servers"]
    ]
    rows += [
        (str(correction["vmid"]), correction["role"], correction["storage"], "", "denied by you")
        for correction in found["corrections"]
        if correction["denied"]
    ]
    none = "provd knows no guest that the nodes depend on. `provd cluster check` looks again."
    print_table(("guest", "role", "serves", "address", "reason"), rows, none=none)
