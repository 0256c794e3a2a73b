"""`provd host replace`: brings a dead node back on a new disk or machine."""

import sys

import click

from provd.cli.client import Client, Json
from provd.cli.cluster.root_login import retry_login
from provd.cli.confirmation import losses, print_findings, print_summary, verbose_option
from provd.cli.errors import Blocked, WrongUse
from provd.cli.operations import finish
from provd.cli.output import (
    age,
    confirm,
    host_argument,
    output_option,
    password_file_option,
    print_json,
    wait_option,
    yes_option,
)
from provd.cli.provisioning.manual_install import ask_manual_login, fingerprint_option, print_sheet
from provd.cli.provisioning.restore_preview import untested_option
from provd.domain.provisioning.restore import Restore


def _parse_nics(_context: click.Context, _option: click.Parameter, pairs: tuple[str, ...]) -> dict[str, str]:
    """Parse the `--card NAME=MAC` options into MAC addresses by NIC name. Each name may occur once."""
    nics = dict(pair.partition("=")[::2] for pair in pairs)
    if len(nics) < len(pairs) or not all(nics) or not all(nics.values()):
        raise click.BadParameter("give each old name once, like eno1=52:54:00:12:34:56")
    return nics


@click.command()
@host_argument
@click.option(
    "--onto", metavar="ADDRESS", help="Use the system that you have installed there. Default: network boot."
)
@fingerprint_option
@click.option(
    "--mac", help="Another machine's network card for booting. Default: the same machine with a new disk."
)
@click.option(
    "--card",
    "cards",
    multiple=True,
    metavar="NAME=MAC",
    callback=_parse_nics,
    help="The network card that takes an old name. Repeat it for each. Default: provd's proposal.",
)
@click.option("--serial", help="The serial number of that machine, so that it needs no confirmation.")
@click.option(
    "--trust-first-machine", is_flag=True, help="The first machine that answers needs no confirmation."
)
@click.option("--type", "server_type", help="The server type of that machine. Default: that of the host.")
@click.option(
    "--disk",
    "disks",
    multiple=True,
    metavar="SERIAL",
    help="Install on this disk. Can be repeated. Default: the only blank one, else provd asks.",
)
@click.option("--old-system-is-off", is_flag=True, help="Your word that the old system is off and stays off.")
@click.option(
    "--all-nodes-are-off", is_flag=True, help="If no node is left: your word that all are off and stay off."
)
@click.option("--lower-expected-votes", is_flag=True, help="Give quorum back to the other one of two nodes.")
@click.option(
    "--restore-guest",
    "restore_guests",
    type=int,
    multiple=True,
    metavar="VMID",
    help="Restore this guest from its newest suitable backup. Can be repeated.",
)
@click.option("--start-restored", is_flag=True, help="Start the restored guests.")
@click.option(
    "--saved-settings",
    "snapshot",
    type=int,
    metavar="ID",
    help="The saved settings to restore. Default: the newest.",
)
@click.option("--snapshot", type=int, hidden=True)
@click.option(
    "--restore",
    type=click.Choice([mode.value for mode in Restore]),
    help="What the node gets back from its saved settings. Default: everything.",
)
@untested_option
@click.option("--force", is_flag=True, help="Start although checks are blocked, if they can be overridden.")
@click.option("--dry-run", is_flag=True, help="Only show the checks, and what would happen.")
@verbose_option
@password_file_option("With --onto, that system's root password. Else the cluster's, if provd lacks it")
@wait_option
@yes_option
@output_option
@click.pass_obj
def replace(
    client: Client,
    /,
    host: str,
    onto: str | None,
    fingerprint: str | None,
    force: bool,
    dry_run: bool,
    verbose: bool,
    password: str | None,
    waits: bool,
    yes: bool,
    output: str,
    **options: object,
) -> None:
    """Bring a dead node back on a new disk or machine.

    It comes back with its name, address, node ID and its newest saved settings. The cluster gets a new
    corosync key, so that the old system stays out. If no node is left, it also gets the cluster's saved
    configuration.

    Without network boot, install Proxmox VE from a USB stick as `provd host sheet HOST` shows, and use
    --onto.
    """
    if onto is None and fingerprint is not None:
        raise WrongUse("--fingerprint needs --onto")
    if onto is not None and any(options[name] for name in ("mac", "serial", "disks")):
        raise WrongUse("--mac, --serial and --disk are for network boot. Leave them out with --onto")
    place = f"/api/hosts/{client.host(host)['id']}"
    path = f"{place}/replace"
    body: Json = {name: value for name, value in options.items() if value}
    if onto is None:
        body["cluster_password"] = password
    else:
        body["onto"] = ask_manual_login(client, onto, fingerprint, password, host)
    report = retry_login(body.get("onto", {}), lambda: client.post(path, body, dry_run="true"))
    if dry_run and output != "json" and onto is None:
        for check in report["checks"]:
            if (check["name"], check["result"]) == ("old system", "blocked") and not report["needs_word"]:
                click.secho(f"{check['message']}\n", bold=True)  # Following the sheet erases its disk.
        print_sheet(client.get(f"{place}/installer-sheet", snapshot=body.get("snapshot")))
        click.secho("\nThe plan, with the checks for a network boot:", bold=True)
    if not dry_run and not yes and sys.stdin.isatty() and (answers := _ask_confirmations(report, body)):
        body |= answers
        report = client.post(path, body, dry_run="true")
    is_blocked = report["verdict"] == "blocked" and not (force and report["overridable"])
    if dry_run and output == "json":
        print_json(report)
    elif dry_run or is_blocked:
        _print_plan(report, body, err=not dry_run)
    listed = {guest["vmid"] for guest in report["guests"]}
    if listed and (typos := sorted(set(body.get("restore_guests", ())) - listed)):
        raise WrongUse(f"{report['hostname']} has no guest {typos[0]}")
    if is_blocked:
        advice = " To replace it anyway, use --force." if report["overridable"] else ""
        raise Blocked(report["message"] + advice, report["checks"])
    print_findings([report], verbose)
    print_summary(
        {
            "Replace": [_what_happens(report, onto)],
            **losses([report]),
            **({} if dry_run else _plan(report, body)),
        }
    )
    if dry_run:
        click.echo(report["message"], err=True)
        return
    erased = ", ".join(body.get("disks", ())) or "a blank disk, or one that you select later"
    target = f"erases {erased}" if onto is None else f"takes over the system at {onto}"
    effect = "makes {} the only node of" if report.get("last_node") else "locks the old {} out of"
    confirm(f"This {effect.format(report['hostname'])} its cluster, and {target}. Continue?", yes)
    if report["cards"]:
        body["cards"] = {card["name"]: card["mac"] for card in report["cards"] if card["mac"]}
    body["snapshot"] = report["snapshot"]
    body["force"] = [check["name"] for check in report["checks"] if check["overridable"]] if force else []
    finish(client, client.post(path, body), waits, output)


