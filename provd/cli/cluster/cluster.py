"""`provd cluster`: the Proxmox VE cluster that hosts join."""

from operator import itemgetter

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import Draft, Flags, plan_options
from provd.cli.consents import subscription_option
from provd.cli.errors import Blocked
from provd.cli.operations import finish_all
from provd.cli.output import (
    can_ask,
    complete_host,
    confirm,
    guests_option,
    output_option,
    print_checks,
    print_dry_run,
    print_json,
    print_table,
    test_option,
    wait_option,
    yes_option,
)
from provd.cli.provisioning.restore_preview import (
    keep_password_option,
    rebuild_fields,
    restore_option,
    untested_option,
)
from provd.cli.tree.grouped_help import CLUSTER_JOBS, SectionedGroup
from provd.cli.updates.rollout import ROLLOUT, finish_rollout, hosts_to_erase, print_rollout
from provd.cli.updates.window import window_fields, window_options


@click.group(cls=SectionedGroup, jobs=CLUSTER_JOBS)
def cluster() -> None:
    """Work on the whole Proxmox VE cluster."""


@cluster.command()
@click.argument("name")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@subscription_option
@test_option
@plan_options
@click.pass_obj
def create(
    client: Client,
    name: str,
    hosts: tuple[str, ...],
    subscription: bool | None,
    test_minutes: int,
    flags: Flags,
) -> None:
    """Erase hosts, and install them as a new cluster.

    The first of HOSTS creates the cluster, then the others join it one at a time. Without HOSTS, the
    connected standalone node becomes a cluster of one. That erases nothing, and its guests keep running.
    """
    if not hosts and (test_minutes or subscription is not None):
        raise click.UsageError("Missing argument 'HOSTS...'.")
    if not hosts:
        _convert_standalone_node(client, name, flags.dry_run, flags.yes, flags.output)
        return
    ids = [client.host(host)["id"] for host in hosts]
    request: Json = {"name": name, "hosts": ids, "test_minutes": test_minutes}
    request |= {} if subscription is None else {"subscription": subscription}
    draft = Draft(client, "/api/cluster/create", request, flags, returns=views.CheckedHosts)
    if not (started := draft.run(views.StartedHosts, as_json=itemgetter("hosts"))):
        return
    if len(started["operations"]) < len(ids):
        click.secho(started["message"], fg="yellow", err=True)
    if flags.output == "json" and not flags.waits:
        print_json(started["operations"])
    else:
        finish_all(client, started["operations"], flags.waits, flags.output)


def _convert_standalone_node(client: Client, name: str, dry_run: bool, yes: bool, output: str) -> None:
    """Make the connected standalone node a cluster of one, after a confirmation."""
    found = client.post("/api/cluster", returns=views.ClusterView)
    if not found.get("standalone"):
        raise click.UsageError("Missing argument 'HOSTS...': provd has no standalone node that answers.")
    node = found["members"][0]["name"]
    click.echo(
        f"provd runs `pvecm create` on {node}. This cannot be undone: {node} then has to keep its name and "
        "its address, and cannot join another cluster.",
        err=True,
    )
    if dry_run:
        print_dry_run(f"This creates the cluster {name}.", output)
        return
    confirm(f"Create the cluster {name}?", yes)
    created = client.post("/api/cluster/connection/convert", {"name": name}, returns=views.ImportView)
    if output == "json":
        print_json(created)
    else:
        click.echo(f"{node} is the only node of the cluster {name}. Other hosts can join it now")


@cluster.command("rebuild")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@guests_option
@restore_option
@keep_password_option
@untested_option
@window_options
@plan_options
@click.pass_obj
def renew(
    client: Client,
    /,
    hosts: tuple[str, ...],
    window: str | None,
    timezone: str | None,
    flags: Flags,
    **options: object,
) -> None:
    """Erase and install all nodes, one at a time.

    With HOSTS, only those. The guests of each node migrate to other nodes first, and back afterwards.
    `provd cluster rollout` shows the progress, and pauses, resumes or ends it.
    """
    ids = [client.host(host)["id"] for host in hosts]
    request = {"hosts": ids or None, **rebuild_fields(options), **window_fields(window, timezone)}
    draft = Draft(client, ROLLOUT, request, flags, returns=views.CheckedHosts)
    if started := draft.run(views.RenewalStatus, as_json=itemgetter("hosts")):
        finish_rollout(client, started, flags.waits, flags.output)


