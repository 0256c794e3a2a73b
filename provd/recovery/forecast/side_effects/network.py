"""Finds the routers and DNS servers that stop with a node, and have no spare."""

from collections.abc import Collection, Iterator

from attrs import evolve

from provd.domain.guests.infrastructure_guests import NETWORK, InfrastructureRole, RoleEvidence
from provd.domain.recovery.forecast.result import Effect, Severity
from provd.domain.text.wording import listed
from provd.recovery.forecast.side_effects.downtime import Downtime

PROVD = ""
"""The node name that stands for provd's own machine in the record of infrastructure guests."""

_RESULT = {
    InfrastructureRole.GATEWAY: "The internet and other subnets would be out of reach",
    InfrastructureRole.NAME_SERVER: "Names would not resolve",
}
_ADVICE = {
    InfrastructureRole.GATEWAY: "Run the router on a machine of its own, or let "
    "HA restart it on another node.",
    InfrastructureRole.NAME_SERVER: "Add a second DNS server that runs on another "
    "machine: under System > DNS of each "
    "node in Proxmox VE, and on provd's machine.",
}


def of_network(downtime: Downtime) -> Iterator[Effect]:
    """Yield a note for the gateway, and one for DNS, if the network would or might lose it with the node."""
    users = (PROVD, downtime.node.lower(), *(node.name.lower() for node in downtime.others))
    for role in NETWORK:
        without = f"{_RESULT[role]} without {downtime.node}, because"
        if lost := sorted({name for user in users for name in _lost_in_use(downtime, role, user)}):
            why = f"it is the {role.noun}" if lost == [downtime.node] else f"that needs {listed(lost)}"
            yield _effect(role, f"{without} {why}.", _ADVICE[role])
        elif vmids := _lost_unused(downtime, role):
            yield _effect(
                role,
                f"Your network may lose its {role.noun} with {downtime.node}: {downtime.names(vmids)}.",
                "Run a second one on another machine, or let HA restart it in a cluster. "
                "If your network works without it, "
                f"run `provd cluster servers deny {min(vmids)} {role}`.",
            )


def of_download(downtime: Downtime, part: str, back: Collection[int], advice: str) -> Iterator[Effect]:
    """Yield a note if the node's new system could not download `part` for lack of a router or DNS server.

    The guests in `back` run by then.
    """
    node = downtime.node
    downtime = evolve(downtime, off=downtime.off.difference(back))
    if lost := {name for role in NETWORK for name in _lost_in_use(downtime, role, node.lower())} - {node}:
        message = (
            f"A new system of {node} cannot get {part} back without {listed(sorted(lost))}, "
            "because that package comes from the internet."
        )
        yield Effect(name="downloads", severity=Severity.NOTE, message=message, advice=advice)


def lost_by_provd(downtime: Downtime, role: InfrastructureRole) -> str:
    """Return the names of the routers or DNS servers (by `role`) that provd needs and that would stop.

    The result is empty if provd keeps one.
    """
    if lost := _lost_in_use(downtime, role, PROVD):
        return listed(lost)
    if not any(
        (service.role, service.node) == (role, PROVD) for service in downtime.infrastructure_guests.services
    ):
        return listed(_lost_in_use(downtime, role, downtime.node.lower()))
    named = {
        server.vmid
        for server in downtime.infrastructure_guests.all
        if server.role is role and server.proof is RoleEvidence.OWNER
    }
    return downtime.names(_lost_unused(downtime, role) & named)


def _lost_in_use(downtime: Downtime, role: InfrastructureRole, user: str) -> list[str]:
    """Return the names of the stopping machines whose loss leaves the node `user` without this role.

    A second DNS server is a spare, so all must stop. A second router leads to other networks, so each counts.
    """
    losses = [
        downtime.stopped(service)
        for service in downtime.infrastructure_guests.services
        if (service.role, service.node) == (role, user)
    ]
    return sorted(set(losses) - {""}) if role is InfrastructureRole.GATEWAY or all(losses) else []


def _lost_unused(downtime: Downtime, role: InfrastructureRole) -> set[int]:
    """Return the guests with this role that no node is seen to use, if all running ones would stop.

    Only their names or the owner identify these, so any other running guest with that role is a spare.
    """
    servers = downtime.infrastructure_guests
    running = {
        server.vmid
        for server in servers.all
        if server.role is role and not servers.candidates[server.vmid].is_off
    }
    if not running or not running <= downtime.off:
        return set()
    used = {
        vmid for service in servers.services if service.role is role for vmid in servers.guests_at(service)
    }
    return running - used


def _effect(role: InfrastructureRole, message: str, advice: str) -> Effect:
    return Effect(
        name=role.value, severity=Severity.NOTE, message=message, advice=advice, href="/cluster#servers"
    )
