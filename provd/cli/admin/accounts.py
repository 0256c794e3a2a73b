"""`provd account`: which Proxmox VE accounts can sign in."""

from urllib.parse import quote

import click

from provd.cli import views
from provd.cli.admin.access import ROLE
from provd.cli.client import Client
from provd.cli.output import output_option, print_json, print_table
from provd.domain.accounts import is_account
from provd.domain.roles import Role


@click.group()
def account() -> None:
    """Proxmox VE accounts that can sign in."""


def check_name(_context: click.Context, _argument: click.Parameter, name: str) -> str:
    """Return the argument if it is a Proxmox VE account like `anna@pve`. Otherwise raise `BadParameter`."""
    if not is_account(name):
        raise click.BadParameter(f"{name!r} is not an account like anna@pve")
    return name


name_argument = click.argument("name", metavar="USER@REALM", callback=check_name)


@account.command("list")
@output_option
@click.pass_obj
def list_accounts(client: Client, output: str) -> None:
    """List the accounts with their roles."""
    accounts = client.get("/api/accounts", returns=views.AccountList)["accounts"]
    if output == "json":
        print_json(accounts)
        return
    rows = [(account["name"], account["role"]) for account in accounts]
    print_table(("account", "role"), rows, none="There are no accounts, because provd has no cluster")


@account.command("add")
@name_argument
@click.option("--role", type=ROLE, default=Role.OPERATE.value, show_default=True)
@click.pass_obj
def add_account(client: Client, name: str, role: str) -> None:
    """Give an account a role, or change its role.

    Spell the name as `pveum user list` does.
    """
    client.request("PUT", f"/api/accounts/{quote(name, safe='')}", {"role": role})
    click.echo(f"{name} has the role {role}", err=True)


@account.command("remove")
@name_argument
@click.pass_obj
def remove_account(client: Client, name: str) -> None:
    """Remove the role of an account, and sign it out."""
    client.request("DELETE", f"/api/accounts/{quote(name, safe='')}")
    click.echo(f"Removed the role of {name}", err=True)
