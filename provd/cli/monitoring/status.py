"""`provd status`."""

from contextlib import suppress

import click

from provd.cli.client import Client, Json
from provd.cli.errors import Blocked, Failed
from provd.cli.output import (
    age,
    output_option,
    print_checks,
    print_fields,
    print_json,
    print_table,
)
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
    found = client.get("/api/status")
    if output == "json":
        print_json(found)
    else:
        hosts = ", ".join(f"{count} {named_state(state)}" for state, count in found["hosts"].items() if count)
        nodes = found.get("health", {}).get("nodes", ())
        if offline := sum(1 for one in nodes if one["host_id"] and one["status"] == "offline"):
            hosts += f"; {offline} of them offline"
        attention = found.get("health", {}).get("attention", ())
        guide = first_steps(client)
        step = None if any(one["urgent"] for one in attention) else guide.get("next")
        print_fields(
            {
                "provd": f"{found['version']} at {client.place}",
                "running for": duration(found["uptime_seconds"]),
                "hosts": hosts or "none yet",
                "next step": f"{step['title']}: {step['command']}" if step else "",
                "network boot": POSTPONED if guide.get("postponed") else "",
                "forecast": _risks(forecast) if (forecast := found.get("forecast")) else "",
                "accepted": ", ".join(one["id"] for one in found.get("health", {}).get("accepted", ())),
                "rollout": described(renewal) if (renewal := found.get("renewal")) else "",
            }
        )
        if nodes:
            click.echo()
            print_table(("node", "health", "updates", "settings saved"), [*map(_node_row, nodes)], none="")
            explain_unread(nodes)
        if found["operations"]:
            click.echo()
            rows = [
                (one["id"], kind_of(one), one["hostname"], one["paused"] or "running")
                for one in found["operations"]
            ]
            print_table(("operation", "kind", "host", "state"), rows, none="")
        if found["problems"]:
            click.echo()
            print_checks(found["problems"])
        if lasting := [one["id"] for one in attention if one.get("can_accept")]:
            click.echo(f"\nTo live with a condition: provd attention accept ID\nIDs: {', '.join(lasting)}")
    if found["result"] == "blocked":
        raise click.exceptions.Exit(Blocked.exit_code)


def explain_unread(nodes: list[Json]) -> None:
    """No concern says why these are unknown: they are new, or provd has no SSH key."""
    quiet = [one for one in nodes if one["online"] and not one["needs_attention"]]
    if names := [one["node"] for one in quiet if one["status"] == "unknown"]:
        click.echo("\n" + UNREAD.format(", ".join(names)))


def _risks(forecast: Json) -> str:
    advice = ". See `provd recovery check`" if forecast["at_risk"] or forecast["unchecked"] else ""
    return f"{forecast['message']}{advice}"


def _node_row(node: Json) -> tuple[str, ...]:
    return node["node"], styled_health(node), pending_words(node), age(node["settings_saved_at"])


def pending_words(node: Json) -> str:
    pending = node["pending_updates"]
    updates = "unknown" if pending is None else str(pending or "none")
    if node.get("support_ended") or node.get("updates_obstacle"):
        problem = "support ended" if node.get("support_ended") else "failing"
        updates = f"{pending}, {problem}" if pending else problem
    if node.get("pinned_kernel"):
        updates += ", kernel pinned"
    if node.get("restart_due") or (node["needs_restart"] and not pending):
        return f"{updates}, restart due"
    return f"{updates}, with a restart" if node["needs_restart"] else updates


def first_steps(client: Client) -> Json:
    with suppress(Failed):  # An older daemon has no such list.
        found: Json = client.get("/api/first-steps")
        return found
    return {}


def described(renewal: Json) -> str:
    """Like `rebuild: pve1 done, pve2 running, pve3 waiting`."""
    members = ", ".join(f"{one['hostname']} {one['state']}" for one in renewal["hosts"])
    reasons = [f"{key.capitalize()}: {renewal[key]}" for key in ("paused", "waiting") if renewal.get(key)]
    return ". ".join([f"{renewal['kind']}: {members}", *reasons])
