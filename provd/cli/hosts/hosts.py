"""`provd host`: the registered machines."""

from typing import cast

import click
lazy import yaml  # the other commands start faster without it

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.errors import Failed
from provd.cli.hosts.edit import boot_mode_option, cluster_option
from provd.cli.operations import cancel_operation
from provd.cli.output import (
    age,
    confirm,
    host_argument,
    minute,
    output_option,
    print_fields,
    print_json,
    print_table,
    yes_option,
)
from provd.cli.provisioning.new_machine import only_server_type
from provd.cli.tree.grouped_help import HOST_JOBS, SectionedGroup
from provd.cli.words import attention_word, guest_label, kind_of, styled_health, styled_state
from provd.domain.provisioning.boot_mode import BootChoice
from provd.domain.provisioning.products import Product


@click.group(cls=SectionedGroup, jobs=HOST_JOBS)
def host() -> None:
    """Work on one host: a machine that is registered in provd.

    HOST is a name, MAC address or id.
    """


@host.command("list")
@output_option
@click.pass_obj
def list_hosts(client: Client, output: str) -> None:
    """List all hosts."""
    hosts = client.hosts()
    if output == "json":
        print_json(hosts)
        return
    rows = [
        (
            host["hostname"],
            styled_state(host["state"]),
            age(host["state_since"]),
            host["server_type"],
            host["mac"],
            host["ip"] or "",
            click.style(attention_word(host), fg="yellow"),
            styled_health(host.get("health")),
        )
        for host in hosts
    ]
    print_table(
        ("name", "state", "since", "type", "mac", "address", "attention", "health"),
        rows,
        none="No hosts yet. Register one: provd host register MAC",
    )


@host.command()
@output_option
@host_argument
@click.pass_obj
def show(client: Client, host: str, output: str) -> None:
    """Show one host and its last operations."""
    found = client.host(host)
    if output == "json":
        print_json(found)
        return
    system = running_system(client, found)
    guests = system["guests"] if system else None
    static = cast("Json", found["options"].get("address") or {})
    print_fields(
        {
            "name": found["hostname"],
            "id": found["id"],
            "state": f"{styled_state(found['state'])} since {minute(found['state_since'])}",
            "health": health["message"] if (health := found.get("health")) else None,
            "waiting for": found["expected"],
            "attention": found["attention"] and attention_word(found),
            "type": found["server_type"],
            "mac": found["mac"],
            "address": (system and system["address"]) or found["ip"],
            "static address": static.get("cidr"),
            "cluster": {True: "online", False: "offline", None: ""}[system["online"] if system else None],
            "release": system and system["release"],
            "guests": "none" if guests == [] else ", ".join(map(described_guest, guests or ())),
            "web interface": system and system["url"],
            "memory": f"{found['memory_mib']} MiB" if found["memory_mib"] else "",
            "protected": found["protected"],
            "retry possible until": minute(found["retry_until"]) if found["retry_until"] else "",
        }
    )
    if found["builds"]:
        click.echo()
        rows = [
            (
                operation["id"],
                kind_of(operation),
                operation["outcome"] or "running",
                minute(operation["started_at"]),
            )
            for operation in found["builds"]
        ]
        print_table(("operation", "kind", "outcome", "started"), rows, none="")


def running_system(client: Client, found: views.HostView) -> views.SystemView | None:
    """Return what provd knows about the system on a host, such as its address, release and guests.

    The result is None if provd knows none, or if the daemon is too old to tell.
    """
    try:
        return client.get(f"/api/hosts/{found['id']}/system", returns=views.SystemStatus)["system"]
    except Failed:
        return None


def described_guest(guest: views.GuestView) -> str:
    """Return a guest with its status, like `VM 100 (web) running`."""
    return f"{guest_label(guest)} {guest['status']}"


