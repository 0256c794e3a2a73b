"""`provd host inspect` and `provd host install`: add a new machine."""

import shlex
from collections.abc import Sequence
from typing import Any

import click

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.cluster.subscription import subscription_field, subscription_option
from provd.cli.confirmation import Draft, Flags, print_summary
from provd.cli.consents import missing_options, to_go_on
from provd.cli.errors import Blocked, Failed, WrongUse
from provd.cli.operations import finish, idle_host
from provd.cli.output import (
    can_ask,
    choose,
    complete_host,
    confirm_plan,
    host_argument,
    operation_options,
    output_option,
    print_checks,
    print_dry_run,
    print_fields,
    print_json,
    print_table,
)
from provd.cli.provisioning.join import join
from provd.cli.provisioning.manual_install import ask_installed_address
from provd.cli.provisioning.new_machine import (
    ask_server_type,
    choose_discovered,
    inspected,
    last_inspection,
    start_inspection,
    unregistered_mac,
)
from provd.cli.provisioning.restore_preview import untested_option
from provd.cli.provisioning.system_disks import contents
from provd.cli.provisioning.wipe import describe_disk
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.text.wording import size

WAYS = {"pxe": "PXE boot: provd installs it", "stick": "USB stick: you install it, and provd adds it"}


@click.command()
@host_argument
@click.option("--type", "server_type", metavar="KEY", help="The server type of a new machine.")
@click.option("--show", is_flag=True, help="Only show the result of the last inspection.")
@operation_options
@output_option
@click.pass_obj
def inspect(
    client: Client, /, host: str, server_type: str | None, show: bool, dry_run: bool, output: str, **_: bool
) -> None:
    """Read the disks of a new machine. Erases nothing.

    HOST can be the MAC address of a discovered machine, which is registered then. Boot the machine from the
    network while this command waits. Afterwards, `provd host install` installs it.
    """
    if show:
        host_id = client.host(host)["id"]
    elif dry_run:
        name = unregistered_mac(client, host) or idle_host(client, host)["hostname"]
        print_dry_run(f"This reads the disks of {name} at its next PXE boot.", output)
        return
    else:
        started = start_inspection(client, host, server_type)
        finish(client, started, True, output, has_own_json=True)
        assert started["host_id"] is not None
        host_id = started["host_id"]
    found = client.get(f"/api/hosts/{host_id}/inspection", returns=views.InspectionView)
    if output == "json":
        print_json(found)
        return
    _print_inspection(found)
    if found["disks"]:
        click.echo(_needs_ssd(found) or _proposed_command(found), err=True)


def _needs_ssd(inspection: views.InspectionView) -> str:
    """Return what to do if the machine has only disks that the installer cannot use, or an empty text."""
    name = inspection["hostname"]
    disks = inspection["disks"]
    if not disks or not all(disk.get("unusable") for disk in disks):
        return ""
    return (
        f"The machine needs an SSD: {disks[0]['unusable']}, and it has no other disk. "
        f"Add one, and run `provd host inspect {name}`."
    )


def _print_inspection(found: views.InspectionView) -> None:
    """Print an inspected machine, with a table of its disks."""
    has_proposal = found["disks"] and not _needs_ssd(found)
    print_fields(
        {
            "Host": found["hostname"],
            "Machine": found["machine"],
            "Memory": found["memory_mib"] and size(found["memory_mib"] << 20),
            "GPUs": "; ".join(gpu["description"] for gpu in found["gpus"] or ()),
            "Address": found["address"] and found["address"]["cidr"],
            "Proposed": found["proposal"]["system"]["label"] if has_proposal else None,
        }
    )
    rows = [
        (
            disk["key"],
            describe_disk(disk),
            contents(disk),
            "yes" if disk["key"] in found["proposal"]["disks"] else "",
        )
        for disk in found["disks"]
    ]
    print_table(("key", "disk", "contents", "proposed"), rows, none="The machine has reported no disk")
    if has_proposal and found["proposal"]["note"]:
        click.echo(found["proposal"]["note"], err=True)


def _proposed_command(inspection: views.InspectionView) -> str:
    """Return a hint with the `provd host install` command for the disks that an inspection proposes."""
    proposal = inspection["proposal"]
    system = proposal["system"]
    words = ["provd", "host", "install", inspection["hostname"]]
    if proposal["reason"]:
        words += ["--filesystem", system["filesystem"]]
        if system["raid"] and system["count"] > 1:
            words += ["--raid", system["raid"]]
    for key in proposal["disks"] or ["KEY"] * system["count"]:
        words += ["--disk", key]
    start = f"{proposal['reason']} To install it as proposed" if proposal["reason"] else "To install it"
    return f"{start}: {shlex.join(words)}"


