"""`provd doctor`, `provd report` and `provd check-config`, which also work before the first start."""

import os
from contextlib import suppress
from pathlib import Path

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Blocked, Failed, TooSoon, Unreachable, WrongUse
from provd.cli.output import age, confirm, output_option, print_checks, print_json, yes_option
from provd.cli.output_file import FILE, STDOUT, default_file, describe_file, writing
from provd.domain.errors import ConfigError
from provd.system import clock
from provd.web.fault_report import FILE_NAME
lazy from provd.cli import offline
lazy from provd.domain.checks import checks_view

REPORT_SECONDS = 60.0
"""The read timeout for a fault report. The doctor's checks take about 20 seconds at most."""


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
    """Check everything that PXE boot needs.

    The exit code is 3 if a check found a problem.
    """
    if router is not None:
        click.echo(router_settings(client, router))
        return
    if client.is_offline:
        found = offline.examine_network(client.config_file, None if no_probe else listen)
    else:
        try:
            found = client.request("GET" if no_probe else "POST", "/api/doctor", returns=views.DoctorView)
        except TooSoon:
            found = client.get("/api/doctor", returns=views.DoctorView)
            click.echo(
                f"provd has just run these checks, so this is the result of {age(found['at'])}.", err=True
            )
    if output == "json":
        print_json(found)
    elif found["checks"]:
        print_checks(found["checks"])
    else:
        raise Failed("provd has no report yet. Run `provd doctor`")
    if not found["healthy"]:
        raise click.exceptions.Exit(Blocked.exit_code)


def router_settings(client: Client, name: str) -> str:
    """Return the PXE boot settings for the router `name`, and where to enter them.

    Raises `Failed` for an unknown router.
    """
    if client.is_offline:
        routers = offline.list_routers(client.config_file)
    else:
        routers = client.get("/api/doctor/routers", returns=views.RouterList)["routers"]
    known = {router["key"]: router for router in routers}
    if name not in known:
        names = ", ".join(known) or "none, because provd's address on the LAN is unknown (pxe.interface)"
        raise Failed(f"Unknown router {name}. Available: {names}")
    return f"{known[name]['router']}: {known[name]['where']}\n\n{known[name]['text']}"


@click.command()
@click.argument("operation", required=False)
@click.option(
    "--output",
    type=FILE,
    metavar="FILE",
    help="Where to write it; - for stdout. Default: provd-report-TIME.txt in this directory, or - in Docker.",
)
@click.option(
    "--public",
    is_flag=True,
    help="Print a short report without names, addresses or serial numbers instead, by default of the newest "
    "operation that has booted a machine or has failed.",
)
@yes_option
@click.pass_obj
def report(client: Client, operation: str | None, output: Path | None, public: bool, yes: bool) -> None:
    """Write one text file for a fault report, without secrets.

    It has the versions, the doctor's results, and an operation with its boot progress, hardware and logs.
    OPERATION is a number, or the name of a host for its latest one. The default is the newest that failed,
    else the newest. If provd does not run, the file has what can be read without it.
    """
    file = output or (STDOUT if public else default_file(FILE_NAME.format(clock.now())))
    to_stdout = file == STDOUT
    if overwrites := not to_stdout and os.path.lexists(file):
        if file.is_symlink() or not file.is_file():
            raise WrongUse(f"{file} is not a regular file. Choose another name with --output")
        confirm(f"{file} exists. Overwrite it?", yes)
    text = report_text(client, operation, public=public)
    if to_stdout:
        click.echo(text, nl=False)
        return
    arguments = filter(None, [operation, "--public" if public else ""])
    with writing(file, ["report", *arguments, "--output"], replaces=overwrites) as target:
        target.write(text.encode())
    summary = text.partition("\n\n")[0].splitlines()[1:]
    click.echo("\n".join([f"Saved the report to {describe_file(file)}", *summary]), err=True)


def report_text(client: Client, operation: str | None, *, public: bool = False) -> str:
    """Return the text of a fault report: from the daemon, or else made from this machine's files."""
    if why := why_unavailable(client):
        return offline.fault_report(client.config_file, operation, why, public=public)
    with suppress(Failed):  # It has just run, or the role is `view`. The report has recent results anyway.
        client.post("/api/doctor")
    with client.stream(
        "/api/report", REPORT_SECONDS, operation=operation, public="true" if public else None
    ) as response:
        return response.read().decode()


def why_unavailable(client: Client) -> str:
    """Return why the local daemon cannot be used, or an empty text if the daemon responds.

    For the daemon of another machine it raises the error instead, because its files are not here.
    """
    try:
        if client.is_offline:
            return "provd is not running"
        # A stream has a short time limit, so this notices a daemon that hangs.
        with client.stream("/api/doctor"):
            return ""
    except ConfigError:
        return "the command cannot find provd without a valid configuration"
    except (Unreachable, Failed) as exc:
        if client.login is not None:
            raise
        return exc.message


@click.command("check-config")
@click.pass_obj
def check_config(client: Client) -> None:
    """Check the configuration and print it, without secrets.

    Reports file, line, key and reason of every mistake. The exit code is 2 if there is one. Otherwise
    it ends with what a rebuild still needs.
    """
    text, lacking = offline.check_config(client.config_file)
    click.echo(text)
    verdict = "Warning: the configuration is valid, but not complete."
    print_checks(checks_view(lacking), verdict if lacking else "OK: the configuration is complete.")
