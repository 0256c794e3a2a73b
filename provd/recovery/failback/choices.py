"""Applies the owner's choices about rescued guests and their old volumes."""

from collections.abc import Collection, Sequence

from provd.baremetal.protection import Protection
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Conflict, NotFound
from provd.domain.hosts import HostId
from provd.domain.operations import Kind
from provd.domain.recovery.failback import PendingUndo, Spare
from provd.proxmox.admin import ClusterAdmin
from provd.recovery.failback.plan import Planner
from provd.store import hosts, operations
from provd.store.cluster import maintenance
from provd.store.database import Db
from provd.store.guests import infrastructure_guests
from provd.store.host_changes import Change
from provd.store.recovery import failback


def planner_for(
    db: Db, host_id: HostId, look: HomeObservation, admin: ClusterAdmin, protection: Protection
) -> Planner:
    name, own = hosts.get(db, host_id).hostname, protection.own_guest.last
    others = (one for one in operations.active(db) if one.host_id != host_id)
    closed = {
        one.hostname: f"{one.hostname} is busy with {one.noun} {one.id}: wait for that" for one in others
    }
    if name in maintenance.closed_to_guests(db):
        closed[name] = f"{name} is in maintenance: see `provd host unfinished {name}`"
    return Planner(
        admin=admin,
        look=look,
        servers=infrastructure_guests.get(db),
        kept=frozenset(one.volume.name for one in failback.old_volumes(db, host_id)),
        own=own.vmid if own else None,
        closed=closed,
    )


def chosen(volumes: Sequence[Spare], words: Collection[str], hostname: str) -> list[Spare]:
    """Raises `NotFound`."""
    for word in words:
        if not any(one.is_called(word) for one in volumes):
            raise NotFound(f"{word!r} names no old volume of {hostname}. See `provd host volumes {hostname}`")
    return [one for one in volumes if any(map(one.is_called, words))]


def let_stay(change: Change, host_id: HostId, vmid: int, by: str) -> None:
    """Both choices of the owner raise `Conflict` and `NotFound`."""
    name = _idle_host(change.db, host_id)
    if (guest := failback.of(change.db, host_id).get(vmid)) is None:
        raise NotFound(f"guest {vmid} does not wait for a return to {name}")
    failback.release(change.db, host_id, guest)
    lines = "".join(f"; it stays without {key}: {value}" for key, value in guest.left)
    owed = f". {guest.owed}" if guest.owed != PendingUndo() else ""
    message = f"{by} lets the rescued guest {vmid} stay as it is{lines}{owed}"
    change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))


def discard(change: Change, host_id: HostId, words: Collection[str], by: str) -> None:
    name = _idle_host(change.db, host_id)
    for one in chosen(failback.old_volumes(change.db, host_id), words, name):
        failback.forget_volume(change.db, host_id, one.volume.name)
        message = f"{by} gave up the old volume {one.volume.name} on {name}. provd has not deleted it"
        change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))


def _idle_host(db: Db, host_id: HostId) -> str:
    """Other operations can wait for such a choice."""
    host, active = hosts.get(db, host_id), operations.active_on(db, host_id)
    if active is not None and active.kind in (Kind.GUESTS, Kind.HOMECOMING):
        raise Conflict(f"{host.hostname} is busy with {active.noun} {active.id}")
    return host.hostname