@click.command()
@click.argument("host", default="", shell_complete=complete_host)
@click.option("--type", "server_type", metavar="KEY", help="The server type of a new machine.")
@click.option("--name", help="Its name. Default: the one that it has in provd.")
@click.option(
    "--disk",
    "keys",
    multiple=True,
    metavar="KEY",
    help="Erase this disk. Default: that of its type, if blank.",
)
@click.option("--filesystem", type=click.Choice(list(RAIDS)), help="Default: the configured one.")
@click.option("--raid", metavar="LEVEL", help="For several disks with zfs or btrfs. raid1 is a mirror.")
@click.option("--address", "cidr", metavar="IP/PREFIX", help="Default: from its type, or its DHCP lease.")
@click.option("--gateway", metavar="IP")
@click.option("--dns", metavar="IP")
@click.option("--network-like", metavar="NODE", help="Give it the bridges and corosync links of this node.")
@click.option("--new-cluster", metavar="NAME", help="Create a cluster with this host.")
@subscription_option
@untested_option
@click.option("--force", is_flag=True, help="Start although a check blocks it.")
@operation_options
@output_option
@click.pass_obj
def install(
    client: Client,
    /,
    host: str,
    server_type: str | None,
    force: bool,
    dry_run: bool,
    waits: bool,
    yes: bool,
    output: str,
    **options: Any,
) -> None:
    """Install a new machine, and add it to the cluster.

    HOST is its name or MAC address. Without HOST, provd offers the machines that have booted from the
    network, or a USB stick. It registers the machine and reads its disks if needed, and asks before it erases
    one. This confirms the machine as yours.
    """
    asks = can_ask(yes) and not dry_run
    if not host and not asks:
        raise click.UsageError("Missing argument 'HOST'. `provd machine discovered` lists the new machines.")
    if not host and choose("How do you install it?", WAYS) == "stick":
        address = ask_installed_address(client, "/api/fresh-system")
        given = {key: options[key] for key in ("cidr", "gateway", "dns", "accept_untested")}
        given |= {"hostname": options["name"], "server_type": server_type, "force": force}
        click.get_current_context().invoke(join, onto=address, waits=True, output=output, **given)
        return
    if options["subscription"] is not None and not options["new_cluster"]:
        raise WrongUse("--subscription and --no-subscription need --new-cluster.")
    host = host or choose_discovered(client)
    if dry_run and not ((last := last_inspection(client, host)) and last["outcome"] == "done"):
        if not unregistered_mac(client, host) and (known := client.host(host))["state"] == "ready":
            raise Failed(f"{known['hostname']} is in use. To install it again: provd host rebuild {host}")
        print_dry_run(f"This reads the disks of {host} at its next PXE boot. The checks need those.", output)
        return
    found = inspected(client, host, server_type or (ask_server_type(client, host) if asks else None))
    if problem := _needs_ssd(found):
        raise Blocked(problem)
    if asks:
        options |= _ask_choices(found, options)
    disks = _choose_disks(found, options["keys"])
    request = _request(found, disks, options, force=force, yes=yes or dry_run)
    path = f"/api/hosts/{client.host(found['hostname'])['id']}/install"
    draft = Draft(client, path, request, Flags(), returns=views.InstallCheckView)
    if asks:
        network = _ask_network(draft.plan, request)
        draft.ask()
        if network:
            draft.answer(**network)
    report, request = draft.plan, draft.request
    if dry_run and output == "json":
        print_json(report)
    _show_checks(
        report, request, daemon_decides=bool(force or options["new_cluster"] or (yes and not dry_run))
    )
    system = report["system"]
    if not options["filesystem"] and found["proposal"]["reason"] and system != found["proposal"]["system"]:
        click.echo(_proposed_command(found), err=True)
    print_summary(report["changes"])
    what = f"{request['hostname']} with {system['label']}" if system else request["hostname"]
    erased = "; ".join(f"{describe_disk(disk)}: {contents(disk)}" for disk in disks)
    plan = f"This installs {what}. The machine is {found['machine']}. It erases {erased}."
    if report["pool_disks"]:
        plan += f" It uses the blank disks {', '.join(report['pool_disks'])} for data."
    if dry_run:
        click.echo(plan, err=True)
        if any(
            check["result"] == "blocked" and not (force and check["overridable"])
            for check in report["checks"]
        ):
            raise click.exceptions.Exit(Blocked.exit_code)
        return
    confirm_plan(plan, yes)
    try:
        started = draft.start(views.OperationView)
    except Blocked as refusal:  # Its advice is that of a rebuild, and names the fields of the API.
        of_plan = {check["name"]: check for check in report["checks"] if check["result"] == "blocked"}
        checks = [of_plan.get(check["name"], check) for check in refusal.checks]
        raise _blocked(request, checks) from refusal
    finish(client, started, waits, output)


def _blocked(request: Json, checks: Sequence[views.CheckView], way_on: str = "") -> Blocked:
    """Return the refusal of an installation. Without another `way_on`, it names `--force` if that helps."""
    blockers = [check for check in checks if check["result"] == "blocked"]
    if not way_on and not request["new_cluster"] and all(check.get("overridable") for check in blockers):
        way_on = " To install it anyway, use --force."
    return Blocked(f"Blocked: {request['hostname']} cannot be installed like this.{way_on}", checks)


