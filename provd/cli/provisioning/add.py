"""`provd host inspect` and `provd host install`: add a new machine."""

import shlex
from collections.abc import Sequence
from typing import Any

import click

from provd.cli import views
from provd.cli.client import Client, Json, chosen_fields
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.consents import subscription_option
from provd.cli.errors import Blocked, Failed, WrongUse
from provd.cli.operations import finish, idle_host
from provd.cli.output import (
    choose,
    complete_host,
    host_argument,
    operation_options,
    output_option,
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
from provd.domain.disks.description import describe_contents, describe_disk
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
        if mac := unregistered_mac(client, host):
            print_dry_run(f"This reads the disks of {mac} at its next PXE boot.", output)
        else:
            path = f"/api/hosts/{idle_host(client, host)['id']}/inspect"
            flags = Flags(dry_run=True, output=output)
            Draft(client, path, {}, flags, returns=views.OperationPlanView).run_operation(with_text)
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
            describe_contents(disk),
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
@plan_options
@click.pass_obj
def install(client: Client, /, host: str, server_type: str | None, flags: Flags, **options: Any) -> None:
    """Install a new machine, and add it to the cluster.

    HOST is its name or MAC address. Without HOST, provd offers the machines that have booted from the
    network, or a USB stick. It registers the machine and reads its disks if needed, and asks before it erases
    one. This confirms the machine as yours.
    """
    asks = flags.asks
    if not host and not asks:
        raise click.UsageError("Missing argument 'HOST'. `provd machine discovered` lists the new machines.")
    if not host and choose("How do you install it?", WAYS) == "stick":
        address = ask_installed_address(client, "/api/fresh-system")
        given = {key: options[key] for key in ("cidr", "gateway", "dns", "accept_untested")}
        given |= {"hostname": options["name"], "server_type": server_type, "force": flags.force}
        click.get_current_context().invoke(join, onto=address, waits=True, output=flags.output, **given)
        return
    if options["subscription"] is not None and not options["new_cluster"]:
        raise WrongUse("--subscription and --no-subscription need --new-cluster.")
    host = host or choose_discovered(client)
    if flags.dry_run and not ((last := last_inspection(client, host)) and last["outcome"] == "done"):
        if not unregistered_mac(client, host) and (known := client.host(host))["state"] == "ready":
            raise Failed(f"{known['hostname']} is in use. To install it again: provd host rebuild {host}")
        print_dry_run(
            f"This reads the disks of {host} at its next PXE boot. The checks need those.", flags.output
        )
        return
    found = inspected(client, host, server_type or (ask_server_type(client, host) if asks else None))
    if problem := _needs_ssd(found):
        raise Blocked(problem)
    if asks:
        options |= _ask_choices(found, options)
    path = f"/api/hosts/{client.host(found['hostname'])['id']}/install"
    draft = Draft(client, path, _request(found, options), flags, returns=views.InstallCheckView)
    draft.anyway = "To install it anyway, use --force."
    proposal = found["proposal"]
    if not options["filesystem"] and proposal["reason"] and draft.plan["system"] != proposal["system"]:
        click.echo(_proposed_command(found), err=True)
    draft.run_operation()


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


def _request(inspection: views.InspectionView, options: Json) -> Json:
    """Return the request that installs an inspected machine."""
    address = chosen_fields({key: options[key] for key in ("cidr", "gateway", "dns")})
    given = ("filesystem", "raid", "new_cluster", "subscription", "accept_untested", "network_like")
    return {
        "inspection": inspection["operation_id"],
        "hostname": options["name"] or inspection["hostname"],
        "disks": _choose_disks(inspection, options["keys"]),
        "address": {**(inspection["address"] or {}), **address} or None,
        **{key: options[key] for key in given},
    }


def _blank_keys(inspection: views.InspectionView) -> list[str]:
    """Return the keys of the preselected disks that are blank."""
    return [disk["key"] for disk in inspection["disks"] if disk["selected"] and disk["contents"] == []]


def _choose_disks(inspection: views.InspectionView, keys: Sequence[str]) -> Sequence[str]:
    """Return these keys of inspected disks, or without any those of the preselected blank ones.

    A disk with data is only erased if it is named. Raises `WrongUse` if a key is unknown, or no disk is
    chosen.
    """
    by_key = {disk["key"]: disk for disk in inspection["disks"]}
    chosen = keys or _blank_keys(inspection)
    if not chosen or any(key not in by_key for key in chosen):
        listed = "; ".join(
            f"{key}: {describe_disk(disk)}, {describe_contents(disk)}" for key, disk in by_key.items()
        )
        typo = "".join(f"No disk has the key {key}. " for key in chosen if key not in by_key)
        has = listed or "no disk"
        why = typo or f"{inspection['proposal']['note']} ".lstrip()
        raise WrongUse(f"{why}Select the disk to erase with --disk KEY. The machine has: {has}")
    return chosen
