"""`provd host rebuild`, and `provd preflight`, which only runs its checks."""

import sys
from collections.abc import Callable
from functools import partial
from typing import Any, NoReturn

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import losses, print_findings, print_summary, verbose_option
from provd.cli.consents import ask_consents, missing_options, to_go_on
from provd.cli.errors import Blocked, WrongUse
from provd.cli.operations import finish
from provd.cli.output import (
    can_ask,
    choose,
    confirm_plan,
    guests_option,
    host_argument,
    operation_options,
    output_option,
    password_option,
    print_checks,
    print_json,
    test_option,
)
from provd.cli.provisioning.plan_rows import plan_lines
from provd.cli.provisioning.rehearsal import rehearse
from provd.cli.provisioning.restore_preview import (
    ask_root_password,
    keep_password_option,
    print_restore_preview,
    rebuild_fields,
    restore_option,
    root_password,
    untested_option,
)
from provd.cli.provisioning.wipe import discarded_guests_clause
from provd.cli.words import guest_labels
from provd.domain.text.labels import check_words
lazy from provd.cli.commands import find  # It loads this module.

PLACES = {"same": "Same disk", "disk": "New disk", "machine": "New machine"}
GUEST_OPTIONS = {
    "drain": "--migrate-guests",
    "restart_guests": "--restart-guests",
    "back_up_guests": "--back-up-guests",
}
RESTORES = {
    "everything": "Everything: also added packages, users and files",
    "essentials": "Essentials: what the cluster and the guests need",
    "clean": "Clean: nothing of the old system",
}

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
@verbose_option
@operation_options
@output_option
@click.pass_obj
def rebuild(
    client: Client,
    /,
    host: str,
    force: bool,
    rehearses: bool,
    verbose: bool,
    dry_run: bool,
    waits: bool,
    yes: bool,
    output: str,
    **options: Any,
) -> None:
    """Erase a host, and install it again.

    Checks first whether that is safe, and asks before anything changes. At a terminal, it also asks what the
    options leave open, and offers a new disk or machine instead.
    """
    found = client.host(host)
    if rehearses:
        options["trust_installer"] = force
        rehearse(
            client, found, options, verbose=verbose, dry_run=dry_run, waits=waits, yes=yes, output=output
        )
        return
    if options.pop("shut_down_guests"):
        raise WrongUse("--shut-down-guests is for --rehearse. A rebuild has --back-up-guests")
    name = found["hostname"]
    path = f"/api/hosts/{found['id']}/rebuild"
    body = _request(**options)
    report = client.post(path, body, dry_run="true", returns=views.PreflightView)
    if lacks_password(report) and sys.stdin.isatty():
        body["cluster_password"] = click.prompt("Root password of the cluster", hide_input=True, err=True)
        report = client.post(path, body, dry_run="true", returns=views.PreflightView)
    if can_ask(yes) and not dry_run and report["member"]:
        # These options are only for the same disk.
        is_same = force or any(options[key] for key in ("disks", "restore", "backup_storage"))
        if (
            not (is_same or options["keep_root_password"] is False)
            and choose(f"Where do you install {name}?", PLACES) != "same"
        ):
            if report["guests"]:
                migrating = client.post(
                    path, body | {"drain": True}, dry_run="true", returns=views.PreflightView
                )
                body |= _ask_about_guests(migrating, body)
            _change_hardware(found, body, verbose=verbose)
            return
        for ask in (partial(_ask_choices, options=options), _ask_about_guests, ask_consents):
            if answers := ask(report, body):
                body |= answers
                report = client.post(path, body, dry_run="true", returns=views.PreflightView)
    if dry_run and output == "json":
        print_json(report)
    if report["verdict"] == "blocked" and not (force and report["overridable"]):
        _refuse(report, body)
    print_findings([report], verbose)
    way_back = [
        f"{check['message']} {check['advice']}".strip()
        for check in report["checks"]
        if (check["name"], check["result"]) == ("way back", "ok")
    ]
    title = "Install" if report.get("first_installation") else "Rebuild"
    print_summary(
        {
            title: [what_happens(report)],
            "Settings": plan_lines(report["plan"]),
            "Way back": way_back,
            **root_password(report),
            **losses([report]),
        }
    )
    erased = ", ".join(report["disks"]) or "the disk"
    discarded = discarded_guests_clause(report, guest_labels(report, report.get("guests", ())))
    plan = f"This erases {erased} of {name}{discarded}."
    if dry_run:
        click.echo(f"{plan}\n{report['message']}", err=True)
        return
    confirm_plan(plan, yes)
    if report.get("serials"):
        body["disks"] = report["serials"]
    if report.get("backup_storage"):
        body["backup_storage"] = report["backup_storage"]
    if force:  # It must not cover a check that begins to block later. An empty list would cover all.
        body["force_only"] = [check["name"] for check in report["checks"] if check["overridable"]] or ["none"]
        body["give_up"] = [guest["vmid"] for guest in report["given_up"]]
    finish(
        client,
        client.post(path, {**body, "force": name if force else None}, returns=views.OperationView),
        waits,
        output,
    )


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


