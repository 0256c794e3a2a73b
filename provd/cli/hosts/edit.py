"""`provd host edit`: changes the name, type, address or disks of a registered host."""

from typing import cast

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.errors import WrongUse
from provd.cli.output import host_argument, output_option, print_json
from provd.domain.provisioning.boot_mode import BootChoice

boot_mode_option = click.option(
    "--boot-mode",
    type=click.Choice([choice.value for choice in BootChoice]),
    help="With original, it boots Proxmox's unchanged installer, and needs --disk with a serial number.",
)
cluster_option = click.option(
    "--cluster",
    type=click.Choice(["join", "none"]),
    help="With none, it stays standalone and gets no vote. Default: it joins your cluster.",
)


@click.command()
@host_argument
@click.option("--name", metavar="NAME", help="Not possible for a cluster node.")
@click.option("--mac", metavar="MAC", help="Of the network card it boots from.")
@click.option("--type", "server_type", metavar="TYPE", help="Its server type.")
@click.option("--serial", metavar="NUMBER", help="Serial number on the machine's label, which identifies it.")
@click.option("--address", "cidr", metavar="ADDRESS", help="Like 192.168.1.21/24, or dhcp.")
@click.option("--dhcp", is_flag=True, help="The same as --address dhcp.")
@click.option("--gateway", metavar="ADDRESS", help="Needed for its first static address.")
@click.option("--dns", metavar="ADDRESS", help="Needed for its first static address.")
@click.option(
    "--disk",
    "disks",
    multiple=True,
    metavar="DISK",
    help="Install on this disk. Repeat it for each disk of a RAID. default: those of its type.",
)
@boot_mode_option
@cluster_option
@output_option
@click.pass_obj
def edit(
    client: Client,
    host: str,
    name: str | None,
    mac: str | None,
    server_type: str | None,
    serial: str | None,
    cidr: str | None,
    dhcp: bool,
    gateway: str | None,
    dns: str | None,
    disks: tuple[str, ...],
    boot_mode: str | None,
    cluster: str | None,
    output: str,
) -> None:
    """Change the name, type, address, disks, boot mode or cluster of a host.

    Nothing changes on the machine until its next installation.
    """
    body = _given(
        hostname=name, mac=mac, server_type=server_type, serial=serial, boot_mode=boot_mode, cluster=cluster
    )
    if disks:
        body["disks"] = [] if disks == ("default",) else list(disks)
    if cidr is not None and cidr.lower() == "dhcp":
        dhcp, cidr = True, None
    if dhcp:
        body["dhcp"] = True
    address = _given(cidr=cidr, gateway=gateway, dns=dns)
    if not body and not address:
        raise WrongUse("Name what to change, for example with --name or --address")
    found = client.host(host)
    if address:
        body["address"] = cast("Json", found["options"].get("address") or {}) | address
    edited = client.post(f"/api/hosts/{found['id']}/edit", body, returns=views.HostView)
    if output == "json":
        print_json(edited)
    else:
        click.echo(f"Saved {edited['hostname']}. It applies from the next installation", err=True)
        for note in edited["notes"]:
            click.echo(note, err=True)


def _given(**values: str | None) -> Json:
    """Return the keyword arguments that are not None."""
    return {name: value for name, value in values.items() if value is not None}
