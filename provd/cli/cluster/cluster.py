"""`provd cluster`: the Proxmox VE cluster that hosts join."""

import click

from provd.cli.client import Client, Json
from provd.cli.cluster.subscription import subscription_field, subscription_option
from provd.cli.confirmation import losses, print_findings, print_summary, verbose_option
from provd.cli.errors import Blocked, raise_if_blocked
from provd.cli.operations import finish
from provd.cli.output import (
    complete_host,
    confirm,
    guests_option,
    minute,
    output_option,
    print_checks,
    print_json,
    print_table,
    test_option,
    wait_option,
    yes_option,
)
from provd.cli.provisioning.restore_preview import restore_option, untested_option
from provd.cli.tree.grouped_help import CLUSTER_JOBS, SectionedGroup


@click.group(cls=SectionedGroup, jobs=CLUSTER_JOBS)
def cluster() -> None:
    """Work on the whole Proxmox VE cluster."""


@cluster.command()
@click.argument("name")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@subscription_option
@test_option
@verbose_option
@wait_option
@yes_option
@output_option
@click.pass_obj
def create(
    client: Client,
    name: str,
    hosts: tuple[str, ...],
    subscription: bool | None,
    test_minutes: int,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Erase hosts, and install them as a new cluster.

    The first of HOSTS creates the cluster, then the others join it one at a time. Without HOSTS, the
    connected standalone node becomes a cluster of one. That erases nothing, and its guests keep running.
    """
    if not hosts and (test_minutes or subscription is not None):
        raise click.UsageError("Missing argument 'HOSTS...'.")
    if not hosts:
        _convert_standalone_node(client, name, yes, output)
        return
    ids = [client.host(host)["id"] for host in hosts]
    request = {"name": name, "hosts": ids, "test_minutes": test_minutes}
    checked = check_hosts(client, "/api/cluster/create", request, verbose)
    request |= subscription_field(subscription, yes)
    print_summary(
        {"Create": ["The first host creates the cluster. The others join it."], **losses(checked["hosts"])}
    )
    confirm_erasure(checked, f"Create the cluster {name}?", yes)
    started = client.post("/api/cluster/create", request)["operations"]
    if output == "json" and not waits:
        print_json(started)
        return
    for operation in started:
        finish(client, operation, waits, output)


def _convert_standalone_node(client: Client, name: str, yes: bool, output: str) -> None:
    """Make the connected standalone node a cluster of one, after a confirmation."""
    found = client.post("/api/cluster")
    if not found.get("standalone"):
        raise click.UsageError("Missing argument 'HOSTS...': provd has no standalone node that answers.")
    node = found["members"][0]["name"]
    click.echo(
        f"provd runs `pvecm create` on {node}. This cannot be undone: {node} then has to keep its name and "
        "its address, and cannot join another cluster.",
        err=True,
    )
    confirm(f"Create the cluster {name}?", yes)
    created = client.post("/api/cluster/connection/convert", {"name": name})
    if output == "json":
        print_json(created)
    else:
        click.echo(f"{node} is the only node of the cluster {name}. Other hosts can join it now")


@cluster.command("rebuild")
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@guests_option
@restore_option
@untested_option
@click.option("--between", "window", metavar="22:00-06:00", help="Start rebuilds only between these times.")
@verbose_option
@yes_option
@output_option
@click.pass_obj
def renew(
    client: Client,
    hosts: tuple[str, ...],
    restart_guests: bool,
    restore: str | None,
    accept_untested: tuple[str, ...],
    window: str | None,
    verbose: bool,
    yes: bool,
    output: str,
) -> None:
    """Erase and install all nodes, one at a time.

    With HOSTS, only those. The guests of each node migrate to other nodes first, and back afterwards.
    `provd cluster rollout` shows the progress, and pauses, resumes or ends it.
    """
    request = {
        "hosts": [client.host(host)["id"] for host in hosts] or None,
        "restart_guests": restart_guests,
        "window": window,
    }
    if restore:  # An older daemon refuses the field.
        request["restore"] = restore
    if accept_untested:
        request["accept_untested"] = list(accept_untested)
    checked = check_hosts(client, "/api/cluster/renewal", request, verbose)
    happens = "One node at a time leaves the cluster, is installed, and joins it again."
    print_summary({"Rebuild": [happens], **losses(checked["hosts"])})
    confirm_erasure(checked, "Rebuild them in this order?", yes)
    print_rollout(client.post("/api/cluster/renewal", request), output)


@cluster.command("rollout")
@click.argument("action", type=click.Choice(["show", "pause", "resume", "end"]), default="show")
@click.option(
    "--leave-out", "host", metavar="HOST", help="Leave out this host first.", shell_complete=complete_host
)
@output_option
@click.pass_obj
def renewal(client: Client, action: str, host: str | None, output: str) -> None:
    """Follow, pause or end an update, restart or rebuild.

    \b
    pause   start with no further node
    resume  continue, and repeat what failed; a rebuild erases the remaining hosts
    end     leave out all hosts that wait
    """
    if host is not None:
        client.request("DELETE", f"/api/cluster/renewal/hosts/{client.host(host)['id']}")
    if action in ("pause", "resume"):
        client.post(f"/api/cluster/renewal/{action}")
    elif action == "end":
        client.request("DELETE", "/api/cluster/renewal")
    print_rollout(client.get("/api/cluster/renewal"), output)


def print_rollout(found: Json, output: str) -> None:
    """Print the current or last rollout: the state of each host, and why it is paused or waits."""
    rollout = found["renewal"]
    if output == "json":
        print_json(rollout)
        return
    if rollout is None:
        click.echo("provd has not updated, restarted or rebuilt the cluster yet")
        return
    click.echo(f"{rollout.get('kind', 'rebuild').capitalize()} of the cluster")
    rows = [(host["hostname"], host["state"], host["operation_id"] or "") for host in rollout["hosts"]]
    print_table(("host", "state", "operation"), rows, none="")
    for title, text in (
        ("Paused", rollout["paused"]),
        ("Waiting", rollout.get("waiting")),
        ("Nodes start between", not rollout["ended_at"] and rollout["window"]),
        ("Ended", rollout["ended_at"] and minute(rollout["ended_at"])),
        ("Expected end", rollout["expected_end"] and minute(rollout["expected_end"])),
    ):
        if text:
            click.echo(f"{title}: {text}")


def check_hosts(client: Client, path: str, request: Json, verbose: bool) -> Json:
    """Send a request that erases hosts as a dry run, print its findings, and return the response.

    Raises `Blocked` if a host is blocked.
    """
    checked: Json = client.post(path, request, dry_run="true")
    raise_if_blocked(checked["hosts"])
    print_findings(checked["hosts"], verbose)
    return checked


def confirm_erasure(checked: Json, question: str, yes: bool) -> None:
    """Ask to confirm that the disks of the checked hosts are erased. With `yes`, only list them.

    If these hosts are the whole cluster, the user has to type its name.
    """
    reports = checked["hosts"]
    if yes:  # The question does not name the disks then.
        for report in reports:
            click.echo(f"{report['hostname']}: erases {', '.join(report['disks'])}", err=True)
    erased = "; ".join(
        f"{', '.join(report['disks']) or 'the disk'} of {report['hostname']}" for report in reports
    )
    confirm(f"This erases {erased}. {question}", yes, name=checked.get("whole_cluster"))


@cluster.command()
@output_option
@click.pass_obj
def check(client: Client, output: str) -> None:
    """Test provd's access to the nodes, and their setup.

    It asks each node now, and shows whether nodes can be rebuilt safely. The exit code is 3 if a check found
    a problem.
    """
    found = client.post("/api/cluster")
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


def _node_state(node: Json, *, is_frozen: bool) -> str:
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
