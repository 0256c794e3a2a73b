"""The part of `provd host files` for the archives of all hosts, and the saved files of removed hosts."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed
from provd.cli.output import confirm, minute, print_dry_run, print_json, print_table
from provd.domain.text.labels import source_label
from provd.domain.text.wording import size

API = "/api/saved-files"


def owner_id(client: Client, name: str) -> int:
    """Return the ID of the host with this name, MAC address or ID, or else of such a removed host.

    Raises `Failed` if there is none.
    """
    try:
        return client.host(name)["id"]
    except Failed:
        for copy in client.get(API, returns=views.KeptCopyList)["copies"]:
            host = copy["host"]
            if host and name.lower() in (host["hostname"].lower(), host["mac"], str(host["id"])):
                return host["id"]
        raise


def amount_and_expiry(source: views.FileSourceView) -> tuple[object, str, str]:
    """Return the table cells with the files, size and expiry of an archive or configuration backup."""
    expires = minute(source["expires_at"]) if source["expires_at"] else ""
    if source["kind"] != "archive":
        return "", "", expires
    return source["files"], size(source["size"] or 0), expires or "never"


def print_copies(client: Client, output: str) -> None:
    """Print the archives of all hosts, and the configuration backups of removed hosts."""
    found = client.get(API, returns=views.KeptCopyList)
    if output == "json":
        print_json(found)
        return
    rows = [
        (
            source_label(copy["source"]["name"]),
            _host_label(copy),
            minute(copy["source"]["taken_at"]),
            *amount_and_expiry(copy["source"]),
        )
        for copy in found["copies"]
    ]
    none = "There are no archives, and no saved files of removed hosts."
    print_table(("source", "host", "saved", "files", "size", "expires"), rows, none=none)
    if found["error"]:
        click.echo(f"Warning: the archives cannot be listed: {found['error']}", err=True)
    if rows:
        click.echo("Add a host's name or ID to see its files, or --delete SOURCE to delete one.", err=True)


def delete_copy(
    client: Client, name: str, host: str | None, output: str, *, dry_run: bool, yes: bool
) -> None:
    """Ask, and delete the copy with this name. If `host` is given, the copy must belong to it."""
    found = client.get(API, returns=views.KeptCopyList)
    label = source_label(name)
    copy = next((copy for copy in found["copies"] if source_label(copy["source"]["name"]) == label), None)
    if copy is None:
        raise Failed(found["error"] or f"{name} is not among the copies that `provd host files` lists")
    if host is not None and (copy["host"] is None or copy["host"]["id"] != owner_id(client, host)):
        raise Failed(f"{label} belongs to {_host_label(copy)}, not to {host}")
    what = f"{label} of {_host_label(copy)}, saved {minute(copy['source']['taken_at'])}"
    if dry_run:
        print_dry_run(f"This would delete {what}.", output)
        return
    confirm(f"Delete {what}? It may have the only copy of its files.", yes)
    client.request("DELETE", f"{API}/{copy['source']['name']}")
    click.echo(f"Deleted {what}", err=True)


def _host_label(copy: views.KeptCopyView) -> str:
    """Return the name of a copy's host. A removed one also has its ID, as its name may be in use again."""
    host = copy["host"]
    if host is None:
        return "an unknown host"
    return (
        f"{host['hostname']} (removed, ID {host['id']}, {host['mac']})"
        if host["removed"]
        else host["hostname"]
    )
