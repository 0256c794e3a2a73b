"""`provd settings`: the settings that provd stores."""

import json
import sys
from io import BytesIO
from pathlib import Path
from typing import IO
from urllib.parse import quote

import click

from provd.admin.settings.keys import (
    HEARTBEAT_URL,
    LISTS,
    NOTIFY,
    PUBLIC_URL,
    SERVER_TYPES,
    is_named,
    path_of,
)
from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.errors import Failed, WrongUse
from provd.cli.output import (
    confirm,
    output_option,
    print_json,
    print_table,
    read_password,
    yes_option,
)
lazy from provd.cli.offline import unset_settings
lazy from provd.config.server_types import ServerType
lazy from provd.config.yaml_file import LARGEST_FILE, Document
lazy from provd.system.small_files import decode_text, read_at_most

API = "/api/settings"
GUIDE = {"skip-network-boot": "without_network_boot", "close": "closed", "open": "open"}


@click.group()
def settings() -> None:
    """Settings that provd stores. A value in the YAML files wins."""


@settings.command()
@click.argument("prefix", default="")
@output_option
@click.pass_obj
def show(client: Client, prefix: str, output: str) -> None:
    """List the settings, or those whose keys begin with PREFIX."""
    view = client.get(API, returns=views.SettingsView)
    found = [setting for setting in view["settings"] if setting["key"].startswith(prefix)]
    if output == "json":
        print_json(found)
        return
    rows = [
        (setting["key"], setting["file"] or setting["source"], _format_value(setting["value"]))
        for setting in found
    ]
    print_table(("key", "source", "value"), rows, none=f"No key begins with {prefix}")
    _report_pending(view)


@settings.command("set")
@click.argument("key")
@click.argument("values", nargs=-1, metavar="[VALUE]...")
@click.option(
    "--file", type=click.File("rb"), help="Read the value from a file; - is stdin. Use it for secrets."
)
@click.pass_obj
def set_value(client: Client, key: str, values: tuple[str, ...], file: IO[bytes] | None) -> None:
    """Store a value, such as `install.timezone Europe/Vienna`.

    A list takes several values. server_types.NAME and notify.NAME take a YAML mapping.
    """
    if bool(values) == (file is not None):
        raise WrongUse("Give either a value or --file")
    if len(values) > 1 and key not in LISTS:
        raise WrongUse(f"{key} takes one value. Put a value with spaces in quotes")
    value: object
    if is_named(key):
        document = Document(Path(file.name if file else key), file or BytesIO(values[0].encode()))
        if path_of(key)[0] == SERVER_TYPES:
            document.nest_keys(ServerType)
        value = document.as_json(object)
    else:
        try:
            text = decode_text(read_at_most(file, LARGEST_FILE)) if file else "\n".join(values)
        except ValueError as exc:
            raise WrongUse(f"The file cannot be read: {exc}") from exc
        value = [line for line in text.splitlines() if line.strip()] if key in LISTS else text.strip()
    if not value:
        raise WrongUse(f"The value is empty. To remove it, run: provd settings unset {key}")
    _change(client, {key: value}, f"Saved {key}")


@settings.command()
@click.argument("keys", nargs=-1, required=True, metavar="KEY...")
@click.pass_obj
def unset(client: Client, keys: tuple[str, ...]) -> None:
    """Remove stored values, so that the defaults apply. Also works while provd is stopped."""
    done = f"Nothing is stored for {', '.join(keys)} now"
    if client.is_offline:
        unset_settings(client.config_file, keys)
        click.echo(done, err=True)
        return
    for setting in client.get(API, returns=views.SettingsView)["settings"]:
        if setting["key"] in keys and setting["file"]:
            click.echo(f"{setting['key']} is still set by {setting['file']}", err=True)
    _change(client, dict.fromkeys(keys), done)


@settings.command("test")
@click.argument("key")
@click.pass_obj
def try_out(client: Client, key: str) -> None:
    """Send a test message to notify.NAME, or call heartbeat.url."""
    section, _, name = key.partition(".")
    if key == HEARTBEAT_URL:
        client.post("/api/heartbeat/test", {})
    elif section == NOTIFY and name:
        client.post(f"/api/notifications/{quote(name, safe='')}/test", {})
    else:
        raise WrongUse(f"Only {NOTIFY}.NAME and {HEARTBEAT_URL} can be tested")
    click.echo(f"{key} works", err=True)


