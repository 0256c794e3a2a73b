"""`provd operation disks`: the disks that a rebuild installs on."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import WrongUse
from provd.cli.operations import find
from provd.cli.output import confirm_plan, output_option, print_json, print_table, yes_option
from provd.domain.disks.description import describe_contents, describe_disk, erasure
from provd.domain.text.wording import capitalized


@click.command()
@click.argument("operation")
@click.option(
    "--disk",
    "keys",
    multiple=True,
    metavar="KEY",
    help="Erase this disk and install on it. Repeat it for each disk of a RAID.",
)
@click.option("--erase-too", multiple=True, metavar="KEY", help="Also erase this disk, which is in the way.")
@click.option("--keep", multiple=True, metavar="KEY", help="Keep it, although the new system may not boot.")
@yes_option
@output_option
@click.pass_obj
def disks(
    client: Client,
    operation: str,
    keys: tuple[str, ...],
    erase_too: tuple[str, ...],
    keep: tuple[str, ...],
    yes: bool,
    output: str,
) -> None:
    """Show the disks of a rebuild, or select them if it asks."""
    found = find(client, operation)
    path = f"/api/operations/{found['id']}/system-disks"
    view = client.get(path, returns=views.SystemDisksView)
    if keys or erase_too or keep:
        keys = keys or tuple(view.get("planned") or ())
        if not keys:
            raise WrongUse("The rebuild has not asked about a disk that is in the way")
        by_key = {disk["key"]: disk for disk in view["disks"]}
        if unknown := [key for key in (*keys, *erase_too, *keep) if key not in by_key]:
            raise WrongUse(f"No disk has the key {unknown[0]}. Keys: {', '.join(by_key) or 'none'}")
        guests = ", ".join(view.get("guest_labels") or (f"guest {vmid}" for vmid in view.get("guests", ())))
        also = guests and f", with whatever they hold of {guests}"
        if keep:
            click.echo(f"The new system may not boot beside {', '.join(keep)}. {view['question']}.", err=True)
        elif not erase_too and view.get("in_the_way") and set(keys) == set(view["planned"]):
            raise WrongUse(f"{view['question']}. Answer with --erase-too KEY or --keep KEY")
        confirm_plan(erasure(found["hostname"], [by_key[key] for key in (*keys, *erase_too)], also), yes)
        needs_restart = view["needs_restart"]
        body = {"hostname": found["hostname"], "disks": keys, "erase_too": erase_too, "keep": keep}
        view = client.post(path, body, returns=views.SystemDisksView)
        if needs_restart:
            click.echo("Reboot the machine, unless the installation begins.", err=True)
    if output == "json":
        print_json(view)
        return
    marks = dict.fromkeys(view.get("planned", ()), "yes") | dict.fromkeys(
        view.get("erase_too", ()), "erase too"
    )
    rows = [
        (
            disk["key"],
            describe_disk(disk),
            describe_contents(disk),
            "yes" if disk["selected"] else marks.get(disk["key"], "no"),
        )
        for disk in view["disks"]
    ]
    print_table(("key", "disk", "contents", "selected"), rows, none="The machine has not reported its disks")
    if in_the_way := view.get("in_the_way"):
        command = f"provd operation disks {found['id']} --erase-too {' --erase-too '.join(in_the_way)}"
        click.echo(f"{view['question']}.\nTo erase it too: {command}\nTo keep it, use --keep KEY.", err=True)
    elif view["question"]:
        command = f"provd operation disks {found['id']}{' --disk KEY' * view['count']}"
        question = capitalized(view["question"], [found["hostname"]])
        click.echo(f"{question}. To select: {command}", err=True)
