"""`provd doctor` and `provd check-config`, which also work before the first start."""

import click

from provd.cli.client import Client
from provd.cli.errors import Blocked, Failed
from provd.cli.output import output_option, print_checks, print_json
from provd.deprecated.fields import findings


@click.command()
@click.option(
    "--router", metavar="NAME", help="Print the settings for a router instead: openwrt, dnsmasq, kea, …"
)
@click.option("--no-probe", is_flag=True, help="Send no packets. If provd runs, show its last report.")
@click.option(
    "--listen",
    type=float,
    default=3.0,
    show_default=True,
    metavar="SECONDS",
    help="How long to wait for replies, if provd is not running.",
)
@output_option
@click.pass_obj
def doctor(client: Client, router: str | None, no_probe: bool, listen: float, output: str) -> None:
    """Check everything that network boot needs.

    The exit code is 3 if a check found a problem.
    """
    if router is not None:
        click.echo(router_settings(client, router))
        return
    if client.is_offline:
        from provd.cli.offline import examine_network

        found = examine_network(client.config_file, None if no_probe else listen)
    else:
        found = client.request("GET" if no_probe else "POST", "/api/doctor")
    if output == "json":
        print_json(findings(found))
    elif found["checks"]:
        print_checks(found["checks"])
    else:
        raise Failed("provd has no report yet. Run `provd doctor`")
    if not found["healthy"]:
        raise click.exceptions.Exit(Blocked.exit_code)


def router_settings(client: Client, name: str) -> str:
    if client.is_offline:
        from provd.cli.offline import list_routers

        routers = list_routers(client.config_file)
    else:
        routers = client.get("/api/doctor/routers")["routers"]
    known = {one["key"]: one for one in routers}
    if name not in known:
        names = ", ".join(known) or "none, because provd's address on the LAN is unknown (pxe.interface)"
        raise Failed(f"Unknown router {name}. Available: {names}")
    return f"{known[name]['router']}: {known[name]['where']}\n\n{known[name]['text']}"


@click.command("check-config")
@click.pass_obj
def check_config(client: Client) -> None:
    """Check the configuration and print it, without secrets.

    Reports file, line, key and reason of every mistake. The exit code is 2 if there is one. Otherwise
    it ends with what a rebuild still needs.
    """
    from provd.cli.offline import check_config
    from provd.domain.checks import checks_view

    text, lacking = check_config(client.config_file)
    click.echo(text)
    verdict = "Warning: the configuration is valid, but not complete."
    print_checks(checks_view(lacking), verdict if lacking else "OK: the configuration is complete.")