@cluster.command("rollout")
@click.argument("action", type=click.Choice(["show", "pause", "resume", "end"]), default="show")
@click.option(
    "--leave-out", "host", metavar="HOST", help="Leave out this host first.", shell_complete=complete_host
)
@wait_option
@yes_option
@output_option
@click.pass_obj
def rollout(client: Client, action: str, host: str | None, waits: bool, yes: bool, output: str) -> None:
    """Follow, pause or end an update, reboot or rebuild.

    \b
    pause   start with no further node
    resume  continue, and repeat what failed; a rebuild erases the remaining hosts
    end     leave out all hosts that wait

    At a terminal, it asks before it resumes a rebuild.
    """
    left_out = client.host(host)["id"] if host is not None else None
    if (
        action == "resume"
        and can_ask(yes)
        and (names := hosts_to_erase(client.get(ROLLOUT, returns=views.RenewalStatus), left_out))
    ):
        confirm(f"This erases the system disks of {', '.join(names)}. Resume the rebuild?", yes)
    if left_out is not None:
        client.request("DELETE", f"{ROLLOUT}/hosts/{left_out}")
    if action in ("pause", "resume"):
        client.post(f"{ROLLOUT}/{action}")
    elif action == "end":
        client.request("DELETE", ROLLOUT)
    found = client.get(ROLLOUT, returns=views.RenewalStatus)
    if waits and found["renewal"] is not None:
        finish_rollout(client, found, waits, output)
    else:
        print_rollout(found, output)


@cluster.command()
@output_option
@click.pass_obj
def check(client: Client, output: str) -> None:
    """Test provd's access to the nodes, and their setup.

    It asks each node now, and shows whether nodes can be rebuilt safely. The exit code is 3 if a check found
    a problem.
    """
    found = client.post("/api/cluster", returns=views.ClusterView)
    if output == "json":
        print_json(found)
    else:
        is_frozen = found.get("frozen", False)
        if found["members"]:
            rows = [
                (
                    node["name"],
                    node["address"] or "?",
                    node["votes"],
                    _node_state(node, is_frozen=is_frozen),
                    node["release"] or "?",
                    (node["certificate_ends"] or "?")[:10],
                )
                for node in found["members"]
            ]
            click.echo(f"{found['name'] or 'Standalone node'}, checked via {found['asked']}\n")
            print_table(("node", "address", "votes", "state", "release", "certificate until"), rows, none="")
            votes = f"{found['votes']} of {found['expected_votes']} votes present, {found['quorum']} needed: "
            quorum = "quorate" if found["quorate"] else click.style("no quorum", fg="red")
            click.echo("" if found.get("standalone") else f"\n{'' if is_frozen else votes}{quorum}\n")
        elif found["remembered"]:
            names = ", ".join(f"{node['name']} ({node['address']})" for node in found["remembered"])
            click.echo(f"Last known nodes: {names}\n")
        print_checks(found["checks"])
    if not found["healthy"]:
        raise click.exceptions.Exit(Blocked.exit_code)


def _node_state(node: views.MemberView, *, is_frozen: bool) -> str:
    """Return a node's state for the table: online, offline, or unknown if `is_frozen`, and maintenance."""
    listed = "online" if node["online"] else click.style("offline", fg="red")
    return ("unknown" if is_frozen else listed) + (", maintenance" if node["maintenance"] else "")


@cluster.command()
@click.argument("member", metavar="NODE")
@click.pass_obj
def forget(client: Client, member: str) -> None:
    """Forget the SSH host key of a node that you reinstalled.

    provd also forgets the node, until it sees it in the cluster again.
    """
    client.request("DELETE", f"/api/cluster/members/{member}")
    click.echo(f"Forgot {member}. provd pins its SSH host key again at the next connection", err=True)
