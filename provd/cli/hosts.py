"""`provd host`: the registered machines."""

import sys

import click

from provd.cli.client import Client, Json
from provd.cli.edit_host import edit
from provd.cli.errors import Blocked, Failed, WrongUse
from provd.cli.members.forecast import print_forecast, restore_option, untested_option
from provd.cli.members.removal import remove
from provd.cli.operations import cancel_operation, finish
from provd.cli.output import (
    age,
    attention_word,
    confirm,
    host_argument,
    minute,
    output_option,
    password_option,
    print_checks,
    print_fields,
    print_json,
    print_table,
    styled_health,
    test_option,
    wait_option,
    yes_option,
)
from provd.cli.wipe import given_up
from provd.domain.installation.products import Product
from provd.domain.text.wording import size

STATE_COLOURS = {"ready": "green", "failed": "red", "registered": None}


@click.group()
def host() -> None:
    """Register, rebuild and remove machines.

    HOST is a name, MAC address or id.
    """


host.add_command(edit)


@host.command("list")
@output_option
@click.pass_obj
def list_hosts(client: Client, output: str) -> None:
    """List all hosts."""
    hosts = client.hosts()
    if output == "json":
        print_json(hosts)
        return
    rows = [
        (
            one["hostname"],
            styled_state(one["state"]),
            age(one["state_since"]),
            one["server_type"],
            one["mac"],
            one["ip"] or "",
            click.style(attention_word(one), fg="yellow"),
            styled_health(one.get("health")),
        )
        for one in hosts
    ]
    print_table(
        ("name", "state", "since", "type", "mac", "address", "attention", "health"),
        rows,
        none="No hosts yet. Add one: provd host add",
    )


@host.command()
@output_option
@host_argument
@click.pass_obj
def show(client: Client, host: str, output: str) -> None:
    """Show one host and its last operations."""
    found = client.host(host)
    if output == "json":
        print_json(found)
        return
    system = running_system(client, found)
    guests = system.get("guests")
    print_fields(
        {
            "name": found["hostname"],
            "id": found["id"],
            "state": f"{styled_state(found['state'])} since {minute(found['state_since'])}",
            "health": (found.get("health") or {}).get("message"),
            "waiting for": found["expected"],
            "attention": found["attention"],
            "type": found["server_type"],
            "mac": found["mac"],
            "address": system.get("address") or found["ip"],
            "static address": (found["options"].get("address") or {}).get("cidr"),
            "cluster": {True: "online", False: "offline", None: ""}[system.get("online")],
            "release": system.get("release"),
            "guests": "none" if guests == [] else ", ".join(map(described_guest, guests or ())),
            "web interface": system.get("url"),
            "memory": f"{found['memory_mib']} MiB" if found["memory_mib"] else "",
            "protected": found["protected"],
            "retry possible until": minute(found["retry_until"]) if found["retry_until"] else "",
        }
    )
    if found["builds"]:
        click.echo()
        rows = [
            (one["id"], one["kind"], one["outcome"] or "running", minute(one["started_at"]))
            for one in found["builds"]
        ]
        print_table(("operation", "kind", "outcome", "started"), rows, none="")


def running_system(client: Client, found: Json) -> Json:
    """Empty if provd knows none, or is too old to tell."""
    try:
        return client.get(f"/api/hosts/{found['id']}/system")["system"] or {}
    except Failed:
        return {}


def described_guest(guest: Json) -> str:
    return f"{guest['vmid']} {guest['name']} ({guest['status']})"


@host.command()
@output_option
@host_argument
@click.pass_obj
def hardware(client: Client, host: str, output: str) -> None:
    """Show the hardware of a host, and what has changed."""
    found = client.get(f"/api/hosts/{client.host(host)['id']}/hardware")["hardware"]
    if output == "json":
        print_json(found)
        return
    if not found:
        click.echo("Unknown until the host has been installed", err=True)
        return
    now = found[0]
    print_fields(
        {
            "model": now["product"],
            "memory": size(now["memory_mib"] << 20) if now["memory_mib"] else "",
            "processor": now["processor"],
            "firmware": now["firmware"],
            "reported": minute(now["last_at"]),
        }
    )
    click.echo()
    disks = [(one["device"], one["model"], one["serial"], one["firmware"]) for one in now["disks"]]
    print_table(("disk", "model", "serial number", "firmware"), disks, none="The disks are unknown")
    click.echo()
    print_table(("network card", "mac"), [(one["name"], one["mac"]) for one in now["network_cards"]], none="")
    if changes := [(minute(one["first_at"]), change) for one in found for change in one["changes"]]:
        click.echo()
        print_table(("since", "change"), changes, none="")


