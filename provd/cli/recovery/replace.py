"""`provd host replace`: brings a dead node back on a new disk or machine."""

from collections.abc import Collection, Iterable, Mapping
from typing import override

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import Draft, Flags, plan_options, print_lists
from provd.cli.consents import all_nodes_option, lower_votes_option, old_system_option
from provd.cli.errors import WrongUse
from provd.cli.output import host_argument, password_file_option
from provd.cli.provisioning.manual_install import ask_manual_login, fingerprint_option, print_sheet
from provd.cli.provisioning.restore_preview import keep_password_option, rebuild_fields, untested_option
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
@new_system_password_option
@plan_options
@click.pass_obj
def replace(
    client: Client,
    /,
    host: str,
    onto: str | None,
    fingerprint: str | None,
    password: str | None,
    flags: Flags,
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
    body = rebuild_fields(options) | login_fields(client, host, onto, fingerprint, password)
    draft = Replacement(client, f"{place}/replace", body, flags, returns=views.ReplacementView)
    if flags.dry_run and flags.output != "json":
        if onto is None and not _is_running(draft.plan):  # Following the sheet erases its disk.
            snapshot = body.get("snapshot")
            print_sheet(
                client.get(f"{place}/installer-sheet", snapshot=snapshot, returns=views.InstallerSheet)
            )
            click.secho("\nThe plan, with the checks for a PXE boot:", bold=True)
        print_lists(_plan(draft.plan, body), err=False)
    draft.has_shown_guests = flags.dry_run
    draft.run_operation()


class Replacement(Draft[views.ReplacementView]):
    """Also shows the network cards, the disks and what becomes of each guest."""

    has_shown_guests = False
    explained: Collection[int] = ()
    """The lost guests whose loss the command has explained already."""

    @override
    def show(self, more: Mapping[str, Iterable[str]] = frozendict()) -> None:
        plan = self.plan
        guests = [
            guest | {"message": "It is lost."} if guest["vmid"] in self.explained else guest
            for guest in plan["guests"]
        ]
        sections = {} if self.has_shown_guests else _plan(plan | {"guests": guests}, self.request)
        if self.is_blocked:
            print_lists(sections, err=True)
        listed = {guest["vmid"] for guest in guests}
        if listed and (typos := sorted(set(self.request.get("restore_guests", ())) - listed)):
            raise WrongUse(f"{plan['hostname']} has no guest {typos[0]}")
        self.anyway = f"To replace it anyway, use `provd host replace {plan['hostname']} --force`."
        super().show({**sections, **more})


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


def _is_running(report: views.ReplacementView) -> bool:
    """Whether the old system shows signs of life, so that no confirmation allows a replacement."""
    blocks = any((check["name"], check["result"]) == ("old system", "blocked") for check in report["checks"])
    return blocks and not report["needs_word"] and not report.get("last_node")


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
