"""`provd host rebuild`, and `provd preflight`, which only runs its checks."""

import sys
from typing import Any

import click

from provd.cli.client import Client, Json
from provd.cli.confirmation import losses, print_findings, print_summary, verbose_option
from provd.cli.errors import Blocked
from provd.cli.operations import finish
from provd.cli.output import (
    Command,
    confirm,
    guests_option,
    host_argument,
    output_option,
    password_option,
    print_checks,
    print_json,
    test_option,
    wait_option,
    yes_option,
)
from provd.cli.provisioning.restore_preview import print_restore_preview, restore_option, untested_option
from provd.cli.provisioning.wipe import discarded_guests_clause

back_up_option = click.option(
    "--back-up-guests",
    is_flag=True,
    help="Shut down the guests that do not migrate, back them up, and restore them afterwards.",
)
backup_storage_option = click.option(
    "--backup-storage", metavar="NAME", help="The storage for these backups."
)


def rebuild_options(command: Command) -> Command:
    """Add the options that `rebuild` and `preflight` share, because they change the result of the checks."""
    options = (
        click.option(
            "--migrate-guests/--no-migrate-guests",
            "drain",
            default=None,
            help="Migrate a node's guests to other nodes first.",
        ),
        click.option("--drain/--no-drain", default=None, hidden=True),
        guests_option,
        back_up_option,
        backup_storage_option,
        click.option("--keep-entry", is_flag=True, help="Keep the node's entry and votes in the cluster."),
        click.option(
            "--disk",
            "disks",
            multiple=True,
            metavar="SERIAL",
            help="Install on this disk instead of the configured one. Repeat it for each disk of a RAID.",
        ),
        restore_option,
        untested_option,
        password_option,
    )
    for option in reversed(options):
        command = option(command)
    return command


def _request(drain: bool | None, password: str | None, **others: object) -> Json:
    """Return the body of a rebuild request from the command's options.

    Of `others`, it has only the chosen ones, because an older daemon refuses fields that it does not know.
    """
    return {"drain": drain, "cluster_password": password} | {
        key: value for key, value in others.items() if value
    }


@click.command()
@host_argument
@rebuild_options
@test_option
@click.option(
    "--trust-first-machine", is_flag=True, help="The first machine that answers joins without a confirmation."
)
@click.option("--force", is_flag=True, help="Override the checks that block it, if that is possible.")
@verbose_option
@wait_option
@yes_option
@output_option
@click.pass_obj
def rebuild(
    client: Client,
    /,
    host: str,
    force: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
    **options: Any,
) -> None:
    """Erase a host, and install it again.

    Checks first whether that is safe, and asks before anything changes.
    """
    found = client.host(host)
    name, path, body = found["hostname"], f"/api/hosts/{found['id']}/rebuild", _request(**options)
    report = client.post(path, body, dry_run="true")
    if lacks_password(report) and sys.stdin.isatty():
        body["cluster_password"] = click.prompt("Root password of the cluster", hide_input=True, err=True)
        report = client.post(path, body, dry_run="true")
    # As in the dialog, nobody is asked to discard a guest only because it may not restart.
    needs_restart = report.get("restarting") and not options["restart_guests"] and not (force and yes)
    if report["verdict"] == "blocked" and (needs_restart or not (force and report["overridable"])):
        advice = " To rebuild it anyway, use --force." if report["overridable"] else ""
        if report.get("sitting_out") and not options["back_up_guests"]:
            advice = f" To keep the guests that cannot migrate, use --back-up-guests.{advice}"
        if needs_restart:
            advice = " To migrate the guests that must restart, use --restart-guests."
        print_summary(losses([report]))
        raise Blocked(report["message"] + advice, report["checks"])
    print_findings([report], verbose)
    print_summary({"Rebuild": [what_happens(report)], **losses([report])})
    confirm(
        f"This erases {', '.join(report['disks']) or 'the disk'} of {name}"
        f"{discarded_guests_clause(report)}. Continue?",
        yes,
    )
    if report.get("serials"):
        body["disks"] = report["serials"]
    if report.get("backup_storage"):
        body["backup_storage"] = report["backup_storage"]
    if force:  # It must not cover a check that begins to block later. An empty list would cover all.
        body["force_only"] = [check["name"] for check in report["checks"] if check["overridable"]] or ["none"]
        if "given_up" in report:  # An older daemon refuses the field.
            body["give_up"] = [guest["vmid"] for guest in report["given_up"]]
    finish(client, client.post(path, {**body, "force": name if force else None}), waits, output)


def lacks_password(report: Json) -> bool:
    """Whether the check `credentials` blocks the rebuild, so that the cluster's root password is needed."""
    return any(check["name"] == "credentials" and check["result"] == "blocked" for check in report["checks"])


def what_happens(report: Json) -> str:
    """Return one sentence on what a rebuild does to the host: as the only node, as a node, or outside a
    cluster.
    """
    if report.get("only_node"):
        return f"{report['hostname']} is saved, installed, and gets the configuration of its cluster back."
    if not report["member"]:
        return f"{report['hostname']} boots from the network, and is installed."
    return f"{report['hostname']} leaves the cluster, is installed, and joins it again."


@click.command()
@host_argument
@rebuild_options
@output_option
@click.pass_obj
def preflight(client: Client, /, host: str, output: str, **options: Any) -> None:
    """Check whether a host can be rebuilt. Changes nothing.

    Its options mean the same as for a rebuild. The exit code is 3 if a check blocks the rebuild.
    """
    report = client.post(f"/api/hosts/{client.host(host)['id']}/rebuild", _request(**options), dry_run="true")
    if output == "json":
        print_json(report)
    else:
        print_checks(report["checks"])
        print_restore_preview(report)
        if report["disks"]:
            click.echo(f"A rebuild erases: {', '.join(report['disks'])}")
        click.echo(report["message"])
    if report["verdict"] == "blocked":
        raise click.exceptions.Exit(Blocked.exit_code)
