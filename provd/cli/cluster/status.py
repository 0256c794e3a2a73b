"""`provd cluster status`: the cluster as provd last saw it."""

from collections.abc import Sequence
from typing import TypedDict, cast

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Blocked
from provd.cli.monitoring.status import describe_rollout, explain_unknown_health, pending_words
from provd.cli.output import age, output_option, print_checks, print_fields, print_json, print_table
from provd.cli.words import styled_health
from provd.domain.checks import Result

CHECK_NOW = "`provd cluster check` checks it now."


@click.command("status")
@output_option
@click.pass_obj
def cluster_status(client: Client, output: str) -> None:
    """Show quorum, and each node's health, guests and updates.

    It shows provd's last check of the cluster, and asks no node. The exit code is 3 if provd has not read
    a cluster, if a node is unwell, or if a problem is urgent.
    """
    found = read_status(client)
    if output == "json":
        print_json(found)
    elif found["known"]:
        _print_status(found)
    else:
        click.echo(
            "provd has read no cluster.\nTo connect yours: provd cluster connect ADDRESS\n"
            "To create one: provd cluster create NAME HOST..."
        )
    if not found["healthy"]:
        raise click.exceptions.Exit(Blocked.exit_code)


class NodeSummary(views.NodeHealthView):
    release: str | None
    guests: Sequence[views.GuestView] | None
    restart_due: bool | None
    updates_checked_at: str | None


class ClusterSummary(TypedDict):
    """The JSON output of `provd cluster status`."""

    known: bool
    name: str | None
    standalone: bool
    healthy: bool
    checked_at: str | None
    checked_via: str | None
    failure: str | None
    outdated: bool
    quorate: bool | None
    votes: int | None
    expected_votes: int | None
    quorum: int | None
    nodes: Sequence[NodeSummary]
    rollout: views.RenewalView | None
    attention: Sequence[views.ConcernView]
    problems: Sequence[views.CheckView]


def read_status(client: Client) -> ClusterSummary:
    """Combine the last cluster check and the health of the nodes into the result of `provd cluster status`.

    Unknown values are None.
    """
    cluster = client.get("/api/cluster", returns=views.ClusterView)
    status = client.get("/api/status", returns=views.StatusView)
    health = status["health"]
    watched = {node["node"]: node for node in health["nodes"]}
    listed = {node["name"].lower(): node for node in cluster["members"]}
    names = sorted({*watched, *listed} or {node["name"].lower() for node in cluster["remembered"]})
    nodes = [_node_status(client, name, watched.get(name), listed.get(name)) for name in names]
    problems = [check for check in cluster["checks"] if check["result"] == "blocked"]
    is_frozen = cluster.get("frozen", False)
    # The nodes are polled more often than the cluster is checked, so a change there outdates its votes.
    is_outdated = not is_frozen and any(
        node["online"] != (name in listed and listed[name]["online"]) for name, node in watched.items()
    )
    is_outdated |= bool(cluster["quorate"]) and any(
        alert["name"] == "quorum" for alert in health["attention"]
    )
    accepted = {(alert["name"], alert["subject"]) for alert in health["accepted"]}
    # Pools that were never read do not count: scripts expect 0 without an SSH key, and right after a join.
    unhealthy = [
        node
        for node in nodes
        if node["needs_attention"] or (node["status"] == "unknown" and not node["online"])
    ]
    are_nodes_ok = all((node["status"], node["node"]) in accepted for node in unhealthy)
    is_urgent = any(alert["urgent"] for alert in health["attention"])
    return {
        "known": bool(nodes or cluster["failure"]),
        "name": cluster["name"],
        "standalone": cluster.get("standalone", False),
        "healthy": bool(cluster["quorate"] and are_nodes_ok and not (is_outdated or is_urgent or problems)),
        "checked_at": cluster["asked_at"],
        "checked_via": cluster["asked"],
        "failure": cluster["failure"] or None,
        "outdated": is_outdated,
        "quorate": None if is_outdated else cluster["quorate"],
        "votes": None if is_outdated or is_frozen else cluster["votes"],
        "expected_votes": None if is_outdated else cluster["expected_votes"],
        "quorum": None if is_outdated else cluster["quorum"],
        "nodes": nodes,
        "rollout": status.get("renewal"),
        "attention": health["attention"],
        "problems": problems,
    }


