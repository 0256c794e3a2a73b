"""The commands for rescued guests whose node is back."""

from collections.abc import Iterable

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.confirmation import Draft, Flags, plan_options, with_text
from provd.cli.errors import Failed, WrongUse
from provd.cli.output import (
    confirm_plan,
    host_argument,
    print_json,
)
from provd.cli.words import guest_label
from provd.domain.text.wording import capitalized


@click.command("return")
@host_argument
@click.option("--only", type=int, multiple=True, metavar="VMID", help="Return only this guest now.")
@click.option("--stay", type=int, multiple=True, metavar="VMID", help="Let it stay as it is, for good.")
@plan_options
@click.pass_obj
def return_guests(
    client: Client, host: str, only: tuple[int, ...], stay: tuple[int, ...], flags: Flags
) -> None:
    """Bring rescued guests back to their node.

    They get back the devices, directories and volumes that they had to leave. No old volume is overwritten.
    """
    if stay and (only or flags.dry_run):
        raise WrongUse("--stay returns no guest, so use it without --only and --dry-run")
    path = f"/api/hosts/{client.host(host)['id']}/return"
    if stay:
        labels = _labels(client, stay)
        confirm_plan(
            f"provd will no longer offer to return {', '.join(labels.values())}, or to attach what was left "
            "behind. No other guest returns now.",
            flags.yes,
        )
        for vmid in stay:
            client.request("DELETE", f"{path}/{vmid}")
            click.echo(f"{capitalized(labels[vmid])} stays as it is.", err=True)
        return
    draft = Draft(client, path, {"guests": only}, flags, returns=views.ReturnPlanView)
    plan = draft.plan
    if plan["guests"] and not flags.dry_run:
        draft.run_operation()
    elif flags.output == "json":
        print_json(plan)
    else:
        click.echo(plan_lines(plan["guests"]) or "No rescued guest has to return.")
    if flags.dry_run and not all(guest["can_return"] for guest in plan["guests"]):
        raise Failed("Not all guests can return")


def _labels(client: Client, vmids: Iterable[int]) -> dict[int, str]:
    """Return the labels of these guests from the last check of the cluster, so that no node has to answer."""
    nodes = (host for host in client.get("/api/hosts", returns=views.HostList)["hosts"] if host["health"])
    systems = (
        client.get(f"/api/hosts/{node['id']}/system", returns=views.SystemStatus)["system"] for node in nodes
    )
    known = {
        guest["vmid"]: guest_label(guest) for system in systems if system for guest in system["guests"] or ()
    }
    return {vmid: known.get(vmid, f"guest {vmid}") for vmid in vmids}


@click.command()
@host_argument
@click.option("--use-old", multiple=True, metavar="VOLUME", help="Swap it in. Its guest restarts.")
@click.option("--give-up", multiple=True, metavar="VOLUME", help="No longer protect it.")
@click.option("--delete", is_flag=True, help="With --give-up, also delete it, which frees its space.")
@plan_options
@click.pass_obj
def volumes(
    client: Client,
    host: str,
    use_old: tuple[str, ...],
    give_up: tuple[str, ...],
    delete: bool,
    flags: Flags,
) -> None:
    """Choose between the old and new volumes of rescued guests.

    Without options, it lists the old ones. The ID of a guest means all its old volumes.
    """
    if use_old and give_up:
        raise WrongUse("Use either --use-old or --give-up")
    if give_up and flags.dry_run:
        raise WrongUse("--give-up starts no operation, so use it without --dry-run")
    if delete and not give_up:
        raise WrongUse("Name the volumes to delete with --give-up")
    found = client.host(host)
    path = f"/api/hosts/{found['id']}/return"
    name = found["hostname"]
    if delete:
        _delete(client, path, give_up, flags.yes)
        return
    if give_up:
        click.echo("This frees no space. To delete a renamed volume, add --delete.", err=True)
        confirm_plan(
            "provd will no longer offer the old data, and a rebuild or replication may erase it.", flags.yes
        )
        client.post(f"{path}/give-up", {"volumes": give_up})
        click.echo("Nothing was deleted. To free the space, see `provd manual old-volumes`.", err=True)
        return
    draft = Draft(client, path, {"use_old": use_old}, flags, returns=views.ReturnPlanView)
    old = draft.plan["volumes"]
    if use_old:
        draft.run_operation(with_text)
    elif flags.output == "json":
        print_json({"volumes": old})
    elif not old:
        click.echo(f"{name} keeps no old volume.", err=True)
    else:
        for volume in old:
            click.echo(plan_lines([volume]))
            if volume["can_use"]:
                click.echo(f"  provd host volumes {name} --use-old {volume['volume']}")
            click.echo(f"  provd host volumes {name} --give-up {volume['volume']}")
            if volume.get("can_delete"):
                click.echo(f"  provd host volumes {name} --give-up {volume['volume']} --delete")


def _delete(client: Client, path: str, words: tuple[str, ...], yes: bool) -> None:
    """Show the old volumes that these names or guest IDs mean, ask, and delete exactly those."""
    old = client.post(f"{path}?dry_run=true", {}, returns=views.ReturnPlanView)["volumes"]
    meant: dict[str, views.OldVolumeView] = {}
    for word in words:
        if not (named := [volume for volume in old if word in (volume["volume"], str(volume["vmid"]))]):
            raise Failed(f"{word!r} names no old volume. Without options, this command lists them")
        meant |= {volume["volume"]: volume for volume in named}
    click.echo(plan_lines(meant.values()), err=True)
    confirm_plan(f"This deletes {', '.join(meant)}, and cannot be undone.", yes)
    client.post(f"{path}/give-up", {"volumes": list(meant), "delete": True})
    click.echo("Deleted.", err=True)


def plan_lines(rows: Iterable[views.OldVolumeView | views.ReturningGuestView]) -> str:
    """Format guests or volumes, one per line: the volume's key if any, the guest, and the message."""
    return "\n".join(
        " of ".join(filter(None, [str(row.get("key", "")), guest_label(row)])) + f": {row['message']}"
        for row in rows
    )
