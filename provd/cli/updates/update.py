"""The commands for updates, reboots and maintenance."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import print_findings, print_summary, verbose_option
from provd.cli.errors import raise_if_blocked
from provd.cli.operations import finish, idle_host
from provd.cli.output import (
    can_ask,
    complete_host,
    confirm,
    guests_option,
    host_argument,
    minute,
    operation_options,
    output_option,
    print_checks,
    print_dry_run,
    print_json,
    print_table,
)
from provd.cli.tree.either_order import WordOrHost, word_and_host
from provd.cli.updates.rollout import finish_rollout
from provd.cli.updates.window import window_fields, window_options
from provd.domain.operations import kind_words

MODES = ("on", "off")
GUEST_QUESTIONS = {
    "restart_guests": ("May guests restart to migrate?", True),
    "shut_down_guests": ("May guests that cannot migrate be off during the reboot?", False),
}
"""The questions of the dialog with their defaults, by request field."""

shut_down_option = click.option(
    "--shut-down-guests", is_flag=True, help="Guests that cannot migrate at all may be shut down meanwhile."
)
no_restart_option = click.option("--no-restart", is_flag=True, help="Only install, also if a reboot is due.")


@click.command("update")
@host_argument
@guests_option
@shut_down_option
@no_restart_option
@verbose_option
@operation_options
@output_option
@click.pass_obj
def update_host(
    client: Client,
    host: str,
    restart_guests: bool,
    shut_down_guests: bool,
    no_restart: bool,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Install the updates of a node.

    If they need a reboot, its guests migrate to other nodes, and back afterwards.
    """
    request = {**_guest_fields(restart_guests, shut_down_guests), "restart_hosts": not no_restart}
    if started := _start_host(client, "update", host, request, dry_run, verbose, yes, output):
        finish(client, started, waits, output)


