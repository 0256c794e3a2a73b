"""`provd cluster connect`, `disconnect` and `import`."""

import sys

import click

from provd.cli.client import Client, Json
from provd.cli.errors import Blocked, WrongUse
from provd.cli.output import confirm, output_option, password_option, print_json, print_table, yes_option

PATH = "/api/cluster/connection"


@click.command()
@click.argument("address")
@click.option("--fingerprint", help="SHA-256 of the member's certificate. Default: show it, and ask.")
@password_option
@click.option("--second-factor", metavar="CODE", help="A TOTP code, a recovery key or a Yubico OTP.")
@output_option
@click.pass_obj
def connect(
    client: Client,
    address: str,
    fingerprint: str | None,
    password: str | None,
    second_factor: str | None,
    output: str,
) -> None:
    """Connect the cluster of the member at ADDRESS, and import its members.

    provd logs in as root@pam once, creates its own API token and SSH key, and does not keep the password.
    """
    asks = sys.stdin.isatty()
    if fingerprint is None:
        found = client.post(f"{PATH}/fingerprint", {"address": address})
        address, fingerprint = found["address"], found["fingerprint"]
        shown = (
            f"The certificate of {address} has the fingerprint\n  {fingerprint}\n"
            "Compare it with the output of `pvenode cert info` on that member."
        )
        if not asks:
            raise WrongUse(f"{shown} Then pass it with --fingerprint")
        click.confirm(f"{shown} Is it the same?", abort=True, err=True)
    if password is None:
        if not asks:
            raise WrongUse("Pass the password of root@pam with --password-file")
        password = click.prompt("Password of root@pam", hide_input=True, err=True)
    request = {"address": address, "fingerprint": fingerprint, "password": password}
    try:
        imported = client.post(PATH, {**request, "second_factor": second_factor})
    except WrongUse as exc:
        if not asks or second_factor or [one["path"] for one in exc.errors] != [["second_factor"]]:
            raise
        imported = client.post(PATH, {**request, "second_factor": click.prompt(exc.message, err=True)})
    click.echo(f"Connected to the cluster {imported['cluster']}", err=True)
    print_members(imported, output)


@click.command()
@click.option("--force", is_flag=True, help="Also if provd cannot remove its token and key.")
@yes_option
@click.pass_obj
def disconnect(client: Client, force: bool, yes: bool) -> None:
    """Remove provd's API token and SSH key from the cluster, and forget it. Its members keep running."""
    confirm("Remove provd's access from the cluster?", yes)
    left = client.request("DELETE", PATH, force=str(force).lower())["left"]
    click.echo("Disconnected" + ("" if left else ". The cluster no longer accepts token and key"), err=True)
    for sentence in left:
        click.secho(f"Warning: {sentence}", fg="yellow", err=True)


@click.command("import")
@click.option("--type", "server_type", metavar="KEY", help="Their server type, if there are several.")
@output_option
@click.pass_obj
def import_members(client: Client, server_type: str | None, output: str) -> None:
    """Make the members of the cluster ready hosts. Nothing is changed on them.

    The exit code is 3 if one could not be imported.
    """
    imported = client.post("/api/cluster/import", {"server_type": server_type})
    print_members(imported, output)
    if any(one["host_id"] is None for one in imported["members"]):
        raise click.exceptions.Exit(Blocked.exit_code)


def print_members(imported: Json, output: str) -> None:
    if output == "json":
        print_json(imported)
        return
    rows = [
        (one["name"], one["host_id"] or f"not imported: {one['problem'] or 'an operation is changing it'}")
        for one in imported["members"]
    ]
    print_table(("member", "host"), rows, none=f"No member was imported yet: {imported['problem']}")
