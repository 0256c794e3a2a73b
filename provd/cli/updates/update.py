"""The commands for updates, reboots and maintenance."""

from collections.abc import Sequence
from operator import itemgetter
from typing import Any

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.output import (
    complete_host,
    guests_option,
    host_argument,
    minute,
    output_option,
    print_json,
    print_table,
)
from provd.cli.tree.either_order import WordOrHost, word_and_host
from provd.cli.updates.rollout import finish_rollout
from provd.cli.updates.window import window_fields, window_options

MODES = ("on", "off")

shut_down_option = click.option(
    "--shut-down-guests", is_flag=True, help="Guests that cannot migrate at all may be shut down meanwhile."
)
no_restart_option = click.option("--no-restart", is_flag=True, help="Only install, also if a reboot is due.")


@click.command("update")
@host_argument
@guests_option
@shut_down_option
@no_restart_option
@plan_options
@click.pass_obj
def update_host(client: Client, /, host: str, no_restart: bool, flags: Flags, **consents: bool) -> None:
    """Install the updates of a node.

    If they need a reboot, its guests migrate to other nodes, and back afterwards.
    """
    path = f"/api/hosts/{client.host(host)['id']}/update"
    request = {**consents, "restart_hosts": not no_restart}
    Draft(client, path, request, flags, returns=views.MemberCheckView).run_operation()


@click.command("restart")
@host_argument
@guests_option
@shut_down_option
@click.option("--unpin-kernel", is_flag=True, help="Try the newest kernel, and end the pin if it works.")
@plan_options
@click.pass_obj
def restart_host(client: Client, /, host: str, flags: Flags, **request: Any) -> None:
    """Reboot a node, and verify it.

    Its guests migrate to other nodes, and back afterwards.
    """
    path = f"/api/hosts/{client.host(host)['id']}/restart"
    Draft(client, path, request, flags, returns=views.MemberCheckView).run_operation()


@click.command("update")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@guests_option
@shut_down_option
@no_restart_option
@window_options
@plan_options
@click.pass_obj
def update_cluster(client: Client, /, no_restart: bool, **options: Any) -> None:
    """Install updates, one node at a time.

    With HOSTS, only on those. `provd cluster rollout` shows the progress, and pauses, resumes or ends it.
    """
    _roll_out(client, "/api/cluster/update", restart_hosts=not no_restart, **options)


@click.command("restart")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@guests_option
@shut_down_option
@window_options
@plan_options
@click.pass_obj
def restart_cluster(client: Client, /, **options: Any) -> None:
    """Reboot all nodes, one at a time.

    With HOSTS, only those. `provd cluster rollout` shows the progress, and pauses, resumes or ends it.
    """
    _roll_out(client, "/api/cluster/restart", **options)


def _roll_out(
    client: Client,
    path: str,
    hosts: Sequence[str],
    window: str | None,
    timezone: str | None,
    flags: Flags,
    **fields: bool,
) -> None:
    """Plan and start a rollout of updates or reboots, on `hosts` or else on all nodes."""
    ids = [client.host(host)["id"] for host in hosts]
    request = {"hosts": ids or None, **fields, **window_fields(window, timezone)}
    draft = Draft(client, path, request, flags, returns=views.MemberCheckList)
    if started := draft.run(views.RenewalStatus, as_json=itemgetter("hosts")):
        finish_rollout(client, started, flags.waits, flags.output)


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
@plan_options
@click.pass_obj
def maintenance(client: Client, /, host: str, mode: str, flags: Flags, **request: Any) -> None:
    """Migrate the guests off a node, or back.

    After `on` has ended, you can shut the node down. Start it again before `off`.
    """
    mode, host = word_and_host(MODES, mode, host)
    path = f"/api/hosts/{client.host(host)['id']}/maintenance"
    draft = Draft(client, path, request if mode == "on" else {}, flags, returns=views.OperationPlanView)
    draft.method = "POST" if mode == "on" else "DELETE"
    draft.run_operation(with_text)
