"""The routers and name servers that stop with a node, and have no spare."""

from collections.abc import Collection, Iterator

from attrs import evolve

from provd.domain.guests.infrastructure_guests import NETWORK, Proof, Role
from provd.domain.recovery.forecast.result import Effect, Severity
from provd.domain.text.wording import listed
from provd.recovery.forecast.side_effects.downtime import Downtime

PROVD = ""
"""In the record of servers, it stands in the place of a node."""

_RESULT = {
    Role.GATEWAY: "The internet and other subnets would be out of reach",
    Role.NAME_SERVER: "Names would not resolve",
}
_ADVICE = {
    Role.GATEWAY: "Run the router on a machine of its own, or let HA restart it on another node.",
    Role.NAME_SERVER: "Add a second name server that runs on another machine: under System > DNS of each "
    "node in Proxmox VE, and on provd's machine.",
}


def of_network(downtime: Downtime) -> Iterator[Effect]:
    users = (PROVD, downtime.node.lower(), *(one.name.lower() for one in downtime.others))
    for role in NETWORK:
        without = f"{_RESULT[role]} without {downtime.node}, because"
        if lost := sorted({name for user in users for name in _in_use(downtime, role, user)}):
            why = f"it is the {role.noun}" if lost == [downtime.node] else f"that needs {listed(lost)}"
            yield _effect(role, f"{without} {why}.", _ADVICE[role])
        elif vmids := _not_in_use(downtime, role):
            yield _effect(
                role,
                f"Your network may lose its {role.noun} with {downtime.node}: {downtime.names(vmids)}.",
                "Run a second one on another node, or let HA restart it. If your network works without it, "
                f"run `provd cluster servers deny {min(vmids)} {role}`.",
            )


def of_download(downtime: Downtime, part: str, back: Collection[int], advice: str) -> Iterator[Effect]:
    """Say that the node's new system cannot download this part. The guests in `back` run by then."""
    downtime, node = evolve(downtime, off=downtime.off.difference(back)), downtime.node
    if lost := {name for role in NETWORK for name in _in_use(downtime, role, node.lower())} - {node}:
        message = (
            f"A new system of {node} cannot get {part} back without {listed(sorted(lost))}, "
            "because that package comes from the internet."
        )
        yield Effect(name="downloads", severity=Severity.NOTE, message=message, advice=advice)


def lost_by_provd(downtime: Downtime, role: Role) -> str:
    """The routers or name servers that provd needs, and that stop. Empty: it keeps one."""
    if lost := _in_use(downtime, role, PROVD):
        return listed(lost)
    if not any((one.role, one.node) == (role, PROVD) for one in downtime.servers.services):
        return listed(_in_use(downtime, role, downtime.node.lower()))
    named = {one.vmid for one in downtime.servers.all if one.role is role and one.proof is Proof.OWNER}
    return downtime.names(_not_in_use(downtime, role) & named)


def _in_use(downtime: Downtime, role: Role, user: str) -> list[str]:
    """A second name server is a spare. A second router leads to other networks."""
    each = [
        downtime.stopped(one) for one in downtime.servers.services if (one.role, one.node) == (role, user)
    ]
    return sorted(set(each) - {""}) if role is Role.GATEWAY or all(each) else []


def _not_in_use(downtime: Downtime, role: Role) -> set[int]:
    """Only a name or the owner tells of these, so any other running guest with that role is a spare."""
    servers = downtime.servers
    running = {
        one.vmid for one in servers.all if one.role is role and not servers.candidates[one.vmid].is_off
    }
    if not running or not running <= downtime.off:
        return set()
    used = {vmid for one in servers.services if one.role is role for vmid in servers.guests_at(one)}
    return running - used


def _effect(role: Role, message: str, advice: str) -> Effect:
    return Effect(
        name=role.value, severity=Severity.NOTE, message=message, advice=advice, href="/cluster#servers"
    )
