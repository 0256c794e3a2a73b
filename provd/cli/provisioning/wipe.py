"""`provd host erase` and `provd operation certificate`: erase disks, and show the proof."""

from collections.abc import Sequence

import click

from provd.cli import views
from provd.cli.client import Client, Json
from provd.cli.errors import Blocked, Failed, WrongUse
from provd.cli.operations import find, finish
from provd.cli.output import (
    confirm_plan,
    host_argument,
    minute,
    operation_options,
    output_option,
    password_option,
    print_checks,
    print_dry_run,
    print_fields,
    print_json,
    print_table,
)
from provd.domain.text.wording import size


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
@operation_options
@output_option
@click.pass_obj
def wipe(
    client: Client,
    host: str,
    disks: tuple[str, ...],
    force: bool,
    password: str | None,
    dry_run: bool,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Erase the disks of a host, and keep a certificate.

    The machine reboots from the network and switches itself off at the end. If it has disks that provd did
    not know, nothing is erased until you run this command again and confirm them.
    """
    found = client.host(host)
    name = found["hostname"]
    body = {"hostname": found["hostname"]}
    if found["attention"] == "disks":
        path = f"/api/operations/{found['operation_id']}"
        if not (
            chosen := choose_disks(
                client.get(f"{path}/certificate", returns=views.CertificateView)["disks"], disks
            )
        ):
            raise WrongUse("All disks are kept. To erase one, select it with --disk")
        if dry_run:
            print_dry_run(_erasure(name, chosen), output)
            return
        confirm_disk_erasure(name, chosen, yes)
        client.post(f"{path}/disks", {**body, "disks": [disk["key"] for disk in chosen]})
        finish(client, client.get(path, returns=views.OperationView), waits, output)
        return
    path = f"/api/hosts/{found['id']}/wipe"
    report = client.get(path, returns=views.WipeChecksView)
    if report["blocked"] and not (force and report["overridable"]):
        advice = " To erase it anyway, use --force." if report["overridable"] else ""
        raise Blocked(report["message"] + advice, report["checks"])
    print_checks([check for check in report["checks"] if check["result"] != "ok"], err=True)
    chosen = choose_disks(report["disks"], disks)
    if dry_run:
        print_dry_run(_erasure(name, chosen, discarded_guests_clause(report)), output)
        return
    confirm_disk_erasure(name, chosen, yes, discarded_guests_clause(report))
    request: Json = {**body, "force": force, "cluster_password": password}
    if chosen:
        request["disks"] = [disk["key"] for disk in chosen]
    finish(client, client.post(path, request, returns=views.OperationView), waits, output)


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


def confirm_disk_erasure(
    hostname: str, disks: Sequence[views.InspectedDiskView | views.WipedDiskView], yes: bool, also: str = ""
) -> None:
    """Ask to confirm that these disks of a host are erased. `also` is added to the end of the sentence."""
    confirm_plan(_erasure(hostname, disks, also), yes)


def _erasure(
    hostname: str, disks: Sequence[views.InspectedDiskView | views.WipedDiskView], also: str = ""
) -> str:
    """Return the sentence that names the disks to erase."""
    named = (
        ", ".join(describe_disk(disk) for disk in disks) or "those that you select when it has reported them"
    )
    return f"This erases disks of {hostname}: {named}{also}."


def discarded_guests_clause(report: views.WipeChecksView) -> str:
    """Return the end of a sentence that names the guests that are lost if the blockers are overridden.

    It is empty if there are none.
    """
    if named := ", ".join(guest["text"] for guest in report.get("given_up", ())):
        return f", and discards the guests {named}"
    is_blocked = any(check["name"] == "guests" and check["overridable"] for check in report["checks"])
    return ", and discards its guests" if is_blocked else ""


def describe_disk(disk: views.InspectedDiskView | views.WipedDiskView) -> str:
    """Return a disk's device name, followed by its model, serial number, size and `USB`, where they apply."""
    capacity = size(disk["size"]) if disk["size"] else ""
    about = ", ".join(filter(None, [disk["model"], disk["serial"], capacity, "USB" if disk["usb"] else ""]))
    return f"{disk['device']} ({about})" if about else disk["device"]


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
