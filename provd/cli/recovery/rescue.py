"""`provd host rescue`: runs the guests of a dead node on the other nodes."""

import re
import shutil
from collections.abc import Iterator, Sequence

import click

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.confirmation import print_findings, verbose_option
from provd.cli.consents import lower_votes_option, missing_options, old_system_option, to_go_on
from provd.cli.errors import Blocked, Failed, Unfinished, WrongUse
from provd.cli.operations import finish
from provd.cli.output import (
    WIDEST,
    can_ask,
    confirm,
    host_argument,
    minute,
    operation_options,
    output_option,
    print_json,
    wrapped_text,
)
from provd.cli.words import guest_label

_COLOURS = {"comes": "green", "needs_consent": "yellow", "cannot_come": "red"}

discard_option = click.option(
    "--discard-old-data",
    is_flag=True,
    help="Let replication overwrite what guests wrote on the dead node after their last replication.",
)
old_backup_option = click.option(
    "--accept-old-backup",
    is_flag=True,
    help="With --yes, also restore a backup that is over a day old and older than the guest's replica.",
)


def parse_guest_values(
    _context: click.Context, option: click.Parameter, pairs: tuple[str, ...]
) -> dict[int, str]:
    """Parse repeated `VMID=VALUE` options into values by guest ID. Each guest may occur once."""
    values = {
        int(match[1]): match[2] for pair in pairs if (match := re.fullmatch(r"([0-9]{1,9})=(.+)", pair))
    }
    if len(values) < len(pairs):
        raise click.BadParameter(f"name each guest once, as {option.metavar}")
    return values


@click.command()
@host_argument
@click.option("--leave-out", type=int, multiple=True, metavar="VMID", help="This guest stays where it is.")
@click.option(
    "--target",
    "targets",
    multiple=True,
    metavar="VMID=NODE",
    callback=parse_guest_values,
    help="The node that takes this guest. Default: provd chooses.",
)
@click.option(
    "--backup",
    "backups",
    multiple=True,
    metavar="VMID=VOLUME",
    callback=parse_guest_values,
    help="Restore this backup. --verbose lists them. Default: the guest's best source.",
)
@click.option(
    "--from-replica",
    "replicas",
    type=int,
    multiple=True,
    metavar="VMID",
    help="Start this guest from its replica, even if a backup is or may be better.",
)
@click.option(
    "--overcommit",
    type=int,
    multiple=True,
    metavar="VMID",
    help="Your confirmation that this guest uses much less memory and thin space than it has.",
)
@click.option(
    "--accept-missing", is_flag=True, help="With --yes, also rescue guests that lose a disk or device."
)
@old_backup_option
@discard_option
@click.option("--keep-old-data", is_flag=True, help="Keep that data although you have discarded it before.")
@old_system_option
@lower_votes_option
@verbose_option
@operation_options
@output_option
@click.pass_obj
def rescue(
    client: Client,
    /,
    host: str,
    leave_out: tuple[int, ...],
    targets: dict[int, str],
    backups: dict[int, str],
    replicas: tuple[int, ...],
    overcommit: tuple[int, ...],
    accept_missing: bool,
    accept_old_backup: bool,
    dry_run: bool,
    verbose: bool,
    waits: bool,
    yes: bool,
    output: str,
    **consents: bool,
) -> None:
    """Run the guests of a dead node on the other nodes.

    Each guest comes from shared storage, a replica or a backup. provd shows the plan, and asks once.
    Each option with a VMID can be repeated. It also keeps the old volumes of replicated guests on the dead
    node, even if HA has started them elsewhere.

    The exit code is 1 if a guest stays behind that you have not left out.
    """
    chosen = sorted({*targets, *backups, *replicas, *overcommit})
    if both := [vmid for vmid in chosen if vmid in leave_out]:
        raise WrongUse(f"Guest {both[0]} is left out, so it takes no other option")
    path = f"/api/hosts/{client.host(host)['id']}/rescue"
    choices = [
        {
            "vmid": vmid,
            "target": targets.get(vmid, ""),
            "backup": backups.get(vmid, ""),
            "overcommit": vmid in overcommit,
        }
        | chosen_fields({"from_replica": vmid in replicas})
        for vmid in chosen
    ]
    body: Json = {"leave_out": leave_out, "guests": choices} | chosen_fields(consents)
    plan, asked = plan_rescue(client, path, body, asks=can_ask(yes) and not dry_run)
    refused = with_outdated_backup(plan) if yes and not accept_old_backup else []
    if yes:
        plan, body = settle_outdated(client, path, plan, body | asked, accepts=accept_old_backup)
    if dry_run and output == "json":
        print_json(plan)
    else:
        print_guests(plan["guests"], verbose, err=not dry_run)
    require_possible(plan, body | asked, verbose)
    if dry_run:
        for guest in refused:
            click.echo(why_outdated(guest), err=True)
        return
    accepts = accept_missing or not yes
    behind = " ".join([*_left_behind(plan, accepts=accepts), *map(why_outdated, refused)])
    if started := start_rescue(client, path, plan, asked, accepts=accepts, yes=yes):
        try:
            finish(client, started, waits, output)
        except Unfinished as exc:
            if not behind:
                raise
            exc.show()  # A guest that is not back decides the exit code.
    elif output == "json":
        print_json(plan)
    if behind:
        raise Failed(behind)


def plan_rescue(client: Client, path: str, body: Json, *, asks: bool) -> tuple[views.RescueView, Json]:
    """Return the plan of a rescue, and the confirmations that it assumes.

    With `asks`, it assumes those that are missing, because the question of `start_rescue` asks for them.
    """
    assumes = "true" if asks else None
    plan = client.post(path, body, dry_run="true", assume_confirmed=assumes, returns=views.RescueView)
    return plan, assumed_in(plan, body)


