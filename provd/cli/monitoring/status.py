"""`provd status`: an overview of the daemon, the nodes, running operations and problems."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Blocked
from provd.cli.operations import state_of
from provd.cli.output import (
    age,
    output_option,
    print_checks,
    print_fields,
    print_json,
    print_table,
)
from provd.cli.updates.rollout import wait_reason
from provd.cli.words import kind_of, named_state, styled_health
from provd.domain.text.wording import duration

POSTPONED = "not set up. See `provd manual add-machine`, or do without it: `provd manual usb-stick`"
UNREAD = "provd has not read the pools of {}. `provd cluster check` reads them, or says what it lacks."


@click.command()
@output_option
@click.pass_obj
def status(client: Client, output: str) -> None:
    """Show the health of the cluster, running operations, and what needs you.

    The exit code is 3 if something prevents provd from rebuilding hosts.
    """
    found = client.get("/api/status", returns=views.StatusView)
    if output == "json":
        print_json(found)
    else:
        hosts = ", ".join(f"{count} {named_state(state)}" for state, count in found["hosts"].items() if count)
        nodes = found["health"]["nodes"]
        if offline := sum(1 for node in nodes if node["host_id"] and node["status"] == "offline"):
            hosts += f"; {offline} of them offline"
        attention = found["health"]["attention"]
        guide = client.get("/api/first-steps", returns=views.FirstStepsView)
        step = guide["next"] if not any(alert["urgent"] for alert in attention) else None
        print_fields(
            {
                "provd": f"{found['version']} at {client.place}",
                "running for": duration(found["uptime_seconds"]),
                "hosts": hosts or "none yet",
                "next step": f"{step['title']}: {step['command']}" if step else "",
                "PXE boot": POSTPONED if guide["postponed"] else "",
                "forecast": _risks(forecast) if (forecast := found.get("forecast")) else "",
                "accepted": ", ".join(alert["id"] for alert in found["health"]["accepted"]),
                "rollout": describe_rollout(rollout) if (rollout := found.get("renewal")) else "",
            }
        )
        if nodes:
            click.echo()
            print_table(
                ("node", "health", "updates", "configuration backup"), [*map(_node_row, nodes)], none=""
            )
            explain_unknown_health(nodes)
            if not found["health"].get("is_current", True):
                click.echo("\nprovd has not polled the nodes lately, so their health may have changed.")
        if found["operations"]:
            click.echo()
            rows = [
                (operation["id"], kind_of(operation), operation["hostname"], state_of(operation))
                for operation in found["operations"]
            ]
            print_table(("operation", "kind", "host", "state"), rows, none="")
        if found["problems"]:
            click.echo()
            print_checks(found["problems"])
        if lasting := [alert["id"] for alert in attention if alert["can_accept"]]:
            click.echo(f"\nTo live with a condition: provd attention accept ID\nIDs: {', '.join(lasting)}")
    if found["result"] == "blocked":
        raise click.exceptions.Exit(Blocked.exit_code)


def explain_unknown_health(nodes: Sequence[views.NodeHealthView]) -> None:
    """Print a hint for online nodes whose health is unknown because their pools were never read.

    No alert explains this: they are new, or provd has no SSH key.
    """
    quiet = [node for node in nodes if node["online"] and not node["needs_attention"]]
    if names := [node["node"] for node in quiet if node["status"] == "unknown"]:
        click.echo("\n" + UNREAD.format(", ".join(names)))


def _risks(forecast: views.RecoverySummaryView) -> str:
    """Return the summary of the recovery forecast, with a hint if nodes are at risk or unchecked."""
    advice = ". See `provd recovery check`" if forecast["at_risk"] or forecast["unchecked"] else ""
    return f"{forecast['message']}{advice}"


def _node_row(node: views.NodeHealthView) -> tuple[str, ...]:
    return node["node"], styled_health(node), pending_words(node), age(node["settings_saved_at"])


def pending_words(node: views.NodeHealthView) -> str:
    """Describe a node's pending updates: number, any problem, a pinned kernel, and the need to reboot."""
    pending = node["pending_updates"]
    updates = "unknown" if pending is None else str(pending or "none")
    if node.get("support_ended") or node.get("updates_obstacle"):
        problem = "support ended" if node.get("support_ended") else "failing"
        updates = f"{pending}, {problem}" if pending else problem
    if node.get("pinned_kernel"):
        updates += ", kernel pinned"
    if node.get("restart_due") or (node["needs_restart"] and not pending):
        return f"{updates}, reboot due"
    return f"{updates}, with a reboot" if node["needs_restart"] else updates


def describe_rollout(rollout: views.RenewalView) -> str:
    """Sum up a rollout, like `rebuild: pve1 done, pve2 running, pve3 waiting`, and why it pauses or waits."""
    hosts = ", ".join(f"{host['hostname']} {host['state']}" for host in rollout["hosts"])
    delays = {"Paused": rollout.get("paused"), "Waiting": wait_reason(rollout)}
    reasons = [f"{title}: {reason}" for title, reason in delays.items() if reason]
    return ". ".join([f"{rollout['kind']}: {hosts}", *reasons])
