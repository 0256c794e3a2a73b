"""`provd operation`: rebuilds and other long tasks."""

from collections.abc import Sequence
from contextlib import suppress
from textwrap import indent

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import EXIT_INTERRUPTED, Failed, Unfinished
from provd.cli.follow import Follower, check_outcome, log_after, print_lines
from provd.cli.output import (
    confirm,
    minute,
    operation_options,
    output_option,
    print_dry_run,
    print_fields,
    print_json,
    print_table,
    yes_option,
)
from provd.cli.timeout import or_has_timeout, timeout_option
from provd.cli.updates.history import print_update_result
from provd.cli.words import guest_progress, kind_of, title_of
lazy from provd.cli.wait import wait

operations_argument = click.argument("operations", nargs=-1, required=True, metavar="OPERATION...")


@click.group()
def operation() -> None:
    """Follow, cancel and resume operations.

    OPERATION is a number, or the name of a host for its latest one.
    """


def find(client: Client, wanted: str) -> views.OperationView:
    """Return the operation with this number, or the latest one of the host with this name.

    The host may have been removed. Raises `Failed` if there is no such operation.
    """
    if wanted.isdigit():
        return client.get(f"/api/operations/{wanted}", returns=views.OperationView)
    try:
        host = client.host(wanted)
    except Failed:
        recent = client.get("/api/operations", limit=1000, returns=views.OperationList)["operations"]
        for operation in recent:
            if operation["host_id"] is None and operation["hostname"].lower() == wanted.lower():
                return operation
        raise
    latest = client.get("/api/operations", host_id=host["id"], limit=1, returns=views.OperationList)[
        "operations"
    ]
    if not latest:
        raise Failed(f"{host['hostname']} has no operations")
    return latest[0]


@operation.command("list")
@click.option("--all", "everything", is_flag=True, help="Also show finished ones.")
@output_option
@click.pass_obj
def list_operations(client: Client, everything: bool, output: str) -> None:
    """List running and paused operations."""
    operations = client.get("/api/operations", limit=1000, returns=views.OperationList)["operations"]
    operations = [operation for operation in operations if everything or operation["active"]]
    if output == "json":
        print_json(operations)
        return
    rows = [
        (
            operation["id"],
            kind_of(operation),
            operation["hostname"],
            minute(operation["started_at"]),
            operation["started_by"],
            state_of(operation),
        )
        for operation in operations
    ]
    print_table(("id", "kind", "host", "started", "by", "state"), rows, none="No operation is running")


def state_of(operation: views.OperationView) -> str:
    """Return an operation's state as text: paused or waiting with the reason, its outcome, or `running`."""
    if operation["paused"]:
        return f"paused: {operation['paused']}"
    if (wait := operation["waiting_for"]) is not None:
        return f"waiting: {wait['reason']}"
    if operation["outcome"] == "done" and operation["unfinished_steps"]:
        return "done, with unfinished steps"
    return operation["outcome"] or "running"


@operation.command()
@click.argument("operation")
@output_option
@click.pass_obj
def show(client: Client, operation: str, output: str) -> None:
    """Show the progress of an operation, or why it failed."""
    found = find(client, operation)
    if output == "json":
        print_json(found)
        return
    wait = found["waiting_for"]
    print_fields(
        {
            "operation": f"{found['id']}, {kind_of(found)} of {found['hostname']}",
            "state": state_of(found),
            "waits for": wait["message"] if wait else "",
            "to answer": (wait and wait["command"]) or "",
            "started": f"{minute(found['started_at'])} by {found['started_by']}",
            "finished": minute(found["finished_at"]) if found["finished_at"] else "",
            "reason": found["cause"],
            "last seen": " ".join(found["evidence"]),
            "what to do": " ".join(found["advice"]),
            "left unfinished": ", ".join(step["step"] for step in found["unfinished_steps"]),
        }
    )
    progress = client.get(f"/api/operations/{found['id']}/progress", returns=views.ProgressView)
    for step in progress["steps"]:
        click.echo(f"  {step['place']:<8} {step['title']}")
    for guest in progress["guests"]:
        click.echo(f"    {guest_progress(guest)}")
    print_update_result(client, found)
    _print_script_output(client, found)
    if found["kind"] == "selftest":
        print_test_result(client.get(f"/api/selftests/{found['id']}", returns=views.SelftestView))


@operation.command()
@click.argument("operation")
@click.option(
    "-f",
    "--follow",
    "follows",
    is_flag=True,
    callback=or_has_timeout,
    help="Show new lines until the operation ends.",
)
@timeout_option
@click.pass_obj
def log(client: Client, operation: str, follows: bool) -> None:
    """Print the log of an operation.

    With -f, the exit code is 1 if the operation does not succeed, and 6 if it leaves steps unfinished.
    """
    found = find(client, operation)
    if not follows:
        after = 0
        while lines := log_after(client, found["id"], after):
            print_lines(lines)
            after = lines[-1]["id"]
        return
    follower = Follower(client, found)
    try:
        follower.print_log()
    except KeyboardInterrupt:
        raise click.exceptions.Exit(EXIT_INTERRUPTED) from None
    check_outcome(follower.operation)