def assumed_in(plan: views.RescueView, body: Json) -> Json:
    """Return the request fields of the confirmations that a plan has, although `body` lacks them."""
    fields = ("old_system_is_off", "lower_expected_votes")
    return {field: True for field in fields if plan["confirmation"].get(field) and not body.get(field)}


def with_outdated_backup(plan: views.RescueView) -> list[views.PlannedGuestView]:
    """Return the guests that the plan would restore from an old backup, although their replica is newer."""
    return [guest for guest in plan["guests"] if guest.get("has_outdated_backup")]


def why_outdated(guest: views.PlannedGuestView) -> str:
    """Return why --yes does not rescue such a guest, and the options that do."""
    return (
        f"Not rescued without your consent: {guest_label(guest)} would go {guest['summary']}. "
        f"{guest['message']} To restore that backup, add --accept-old-backup. For the replica, run "
        f"`provd host rescue` with --from-replica {guest['vmid']}."
    )


def settle_outdated(
    client: Client, path: str, plan: views.RescueView, body: Json, *, accepts: bool
) -> tuple[views.RescueView, Json]:
    """Plan again with each outdated backup named, or else with its guest left out. Also return the request.

    Nobody reads the plan of a script, so its confirmation must not accept such a backup.
    """
    while outdated := {guest["vmid"]: guest["backup"] for guest in with_outdated_backup(plan)}:
        choices = {choice["vmid"]: choice for choice in body.get("guests", ())}
        if accepts:
            for vmid, backup in outdated.items():
                choices[vmid] = choices.get(vmid, {"vmid": vmid}) | {"backup": backup}
            body = body | {"guests": list(choices.values())}
        else:
            body = body | {"leave_out": [*body.get("leave_out", ()), *outdated]}
        plan = client.post(path, body, dry_run="true", returns=views.RescueView)
    return plan, body


def require_possible(plan: views.RescueView, body: Json, verbose: bool) -> None:
    """Print the findings and the conclusion of a rescue plan, or raise `Blocked`."""
    if plan["verdict"] == "blocked":
        raise Blocked(plan["message"] + to_go_on(missing_options(plan, body)), plan["checks"])
    print_findings(plan, verbose)
    click.echo(plan["message"], err=True)


def start_rescue(
    client: Client, path: str, plan: views.RescueView, asked: Json, *, accepts: bool, yes: bool
) -> views.OperationView | None:
    """Confirm and start a rescue as it was shown. Returns None at once if it has nothing to do."""
    coming = with_verdict(plan, "comes", "needs_consent") if accepts else with_verdict(plan, "comes")
    staying = {guest["vmid"] for guest in with_verdict(plan, "needs_consent") if not accepts}
    has_old_data = any(old["vmid"] not in staying for old in plan.get("old_data", ()))
    if not (coming or has_old_data or plan["needs_lower_votes"]):
        return None
    question = plan["question"]
    if "old_system_is_off" in asked:
        question = (
            "A node that has only lost its network still runs its guests, and a guest that runs twice "
            f"destroys its disks.\nIs {plan['hostname']} off, does it stay off, and may provd begin?"
        )
    confirm(f"{plan['effect']}\n{question}", yes)
    return client.post(path, _request(plan, accepts=accepts), returns=views.OperationView)


def with_verdict(plan: views.RescueView, *verdicts: str) -> list[views.PlannedGuestView]:
    """Return the guests of a rescue plan that have one of these verdicts."""
    return [guest for guest in plan["guests"] if guest["verdict"] in verdicts]


def _request(plan: views.RescueView, *, accepts: bool) -> views.ConfirmationView:
    """Return the request that starts the rescue as it was shown.

    Without `accepts`, it consents to no loss of a disk or device.
    """
    shown = plan["confirmation"]
    return shown if accepts else shown | {"guests": [guest | {"without": []} for guest in shown["guests"]]}


def _left_behind(plan: views.RescueView, *, accepts: bool) -> Iterator[str]:
    """Yield sentences on the guests that cannot be rescued, and those whose losses were not accepted."""
    if stuck := with_verdict(plan, "cannot_come"):
        yield f"Not rescued: {', '.join(map(guest_label, stuck))}. The plan above says why."
    if not accepts and (unaccepted := with_verdict(plan, "needs_consent")):
        names = ", ".join(map(guest_label, unaccepted))
        yield f"Not rescued without your consent: {names}. To accept the losses, use --accept-missing."


def print_guests(guests: Sequence[views.PlannedGuestView], verbose: bool, *, err: bool) -> None:
    """Print each guest of a rescue plan with its summary and details."""
    width = min(shutil.get_terminal_size().columns, WIDEST) - 2
    for guest in guests:
        summary = click.style(guest["summary"], fg=_COLOURS.get(guest["verdict"]))
        click.echo(f"{click.style(guest_label(guest), bold=True)}: {summary}", err=err)
        for line in filter(None, _details(guest, verbose)):
            click.echo(f"  {wrapped_text(line, width, '  ')}", err=err)


def _details(guest: views.PlannedGuestView, verbose: bool) -> Iterator[str]:
    """Yield the lines about one guest of a rescue plan: message, losses and advice. Some may be empty.

    With `verbose`, its possible targets and its backups follow.
    """
    yield guest["message"]
    yield from (f"Without {loss['key']}: {loss['reason']}." for loss in guest["losses"])
    yield guest["advice"] and f"→ {guest['advice']}"
    if verbose:
        yield f"Possible targets: {', '.join(guest['targets'])}" if guest["targets"] else ""
        yield from (f"Backup of {minute(backup['at'])}: {backup['volume']}" for backup in guest["backups"])
