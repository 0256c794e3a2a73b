"""`provd machine`: machines that wait for your decision."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed
from provd.cli.output import age, can_ask, output_option, print_json, print_table, yes_option
from provd.cli.provisioning.new_machine import discovered_machines

QUESTIONS = {
    "new": "New machine. It joins the cluster when you confirm it.",
    "other": "Different hardware. Nothing was erased. If you confirm this machine, its disk will be erased.",
}


@click.group()
def machine() -> None:
    """Find new machines, and confirm that a machine is yours."""


def waiting_machines(client: Client) -> Sequence[views.MachineView]:
    """Return the machines that wait for the user to confirm or dismiss them."""
    return client.get("/api/machines", returns=views.MachineList)["machines"]


def _described(pending: views.MachineView) -> str:
    """Return the lines about a waiting machine: its host, its hardware, and what a confirmation does."""
    seen = pending["machine"]
    title = f"{click.style(pending['key'], bold=True)}  {pending['hostname']} ({pending['mac']})"
    model = f"{seen['model']}, serial number {seen['serial']}"
    return "\n  ".join([title, model, *seen["disks"], QUESTIONS.get(pending["question"], "")])


@machine.command("list")
@output_option
@click.pass_obj
def list_machines(client: Client, output: str) -> None:
    """List machines that an operation asks you to confirm."""
    machines = waiting_machines(client)
    if output == "json":
        print_json(machines)
        return
    for pending in machines:
        click.echo(_described(pending))
    if not machines:
        click.echo("No machines are waiting for a decision", err=True)


@machine.command()
@output_option
@click.pass_obj
def discovered(client: Client, output: str) -> None:
    """List unregistered machines that have booted from the network.

    To add one: provd host install MAC
    """
    sightings = discovered_machines(client)
    if output == "json":
        print_json(sightings)
        return
    rows = [
        (
            sighting["mac"],
            sighting["vendor"],
            sighting["label"],
            age(sighting["last_seen"]),
            sighting.get("model", ""),
        )
        for sighting in sightings
    ]
    print_table(
        ("mac", "vendor", "serial", "last seen", "model"),
        rows,
        none="No unregistered machine has booted from the network",
    )


@machine.command()
@click.argument("keys", nargs=-1, required=True, metavar="KEY...")
@yes_option
@click.pass_obj
def confirm(client: Client, keys: tuple[str, ...], yes: bool) -> None:
    """Confirm machines as yours. KEY is from `provd machine list`.

    At a terminal, it asks first if that erases a machine.
    """
    for pending in waiting_machines(client) if can_ask(yes) else ():
        if pending["key"] in keys and pending["question"] == "other":
            click.confirm(f"{_described(pending)}\nContinue?", abort=True, err=True)
    decide(client, keys, "POST", "confirmed")


@machine.command()
@click.argument("keys", nargs=-1, required=True, metavar="KEY...")
@click.pass_obj
def dismiss(client: Client, keys: tuple[str, ...]) -> None:
    """Keep waiting for the known machine instead."""
    decide(client, keys, "DELETE", "dismissed")


def decide(client: Client, keys: tuple[str, ...], method: str, done: str) -> None:
    """Confirm (POST) or dismiss (DELETE) the waiting machines with these keys, and print `done` for each.

    Raises `Failed` before any change if a key is unknown.
    """
    hosts = {machine["key"]: machine for machine in waiting_machines(client)}
    if unknown := set(keys) - hosts.keys():
        raise Failed(f"Not waiting for a decision: {', '.join(sorted(unknown))}. See `provd machine list`")
    for key in keys:
        client.request(method, f"/api/hosts/{hosts[key]['host_id']}/machine", {"key": key})
        click.echo(f"{hosts[key]['hostname']}: {done}", err=True)
