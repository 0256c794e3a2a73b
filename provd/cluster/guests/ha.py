"""Waits for HA, and stops and starts the guests that it manages. All functions raise `ClusterFailed`."""

import trio

from provd.cluster.guests.recheck import GuestObserver
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.activity import Event
from provd.domain.cluster.cluster import HaService
from provd.domain.errors import ClusterFailed
from provd.domain.guests.condition import HA_HAS_GIVEN_UP
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.proxmox.read import guests
from provd.proxmox.ssh.shell import shell
from provd.system.polling import Pauses

HA_SECONDS = 300.0
RECOVERY_SECONDS = 600.0
"""How long provd waits for HA to recover a guest.

Once it has quorum, HA waits for the lock of its old master, for the node, and for that node's lock.
"""
POLL_SECONDS = 2.0

FROZEN = "freeze"
"""The state of a service whose node has announced a reboot, or while HA is disarmed.

HA neither recovers it nor lets it go.
"""


def will_recover(service: HaService | None, node: str) -> bool:
    """Whether HA has this service on the dead `node`, and is still going to recover it on another one."""
    return service is not None and service.node == node and service.state not in (*HA_HAS_GIVEN_UP, FROZEN)


async def wait_for_recovery(context: Context, vmid: int, deadline: float) -> None:
    """Wait until HA has taken the guest from the dead node or has given up, or that node is back.

    It returns at the `deadline` at the latest.
    """
    admin = context.services.admin
    pauses = Pauses(POLL_SECONDS)
    while trio.current_time() < deadline:
        if not any(
            will_recover(service, context.node)
            for service in await admin.services(None)
            if service.vmid == vmid
        ):
            return
        if (node := (await admin.cluster(None)).node(context.node)) is not None and node.online:
            return
        await pauses.wait()


async def disable(context: Context, service: HaService | None) -> bool:
    """Disable an HA service, and return whether that has changed anything.

    It stays disabled until provd starts it, so that HA does not start or move it meanwhile.
    """
    if service is None or service.state == "disabled":
        return False
    await context.report(Event.GUEST_STAYS, f"{service.sid} is disabled in HA until it is started")
    await _set_state(context, service.sid, "disabled")
    return True


async def start(observer: GuestObserver, service: HaService, node: str) -> str:
    """Start a guest through HA, wait until it runs, and return its node. HA can choose another one."""
    context = observer.context
    await context.services[Gate].require_safe_start(context, service.vmid, node)
    if service.state == "error":  # HA leaves this state only through `disabled`.
        await disable(context, service)
    await _set_state(context, service.sid, "started")
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(HA_SECONDS):  # Proxmox VE 8 shows `started` before the guest runs.
        while True:
            for guest in await guests.read_guests(context.services.admin.run, "", [service.vmid]):
                if await guests.is_running(observer.on(guest.node), guest.kind, guest.vmid):
                    return guest.node
            await pauses.wait()
    raise ClusterFailed(f"HA has not started it within {duration(HA_SECONDS)}")


async def _set_state(context: Context, sid: str, state: str) -> None:
    """Request a state for an HA service with `ha-manager set`, and wait until HA reports it."""
    admin = context.services.admin
    pauses = Pauses(POLL_SECONDS)
    with trio.move_on_after(HA_SECONDS):
        await admin.run(shell('ha-manager set "$1" --state "$2"', sid, state))
        while True:
            now = next((service.state for service in await admin.services(None) if service.sid == sid), "")
            if now == state:
                return
            if now == "error" and state == "started":
                raise ClusterFailed("HA could not start it. See its task log")
            await pauses.wait()
    raise ClusterFailed(f"HA has not {state} it within {duration(HA_SECONDS)}")