def _ask_choices(inspection: views.InspectionView, options: Json) -> Json:
    """Show an inspected machine, ask what the options leave open, and return the answers as options."""
    answers: Json = {}
    proposal = inspection["proposal"]
    if not options["keys"] and inspection["disks"]:
        _print_inspection(inspection)
        follows = proposal["reason"] and not options["filesystem"] and not options["raid"]
        if follows and click.confirm(
            f"{proposal['reason']} Use {proposal['system']['label']}?", True, err=True
        ):
            answers |= {key: proposal["system"][key] for key in ("filesystem", "raid")}
        blank = proposal["disks"] if answers else _blank_keys(inspection)
        answers["keys"] = click.prompt(
            "Keys of the disks to erase", " ".join(blank) or None, err=True
        ).split()
    if not options["name"]:
        answers["name"] = click.prompt("Name of the node", inspection["hostname"], err=True)
    is_first = inspection.get("can_create_cluster") and not options["new_cluster"]
    if is_first and click.confirm("provd has no cluster yet. Create one with this node?", True, err=True):
        answers["new_cluster"] = click.prompt("Name of the cluster", "homelab", err=True)
    return answers


def _request(
    inspection: views.InspectionView,
    disks: Sequence[views.InspectedDiskView],
    options: Json,
    *,
    force: bool,
    yes: bool,
) -> Json:
    """Return the request that installs an inspected machine on these disks."""
    address = chosen_fields({key: options[key] for key in ("cidr", "gateway", "dns")})
    request = {
        "inspection": inspection["operation_id"],
        "hostname": options["name"] or inspection["hostname"],
        "disks": [disk["key"] for disk in disks],
        "filesystem": options["filesystem"],
        "raid": options["raid"],
        "address": {**(inspection["address"] or {}), **address} or None,
        "new_cluster": options["new_cluster"],
    }
    if options["new_cluster"]:
        request |= subscription_field(options["subscription"], yes)
    if force:
        request["force"] = request["hostname"].lower()
    return request | chosen_fields({key: options[key] for key in ("accept_untested", "network_like")})


def _proposed_network(report: views.InstallCheckView, request: Json) -> views.NetworkProposalView | None:
    """Return the network that a dry run proposes, unless the request has it already."""
    return None if "network_like" in request else report.get("network")


def _ask_network(report: views.InstallCheckView, request: Json) -> Json:
    """Ask whether the node gets the proposed network, and return the request field for that."""
    network = _proposed_network(report, request)
    if network and click.confirm(f"{network['message']} Use this network?", default=True, err=True):
        return {"network_like": network["like"]}
    return {}


def _show_checks(report: views.InstallCheckView, request: Json, *, daemon_decides: bool) -> None:
    """Print the checks of an installation, or raise `Blocked` with the options that are missing."""
    options = missing_options(report, request)
    proposal = ""
    if network := _proposed_network(report, request):
        options.append(f"--network-like {network['like']}")
        proposal = f" Proposal: {network['message']}"
    is_blocked = any(check["result"] == "blocked" for check in report["checks"])
    if is_blocked and (not daemon_decides or (options and "force" not in request)):
        raise _blocked(request, report["checks"], proposal + to_go_on(options))
    # The daemon's refusal has the blockers.
    will_refuse = is_blocked and "force" not in request and not request["new_cluster"]
    print_checks([] if will_refuse else report["checks"], err=True)
    if (accepted := report.get("network")) and not network:
        click.echo(accepted["message"], err=True)


def _blank_keys(inspection: views.InspectionView) -> list[str]:
    """Return the keys of the preselected disks that are blank."""
    return [disk["key"] for disk in inspection["disks"] if disk["selected"] and disk["contents"] == []]


def _choose_disks(inspection: views.InspectionView, keys: Sequence[str]) -> list[views.InspectedDiskView]:
    """Return the inspected disks with these keys, or without keys the preselected blank ones.

    A disk with data is only erased if it is named. Raises `WrongUse` if a key is unknown, or no disk is
    chosen.
    """
    by_key = {disk["key"]: disk for disk in inspection["disks"]}
    chosen = keys or _blank_keys(inspection)
    if not chosen or any(key not in by_key for key in chosen):
        listed = "; ".join(f"{key}: {describe_disk(disk)}, {contents(disk)}" for key, disk in by_key.items())
        typo = "".join(f"No disk has the key {key}. " for key in chosen if key not in by_key)
        has = listed or "no disk"
        why = typo or f"{inspection['proposal']['note']} ".lstrip()
        raise WrongUse(f"{why}Select the disk to erase with --disk KEY. The machine has: {has}")
    return [by_key[key] for key in chosen]
