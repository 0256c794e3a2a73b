"""Finds, registers and inspects the machine that a command is to install."""

import click

from provd.cli import views
from provd.cli.client import Client
from provd.cli.errors import Failed, WrongUse
from provd.cli.operations import finish
from provd.cli.output import age, choose
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.system import clock

POLL_SECONDS = 2
BOOT_SECONDS = 1800
"""How long to wait for the first PXE boot of a machine."""


def discovered_machines(client: Client) -> list[views.SightingView]:
    """Return the unregistered machines that have booted from the network, without the ignored ones."""
    return [
        machine
        for machine in client.get("/api/sightings", returns=views.SightingList)["sightings"]
        if not machine["ignored"]
    ]


def choose_discovered(client: Client) -> str:
    """Ask which discovered machine is meant, and return its MAC address. Waits for one if there is none."""
    machines = discovered_machines(client)
    if not machines:
        click.echo("Boot the machine from the network. Waiting for it…", err=True)
    for _ in range(BOOT_SECONDS // POLL_SECONDS):
        if machines:
            return choose("Which machine?", {machine["mac"]: _described(machine) for machine in machines})
        clock.sleep(POLL_SECONDS)
        machines = discovered_machines(client)
    raise Failed("No new machine has booted from the network. To find out why: provd doctor")


def _described(machine: views.SightingView) -> str:
    model = machine.get("model") or machine["vendor"]
    details = [machine["mac"], model, machine["label"], f"seen {age(machine['last_seen'])}"]
    return ", ".join(filter(None, details))


def unregistered_mac(client: Client, text: str) -> Mac | None:
    """Return `text` as a MAC address, or None if it is not one or a registered host has it."""
    try:
        mac = Mac.parse(text)
    except Invalid:
        return None
    return None if any(host["mac"] == str(mac) for host in client.hosts()) else mac


def _types_for_new_hosts(client: Client) -> dict[str, str]:
    """Return the names of the server types by key, without the one that provd adds for imported nodes."""
    listed = client.get("/api/server-types", returns=views.ServerTypeList)
    return {
        entry["key"]: entry["display_name"]
        for entry in listed["server_types"]
        if entry["key"] != listed.get("placeholder")
    }


def only_server_type(client: Client) -> str:
    """Return the key of the only server type. Raises `WrongUse` if there is none, or several."""
    types = list(_types_for_new_hosts(client))
    if len(types) != 1:
        raise WrongUse(f"Choose a server type with --type: {', '.join(types) or 'none is defined yet'}")
    return types[0]


def _default_type(client: Client) -> str:
    return "default" if "default" in _types_for_new_hosts(client) else only_server_type(client)


def ask_server_type(client: Client, host: str) -> str | None:
    """Ask for the server type of an unregistered machine, if there are several. The default comes first."""
    types = _types_for_new_hosts(client)
    if len(types) < 2 or not unregistered_mac(client, host):
        return None
    keys = sorted(types, key=lambda key: key != "default")
    return choose("Which server type is it?", {key: f"{types[key]} ({key})" for key in keys})


def start_inspection(client: Client, host: str, server_type: str | None) -> views.OperationView:
    """Start the inspection of a host, or of the machine with this MAC address, which is registered first."""
    mac = unregistered_mac(client, host)
    if mac and any(
        seen["mac"] == str(mac)
        for seen in client.get("/api/sightings", returns=views.SightingList)["sightings"]
    ):
        try:
            started = client.post(
                f"/api/sightings/{mac}/inspect", {"server_type": server_type}, returns=views.OperationView
            )
        except WrongUse as exc:
            raise WrongUse(
                exc.message + (". Name it with --type" if exc.field == "server_type" else "")
            ) from exc
    else:
        started = client.post(f"/api/hosts/{client.host(host)['id']}/inspect", returns=views.OperationView)
    return started


def last_inspection(client: Client, host: str) -> views.InspectionView | None:
    """Return the inspection of a host if that is its last operation, and has not failed."""
    if unregistered_mac(client, host):
        return None
    path = f"/api/hosts/{client.host(host)['id']}/inspection"
    try:
        found = client.get(path, returns=views.InspectionView)
    except Failed:
        return None
    return found if found["outcome"] in (None, "done") else None


def _require_type(host: views.HostView, server_type: str) -> None:
    """Raise `WrongUse` if a registered host has another server type."""
    if host["server_type"] != server_type:
        raise WrongUse(
            f"{host['hostname']} has the server type {host['server_type']}. To change that, run: "
            f"provd host edit {host['hostname']} --type {server_type}"
        )


def inspected(client: Client, host: str, server_type: str | None) -> views.InspectionView:
    """Return the result of a machine's inspection. It is registered and inspected first if needed."""
    if server_type and not unregistered_mac(client, host):
        _require_type(client.host(host), server_type)
    found = last_inspection(client, host)
    if found is not None and found["outcome"] == "done":
        return found
    mac = unregistered_mac(client, host)
    if mac and all(
        seen["mac"] != str(mac)
        for seen in client.get("/api/sightings", returns=views.SightingList)["sightings"]
    ):
        client.post("/api/hosts", {"mac": str(mac), "server_type": server_type or _default_type(client)})
    running = found and client.get(f"/api/operations/{found['operation_id']}", returns=views.OperationView)
    started = running or start_inspection(client, host, server_type)
    click.echo("provd reads its disks first, and erases nothing. Boot it from the network.", err=True)
    finish(client, started, True, "table")
    return client.get(f"/api/hosts/{started['host_id']}/inspection", returns=views.InspectionView)