def _ask_choices(report: views.PreflightView, body: Json, options: Json) -> Json:
    """Ask what comes back, and whether the guests migrate if that is off. Return the request fields."""
    answers: Json = {}
    if "drain" in report.get("missing_options", ()):
        named = ", ".join(guest_labels(report, report.get("guests", ())))
        answers["drain"] = click.confirm(f"Migrate its guests, and bring them back: {named}?", True, err=True)
    if report.get("forecast") and "restore" not in body:
        default = report["restore"]
        answers["restore"] = choose("What does it get back?", {default: RESTORES[default]} | RESTORES)
    return answers | ask_root_password(report, options)


def _ask_about_guests(report: views.PreflightView, body: Json) -> Json:
    """Ask for the restarts and backups that the guests need, and return the answers as request fields."""
    answers: Json = {}
    if _lacks_restarts(report, body):
        named = ", ".join(guest_labels(report, report.get("restarting", ())))
        if click.confirm(f"These guests cannot migrate live: {named}. May they restart?", True, err=True):
            answers["restart_guests"] = True
    if _lacks_backups(report, body):
        named = ", ".join(guest_labels(report, report.get("sitting_out", ()))) or "none needs one"
        question = f"Guests that cannot migrate go through a backup, and are off meanwhile: {named}. Do that?"
        if click.confirm(question, default=bool(report.get("only_node")), err=True):
            answers["back_up_guests"] = True
    return answers


def _lacks_backups(report: views.PreflightView, body: Json) -> bool:
    """Whether the rebuild needs `back_up_guests`, and the request does not have it."""
    return bool(report.get("sitting_out") or report.get("only_node")) and "back_up_guests" not in body


def _lacks_restarts(report: views.PreflightView, body: Json) -> bool:
    """Whether guests have to restart to migrate, and the request does not allow that."""
    return bool(report.get("restarting")) and "restart_guests" not in body


def _refuse(report: views.PreflightView, body: Json) -> NoReturn:
    """Raise `Blocked`, with all options that the rebuild lacks. Only without any does it name `--force`."""
    options = [GUEST_OPTIONS[field] for field in report.get("missing_options", ())]
    if not options:  # With them, no guest is lost.
        print_summary(losses([report]))
    advice = " To rebuild it anyway, use --force." if report["overridable"] else ""
    options += missing_options(report, body)
    others = [check_words(name) for name in report.get("still_blocked", ())]
    raise Blocked(report["message"] + (to_go_on(options, others) or advice), report["checks"])


def lacks_password(report: views.PreflightView) -> bool:
    """Whether the check `credentials` blocks the rebuild, so that the cluster's root password is needed."""
    return any(check["name"] == "credentials" and check["result"] == "blocked" for check in report["checks"])


def what_happens(report: views.PreflightView) -> str:
    """Return a sentence on what a rebuild does to a host: as the only node, a node, or outside a cluster."""
    if report.get("only_node"):
        return f"{report['hostname']} is saved, installed, and gets the configuration of its cluster back."
    if not report["member"]:
        return f"{report['hostname']} boots from the network, and is installed."
    return f"{report['hostname']} boots the installer, leaves the cluster, is installed, and joins it again."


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
        print_restore_preview(report)
        if report["disks"]:
            click.echo(f"A rebuild erases: {', '.join(report['disks'])}")
        click.echo(report["message"])
    if report["verdict"] == "blocked":
        raise click.exceptions.Exit(Blocked.exit_code)
