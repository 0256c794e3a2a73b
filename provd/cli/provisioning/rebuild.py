"""`provd host rebuild`, and `provd preflight`, which only runs its checks."""

import sys
from collections.abc import Callable
from typing import Any

import click

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.confirmation import Draft, Flags, plan_options, print_lists
from provd.cli.errors import Blocked, WrongUse
from provd.cli.output import (
    choose,
    guests_option,
    host_argument,
    output_option,
    password_option,
    print_checks,
    print_json,
    test_option,
)
from provd.cli.provisioning.restore_preview import (
    keep_password_option,
    rebuild_fields,
    restore_option,
    untested_option,
)
lazy from provd.cli.commands import find  # It loads this module.

PLACES = {"same": "Same disk", "disk": "New disk", "machine": "New machine"}

back_up_option = click.option(
    "--back-up-guests",
    is_flag=True,
    help="Shut down the guests that do not migrate, back them up, and restore them afterwards.",
)
backup_storage_option = click.option(
    "--backup-storage", metavar="NAME", help="The storage for these backups."
)


def rebuild_options[Command: Callable[..., Any]](command: Command) -> Command:
    """Add the options that `rebuild` and `preflight` share, because they change the result of the checks."""
    options = (
        click.option(
            "--migrate-guests/--no-migrate-guests",
            "drain",
            default=None,
            help="Migrate a node's guests to other nodes first. Default: yes, unless proxmox.drain is false.",
        ),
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
        keep_password_option,
        untested_option,
        password_option,
    )
    for option in reversed(options):
        command = option(command)
    return command


def _request(drain: bool | None, password: str | None, **others: object) -> Json:
    """Return the body of a rebuild request from the command's options."""
    return {"drain": drain, "cluster_password": password} | rebuild_fields(others)


@click.command()
@host_argument
@rebuild_options
@test_option
@click.option(
    "--rehearse", "rehearses", is_flag=True, help="Only boot the installer and come back. Erases nothing."
)
@click.option(
    "--shut-down-guests", is_flag=True, help="With --rehearse: guests that cannot migrate may be shut down."
)
@click.option(
    "--trust-first-machine", is_flag=True, help="The first machine that answers joins without a confirmation."
)
@click.option("--force", is_flag=True, help="Override the checks that block it, if that is possible.")
@plan_options
@click.pass_obj
def rebuild(client: Client, /, host: str, rehearses: bool, flags: Flags, **options: Any) -> None:
    """Erase a host, and install it again.

    Checks first whether that is safe, and asks before anything changes. At a terminal, it also asks what the
    options leave open, and offers a new disk or machine instead.
    """
    found = client.host(host)
    if rehearses:
        _rehearse(client, found, options, flags)
        return
    if options.pop("shut_down_guests"):
        raise WrongUse("--shut-down-guests is for --rehearse. A rebuild has --back-up-guests")
    path = f"/api/hosts/{found['id']}/rebuild"
    draft = Draft(client, path, _request(**options), flags, returns=views.PreflightView)
    if _lacks_password(draft.plan) and sys.stdin.isatty():
        draft.answer(cluster_password=click.prompt("Root password of the cluster", hide_input=True, err=True))
    # These options are only for the same disk.
    is_same = flags.force or any(options[key] for key in ("disks", "restore", "backup_storage"))
    may_move = flags.asks and not is_same and options["keep_root_password"] is not False
    if (
        may_move
        and draft.plan["member"]
        and choose(f"Where do you install {found['hostname']}?", PLACES) != "same"
    ):
        _change_hardware(found, draft.request, verbose=flags.verbose)
    else:
        draft.run_operation()


def _rehearse(client: Client, host: views.HostView, options: Json, flags: Flags) -> None:
    """Plan and start a rehearsal. Most `options` of a rebuild do not matter for its boot."""
    if options["test_minutes"] or options["drain"] is False:
        raise WrongUse(
            "a rehearsal tests no hardware and discards no guest: leave out --test and --no-migrate-guests"
        )
    request = {
        "restart_guests": options["restart_guests"],
        # Both options allow provd to shut down the guests that do not migrate.
        "shut_down_guests": options["shut_down_guests"] or options["back_up_guests"],
        "disks": options["disks"],
        "trust_installer": flags.force,
    }
    path = f"/api/hosts/{host['id']}/rehearse"
    Draft(client, path, chosen_fields(request), flags, returns=views.RehearsalCheckView).run_operation()


def _change_hardware(host: views.HostView, choices: Json, *, verbose: bool) -> None:
    """Run the command that puts a node on a new disk or machine: `move` if it runs, and else `recover`."""
    is_down = host["health"] is not None and host["health"]["status"] == "offline"
    command = find("host recover" if is_down else "host move")
    words = [host["hostname"], "--wait", *(["--verbose"] if verbose else [])]
    if not is_down:
        words += [
            f"--{key.replace('_', '-')}" for key in ("restart_guests", "back_up_guests") if key in choices
        ]
    with command.make_context(command.name, words, click.get_current_context()) as context:
        command.invoke(context)


def _lacks_password(report: views.PreflightView) -> bool:
    """Whether the check `credentials` blocks the rebuild, so that the cluster's root password is needed."""
    return any(check["name"] == "credentials" and check["result"] == "blocked" for check in report["checks"])


@click.command()
@host_argument
@rebuild_options
@output_option
@click.pass_obj
def preflight(client: Client, /, host: str, output: str, **options: Any) -> None:
    """Check whether a host can be rebuilt. Changes nothing.

    Its options mean the same as for a rebuild. The exit code is 3 if a check blocks the rebuild.
    To also try the boot of the installer, use `provd host rebuild HOST --rehearse`.
    """
    report = client.post(
        f"/api/hosts/{client.host(host)['id']}/rebuild",
        _request(**options),
        dry_run="true",
        returns=views.PreflightView,
    )
    if output == "json":
        print_json(report)
    else:
        print_checks(report["checks"])
        print_lists(report["details"], err=False)
        if report["disks"]:
            click.echo(f"A rebuild erases: {', '.join(report['disks'])}")
        click.echo(report["message"])
    if report["verdict"] == "blocked":
        raise click.exceptions.Exit(Blocked.exit_code)
