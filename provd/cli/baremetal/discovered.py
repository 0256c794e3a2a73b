"""`provd machine`: machines that wait for your decision."""

import click

from provd.cli.client import Client, Json
from provd.cli.errors import Failed
from provd.cli.output import age, output_option, print_json, print_table

QUESTIONS = {
    "new": "New machine. It joins the cluster when you confirm it.",
    "other": "Different hardware. Nothing was erased. If you confirm this machine, its disk will be erased.",
}


@click.group()
def machine() -> None:
    """Find new machines, and confirm that a machine is yours."""


def waiting(client: Client) -> list[Json]:
    found: list[Json] = client.get("/api/machines")["machines"]
    return found


@machine.command("list")
@output_option
@click.pass_obj
def list_machines(client: Client, output: str) -> None:
    """List machines that an operation asks you to confirm."""
    found = waiting(client)
    if output == "json":
        print_json(found)
        return
    for one in found:
        seen = one["machine"]
        click.echo(f"{click.style(one['key'], bold=True)}  {one['hostname']} ({one['mac']})")
        click.echo(f"  {seen['model']}, serial number {seen['serial']}")
        for part in (*seen["disks"], QUESTIONS.get(one["question"], "")):
            click.echo(f"  {part}")
    if not found:
        click.echo("No machines are waiting for a decision", err=True)


@machine.command()
@output_option
@click.pass_obj
def discovered(client: Client, output: str) -> None:
    """List unregistered machines that have booted from the network.

    To add one: provd host inspect MAC
    """
    found = [one for one in client.get("/api/sightings")["sightings"] if not one["ignored"]]
    if output == "json":
        print_json(found)
        return
    rows = [(one["mac"], one["vendor"], one["label"], age(one["last_seen"])) for one in found]
    print_table(
        ("mac", "vendor", "serial", "last seen"),
        rows,
        none="No unregistered machine has booted from the network",
    )


@machine.command()
@click.argument("keys", nargs=-1, required=True, metavar="KEY...")
@click.pass_obj
def confirm(client: Client, keys: tuple[str, ...]) -> None:
    """Confirm machines as yours. KEY is from `provd machine list`."""
    decide(client, keys, "POST", "confirmed")


@machine.command()
@click.argument("keys", nargs=-1, required=True, metavar="KEY...")
@click.pass_obj
def dismiss(client: Client, keys: tuple[str, ...]) -> None:
    """Keep waiting for the known machine instead."""
    decide(client, keys, "DELETE", "dismissed")


def decide(client: Client, keys: tuple[str, ...], method: str, done: str) -> None:
    hosts = {one["key"]: one for one in waiting(client)}
    if unknown := set(keys) - hosts.keys():
        raise Failed(f"Not waiting for a decision: {', '.join(sorted(unknown))}. See `provd machine list`")
    for key in keys:
        client.request(method, f"/api/hosts/{hosts[key]['host_id']}/machine", {"key": key})
        click.echo(f"{hosts[key]['hostname']}: {done}", err=True)