def _node_status(
    client: Client, name: str, health: views.NodeHealthView | None, listed: views.MemberView | None
) -> NodeSummary:
    """Return a node's entry of the status: its health, with its release, guests and update state added.

    `health` is None if provd has not checked the node. `listed` is its entry in the last cluster check.
    """
    unchecked = {
        **dict.fromkeys(("host_id", "since", "online", "pending_updates", "settings_saved_at")),
        "node": name,
        "status": "unknown",
        "message": f"provd has not checked {name} yet.",
        "needs_attention": False,
        "needs_restart": False,
    }
    health = health or cast("views.NodeHealthView", unchecked)
    system = None
    pending = None
    if health["host_id"] is not None:
        system = client.get(f"/api/hosts/{health['host_id']}/system", returns=views.SystemStatus)["system"]
        pending = client.get(f"/api/hosts/{health['host_id']}/updates", returns=views.PendingView)
    return {
        **health,
        "release": listed.get("release") if listed else None,
        "guests": system["guests"] if system else None,
        "restart_due": pending.get("restart_due") if pending else None,
        "updates_checked_at": pending["checked_at"] if pending else None,
    }


def _print_status(found: ClusterSummary) -> None:
    """Print the cluster's status: a summary, the table of nodes, then alerts and problems, blockers first."""
    nodes = found["nodes"]
    via = f" via {found['checked_via']}" if found["checked_via"] else ""
    updates_checked_at = min(
        (node["updates_checked_at"] for node in nodes if node["updates_checked_at"]), default=None
    )
    print_fields(
        {
            "cluster": found["name"] or ("none: a standalone node" if found["standalone"] else "unknown"),
            "quorum": None if found["standalone"] else _quorum(found),
            "checked": age(found["checked_at"])
            + via
            + (f"; updates {age(updates_checked_at)}" if updates_checked_at else ""),
            "rollout": found["rollout"] and describe_rollout(found["rollout"]),
        }
    )
    if nodes:
        click.echo()
        header = ("node", "health", "release", "guests", "updates", "configuration backup")
        print_table(header, map(_row, nodes), none="")
        explain_unknown_health(nodes)
    explained = {problem["name"].lower() for problem in found["problems"]} & {"quorum", "qdevice", "support"}
    attention = [_as_check(alert) for alert in found["attention"] if alert["name"] not in explained]
    if checks := [*attention, *found["problems"]]:
        click.echo()
        print_checks(sorted(checks, key=lambda check: check["result"] != "blocked"))


def _quorum(found: ClusterSummary) -> str:
    """Describe the quorum: yes or no with the votes, or unknown with the reason."""
    if found["quorate"] is False and found["votes"] is None:
        return click.style("no", fg="red")
    if found["quorate"] is not None:
        votes = f"{found['votes']} of {found['expected_votes']} votes, {found['quorum']} needed"
        return f"yes: {votes}" if found["quorate"] else click.style(f"no: {votes}", fg="red")
    if found["failure"]:
        why = f"provd could not read the cluster: {found['failure']}"
    elif found["checked_at"] and found["outdated"]:
        why = "the cluster has changed since the last check"
    else:
        why = "provd has not read the cluster yet"
    return f"{click.style('unknown', fg='yellow')}: {why}. {CHECK_NOW}"


def _row(node: NodeSummary) -> tuple[str, ...]:
    """Return a node's table row: name, health, release, guests, updates and configuration backup age."""
    guests = node["guests"]
    running = sum(guest["status"] == "running" for guest in guests or ())
    if not guests:
        counts = "?" if guests is None else "none"
    else:
        counts = f"{running} of {len(guests)} run" if node["online"] else f"{len(guests)}, state unknown"
    return (
        node["node"],
        styled_health(node),
        node["release"] or "?",
        counts,
        pending_words(node),
        age(node["settings_saved_at"]),
    )


def _as_check(alert: views.ConcernView) -> views.CheckView:
    """Convert an alert to a check for `print_checks`.

    An urgent alert counts as blocked, others as warnings.
    """
    action = alert["action"]
    return {
        "name": alert["name"],
        "result": Result.BLOCKED if alert["urgent"] else Result.WARNING,
        "message": alert["message"],
        "evidence": "",
        "advice": f"{alert['advice']} Run `{action['command']}`.".lstrip(),
    }
