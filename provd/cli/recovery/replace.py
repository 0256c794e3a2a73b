"""`provd host replace`: brings a dead node back on a new disk or machine."""

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.cluster.root_login import retry_login
from provd.cli.confirmation import losses, print_findings, print_summary, verbose_option
from provd.cli.consents import (
    all_nodes_option,
    ask_consents,
    lower_votes_option,
    missing_options,
    old_system_option,
    to_go_on,
)
from provd.cli.errors import Blocked, WrongUse
from provd.cli.operations import finish
from provd.cli.output import (
    age,
    can_ask,
    confirm_plan,
    host_argument,
    operation_options,
    output_option,
    password_file_option,
    print_json,
)
from provd.cli.provisioning.manual_install import ask_manual_login, fingerprint_option, print_sheet
from provd.cli.provisioning.plan_rows import plan_lines
from provd.cli.provisioning.restore_preview import (
    ask_root_password,
    keep_password_option,
    rebuild_fields,
    root_password,
    untested_option,
)
from provd.cli.words import guest_label
from provd.domain.provisioning.restore import Restore

onto_option = click.option(
    "--onto", metavar="ADDRESS", help="Use the system that you have installed there. Default: PXE boot."
)
mac_option = click.option(
    "--mac", help="Another machine's network card for booting. Default: the same machine with a new disk."
)
new_system_password_option = password_file_option(
    "With --onto, that system's root password. Else the cluster's, if provd lacks it"
)


def _parse_nics(_context: click.Context, _option: click.Parameter, pairs: tuple[str, ...]) -> dict[str, str]:
    """Parse the `--card NAME=MAC` options into MAC addresses by NIC name. Each name may occur once."""
    nics = dict(pair.partition("=")[::2] for pair in pairs)
    if len(nics) < len(pairs) or not all(nics) or not all(nics.values()):
        raise click.BadParameter("give each old name once, like eno1=52:54:00:12:34:56")
    return nics


@click.command()
@host_argument
@onto_option
@fingerprint_option
@mac_option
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
@old_system_option
@all_nodes_option
@lower_votes_option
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
    help="The configuration backup to restore. Default: the newest.",
)
@click.option(
    "--restore",
    type=click.Choice([mode.value for mode in Restore]),
    help="What the node gets back from its configuration backup. Default: everything.",
)
@keep_password_option
@untested_option
@click.option("--force", is_flag=True, help="Start although checks are blocked, if they can be overridden.")
@verbose_option
@new_system_password_option
@operation_options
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

    It comes back with its name, address, node ID and its newest configuration backup. The cluster gets a new
    corosync key, so that the old system stays out. If no node is left, it also gets the cluster's saved
    configuration.

    Without PXE boot, install Proxmox VE from a USB stick as `provd host sheet HOST` shows, and use
    --onto.
    """
    check_way(onto, fingerprint, for_pxe=any(options[name] for name in ("mac", "serial", "disks")))
    place = f"/api/hosts/{client.host(host)['id']}"
    path = f"{place}/replace"
    body = rebuild_fields(options)
    body |= login_fields(client, host, onto, fingerprint, password)
    report = check_replacement(client, path, body)
    if dry_run and output == "json":
        print_json(report)
    elif dry_run:
        if onto is None and not _is_running(report):  # Following the sheet erases its disk.
            print_sheet(
                client.get(
                    f"{place}/installer-sheet", snapshot=body.get("snapshot"), returns=views.InstallerSheet
                )
            )
            click.secho("\nThe plan, with the checks for a PXE boot:", bold=True)
        _print_plan(report, body, err=False)
    elif can_ask(yes) and (answers := ask_consents(report, body) | ask_root_password(report, options)):
        body |= answers
        report = check_replacement(client, path, body)
    show_replacement(report, body, force=force, verbose=verbose, with_plan=not dry_run)
    if dry_run:
        click.echo(f"The replacement {lockout(report)}.\n{report['message']}", err=True)
    else:
        confirm_replacement(report, body, yes)
        finish(client, start_replacement(client, path, report, body, force=force), waits, output)


def check_way(onto: str | None, fingerprint: str | None, *, for_pxe: bool) -> None:
    """Raise `WrongUse` if the options mix a PXE boot with a manual installation."""
    if onto is None and fingerprint is not None:
        raise WrongUse("--fingerprint needs --onto")
    if onto is not None and for_pxe:
        raise WrongUse("--mac, --serial and --disk are for PXE boot. Leave them out with --onto")


def login_fields(
    client: Client, host: str, onto: str | None, fingerprint: str | None, password: str | None
) -> Json:
    """Return the request field with the login to the system at `onto`, or with the cluster's password."""
    if onto is None:
        return {"cluster_password": password}
    return {"onto": ask_manual_login(client, onto, fingerprint, password, host)}


