"""`deploy/try --once`: installs one machine through provd's API, and shows its states in the terminal."""

from typing import Any

import httpx
import trio

from deploy.lab.operator import READY_POLL_SECONDS
from deploy.lab.progress import STAGE_SECONDS, CannotStart, describe

Json = dict[str, Any]


async def install(client: httpx.AsyncClient, mac: str) -> None:
    """Install the registered host with this MAC address, and print the nodes of the cluster.

    Raises `CannotStart` unless the operation is done, and the cluster lists the host as online.
    """
    try:
        [host] = (host for host in (await _call(client, "GET", "/api/hosts"))["hosts"] if host["mac"] == mac)
        name = host["hostname"]
        print(f"\nInstalling Proxmox VE by PXE on {name}, a simulated machine:\n", flush=True)
        _print_state(0, host["state"], f"{name} has the MAC address {mac}")
        await _follow(client, await _call(client, "POST", f"/api/hosts/{host['id']}/rebuild"))
        cluster = await _call(client, "POST", "/api/cluster")
    except httpx.HTTPError as error:
        raise CannotStart(f"The installation has stopped: {describe(error)}") from error
    if cluster["failure"]:
        raise CannotStart(f"provd could not read the cluster: {cluster['failure']}")
    _print_nodes(cluster)
    if not any(node["name"] == name and node["online"] for node in cluster["members"]):
        raise CannotStart(f"The cluster does not list {name} as online.")
    print(f"\n{name} is installed, and has joined the cluster. For the dashboard, run deploy/try.")


async def _follow(client: httpx.AsyncClient, operation: Json) -> None:
    """Print each new state of the operation's host until the end. Raises `CannotStart` unless it is done."""
    started = trio.current_time()
    last_row: Json = {"id": 0, "message": "nothing"}
    with trio.move_on_after(STAGE_SECONDS) as time_limit:
        while True:
            # The activity is read second, so that it is complete if the operation has ended.
            operation = await _call(client, "GET", f"/api/operations/{operation['id']}")
            path = f"/api/activity?operation_id={operation['id']}&after={last_row['id']}&limit=1000"
            for row in sorted((await _call(client, "GET", path))["activity"], key=lambda row: row["id"]):
                last_row = row
                if row["after"] != row["before"]:
                    _print_state(trio.current_time() - started, row["after"], row["message"])
            if not operation["active"]:
                break
            await trio.sleep(READY_POLL_SECONDS)
    if time_limit.cancelled_caught:
        raise CannotStart(
            f"Timed out after {STAGE_SECONDS:.0f} s. provd last reported: {last_row['message']}"
        )
    if operation["outcome"] != "done":
        raise CannotStart(f"The installation has ended as {operation['outcome']}: {operation['detail']}")


def _print_state(seconds: float, state: str, message: str) -> None:
    print(f"  {seconds:3.0f} s  {state:<10}  {message}", flush=True)


def _print_nodes(cluster: Json) -> None:
    print(f"\nThe nodes of the cluster {cluster['name']}:\n")
    for node in sorted(cluster["members"], key=lambda node: node["name"]):
        print(
            f"  {node['name']}  {node['address']:<12} {'online' if node['online'] else 'offline'}", flush=True
        )


async def _call(client: httpx.AsyncClient, method: str, path: str) -> Json:
    reply: Json = (await client.request(method, path)).raise_for_status().json()
    return reply