@host.command()
@click.argument("mac")
@click.option(
    "--type", "server_type", metavar="TYPE", help="From server-types.yaml. Needed if there are several."
)
@click.option("--name", metavar="NAME", help="Default: the next free name of the type.")
@click.option(
    "--product",
    type=click.Choice([product.value for product in Product]),
    help="What rebuilds install. Default: that of its type.",
)
@click.option("--serial", metavar="NUMBER", help="Serial number on the machine's label, which identifies it.")
@output_option
@click.pass_obj
def add(
    client: Client,
    mac: str,
    server_type: str | None,
    name: str | None,
    product: str | None,
    serial: str | None,
    output: str,
) -> None:
    """Register a machine by its MAC address. Changes nothing on it."""
    if server_type is None:
        types = [one["key"] for one in client.get("/api/server-types")["server_types"]]
        if len(types) != 1:
            raise WrongUse(f"Choose a server type with --type: {', '.join(types) or 'none is defined yet'}")
        [server_type] = types
    body = {"mac": mac, "server_type": server_type, "hostname": name, "serial": serial}
    if product:
        body["options"] = {"product": product}
    added = client.post("/api/hosts", {key: value for key, value in body.items() if value})
    if output == "json":
        print_json(added)
    else:
        click.echo(f"Added {added['hostname']}. To install it: provd host rebuild {added['hostname']}")


@host.command()
@host_argument
@yes_option
@click.pass_obj
def adopt(client: Client, host: str, yes: bool) -> None:
    """Store the settings of a running node as its profile, where you can change them.

    Shows its network, DNS and time servers, kernel arguments and repositories, and asks for confirmation.
    """
    import yaml  # the other commands start faster without it

    found = client.host(host)
    path = f"/api/hosts/{found['id']}"
    present = client.get(f"{path}/present-options")
    if present["options"] == found["options"]:
        click.echo(f"{found['hostname']} already has these options.")
        return
    click.echo(yaml.safe_dump(present["options"], sort_keys=False, allow_unicode=True), nl=False)
    for problem in present["problems"]:
        click.secho(f"Not possible in a profile: {problem}", fg="yellow", err=True)
    confirm(f"Replace the options of {found['hostname']} with these?", yes)
    client.request("PATCH", path, {"options": present["options"]})
    click.echo(
        f"A rebuild of {found['hostname']} uses these options, and its own files for all other settings."
    )


@host.command()
@host_argument
@click.option("--drain/--no-drain", default=None, help="Move a node's guests to other nodes first.")
@click.option("--restart-guests", is_flag=True, help="Guests that cannot migrate live may restart.")
@click.option("--keep-entry", is_flag=True, help="Keep the node's entry and votes in the cluster.")
@click.option(
    "--disk",
    "disks",
    multiple=True,
    metavar="SERIAL",
    help="Install on this disk instead of the configured one. Repeat it for each disk of a RAID.",
)
@restore_option
@untested_option
@test_option
@click.option(
    "--trust-first-machine", is_flag=True, help="The first machine that answers joins without a confirmation."
)
@click.option("--force", is_flag=True, help="Override the checks that block it, if that is possible.")
@password_option
@wait_option
@yes_option
@output_option
@click.pass_obj
def rebuild(
    client: Client,
    host: str,
    drain: bool | None,
    restart_guests: bool,
    keep_entry: bool,
    disks: tuple[str, ...],
    restore: str | None,
    accept_untested: tuple[str, ...],
    test_minutes: int,
    trust_first_machine: bool,
    force: bool,
    password: str | None,
    waits: bool,
    yes: bool,
    output: str,
) -> None:
    """Install a host again. Erases its disk.

    Checks first whether that is safe, and asks before anything changes.
    """
    found = client.host(host)
    name, path = found["hostname"], f"/api/hosts/{found['id']}/rebuild"
    body: Json = {
        "drain": drain,
        "restart_guests": restart_guests,
        "keep_entry": keep_entry,
        "test_minutes": test_minutes,
        "cluster_password": password,
    }
    if trust_first_machine:  # An older daemon refuses the field.
        body["trust_first_machine"] = True
    if restore:
        body["restore"] = restore
    if accept_untested:
        body["accept_untested"] = list(accept_untested)
    if disks:
        body["disks"] = list(disks)
    report = client.post(path, body, dry_run="true")
    if lacks_password(report) and sys.stdin.isatty():
        body["cluster_password"] = click.prompt("Root password of the cluster", hide_input=True, err=True)
        report = client.post(path, body, dry_run="true")
    print_forecast(report, err=True)
    # As in the dialog, nobody is asked to give up a guest only because it may not restart.
    needs_restart = report.get("restarting") and not restart_guests and not (force and yes)
    if report["verdict"] == "blocked" and (needs_restart or not (force and report["overridable"])):
        advice = " To rebuild it anyway, use --force." if report["overridable"] else ""
        advice = " To move the guests that must restart, use --restart-guests." if needs_restart else advice
        raise Blocked(report["message"] + advice, report["checks"])
    print_checks([check for check in report["checks"] if check["result"] != "ok"], err=True)
    if report.get("steps") and not yes:
        click.echo(click.wrap_text(f"Steps: {' → '.join(report['steps'])}"), err=True)
    confirm(
        f"This erases {', '.join(report['disks']) or 'the disk'} of {name}{given_up(report)}. Continue?", yes
    )
    if report.get("serials"):
        body["disks"] = report["serials"]
    if force:  # It must not cover a check that begins to block later. An empty list would cover all.
        body["force_only"] = [check["name"] for check in report["checks"] if check["overridable"]] or ["none"]
        if "given_up" in report:  # An older daemon refuses the field.
            body["give_up"] = [one["vmid"] for one in report["given_up"]]
    finish(client, client.post(path, {**body, "force": name if force else None}), waits, output)


