"""Shows and follows a rollout: an update, reboot or rebuild of one node after the other."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import EXIT_INTERRUPTED, Failed, TimedOut, Unfinished
from provd.cli.follow import RETRY_SECONDS, check_outcome, reconnecting, unfinished_message
from provd.cli.output import minute, print_json, print_table
from provd.cli.timeout import seconds_left, stopped_waiting
from provd.cli.updates.window import with_zone
from provd.cli.words import kind_of
from provd.system import clock
lazy from provd.cli.wait import wait

ROLLOUT = "/api/cluster/renewal"
CONTINUES = "The rollout continues. To pause it: provd cluster rollout pause"


def print_rollout(found: views.RenewalStatus, output: str) -> None:
    """Print the current or last rollout: the state of each host, and why it is paused or waits."""
    rollout = found["renewal"]
    if output == "json":
        print_json(rollout)
        return
    if rollout is None:
        click.echo("provd has not updated, rebooted or rebuilt the cluster yet")
        return
    click.echo(f"{kind_of(rollout).capitalize()} of the cluster")
    rows = [(host["hostname"], host["state"], host["operation_id"] or "") for host in rollout["hosts"]]
    print_table(("host", "state", "operation"), rows, none="")
    zone = rollout.get("timezone") or "provd's time zone"
    for title, text in (
        ("Paused", rollout["paused"]),
        ("Waiting", wait_reason(rollout)),
        (
            "Nodes start between",
            not rollout["ended_at"] and rollout["window"] and f"{rollout['window']} ({zone})",
        ),
        ("Ended", rollout["ended_at"] and minute(rollout["ended_at"])),
        ("Expected end", rollout["expected_end"] and minute(rollout["expected_end"])),
    ):
        if text:
            click.echo(f"{title}: {text}")


def wait_reason(rollout: views.RenewalView) -> str | None:
    """Return until when or why the next node waits, or None."""
    until = rollout.get("waits_until")
    return f"its window opens at {with_zone(until)}" if until else rollout.get("waiting")


def hosts_to_erase(found: views.RenewalStatus, left_out: int | None) -> list[str]:
    """Return the hosts that a paused rollout erases if it resumes without the host with the ID `left_out`."""
    rollout = found["renewal"]
    if (
        not rollout
        or not rollout["paused"]
        or rollout["ended_at"]
        or rollout.get("kind", "rebuild") != "rebuild"
    ):
        return []
    return [
        host["hostname"]
        for host in rollout["hosts"]
        if host["state"] not in ("done", "running") and host["host_id"] != left_out
    ]


def finish_rollout(client: Client, started: views.RenewalStatus, waits: bool, output: str) -> None:
    """Print a rollout that has started, or with `waits` follow it until it ends or pauses.

    With `waits`, it raises `Failed` unless each node has succeeded, and `TimedOut`. It raises `Unfinished` if
    the rollout has ended with unfinished steps of its operations, or has paused for them.
    """
    if not waits:
        print_rollout(started, output)
        click.echo("To see the progress: provd cluster rollout", err=True)
        return
    try:
        found = _follow(client, started)
    except KeyboardInterrupt:
        click.echo(f"\n{CONTINUES}", err=True)
        raise click.exceptions.Exit(EXIT_INTERRUPTED) from None
    except TimedOut as exc:
        raise TimedOut(f"{exc.message}\n{CONTINUES}") from None
    print_rollout(found, output)
    rollout = _rollout_of(found)
    for host in rollout["hosts"]:
        if host["state"] in ("failed", "cancelled") and host["operation_id"]:
            check_outcome(client.get(f"/api/operations/{host['operation_id']}", returns=views.OperationView))
    done = [host for host in rollout["hosts"] if host["state"] == "done"]
    if not rollout["ended_at"]:
        paused = f"The rollout is paused: {rollout['paused']}. To continue: provd cluster rollout resume"
        if unfinished := _still_unfinished(client, done[-1:]):
            raise Unfinished("\n".join([*unfinished, paused]))
        raise Failed(paused)
    names = {host["hostname"] for host in done}
    if left := [host["hostname"] for host in _rollout_of(started)["hosts"] if host["hostname"] not in names]:
        raise Failed(f"The rollout has ended without {', '.join(left)}")
    if unfinished := _still_unfinished(client, done):
        raise Unfinished("\n".join(unfinished))


def _still_unfinished(client: Client, done: Sequence[views.RenewedHostView]) -> list[str]:
    """Return a message for each of these nodes whose operation has left steps that are unfinished now."""
    messages = []
    for host in done:
        operation = client.get(f"/api/operations/{host['operation_id']}", returns=views.OperationView)
        if left := {step["step"] for step in operation["unfinished_steps"]}:
            now = client.get(f"/api/hosts/{host['host_id']}/leftovers", returns=views.LeftoverList)
            if steps := [step for step in now["leftovers"] if step["step"] in left]:
                messages.append(unfinished_message(operation, steps))
    return messages


def _rollout_of(status: views.RenewalStatus) -> views.RenewalView:
    if status["renewal"] is None:
        raise Failed(
            "provd no longer knows this rollout. For its operations, see: provd operation list --all"
        )
    return status["renewal"]


def _follow(client: Client, found: views.RenewalStatus) -> views.RenewalStatus:
    """Show the operation of each node of a rollout, and return its state when it has ended or paused."""
    start = _rollout_of(found)["started_at"]
    reason = None
    while (rollout := _rollout_of(found))["started_at"] == start:
        running = [host["operation_id"] for host in rollout["hosts"] if host["state"] == "running"]
        if running:
            wait(client, reconnecting(client, f"/api/operations/{running[0]}", returns=views.OperationView))
        elif rollout["ended_at"] or rollout["paused"]:
            return found
        else:
            if wait_reason(rollout) not in (None, reason):
                reason = wait_reason(rollout)
                click.echo(f"Waiting: {reason}", err=True)
            if not seconds_left():
                raise TimedOut(stopped_waiting())
            clock.sleep(RETRY_SECONDS)
        found = reconnecting(client, ROLLOUT, returns=views.RenewalStatus)
    raise Failed("Another rollout has started meanwhile. For the result, see: provd cluster history")
