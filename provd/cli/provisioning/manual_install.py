"""Manual installation from a USB stick: the installer sheet, and the login to the installed system."""

import shutil
import sys

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.cluster.root_login import ask_password, confirm_fingerprint
from provd.cli.errors import WrongUse
from provd.cli.output import (
    WIDEST,
    complete_host,
    output_option,
    print_fields,
    print_json,
    print_table,
    wrapped_text,
)

fingerprint_option = click.option(
    "--fingerprint", help="SHA-256 of the installed system's certificate. Default: show it, and ask."
)


@click.command()
@click.argument("host", default="", shell_complete=complete_host)
@click.option("--saved-settings", "snapshot", type=int, metavar="ID", help="Default: the newest.")
@output_option
@click.pass_obj
def sheet(client: Client, host: str, snapshot: int | None, output: str) -> None:
    """Show what to enter in the installer.

    This is for an installation from a USB stick, and names the disks to leave alone. It needs no running
    node. Without HOST, it is for a new node.
    """
    if snapshot is not None and not host:
        raise WrongUse("--saved-settings needs a HOST")
    place = f"/api/hosts/{client.host(host)['id']}" if host else "/api/fresh-system"
    instructions = client.get(f"{place}/installer-sheet", snapshot=snapshot, returns=views.InstallerSheet)
    if output == "json":
        print_json(instructions)
    else:
        print_sheet(instructions)


def print_sheet(found: views.InstallerSheet) -> None:
    """Print instructions for a manual installation: the disks to keep, what to enter, and what to do next."""
    width = min(shutil.get_terminal_size().columns, WIDEST) - 2

    def items(*texts: str) -> None:
        """Print each text that is not empty as a wrapped list item."""
        for text in filter(None, texts):
            click.echo(f"- {wrapped_text(text, width, '  ')}")

    click.secho(f"To install {found['hostname'] or 'a new node'} from a USB stick:", bold=True)
    items(*found["warnings"])
    click.secho("\n1. LEAVE THESE DISKS ALONE" if found["disks"] else "\n1. Choose the disk", bold=True)
    if found["disks"]:
        rows = [(disk["model"], disk["size"], disk["serial"], disk["holds"]) for disk in found["disks"]]
        print_table(("model", "size", "serial number", "contents"), rows, none="")
    items(*found["disk_advice"])
    click.secho("\n2. Enter this in the installer", bold=True)
    print_fields(
        {
            entry["label"]: " ".join(filter(None, [entry["value"], entry["hint"] and f"({entry['hint']})"]))
            for entry in found["entries"]
        }
    )
    click.secho("\n3. When the new system has started", bold=True)
    items(found["network_advice"])
    for command in found["console_commands"]:
        click.echo(f"    {command}")
    items(found["fingerprint_advice"], found["command"] and f"Then run here: `{found['command']}`")


def ask_installed_address(client: Client, place: str) -> str:
    """Print the installer sheet of the API path `place`, and ask for the address of the installed system."""
    print_sheet(client.get(f"{place}/installer-sheet", returns=views.InstallerSheet) | {"command": ""})
    address: str = click.prompt("\nWhen it has started, enter its address", err=True)
    return address


def ask_manual_login(
    client: Client, address: str, fingerprint: str | None, password: str | None, host: str = ""
) -> Json:
    """Return the login to a manually installed system, as the field `onto` of a request.

    It asks to confirm the fingerprint, and prompts for the password, unless they are given.
    """
    if fingerprint is None:
        try:
            found = client.post(
                "/api/fresh-system/fingerprint", {"address": address}, returns=views.SystemFingerprintView
            )
        except WrongUse as exc:
            command = f"provd host sheet {host}".strip()
            raise WrongUse(f"{exc.message}. To see how to install it, run `{command}`") from exc
        address = found["address"]
        fingerprint = found["fingerprint"]
        confirm_fingerprint(address, found["fingerprint"], found["advice"])
    if password is None and sys.stdin.isatty():
        click.echo("Enter the password that you have chosen in the installer.", err=True)
    return {"address": address, "fingerprint": fingerprint, "password": ask_password(password)}