def _ask_confirmations(report: Json, body: Json) -> Json:
    """Ask for the confirmations that block a replacement, and return the request fields of those given.

    They are that the old system is off, that all nodes are off, and to lower the expected votes. `--yes` does
    not answer these.
    """
    messages = {check["name"]: check["message"] for check in report["checks"] if check["result"] == "blocked"}
    questions = (
        ("needs_word", "old_system_is_off", "old system", "Is the old system off, and does it stay off?"),
        ("last_node", "all_nodes_are_off", "last node", "Are all old nodes off, and do they stay off?"),
        ("needs_lower_votes", "lower_expected_votes", "quorum", "Lower the expected votes?"),
    )
    confirmed: Json = {}
    for need, field, check, question in questions:
        is_open = report.get(need) and not body.get(field) and check in messages
        if is_open and click.confirm(f"{messages[check]}\n{question}", err=True):
            confirmed[field] = True
    return confirmed


def _what_happens(report: Json, onto: str | None) -> str:
    """Return one sentence on how the node is replaced, and which configuration backup it gets."""
    name = report["hostname"]
    what = f"{name} is installed again" if onto is None else f"The system at {onto} becomes {name}"
    if report["snapshot"] is None:
        return f"{what}, without saved settings."
    at = report.get("snapshot_current_at", report["snapshot_at"])
    saved = f"the saved settings {report['snapshot']}, which were current {age(at)}"
    return f"{what}, with {saved}."


def _plan(report: Json, body: Json) -> dict[str, list[str]]:
    """Return the sections of a replacement's plan: the NIC assignment, the disks, and what happens to each
    guest.
    """
    nics = [
        f"{nic['name']} (was {nic['old_mac']}): {nic['mac'] or 'no network card'}" for nic in report["cards"]
    ]
    guests = [
        f"{guest['vmid']} {guest['name']}".rstrip() + f": {guest['message']}" + _restore_hint(guest, body)
        for guest in report["guests"]
    ]
    disks = list(report["new_disks"].values())
    return {"Network cards": nics, "Its disks": disks, "Guests": guests}


def _restore_hint(guest: Json, body: Json) -> str:
    """Return the sentence that says whether a guest is restored from a backup, or that `--restore-guest` can.

    It is empty if a restore is neither possible nor requested.
    """
    is_possible = guest.get("restorable", guest["backup"])
    if guest["vmid"] not in body.get("restore_guests", ()):
        offer = "restores it" if guest["backup"] else "restores it if it needs and has a backup"
        if guest.get("had_no_backup"):
            offer = "only helps if you have made one since"
        return f" --restore-guest {guest['vmid']} {offer}." if is_possible else ""
    if not is_possible:
        return f" --restore-guest {guest['vmid']} does not restore it, so leave that out."
    return " provd restores it." if guest["backup"] else " provd restores it if it needs and has a backup."


def _print_plan(report: Json, body: Json, *, err: bool) -> None:
    """Print the sections of a replacement's plan that are not empty: NICs, disks and guests."""
    for title, lines in _plan(report, body).items():
        if lines:
            click.secho(f"{title}:", bold=True, err=err)
            click.echo("\n".join(f"  {line}" for line in lines), err=err)