def check_replacement(client: Client, path: str, body: Json) -> views.ReplacementView:
    """Return the dry run of a replacement. At a terminal, a wrong password in `body` is asked again."""
    return retry_login(
        body.get("onto", {}), lambda: client.post(path, body, dry_run="true", returns=views.ReplacementView)
    )


def _is_running(report: views.ReplacementView) -> bool:
    """Whether the old system shows signs of life, so that no confirmation allows a replacement."""
    blocks = any((check["name"], check["result"]) == ("old system", "blocked") for check in report["checks"])
    return blocks and not report["needs_word"] and not report.get("last_node")


def show_replacement(
    report: views.ReplacementView, body: Json, *, force: bool, verbose: bool, with_plan: bool
) -> None:
    """Print the findings and the summary of a replacement. Raises `Blocked` or `WrongUse`.

    `with_plan` adds its network cards, disks and guests.
    """
    is_blocked = report["verdict"] == "blocked" and not (force and report["overridable"])
    if is_blocked and with_plan:
        _print_plan(report, body, err=True)
    listed = {guest["vmid"] for guest in report["guests"]}
    if listed and (typos := sorted(set(body.get("restore_guests", ())) - listed)):
        raise WrongUse(f"{report['hostname']} has no guest {typos[0]}")
    if is_blocked:
        command = f"`provd host replace {report['hostname']} --force`"
        advice = f" To replace it anyway, use {command}." if report["overridable"] else ""
        raise Blocked(
            report["message"] + (to_go_on(missing_options(report, body)) or advice), report["checks"]
        )
    print_findings([report], verbose)
    plan = _plan(report, body) if with_plan else {}
    print_summary(
        {
            "Replace": [_what_happens(report, body)],
            "Settings": plan_lines(report["plan"]),
            **root_password(report),
            **losses([report]),
            **plan,
        }
    )


def confirm_replacement(report: views.ReplacementView, body: Json, yes: bool) -> None:
    """Ask whether the replacement may lock the old system out, and erase or take over the new one."""
    erased = ", ".join(body.get("disks", ())) or "a blank disk, or one that you select later"
    target = f"takes over the system at {body['onto']['address']}" if "onto" in body else f"erases {erased}"
    effects = f"This {lockout(report)}, and {target}."
    confirm_plan(effects, yes)


def lockout(report: views.ReplacementView) -> str:
    """Return what a replacement does to the old system, as a clause without a subject."""
    if report.get("standalone"):
        return f"gives the name and address of {report['hostname']} to a new system"
    effect = "makes {} the only node of" if report.get("last_node") else "locks the old {} out of"
    return f"{effect.format(report['hostname'])} its cluster"


def start_replacement(
    client: Client, path: str, report: views.ReplacementView, body: Json, *, force: bool
) -> views.OperationView:
    """Start a replacement as it was shown."""
    shown: Json = {
        "snapshot": report["snapshot"],
        "force": [check["name"] for check in report["checks"] if check["overridable"]] if force else [],
    }
    if "newer_replicas" in report:
        shown["newer_replicas"] = body.get("newer_replicas", report["newer_replicas"])
    if report["cards"]:
        shown["cards"] = {card["name"]: card["mac"] for card in report["cards"] if card["mac"]}
    return client.post(path, body | shown, returns=views.OperationView)


def _what_happens(report: views.ReplacementView, body: Json) -> str:
    """Return one sentence on how the node is replaced, and which configuration backup it gets."""
    name = report["hostname"]
    onto = body.get("onto")
    what = f"The system at {onto['address']} becomes {name}" if onto else f"{name} is installed again"
    if report["snapshot"] is None:
        return f"{what}, without a configuration backup."
    at = report.get("snapshot_current_at", report["snapshot_at"])
    saved = f"configuration backup {report['snapshot']}, which was current {age(at)}"
    return f"{what}, with {saved}."


def _plan(report: views.ReplacementView, body: Json) -> dict[str, list[str]]:
    """Return the sections of a replacement's plan: NIC assignment, disks, and what happens to each guest."""
    nics = [
        f"{nic['name']} (was {nic['old_mac']}): {nic['mac'] or 'no network card'}" for nic in report["cards"]
    ]
    guests = [
        f"{guest_label(guest)}: {guest['message']}" + _warning(guest) + _restore_hint(guest, body)
        for guest in report["guests"]
    ]
    disks = list(report["new_disks"].values())
    return {"Network cards": nics, "Its disks": disks, "Guests": guests}


def _warning(guest: views.GuestFateView) -> str:
    return f" {guest['warning']}" if guest.get("warning") and guest["restorable"] else ""


def _restore_hint(guest: views.GuestFateView, body: Json) -> str:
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


def _print_plan(report: views.ReplacementView, body: Json, *, err: bool) -> None:
    for title, lines in _plan(report, body).items():
        if lines:
            click.secho(f"{title}:", bold=True, err=err)
            click.echo("\n".join(f"  {line}" for line in lines), err=err)
