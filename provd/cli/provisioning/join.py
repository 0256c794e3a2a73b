"""`provd host join`: add a system that the owner has installed to the cluster."""

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.cluster.root_login import retry_login
from provd.cli.confirmation import print_findings, verbose_option
from provd.cli.consents import missing_options, to_go_on
from provd.cli.errors import Blocked, WrongUse
from provd.cli.operations import finish
from provd.cli.output import (
    confirm_plan,
    operation_options,
    output_option,
    password_file_option,
    print_json,
)
from provd.cli.provisioning.manual_install import ask_manual_login, fingerprint_option
from provd.cli.provisioning.restore_preview import untested_option

PATH = "/api/fresh-system/join"


@click.command()
@click.option("--onto", required=True, metavar="ADDRESS", help="The address that the system has now.")
@fingerprint_option
@password_file_option("Its root password")
@click.option("--name", "hostname", help="The name of the node. Default: the one that it has.")
@click.option("--address", "cidr", metavar="IP/PREFIX", help="Default: the one that it has.")
@click.option("--gateway", metavar="IP", help="For --address.")
@click.option("--dns", metavar="IP", help="For --address.")
@click.option("--type", "server_type", metavar="KEY", help="Its server type, if there are several.")
@untested_option
@click.option("--force", is_flag=True, help="Start although checks are blocked, if they can be overridden.")
@verbose_option
@operation_options
@output_option
@click.pass_obj
def join(
    client: Client,
    /,
    onto: str,
    fingerprint: str | None,
    password: str | None,
    force: bool,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
    **options: object,
) -> None:
    """Add a system that you installed as a node.

    Install Proxmox VE from a USB stick first: `provd host sheet` shows what to enter. provd does not keep
    the password, and erases no disk.
    """
    address = {name: value for name in ("cidr", "gateway", "dns") if (value := options.pop(name))}
    if 0 < len(address) < 3:
        raise WrongUse("Give --address, --gateway and --dns together")
    body: Json = {name: value for name, value in (*options.items(), ("address", address)) if value}
    body["onto"] = ask_manual_login(client, onto, fingerprint, password)
    report = retry_login(
        body["onto"], lambda: client.post(PATH, body, dry_run="true", returns=views.JoinView)
    )
    if dry_run and output == "json":
        print_json(report)
    if report["verdict"] == "blocked" and not (force and report["overridable"]):
        advice = " To add it anyway, use --force." if report["overridable"] else ""
        raise Blocked(
            report["message"] + (to_go_on(missing_options(report, body)) or advice), report["checks"]
        )
    print_findings([report], verbose)
    if dry_run:
        click.echo(f"{report['plan']}\n{report['message']}", err=True)
        return
    confirm_plan(report["plan"], yes)
    body["force"] = [check["name"] for check in report["checks"] if check["overridable"]] if force else []
    finish(client, client.post(PATH, body, returns=views.OperationView), waits, output)
