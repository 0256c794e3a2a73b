"""Whether provd itself, or the route to it, is down while a node reboots."""

from collections.abc import Iterator

from provd.baremetal.protection import runs_provd
from provd.cluster.drain.plan import GuestPlan
from provd.domain.checks import Check, ok, unknown, warning
from provd.domain.cluster.cluster import Guest
from provd.domain.guests.infrastructure_guests import NETWORK
from provd.domain.text.wording import duration, listed
from provd.provisioning.preflight.facts import RebuildFacts
from provd.proxmox.read.node.services import of_provd
from provd.proxmox.read.own_guest import NAME_IT
from provd.store import run_marker
from provd.system.small_files import exists


def _afterwards() -> str:
    """Return the sentence that says how the operation continues after provd has stopped with its node."""
    waits = "it waits until you resume the operation."
    if not exists(run_marker.CONTAINER):
        return f"Afterwards {waits}"
    limit = duration(run_marker.LONGEST_DOWNTIME)
    return f"If provd is back within {limit}, it continues by itself. Otherwise {waits}"


def unknown_provd_location(facts: RebuildFacts) -> Check | None:
    """Return a blocking check if provd cannot tell whether it runs on this online node, and else None.

    So the owner is asked before a node is erased, or its guests are stopped.
    """
    if not facts.guards.own_doubt or facts.cluster_node is None or not facts.cluster_node.online:
        return None
    return unknown(
        "provd",
        f"provd cannot tell whether it runs on {facts.name}: {facts.guards.own_doubt}.",
        advice=f"{NAME_IT} If it runs directly on a node, also protect that host.",
    )


def check_provd(facts: RebuildFacts, plan: GuestPlan, own: Guest | None) -> Iterator[Check]:
    """Yield the checks that say whether a reboot of the node stops provd, or a router or DNS server it needs.

    `own` is the guest in which provd runs.
    """
    if runs_provd(facts.host):
        yield warning("provd", f"provd runs on {facts.name}, and stops with it. {_afterwards()}")
    elif own is not None and any(guest.vmid == own.vmid for guest in plan.shut_down):
        message = (
            f"{facts.guards.own_guest}, which is shut down. {facts.name} reboots and starts it without provd."
        )
        yield warning("provd", f"{message} {_afterwards()}")
    elif facts.guards.own_guest:
        yield ok("provd", f"{facts.guards.own_guest}. It migrates to another node first.")
    elif (plan.shut_down or plan.restarted) and (question := unknown_provd_location(facts)) is not None:
        yield question
    servers = facts.infrastructure_guests().seeing(services=of_provd()).all if plan.shut_down else ()
    needed = {server.vmid for server in servers if server.role in NETWORK}
    if routers := [guest.label for guest in plan.shut_down if guest.vmid in needed]:
        yield warning(
            "way to provd",
            f"Your network, and so the way to provd, may depend on {listed(routers)}. {facts.name} "
            "reboots and starts its guests even if provd cannot reach it.",
        )
