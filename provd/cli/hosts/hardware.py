"""`provd host hardware`: what a machine has reported about itself."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.output import host_argument, minute, output_option, print_fields, print_json, print_table
from provd.domain.text.wording import size


@click.command()
@output_option
@host_argument
@click.pass_obj
def hardware(client: Client, host: str, output: str) -> None:
    """Show the hardware of a host, and what has changed."""
    found = client.get(f"/api/hosts/{client.host(host)['id']}/hardware", returns=views.HardwareList)[
        "hardware"
    ]
    if output == "json":
        print_json(found)
        return
    if not found:
        click.echo("Unknown until the host has been installed", err=True)
        return
    latest = found[0]
    print_fields(
        {
            "model": latest["product"],
            "memory": size(latest["memory_mib"] << 20) if latest["memory_mib"] else "",
            "processor": latest["processor"],
            "firmware": latest["firmware"],
            "reported": minute(latest["last_at"]),
        }
    )
    click.echo()
    disks = [(disk["device"], disk["model"], disk["serial"], disk["firmware"]) for disk in latest["disks"]]
    print_table(("disk", "model", "serial number", "firmware"), disks, none="The disks are unknown")
    click.echo()
    print_table(
        ("network card", "mac"), [(nic["name"], nic["mac"]) for nic in latest["network_cards"]], none=""
    )
    click.echo()
    functions = [
        (function["address"], gpu["vendor"], function["kind"], function["id"])
        for gpu in latest["gpus"] or ()
        for function in gpu["functions"]
    ]
    none = "The GPUs are unknown" if latest["gpus"] is None else "It has no GPU"
    print_table(("gpu", "vendor", "function", "pci id"), functions, none=none)
    if changes := [(minute(report["first_at"]), change) for report in found for change in report["changes"]]:
        click.echo()
        print_table(("since", "change"), changes, none="")