@operation.command()
@operations_argument
@yes_option
@output_option
@click.pass_obj
def cancel(client: Client, operations: tuple[str, ...], yes: bool, output: str) -> None:
    """Cancel operations. Shows first what that undoes."""
    for wanted in operations:
        cancel_operation(client, find(client, wanted)["id"], yes, output)


def cancel_operation(client: Client, number: int, yes: bool, output: str) -> None:
    """Cancel an operation and print the result. If it is active, first show what is undone, and ask."""
    if client.get(f"/api/operations/{number}", returns=views.OperationView)["outcome"] is None:
        for sentence in client.get(f"/api/operations/{number}/progress", returns=views.ProgressView)["undo"]:
            click.echo(f"- {sentence}", err=True)
        confirm(f"Cancel operation {number}?", yes)
    cancelled = client.post(f"/api/operations/{number}/cancel", returns=views.OperationView)
    if output == "json":
        print_json(cancelled)
    else:
        outcome = cancelled["cause"] if cancelled["outcome"] == "done" else "cancelled"
        click.echo(f"Operation {number} of {cancelled['hostname']}: {outcome}", err=True)


@operation.command()
@operations_argument
@operation_options
@output_option
@click.pass_obj
def resume(
    client: Client, operations: tuple[str, ...], dry_run: bool, waits: bool, yes: bool, output: str
) -> None:
    """Continue paused operations. That may erase their hosts.

    A host that waits for its installation will be erased.
    """
    resumed = []
    for wanted in operations:
        found = find(client, wanted)
        risk = f"This may erase the disks of {found['hostname']}."
        if dry_run:
            print_dry_run(f"The state of {title_of(found)} is {state_of(found)}. {risk}", output)
            continue
        confirm(f"Continue {title_of(found)}? {risk}", yes)
        resumed.append(client.post(f"/api/operations/{found['id']}/resume", returns=views.OperationView))
        if not waits:
            finish(client, resumed.pop(), False, output)
    # One may wait for another, so all run before the first is followed.
    finish_all(client, resumed, True, output)


@operation.command()
@click.argument("operation")
@click.pass_obj
def password(client: Client, operation: str) -> None:
    """Enter the cluster's root password for a waiting operation."""
    found = find(client, operation)
    entered = click.prompt("Root password of the cluster", hide_input=True, err=True)
    client.post(f"/api/operations/{found['id']}/cluster-password", {"cluster_password": entered})


def idle_host(client: Client, name: str) -> views.HostView:
    """Return a host for a dry run. Raises `Failed` if an operation runs on it, as a real start would."""
    host = client.host(name)
    if host["operation_id"] is not None:
        number = host["operation_id"]
        raise Failed(f"{host['hostname']} is busy. To follow that: provd operation log -f {number}")
    return host


def finish(
    client: Client, started: views.OperationView, waits: bool, output: str, *, has_own_json: bool = False
) -> None:
    """Report that an operation has started, or with `waits` follow it to its end and print the result.

    With `waits`, it raises `Failed` unless the operation succeeds, `Unfinished` and `TimedOut`.
    With `has_own_json`, the caller prints the result, so the operation is printed only at a timeout.
    """
    title = title_of(started)
    if waits:
        started = wait(client, started, output)
    if output == "json" and not has_own_json:
        print_json(started)
    if waits:
        print_update_result(client, started, err=True)
        _print_script_output(client, started)
        if started["outcome"] == "done":
            click.echo(f"Done: {title}", err=True)
            if started["detail"]:
                click.secho(f"Warning: {started['detail']}", fg="yellow", err=True)
        check_outcome(started)
    elif output != "json":
        click.echo(f"Started {title}. To follow it: provd operation log -f {started['id']}", err=True)


def print_test_result(result: views.SelftestView) -> None:
    """Print a test installation's result: its setup, what it has proven and not, and its VM's state."""
    click.echo(f"\nImage {result['image']}, as on {result['like']}: {result['firmware']}, {result['layout']}")
    for title, lines in (("Proven", result["proven"]), ("Not proven", result["unproven"])):
        if lines:
            click.echo("\n  - ".join([f"{title}:", *lines]))
    if result["proven"] or not result["outcome"]:  # A failure has it in its reason.
        click.echo(result["machine"])


def _print_script_output(client: Client, ended: views.OperationView) -> None:
    """Print the last lines of the profile's script, if that has failed and the user is an administrator."""
    if any(step["step"] == "finish_profile" for step in ended["unfinished_steps"]):
        with suppress(Failed):
            path = f"/api/operations/{ended['id']}/script-output"
            if output := client.get(path, returns=views.ScriptOutputView)["output"]:
                click.echo(f"The last lines of the script:\n{indent(output, '  ')}", err=True)


def finish_all(client: Client, started: Sequence[views.OperationView], waits: bool, output: str) -> None:
    """Run `finish` for each operation. `Unfinished` is raised last, so that it means that all are done."""
    messages = []
    for operation in started:
        try:
            finish(client, operation, waits, output)
        except Unfinished as exc:
            messages.append(exc.message)
    if messages:
        raise Unfinished("\n".join(messages))
