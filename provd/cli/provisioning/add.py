"""`provd host inspect` and `provd host install`: add a new machine."""

import shlex

import click

from provd.cli.client import Client, Json
from provd.cli.cluster.subscription import subscription_field, subscription_option
from provd.cli.errors import Blocked, WrongUse
from provd.cli.operations import finish
from provd.cli.output import (
    confirm,
    host_argument,
    output_option,
    print_checks,
    print_fields,
    print_json,
    print_table,
    wait_option,
    yes_option,
)
from provd.cli.provisioning.restore_preview import untested_option
from provd.cli.provisioning.system_disks import contents
from provd.cli.provisioning.wipe import describe_disk
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.text.wording import size


@click.command()
@host_argument
@click.option("--type", "server_type", metavar="KEY", help="For a discovered machine, if there are several.")
@click.option("--show", is_flag=True, help="Only show the result of the last inspection.")
@output_option
@click.pass_obj
def inspect(client: Client, host: str, server_type: str | None, show: bool, output: str) -> None:
    """Read the disks of a new machine. Erases nothing.

    HOST can be the MAC address of a discovered machine, which is registered then. Boot the machine from the
    network while this command waits. Afterwards, `provd host install` installs it.
    """
    if show:
        host_id = client.host(host)["id"]
    else:
        if (mac := _unregistered_mac(client, host)) is not None:
            started = client.post(f"/api/sightings/{mac}/inspect", {"server_type": server_type})
        else:
            started = client.post(f"/api/hosts/{client.host(host)['id']}/inspect")
        finish(client, started, True, "table")
        host_id = started["host_id"]
    found = client.get(f"/api/hosts/{host_id}/inspection")
    if output == "json":
        print_json(found)
        return
    print_fields(
        {
            "Host": found["hostname"],
            "Machine": found["machine"],
            "Memory": found["memory_mib"] and size(found["memory_mib"] << 20),
            "Address": found["address"] and found["address"]["cidr"],
            "Proposed": found["proposal"]["system"]["label"] if found["disks"] else None,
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
    if rows:
        click.echo(_proposed_command(found), err=True)


def _proposed_command(inspection: Json) -> str:
    """Return a hint with the `provd host install` command for the disks that an inspection proposes."""
    proposal = inspection["proposal"]
    system, words = proposal["system"], ["provd", "host", "install", inspection["hostname"]]
    if proposal["reason"]:
        words += ["--filesystem", system["filesystem"], *(["--raid", system["raid"]] * (system["count"] > 1))]
    for key in proposal["disks"] or ["KEY"] * system["count"]:
        words += ["--disk", key]
    start = f"{proposal['reason']} To install it as proposed" if proposal["reason"] else "To install it"
    return f"{start}: {shlex.join(words)}"


def _unregistered_mac(client: Client, text: str) -> Mac | None:
    """Return `text` as a MAC address, or None if it is not one or a registered host has it."""
    try:
        mac = Mac.parse(text)
    except Invalid:
        return None
    return None if any(host["mac"] == str(mac) for host in client.hosts()) else mac


@click.command()
@host_argument
@click.option("--name", help="Its name. Default: the one that it has in provd.")
@click.option("--disk", "keys", multiple=True, metavar="KEY", help="Erase this disk. Default: a blank one.")
@click.option("--filesystem", type=click.Choice(list(RAIDS)), help="Default: the configured one.")
@click.option("--raid", metavar="LEVEL", help="For several disks with zfs or btrfs. raid1 is a mirror.")
@click.option("--address", "cidr", metavar="IP/PREFIX", help="Default: the one that it got by DHCP.")
@click.option("--gateway", metavar="IP")
@click.option("--dns", metavar="IP")
@click.option("--new-cluster", metavar="NAME", help="Create a cluster with this host.")
@subscription_option
@untested_option
@click.option("--force", is_flag=True, help="Start although a check blocks it.")
@wait_option
@yes_option
@output_option
@click.pass_obj
def install(
    client: Client,
    host: str,
    name: str | None,
    keys: tuple[str, ...],
    filesystem: str | None,
    raid: str | None,
    cidr: str | None,
    gateway: str | None,
    dns: str | None,
    new_cluster: str | None,
    subscription: bool | None,
    accept_untested: tuple[str, ...],
    force: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Erase an inspected machine, and install it as a node.

    This confirms the machine as yours, and adds it to the cluster.
    """
    host_id = client.host(host)["id"]
    found = client.get(f"/api/hosts/{host_id}/inspection")
    disks = _choose_disks(found, keys)
    given = {key: value for key, value in (("cidr", cidr), ("gateway", gateway), ("dns", dns)) if value}
    request = {
        "inspection": found["operation_id"],
        "hostname": name or found["hostname"],
        "disks": [disk["key"] for disk in disks],
        "filesystem": filesystem,
        "raid": raid,
        "address": {**(found["address"] or {}), **given} or None,
        "new_cluster": new_cluster,
    }
    if new_cluster:
        request |= subscription_field(subscription, yes)
    elif subscription is not None:
        raise WrongUse("--subscription and --no-subscription need --new-cluster.")
    if accept_untested:  # An older daemon refuses the field.
        request["accept_untested"] = list(accept_untested)
    if force:
        request["force"] = request["hostname"].lower()
    report = client.post(f"/api/hosts/{host_id}/install", request, dry_run="true")
    is_blocked = any(check["result"] == "blocked" for check in report["checks"])
    if is_blocked and not (force or new_cluster or yes):  # With these, the daemon decides.
        raise Blocked(f"Blocked: {request['hostname']} cannot be installed like this.", report["checks"])
    print_checks(report["checks"], err=True)
    system = report["system"]
    if not filesystem and found["proposal"]["reason"] and system != found["proposal"]["system"]:
        click.echo(_proposed_command(found), err=True)
    what = f"{request['hostname']} with {system['label']}" if system else request["hostname"]
    erased = "; ".join(f"{describe_disk(disk)}: {contents(disk)}" for disk in disks)
    confirm(f"This installs {what}. The machine is {found['machine']}. It erases {erased}. Continue?", yes)
    started = client.post(f"/api/hosts/{host_id}/install", request)
    finish(client, started, waits, output)


def _choose_disks(inspection: Json, keys: tuple[str, ...]) -> list[Json]:
    """Return the inspected disks with these keys, or without keys the preselected blank ones.

    A disk with data is only erased if it is named. Raises `WrongUse` if the inspection has no result, a key
    is unknown, or no disk is chosen.
    """
    if inspection["outcome"] != "done":
        raise WrongUse(
            f"The inspection has no result. To follow it: provd operation log -f {inspection['operation_id']}"
        )
    by_key = {disk["key"]: disk for disk in inspection["disks"]}
    chosen = keys or [key for key, disk in by_key.items() if disk["selected"] and disk["contents"] == []]
    if not chosen or any(key not in by_key for key in chosen):
        listed = "; ".join(f"{key}: {describe_disk(disk)}, {contents(disk)}" for key, disk in by_key.items())
        typo = "".join(f"No disk has the key {key}. " for key in chosen if key not in by_key)
        has = listed or "no disk"
        raise WrongUse(f"{typo}Select the disk to erase with --disk KEY. The machine has: {has}")
    return [by_key[key] for key in chosen]
