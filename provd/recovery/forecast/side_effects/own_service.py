"""Whether provd stops with a node, and from what it comes back."""

from collections.abc import Collection, Iterator
from functools import partial

from provd.domain.recovery.forecast.result import Effect, Severity
from provd.proxmox.read.own_guest import NAME_IT
from provd.recovery.forecast.side_effects.downtime import Downtime
from provd.recovery.forecast.side_effects.own_facts import OwnFacts
from provd.store.admin.self_backup import DestinationKind, Place

_effect = partial(Effect, name="provd")
OWN_REPLICA = "own replica"
_DOWNLOAD = "Download a backup to another machine each month, on the page Recovery."


def of_provd(own: OwnFacts, downtime: Downtime) -> Iterator[Effect]:
    """Yield an effect if provd would stop with the node, would be restarted by HA, or cannot tell."""
    if own.stops_in(downtime):
        yield _stopped(own, downtime)
    elif own.guest is not None and own.guest.vmid in downtime.restarted:
        message = f"provd runs in {own.guest.label}, which HA restarts on another node."
        yield Effect(name="provd restarts", severity=Severity.NOTE, message=message)
    elif own.doubt:
        message = f"provd cannot tell whether it would stop with a node: {own.doubt}."
        yield Effect(name="own guest", severity=Severity.UNKNOWN, message=message, advice=NAME_IT)


def of_own_replica(own: OwnFacts, downtime: Downtime, replicas: Collection[int]) -> Iterator[Effect]:
    """Yield a warning if provd's own guest is among the `replicas` that HA would start."""
    if (guest := own.guest) is not None and guest.vmid in replicas:
        sid = f"{'ct' if guest.kind == 'lxc' else 'vm'}:{guest.vmid}"
        leave_ha = (
            f"Take the guest out of HA with `ha-manager remove {sid}`; it keeps running. "
            "`provd manual install` shows how to start its replica by hand."
        )
        yield Effect(
            name=OWN_REPLICA,
            severity=Severity.OBSTACLE,
            message=f"HA starts provd from a replica of {guest.label}. If {downtime.node} returned "
            "before a rescue, replication would overwrite provd's newest data.",
            advice=leave_ha,
        )


def _stopped(own: OwnFacts, downtime: Downtime) -> Effect:
    """Return the effect for provd stopping with the node. Its severity depends on which backups survive."""
    where = _where(own, downtime)
    survival = {copy: _survives(own, downtime, copy) for copy in own.copies}
    if left := [_name(copy) for copy, survives in survival.items() if survives]:
        step = f"Recover it on another machine first, with its recovery key and {left[0]}."
        return _effect(severity=Severity.NOTE, message=f"{where} {step}")
    if None in survival.values():
        message = f"{where} It cannot tell whether the server of the directory with its backups stops too."
        return _effect(severity=Severity.UNKNOWN, message=message, advice=_DOWNLOAD)
    message = f"{where} No recent backup of it could be read then"
    if own.guest is not None and own.guest.vmid in downtime.saved:
        severity = Severity.NOTE if own.has_declined else Severity.OBSTACLE
        message += ", so you would have to bring that guest back by hand."
    else:
        severity = Severity.LOSS
        message += ", so the configuration backups of all nodes would be lost."
    return _effect(severity=severity, message=message, advice=_advice(own, downtime))


def _where(own: OwnFacts, downtime: Downtime) -> str:
    """Return a sentence that says where provd runs, and why it stops with the node."""
    node = downtime.node
    guest = own.guest
    if downtime.runs_provd or guest is None:
        return f"provd runs on {node}, and stops with it."
    if guest.node.lower() == node.lower():
        return f"provd runs in {guest.label}, and stops with {node}."
    return f"provd runs in {guest.label} on {guest.node}, which loses its disks with {node}."


def _survives(own: OwnFacts, downtime: Downtime, copy: Place) -> bool | None:
    """Whether this backup of provd can be read before anything is rescued, or None if that is unknown."""
    if copy.kind is DestinationKind.NODE:
        return copy.name.lower() != downtime.node.lower()
    if copy.kind is DestinationKind.FILE or own.share.server is None:
        return True
    if own.share.is_beside_provd or downtime.stopped(own.share.server):
        return False
    return None if downtime.may_hide(own.share.server) else True


def _name(copy: Place) -> str:
    """Return how a message refers to a backup of provd, like "the copy on pve2"."""
    return (
        "the backup that you have downloaded"
        if copy.kind is DestinationKind.FILE
        else f"the backup on {copy.name}"
    )


def _advice(own: OwnFacts, downtime: Downtime) -> str:
    """Return advice on getting a backup of provd that survives the node."""
    turn_on = "" if own.makes_copies else "Turn on backups and save the recovery key: `provd recovery on`."
    if any(node.online for node in downtime.others):
        return turn_on or "Run `provd recovery copy`. If that fails, `provd recovery status` says why."
    share = "Or name a directory on a NAS outside the cluster: `provd recovery directory PATH`."
    return f"{turn_on} {_DOWNLOAD} {share}".lstrip()