@settings.command("confirm-network")
@click.option("--interface", metavar="NAME", help="provd's interface on the hosts' network.")
@click.option("--subnet", metavar="CIDR", help="That network.")
@click.option("--public-url", metavar="URL", help="Where hosts and browsers reach provd.")
@yes_option
@click.pass_obj
def confirm_network(
    client: Client, interface: str | None, subnet: str | None, public_url: str | None, yes: bool
) -> None:
    """Start to answer PXE boot requests. provd proposes what is not given."""
    view = client.get(API, returns=views.SettingsView)
    current = {setting["key"]: setting for setting in view["settings"]}
    if file := current["pxe.enabled"]["file"]:
        raise Failed(f"PXE boot is set by {file}. Change it there")
    interface = interface or view["proposal"].get("pxe.interface")
    own = next((address for address in view["addresses"] if address["interface"] == interface), None)
    own_subnet = own["subnet"] if own else None
    chosen = {"interface": interface, "subnet": subnet or own_subnet, "public_url": public_url}
    url = current[PUBLIC_URL]
    has_moved = view.get("public_url_outdated") and chosen["subnet"] == own_subnet
    if url["source"] == "default" or has_moved:
        chosen["public_url"] = public_url or (own["public_url"] if own else None)
    where = f"{chosen['subnet']} on {interface}, as {chosen['public_url'] or url['value']}"
    if chosen["subnet"]:  # Otherwise provd explains what is wrong.
        confirm(f"provd will answer PXE boot requests in {where}. Continue?", yes)
    view = client.post(f"{API}/network", chosen, returns=views.SettingsView)
    click.echo(f"Confirmed PXE boot in {where}", err=True)
    _report_pending(view)


@settings.command("forget-dhcp-server")
@click.pass_obj
def forget_dhcp_server(client: Client) -> None:
    """Say that the DHCP server on provd's machine is gone.

    provd leaves UDP port 67 free for a server that has used it exclusively. After this command it may take
    the port, and such a server then cannot start while provd runs.
    """
    client.request("DELETE", f"{API}/dhcp-server")
    click.echo("provd no longer leaves UDP port 67 free for another server", err=True)


@settings.command("root-password")
@click.option("--password-file", "file", type=click.File("rb"), help="Read it from this file; - is stdin.")
@click.pass_obj
def root_password(client: Client, file: IO[bytes] | None) -> None:
    """Set the root password of new hosts. provd stores only its hash."""
    if file is None and not sys.stdin.isatty():
        raise WrongUse("There is no terminal to ask on. Use --password-file")
    password = (
        read_password(file)
        if file is not None
        else click.prompt("Root password of new hosts", hide_input=True, confirmation_prompt=True, err=True)
    )
    client.request("PUT", f"{API}/root-password", {"password": password})
    click.echo("Saved the root password. Hosts get it at their next installation", err=True)


@settings.command()
@click.argument("action", type=click.Choice(list(GUIDE)))
@click.pass_obj
def guide(client: Client, action: str) -> None:
    """Skip PXE boot, or close or open the guide.

    `provd status` then names the steps that you have put off, but not as problems. Updates and configuration
    backups need only a connected cluster.
    """
    step = client.request("PUT", "/api/first-steps", {"guide": GUIDE[action]}, returns=views.FirstStepsView)[
        "next"
    ]
    click.echo(f"Next step: {step['title']}: {step['command']}" if step else "The guide has no next step")


@settings.command()
@click.argument("file", type=click.Choice(["provisioning.yaml", "server-types.yaml"]))
@click.pass_obj
def export(client: Client, file: str) -> None:
    """Print the stored settings as one of the two configuration files, without secrets."""
    with client.stream(f"{API}/export", file=file) as response:
        click.echo(response.read(), nl=False)


def _change(client: Client, changes: Json, done: str) -> None:
    """Send changed settings to the daemon, then print `done` and the settings that are not in effect yet."""
    view = client.request("PATCH", API, {"settings": changes}, returns=views.SettingsView)
    click.echo(done, err=True)
    _report_pending(view)


def _report_pending(view: views.SettingsView) -> None:
    if view["pending"]:
        click.echo(f"Waiting for {view['waiting_for']}: {', '.join(view['pending'])}", err=True)


def _format_value(value: object) -> str:
    """Format a setting's value for a table cell. Lists are joined with commas, and None is empty."""
    if isinstance(value, list):
        return ", ".join(value)
    if value is None:
        return ""
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
