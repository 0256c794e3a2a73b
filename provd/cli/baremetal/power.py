"""Power and boot of one machine: `provd host power`, `boot-once` and `trust-bmc`."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import WrongUse
from provd.cli.output import confirm, host_argument, minute, yes_option
from provd.cli.tree.either_order import WordOrHost, word_and_host

ACTIONS = ("status", "on", "off", "reset", "network-boot")


@click.command()
@click.argument("action", type=WordOrHost(ACTIONS))
@host_argument
@yes_option
@click.pass_obj
def power(client: Client, action: str, host: str, yes: bool) -> None:
    """Switch a host on or off, or ask whether it is on.

    off and reset act immediately, without shutting down the operating system. network-boot lets it boot from
    the network at its next start.
    """
    action, host = word_and_host(ACTIONS, action, host)
    found = client.host(host)
    if action == "status":
        for driver in client.get(f"/api/hosts/{found['id']}/power", returns=views.PowerView)["drivers"]:
            click.echo(driver["problem"] or f"{driver['name']}: {driver['state']}")
        return
    if action in ("off", "reset"):
        verb = "Switch off" if action == "off" else "Reset"
        confirm(f"{verb} {found['hostname']} now, without shutting down its system?", yes)
    done = client.post(f"/api/hosts/{found['id']}/power", {"action": action}, returns=views.PowerResultView)
    click.echo(f"{found['hostname']}: {done['message']}", err=True)


@click.command("boot-once")
@host_argument
@click.argument("program", required=False)
@click.option("--initrd", metavar="NAME", help="The initrd of a Linux kernel.")
@click.option("--arguments", metavar="TEXT", help="The arguments of the program.")
@click.option(
    "--minutes", type=int, default=60, show_default=True, help="Only if the host starts within this time."
)
@click.option(
    "--switch-on", is_flag=True, help="Switch the machine on now. A running machine is not rebooted."
)
@click.option("--cancel", "cancels", is_flag=True, help="Boot the local disk again.")
@click.pass_obj
def boot_once(
    client: Client,
    host: str,
    program: str | None,
    initrd: str | None,
    arguments: str | None,
    minutes: int,
    switch_on: bool,
    cancels: bool,
) -> None:
    """Boot a tool at the next PXE boot, once.

    PROGRAM is a kernel or EFI program in `provd image list`, such as a memory test. It can erase disks if you
    tell it to: provd does not know what it does.
    """
    found = client.host(host)
    name = found["hostname"]
    path = f"/api/hosts/{found['id']}/boot-once"
    if cancels:
        client.request("DELETE", path)
        click.echo(f"{name} boots its local disk again", err=True)
        return
    if program is None:
        raise WrongUse("Name the program to boot, or use --cancel. `provd image list` shows the programs")
    body = {
        "program": program,
        "initrd": initrd,
        "arguments": arguments,
        "minutes": minutes,
        "switch_on": switch_on,
    }
    done = client.request("PUT", path, body, returns=views.BootOnceResult)
    click.echo(f"{name} boots {program} at its next PXE boot, until {minute(done['until'])}", err=True)
    if done["power"]:
        click.echo(done["power"], err=True)


@click.command("trust-bmc")
@host_argument
@click.pass_obj
def trust_bmc(client: Client, host: str) -> None:
    """Accept the new certificate of a host's BMC."""
    found = client.host(host)
    client.post(f"/api/hosts/{found['id']}/power/trust")
    click.echo(f"provd will accept the current certificate of {found['hostname']}'s BMC", err=True)