@click.command("restart")
@host_argument
@guests_option
@shut_down_option
@click.option("--unpin-kernel", is_flag=True, help="Try the newest kernel, and end the pin if it works.")
@verbose_option
@operation_options
@output_option
@click.pass_obj
def restart_host(
    client: Client,
    host: str,
    restart_guests: bool,
    shut_down_guests: bool,
    unpin_kernel: bool,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Reboot a node, and verify it.

    Its guests migrate to other nodes, and back afterwards.
    """
    request = _guest_fields(restart_guests, shut_down_guests) | (
        {"unpin_kernel": True} if unpin_kernel else {}
    )
    if started := _start_host(client, "restart", host, request, dry_run, verbose, yes, output):
        finish(client, started, waits, output)


def _guest_fields(restart_guests: bool, shut_down_guests: bool) -> Json:
    """Return the request fields that allow guests to be restarted or shut down."""
    return {"restart_guests": restart_guests, "shut_down_guests": shut_down_guests}


def _ask_about_guests(reports: Sequence[views.MemberCheckView], request: Json) -> Json:
    """Ask for the first permission that the guests block for, and return its request field if it is given."""
    blockers = [check for report in reports for check in report["checks"] if check["result"] == "blocked"]
    for field, (question, default) in GUEST_QUESTIONS.items():
        option = f"--{field.replace('_', '-')}"
        reasons = dict.fromkeys(check["message"] for check in blockers if option in check["advice"])
        if reasons and not request.get(field):
            return {field: True} if click.confirm("\n".join([*reasons, question]), default, err=True) else {}
    return {}


def _start_host(
    client: Client, verb: str, host: str, request: Json, dry_run: bool, verbose: bool, yes: bool, output: str
) -> views.OperationView | None:
    """Check, confirm and start the update or reboot of one host. `verb` is `update` or `restart`.

    Returns the operation, or None for a dry run. Raises `Blocked`.
    """
    path = f"/api/hosts/{client.host(host)['id']}/{verb}"
    report = client.post(path, request, dry_run="true", returns=views.MemberCheckView)
    while can_ask(yes) and not dry_run and (answer := _ask_about_guests([report], request)):
        request = request | answer
        report = client.post(path, request, dry_run="true", returns=views.MemberCheckView)
    if dry_run and output == "json":
        print_json(report)
    show_plan(verb, [report], verbose)
    if dry_run:
        return None
    confirm(f"{kind_words(verb).capitalize()} {report['hostname']}?", yes)
    return client.post(path, request, returns=views.OperationView)


@click.command("update")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@guests_option
@shut_down_option
@no_restart_option
@window_options
@verbose_option
@operation_options
@output_option
@click.pass_obj
def update_cluster(
    client: Client,
    hosts: tuple[str, ...],
    restart_guests: bool,
    shut_down_guests: bool,
    no_restart: bool,
    window: str | None,
    timezone: str | None,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Install updates, one node at a time.

    With HOSTS, only on those. `provd cluster rollout` shows the progress, and pauses, resumes or ends it.
    """
    request = {
        **_guest_fields(restart_guests, shut_down_guests),
        "restart_hosts": not no_restart,
        **window_fields(window, timezone),
    }
    if started := _start_cluster(client, "update", hosts, request, dry_run, verbose, yes, output):
        finish_rollout(client, started, waits, output)


@click.command("restart")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@guests_option
@shut_down_option
@window_options
@verbose_option
@operation_options
@output_option
@click.pass_obj
def restart_cluster(
    client: Client,
    hosts: tuple[str, ...],
    restart_guests: bool,
    shut_down_guests: bool,
    window: str | None,
    timezone: str | None,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Reboot all nodes, one at a time.

    With HOSTS, only those. `provd cluster rollout` shows the progress, and pauses, resumes or ends it.
    """
    request = {**_guest_fields(restart_guests, shut_down_guests), **window_fields(window, timezone)}
    if started := _start_cluster(client, "restart", hosts, request, dry_run, verbose, yes, output):
        finish_rollout(client, started, waits, output)


def _start_cluster(
    client: Client,
    verb: str,
    hosts: Sequence[str],
    choices: Json,
    dry_run: bool,
    verbose: bool,
    yes: bool,
    output: str,
) -> views.RenewalStatus | None:
    """Check, confirm and start a rollout of updates or reboots, on `hosts` or else on all nodes.

    `verb` is `update` or `restart`. Returns the rollout, or None for a dry run. Raises `Blocked`.
    """
    path = f"/api/cluster/{verb}"
    request = {"hosts": [client.host(host)["id"] for host in hosts] or None}
    reports = client.post(path, request | choices, dry_run="true", returns=views.MemberCheckList)["hosts"]
    while can_ask(yes) and not dry_run and (answer := _ask_about_guests(reports, choices)):
        choices = choices | answer
        reports = client.post(path, request | choices, dry_run="true", returns=views.MemberCheckList)["hosts"]
    if dry_run and output == "json":
        print_json(reports)
    show_plan(verb, reports, verbose)
    if dry_run:
        return None
    names = ", ".join(report["hostname"] for report in reports)
    confirm(f"{kind_words(verb).capitalize()} {names}, in this order?", yes)
    return client.post(path, request | choices, returns=views.RenewalStatus)


@click.command()
@click.option("--refresh", is_flag=True, help="Let the nodes download their package lists first.")
@output_option
@click.pass_obj
def updates(client: Client, refresh: bool, output: str) -> None:
    """List pending updates and due reboots. Installs nothing."""
    found = client.request("POST" if refresh else "GET", "/api/cluster/updates", returns=views.PendingList)[
        "hosts"
    ]
    if output == "json":
        print_json(found)
        return
    restart = {True: "due", False: "no", None: "?"}
    rows = [
        (
            host["hostname"],
            host["summary"],
            restart[host["restart_due"]],
            host["kernel"] or "?",
            minute(host["checked_at"]) if host["checked_at"] else "",
        )
        for host in found
    ]
    print_table(("host", "updates", "reboot", "kernel", "checked"), rows, none="No node is registered")
    for host in found:
        if pin := host.get("pin"):
            click.secho(f"{pin['message']} {pin['advice']} Next: {pin['command']}", fg="yellow", err=True)
        if host["problem"]:
            click.secho(f"{host['hostname']}: {host['problem']}", fg="yellow", err=True)


@click.command()
@host_argument
@click.argument("mode", type=WordOrHost(MODES))
@guests_option
@operation_options
@output_option
@click.pass_obj
def maintenance(
    client: Client,
    host: str,
    mode: str,
    restart_guests: bool,
    dry_run: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Migrate the guests off a node, or back.

    After `on` has ended, you can shut the node down. Start it again before `off`.
    """
    mode, host = word_and_host(MODES, mode, host)
    path = f"/api/hosts/{client.host(host)['id']}/maintenance"
    if mode == "off" and dry_run:
        print_dry_run(
            f"This verifies {idle_host(client, host)['hostname']}, and brings its guests back.", output
        )
        return
    if mode == "off":
        finish(client, client.request("DELETE", path, returns=views.OperationView), waits, output)
        return
    request = {"restart_guests": restart_guests}
    report = client.post(path, request, dry_run="true", returns=views.MemberCheckView)
    raise_if_blocked([report])
    print_checks([check for check in report["checks"] if check["result"] != "ok"], err=True)
    if dry_run:
        print_dry_run(f"This migrates the guests of {report['hostname']} to other nodes.", output)
        return
    if any(check["name"] == "quorum" and check["result"] != "ok" for check in report["checks"]):
        confirm(f"Put {report['hostname']} into maintenance anyway?", yes)
    finish(client, client.post(path, request, returns=views.OperationView), waits, output)


def show_plan(verb: str, reports: Sequence[views.MemberCheckView], verbose: bool) -> None:
    """Print the findings of an update or reboot, and a summary for each node.

    Raises `Blocked` if one is blocked.
    """
    raise_if_blocked(reports)
    print_findings(reports, verbose)
    nodes = [
        f"{report['hostname']}: {(report.get('outlook') or report['pending'])['summary']}"
        for report in reports
    ]
    print_summary({kind_words(verb).capitalize(): nodes, "Erased": ["Nothing."]})