@host.command("register")
@click.argument("mac")
@click.option("--type", "server_type", metavar="TYPE", help="A server type. Needed if there are several.")
@click.option("--name", metavar="NAME", help="Default: the next free name of the type.")
@click.option(
    "--product",
    type=click.Choice([product.value for product in Product]),
    help="What rebuilds install. Default: that of its type.",
)
@click.option("--serial", metavar="NUMBER", help="Serial number on the machine's label, which identifies it.")
@cluster_option
@click.option(
    "--disk",
    "disks",
    multiple=True,
    metavar="DISK",
    help="Install on this disk. Repeat it for each disk of a RAID. Default: those of its type.",
)
@boot_mode_option
@output_option
@click.pass_obj
def add(
    client: Client,
    mac: str,
    server_type: str | None,
    name: str | None,
    product: str | None,
    serial: str | None,
    cluster: str | None,
    disks: tuple[str, ...],
    boot_mode: str | None,
    output: str,
) -> None:
    """Register a machine by MAC address, without booting it.

    Nothing changes on the machine. For one that has booted from the network, use `provd host install`.
    """
    server_type = server_type or only_server_type(client)
    body: Json = {"mac": mac, "server_type": server_type, "hostname": name, "serial": serial}
    body["options"] = chosen_fields(
        {"product": product, "cluster": cluster, "disks": list(disks), "boot_mode": boot_mode}
    )
    added = client.post(
        "/api/hosts", {key: value for key, value in body.items() if value}, returns=views.HostView
    )
    if output == "json":
        print_json(added)
    else:
        # `install` inspects the machine, and then asks for the disks.
        command = "rebuild" if disks or boot_mode == BootChoice.ORIGINAL else "install"
        click.echo(f"Registered {added['hostname']}. To install it: provd host {command} {added['hostname']}")


@host.command()
@host_argument
@yes_option
@click.pass_obj
def adopt(client: Client, host: str, yes: bool) -> None:
    """Copy a running node's settings into its profile.

    Shows its network, DNS and time servers, kernel arguments and repositories, and asks for confirmation.
    You can change them in the profile afterwards.
    """
    found = client.host(host)
    path = f"/api/hosts/{found['id']}"
    present = client.get(f"{path}/present-options", returns=views.PresentView)
    if present["options"] == found["options"]:
        click.echo(f"{found['hostname']} already has these options.")
        return
    click.echo(yaml.safe_dump(present["options"], sort_keys=False, allow_unicode=True), nl=False)
    for problem in present["problems"]:
        click.secho(f"Not possible in a profile: {problem}", fg="yellow", err=True)
    confirm(f"Replace the options of {found['hostname']} with these?", yes)
    client.request("PATCH", path, {"options": present["options"]})
    click.echo(
        f"A rebuild of {found['hostname']} uses these options, and its own files for all other settings."
    )


@host.command()
@host_argument
@yes_option
@output_option
@click.pass_obj
def cancel(client: Client, host: str, yes: bool, output: str) -> None:
    """Cancel the host's running operation.

    It is short for `provd operation cancel` with the number of that operation.
    """
    found = client.host(host)
    if found["operation_id"] is None:
        raise Failed(f"{found['hostname']} has no running operation")
    cancel_operation(client, found["operation_id"], yes, output)


@host.command()
@host_argument
@click.argument("reason")
@click.pass_obj
def protect(client: Client, host: str, reason: str) -> None:
    """Block rebuilds of a host.

    REASON is shown to anyone who tries.
    """
    found = client.host(host)
    client.request("PUT", f"/api/hosts/{found['id']}/protection", {"reason": reason})
    click.echo(
        f"{found['hostname']} is protected. To end it: provd host unprotect {found['hostname']}", err=True
    )


@host.command()
@host_argument
@click.pass_obj
def unprotect(client: Client, host: str) -> None:
    """Allow rebuilds of a host again."""
    found = client.host(host)
    client.request("DELETE", f"/api/hosts/{found['id']}/protection")
    click.echo(f"{found['hostname']} can be rebuilt again", err=True)
