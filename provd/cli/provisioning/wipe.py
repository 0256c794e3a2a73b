"""`provd host erase` and `provd operation certificate`: erase disks, and show the proof."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.errors import Failed, WrongUse
from provd.cli.operations import find, finish
from provd.cli.output import (
    confirm_plan,
    host_argument,
    minute,
    output_option,
    password_option,
    print_dry_run,
    print_fields,
    print_json,
    print_table,
)
from provd.domain.disks.description import describe_disk, erasure


@click.command("erase")
@host_argument
@click.option(
    "--disk",
    "disks",
    multiple=True,
    metavar="NAME",
    help="Only this disk, by serial number or device. Can be repeated.",
)
@click.option("--force", is_flag=True, help="Start although provd cannot check the cluster membership.")
@password_option
@plan_options
@click.pass_obj
def wipe(client: Client, host: str, disks: tuple[str, ...], password: str | None, flags: Flags) -> None:
    """Erase the disks of a host, and keep a certificate.

    The machine reboots from the network and switches itself off at the end. If it has disks that provd did
    not know, nothing is erased until you run this command again and confirm them.
    """
    found = client.host(host)
    request: Json = {"hostname": found["hostname"]}
    if found["attention"] == "disks":
        _answer(client, found, disks, flags)
        return
    path = f"/api/hosts/{found['id']}/wipe"
    draft = Draft(client, path, request | {"cluster_password": password}, flags, returns=views.WipeChecksView)
    draft.anyway = "To erase it anyway, use --force."
    if disks:
        draft.answer(disks=[disk["key"] for disk in choose_disks(draft.plan["disks"], disks)])
    draft.run_operation(with_text)


def _answer(client: Client, host: views.HostView, disks: tuple[str, ...], flags: Flags) -> None:
    """Select the disks for the operation of a host, which waits for that."""
    hostname = host["hostname"]
    path = f"/api/operations/{host['operation_id']}"
    reported = client.get(f"{path}/certificate", returns=views.CertificateView)["disks"]
    if not (chosen := choose_disks(reported, disks)):
        raise WrongUse("All disks are kept. To erase one, select it with --disk")
    if flags.dry_run:
        print_dry_run(erasure(hostname, chosen), flags.output)
        return
    confirm_plan(erasure(hostname, chosen), flags.yes)
    client.post(f"{path}/disks", {"hostname": hostname, "disks": [disk["key"] for disk in chosen]})
    finish(client, client.get(path, returns=views.OperationView), flags.waits, flags.output)


def choose_disks(known: Sequence[views.WipedDiskView], names: tuple[str, ...]) -> list[views.WipedDiskView]:
    """Return the disks to erase: those that `names` gives by key, serial number or device.

    Without `names`, these are all but USB drives and disks that were left out before. Raises `WrongUse` if a
    name is not that of a disk.
    """
    present = [disk for disk in known if disk["state"] != "missing"]
    by_name = {name: disk for disk in present for name in (disk["key"], disk["serial"], disk["device"])}
    if unknown := [name for name in names if name not in by_name]:
        listed = ", ".join(disk["key"] for disk in present) or "none"
        raise WrongUse(f"The machine has no disk {unknown[0]}. Known disks: {listed}")
    if not names:
        return [
            disk
            for disk in present
            if disk["state"] == "waiting" or (disk["state"] == "undecided" and not disk["usb"])
        ]
    return [disk for disk in present if disk in [by_name[name] for name in names]]


def _certificate(client: Client, wanted: str) -> views.CertificateView:
    """Return the erasure certificate of an operation, given by its number or host. Raises `Failed`.

    An earlier certificate for that host name is only mentioned in the error: the disks may have new data
    since, or be those of another machine.
    """
    try:
        found = client.get(
            f"/api/operations/{find(client, wanted)['id']}/certificate", returns=views.CertificateView
        )
    except Failed as exc:
        for earlier in client.get("/api/certificates", returns=views.CertificateList)["certificates"]:
            if earlier["hostname"].lower() == wanted.lower():
                raise Failed(
                    f"{exc.message.rstrip('.')}. The last certificate with this name is of "
                    f"{minute(earlier['erased_at'])}: `provd operation certificate {earlier['operation_id']}`"
                ) from exc
        raise
    return found


@click.command()
@click.argument("operation")
@output_option
@click.pass_obj
def certificate(client: Client, operation: str, output: str) -> None:
    """Show what an operation has erased, and how."""
    found = _certificate(client, operation)
    if output == "json":
        print_json(found)
        return
    machine = found["machine"] or {"product": "", "serials": [], "uuid": "", "macs": []}
    print_fields(
        {
            "host": found["hostname"],
            "machine": machine["product"],
            "serial": ", ".join(machine["serials"]),
            "uuid": machine["uuid"],
            "network cards": ", ".join(machine["macs"]),
            "ordered": f"{minute(found['ordered_at'])} by {found['ordered_by']}",
            "finished": minute(found["finished_at"]) if found["finished_at"] else "",
            "result": found["outcome"] or "not finished",
            "provd": found["provd"],
        }
    )
    rows = [
        (
            describe_disk(disk),
            disk["state"],
            disk["method"],
            "; ".join(filter(None, [disk["verification"], disk["detail"]])),
        )
        for disk in found["disks"]
    ]
    print_table(
        ("disk", "result", "method", "detail"), rows, none="The machine has not reported its disks yet"
    )
