"""`provd cluster`: the Proxmox VE cluster that hosts join."""

import click

from provd.cli.client import Client, Json
from provd.cli.errors import Blocked
from provd.cli.members.forecast import print_forecast, restore_option, untested_option
from provd.cli.operations import finish
from provd.cli.output import (
    complete_host,
    confirm,
    minute,
    output_option,
    print_checks,
    print_json,
    print_table,
    test_option,
    wait_option,
    yes_option,
)


@click.group()
def cluster() -> None:
    """Create or check the Proxmox VE cluster that hosts join."""


@cluster.command()
@click.argument("name")
@click.argument("hosts", nargs=-1, required=True, shell_complete=complete_host)
@test_option
@wait_option
@yes_option
@output_option
@click.pass_obj
def create(
    client: Client,
    name: str,
    hosts: tuple[str, ...],
    test_minutes: int,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Install HOSTS and create a cluster with them. Erases their disks.

    The first host creates the cluster, then the others join it one at a time.
    """
    ids = [client.host(one)["id"] for one in hosts]
    request = {"name": name, "hosts": ids, "test_minutes": test_minutes}
    confirm_hosts(client, "/api/cluster/create", request, f"Create the cluster {name}?", yes)
    started = client.post("/api/cluster/create", request)["operations"]
    if output == "json" and not waits:
        print_json(started)
        return
    for operation in started:
        finish(client, operation, waits, output)


@cluster.command()
@click.argument("hosts", nargs=-1, shell_complete=complete_host)
@click.option("--restart-guests", is_flag=True, help="Guests that cannot migrate live may restart.")
@restore_option
@untested_option
@click.option("--between", "window", metavar="22:00-06:00", help="Start rebuilds only between these times.")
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
    yes: bool,
    output: str,
) -> None:
    """Rebuild HOSTS one at a time. Default: all nodes. Erases their disks.

    Before each rebuild, the guests of the host move to other nodes, and back afterwards.
    """
    request = {
        "hosts": [client.host(one)["id"] for one in hosts] or None,
        "restart_guests": restart_guests,
        "window": window,
    }
    if restore:  # An older daemon refuses the field.
        request["restore"] = restore
    if accept_untested:
        request["accept_untested"] = list(accept_untested)
    confirm_hosts(client, "/api/cluster/renewal", request, "Rebuild them in this order?", yes)
    print_renewal(client.post("/api/cluster/renewal", request), output)


@cluster.command()
@click.argument("action", type=click.Choice(["show", "pause", "resume", "end"]), default="show")
@click.option(
    "--leave-out", "host", metavar="HOST", help="Leave out this host first.", shell_complete=complete_host
)
@output_option
@click.pass_obj
def renewal(client: Client, action: str, host: str | None, output: str) -> None:
    """Show or change the update, restart or renewal of the cluster.

    \b
    pause   start with no further node
    resume  continue, and repeat what failed; a renewal erases the remaining hosts
    end     leave out all hosts that wait
    """
    if host is not None:
        client.request("DELETE", f"/api/cluster/renewal/hosts/{client.host(host)['id']}")
    if action in ("pause", "resume"):
        client.post(f"/api/cluster/renewal/{action}")
    elif action == "end":
        client.request("DELETE", "/api/cluster/renewal")
    print_renewal(client.get("/api/cluster/renewal"), output)


def print_renewal(found: Json, output: str) -> None:
    renewal = found["renewal"]
    if output == "json":
        print_json(renewal)
        return
    if renewal is None:
        click.echo("The cluster was never renewed")
        return
    rows = [(one["hostname"], one["state"], one["operation_id"] or "") for one in renewal["hosts"]]
    print_table(("host", "state", "operation"), rows, none="")
    for title, text in (
        ("Paused", renewal["paused"]),
        ("Waiting", renewal.get("waiting")),
        ("Nodes start between", not renewal["ended_at"] and renewal["window"]),
        ("Ended", renewal["ended_at"] and minute(renewal["ended_at"])),
        ("Expected end", renewal["expected_end"] and minute(renewal["expected_end"])),
    ):
        if text:
            click.echo(f"{title}: {text}")


def confirm_hosts(client: Client, path: str, request: Json, question: str, yes: bool) -> None:
    """Check hosts before all of them are erased. Raises `Blocked`."""
    checked = client.post(path, request, dry_run="true")
    reports = checked["hosts"]
    for report in reports:
        if report["verdict"] == "blocked":
            raise Blocked(report["message"], report["checks"])
    for report in reports:
        click.echo(f"{report['hostname']}: erases {', '.join(report['disks'])}", err=True)
        print_forecast(report, err=True)
        print_checks([check for check in report["checks"] if check["result"] != "ok"], err=True)
    erased = "; ".join(f"{', '.join(one['disks']) or 'the disk'} of {one['hostname']}" for one in reports)
    confirm(f"This erases {erased}. {question}", yes, name=checked.get("whole_cluster"))


@cluster.command()
@output_option
@click.pass_obj
def check(client: Client, output: str) -> None:
    """Check whether nodes can be rebuilt safely.

    The exit code is 3 if a check found a problem.
    """
    found = client.post("/api/cluster")
    if output == "json":
        print_json(found)
    else:
        if found["members"]:
            rows = [
                (
                    one["name"],
                    one["address"] or "?",
                    one["votes"],
                    ("online" if one["online"] else click.style("offline", fg="red"))
                    + (", maintenance" if one["maintenance"] else ""),
                    one["release"] or "?",
                    (one["certificate_ends"] or "?")[:10],
                )
                for one in found["members"]
            ]
            click.echo(f"{found['name']}, checked via {found['asked']}\n")
            print_table(
                ("member", "address", "votes", "state", "release", "certificate until"), rows, none=""
            )
            click.echo(
                f"\n{found['votes']} of {found['expected_votes']} votes present, {found['quorum']} needed: "
                f"{'quorate' if found['quorate'] else click.style('no quorum', fg='red')}\n"
            )
        elif found["remembered"]:
            names = ", ".join(f"{one['name']} ({one['address']})" for one in found["remembered"])
            click.echo(f"Last known nodes: {names}\n")
        print_checks(found["checks"])
    if not found["healthy"]:
        raise click.exceptions.Exit(Blocked.exit_code)


@cluster.command()
@click.argument("member")
@click.pass_obj
def forget(client: Client, member: str) -> None:
    """Forget a node and its SSH host key, after you reinstalled it yourself."""
    client.request("DELETE", f"/api/cluster/members/{member}")
    click.echo(f"Forgot {member}. provd pins its SSH host key again at the next connection", err=True)