def lacks_password(report: Json) -> bool:
    return any(check["name"] == "credentials" and check["result"] == "blocked" for check in report["checks"])


@host.command()
@host_argument
@wait_option
@output_option
@click.pass_obj
def apply_profile(client: Client, host: str, waits: bool, output: str) -> None:
    """Apply the profile of a running cluster node again.

    Changes only what differs, and does not restart the host.
    """
    finish(client, client.post(f"/api/hosts/{client.host(host)['id']}/apply-profile", {}), waits, output)


@host.command()
@host_argument
@password_option
@wait_option
@output_option
@click.pass_obj
def retry(client: Client, host: str, password: str | None, waits: bool, output: str) -> None:
    """Retry a failed join, without another installation."""
    path = f"/api/hosts/{client.host(host)['id']}/rejoin"
    finish(client, client.post(path, {"cluster_password": password}), waits, output)


@host.command()
@host_argument
@yes_option
@output_option
@click.pass_obj
def cancel(client: Client, host: str, yes: bool, output: str) -> None:
    """Cancel the running operation of a host."""
    found = client.host(host)
    if found["operation_id"] is None:
        raise Failed(f"{found['hostname']} has no running operation")
    cancel_operation(client, found["operation_id"], yes, output)


@host.command()
@host_argument
@click.argument("reason")
@click.pass_obj
def protect(client: Client, host: str, reason: str) -> None:
    """Block rebuilds of a host. REASON is shown to anyone who tries."""
    found = client.host(host)
    client.request("PUT", f"/api/hosts/{found['id']}/protection", {"reason": reason})
    click.echo(
        f"{found['hostname']} is protected. To end it: provd host unprotect {found['hostname']}", err=True
    )


@host.command()
@host_argument
@click.pass_obj
def unprotect(client: Client, host: str) -> None:
    """Allow rebuilds of a host again."""
    found = client.host(host)
    client.request("DELETE", f"/api/hosts/{found['id']}/protection")
    click.echo(f"{found['hostname']} can be rebuilt again", err=True)


@click.command()
@host_argument
@click.option("--drain/--no-drain", default=None, help="Check as if its guests moved to other nodes first.")
@restore_option
@password_option
@output_option
@click.pass_obj
def preflight(
    client: Client, host: str, drain: bool | None, restore: str | None, password: str | None, output: str
) -> None:
    """Check whether a host can be rebuilt. Changes nothing.

    The exit code is 3 if a check blocks the rebuild.
    """
    body = {"drain": drain, "cluster_password": password} | ({"restore": restore} if restore else {})
    report = client.post(f"/api/hosts/{client.host(host)['id']}/rebuild", body, dry_run="true")
    if output == "json":
        print_json(report)
    else:
        print_checks(report["checks"])
        print_forecast(report)
        if report["disks"]:
            click.echo(f"A rebuild erases: {', '.join(report['disks'])}")
        click.echo(report["message"])
    if report["verdict"] == "blocked":
        raise click.exceptions.Exit(Blocked.exit_code)


def styled_state(state: str) -> str:
    return click.style(state, fg=STATE_COLOURS.get(state, "cyan"))


host.add_command(remove)
