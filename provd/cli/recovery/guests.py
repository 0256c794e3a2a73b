"""`provd host guests`: starts or restores the guests of a dead or replaced node."""

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.consents import old_system_option
from provd.cli.errors import Failed, WrongUse
from provd.cli.output import (
    host_argument,
    print_json,
)
from provd.cli.recovery.rescue import parse_guest_values
from provd.cli.words import guest_label
from provd.domain.recovery.forecast.words import forecast_hint

_FLAGS = {"start": "--start", "replica": "--from-replica", "restore": "--restore-guest"}


@click.command()
@host_argument
@click.option("--start", type=int, multiple=True, metavar="VMID", help="Start it, also after its restore.")
@click.option(
    "--restore-guest",
    "--restore",
    "restore",
    type=int,
    multiple=True,
    metavar="VMID",
    help="Restore its newest suitable backup.",
)
@click.option(
    "--backup",
    "backups",
    multiple=True,
    metavar="VMID=VOLUME",
    callback=parse_guest_values,
    help="Restore it from this backup.",
)
@click.option("--from-replica", type=int, multiple=True, metavar="VMID", help="Start it from its replica.")
@click.option("--dismiss", type=int, multiple=True, metavar="VMID", help="Take it off the list for good.")
@click.option("--accept-missing", is_flag=True, help="Start guests whose replica or backup lacks volumes.")
@old_system_option
@plan_options
@click.pass_obj
def guests(
    client: Client,
    host: str,
    start: tuple[int, ...],
    restore: tuple[int, ...],
    backups: dict[int, str],
    from_replica: tuple[int, ...],
    dismiss: tuple[int, ...],
    accept_missing: bool,
    old_system_is_off: bool,
    flags: Flags,
) -> None:
    """Start or restore the guests of a dead or replaced node.

    Without options, it lists them. Each option with a VMID can be repeated.
    """
    restore = tuple(dict.fromkeys((*restore, *backups)))
    if set(restore) & set(from_replica) or set(dismiss) & {*start, *restore, *from_replica}:
        raise WrongUse("Choose one action for each guest")
    if dismiss and flags.dry_run:
        raise WrongUse("--dismiss starts no operation, so use it without --dry-run")
    found = client.host(host)
    path = f"/api/hosts/{found['id']}/guests"
    for vmid in dismiss:
        client.request("DELETE", f"{path}/{vmid}")
    listed = (
        client.get(path, returns=views.GuestTaskList)
        if found["operation_id"] or dismiss
        else client.post(f"{path}/check", {}, returns=views.GuestTaskList)
    )
    actions = dict.fromkeys(start, "start") | dict.fromkeys(restore, "restore")
    actions |= dict.fromkeys(from_replica, "replica")
    if not actions:
        print_tasks(listed, found["hostname"], flags.output)
        return
    tasks = {task["vmid"]: task for task in listed["guests"]}
    if unlisted := sorted({*restore, *from_replica} - tasks.keys()):
        raise Failed(f"Guest {unlisted[0]} is not on the list of {found['hostname']}")
    for vmid, backup in backups.items():
        if backup != tasks[vmid]["backup"]:
            # The daemon finds out what it lacks, and then does not start the guest.
            tasks[vmid] = tasks[vmid] | {"backup": backup, "backup_lacks": []}
    # The daemon accepts the start of an unlisted guest if that runs already.
    orders = [
        _guest_order(tasks[vmid], action, vmid in start, accept_missing)
        if vmid in tasks
        else {"vmid": vmid, "action": action}
        for vmid, action in actions.items()
    ]
    request = {"guests": orders, "old_system_is_off": old_system_is_off or None}
    Draft(client, path, request, flags, returns=views.OperationPlanView).run_operation(with_text)


def _guest_order(task: views.GuestTaskView, action: str, start: bool, accept_missing: bool) -> Json:
    """Return the request entry that starts a guest, starts its replica, or restores its backup.

    Raises `Failed` if the guest would start without some of its data, unless `accept_missing` is set.
    """
    lacks = {
        "start": task["came_without"],
        "replica": task["replica_lacks"],
        "restore": task["backup_lacks"] if start else [],
    }[action]
    if lacks and not accept_missing:
        raise Failed(
            f"{guest_label(task)} would start without the data of {', '.join(lacks)}. "
            "To accept that, use --accept-missing"
        )
    backup = task["backup"] if action == "restore" else None
    return {"vmid": task["vmid"], "action": action, "backup": backup or "", "start": start, "without": lacks}


def task_line(task: views.GuestTaskView) -> str:
    """Return one line about an affected guest: ID, name, message, and the data that it came back without."""
    lost = ", ".join(task["came_without"])
    came = f" It came back without the data of {lost}." if lost else ""
    warning = f" {task['warning']}" if task.get("warning") else ""
    return f"{guest_label(task)}: {task['message']}{came}{warning}"


def print_tasks(listed: views.GuestTaskList, hostname: str, output: str) -> None:
    """Print the affected guests of a host, each with the commands that start or restore it."""
    if output == "json":
        print_json(listed)
        return
    for task in listed["guests"]:
        click.echo(task_line(task))
        for action in (offered for offered in task["actions"] if offered in _FLAGS):
            click.echo(f"  provd host guests {hostname} {_FLAGS[action]} {task['vmid']}")
    if not listed["offline"] and any(
        task["fate"] == "lost" or task["came_without"] for task in listed["guests"]
    ):
        click.echo(
            "To accept a loss and take its guest off this list, add --dismiss VMID to `provd host guests`.",
            err=True,
        )
    if listed["busy"] or not listed["guests"]:
        hint = "" if listed["offline"] else f" {forecast_hint(hostname)}"
        click.echo(listed["busy"] or f"No guest of {hostname} needs attention.{hint}", err=True)
    elif listed["offline"]:
        click.echo(f"To run them on the other nodes: provd host rescue {hostname}", err=True)
