"""`provd host join`: add a system that the owner has installed to the cluster."""

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import Draft, Flags, plan_options
from provd.cli.errors import WrongUse
from provd.cli.output import password_file_option
from provd.cli.provisioning.manual_install import ask_manual_login, fingerprint_option
from provd.cli.provisioning.restore_preview import untested_option

PATH = "/api/fresh-system/join"


@click.command()
@click.option("--onto", required=True, metavar="ADDRESS", help="The address that the system has now.")
@fingerprint_option
@password_file_option("Its root password")
@click.option("--name", "hostname", help="The name of the node. Default: the one that it has.")
@click.option("--address", "cidr", metavar="IP/PREFIX", help="Default: the one that it has.")
@click.option("--gateway", metavar="IP", help="For --address.")
@click.option("--dns", metavar="IP", help="For --address.")
@click.option("--type", "server_type", metavar="KEY", help="Its server type, if there are several.")
@untested_option
@click.option("--force", is_flag=True, help="Start although checks are blocked, if they can be overridden.")
@plan_options
@click.pass_obj
def join(
    client: Client,
    /,
    onto: str,
    fingerprint: str | None,
    password: str | None,
    flags: Flags,
    **options: object,
) -> None:
    """Add a system that you installed as a node.

    Install Proxmox VE from a USB stick first: `provd host sheet` shows what to enter. provd does not keep
    the password, and erases no disk.
    """
    address = {name: value for name in ("cidr", "gateway", "dns") if (value := options.pop(name))}
    if 0 < len(address) < 3:
        raise WrongUse("Give --address, --gateway and --dns together")
    body: Json = {name: value for name, value in (*options.items(), ("address", address)) if value}
    body["onto"] = ask_manual_login(client, onto, fingerprint, password)
    Draft(client, PATH, body, flags, returns=views.JoinView).run_operation()
