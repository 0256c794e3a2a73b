"""Applies the owner's choices about rescued guests and their old volumes."""

from collections.abc import Collection, Sequence

from provd.baremetal.protection import Protection
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Conflict, NotFound
from provd.domain.hosts import HostId
from provd.domain.operations import Kind
from provd.domain.recovery.failback import UnusedVolume
from provd.proxmox.admin import ClusterAdmin
from provd.recovery.failback.plan import Planner
from provd.recovery.failback.suspend import pending
from provd.store import hosts, operations, unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import Db
from provd.store.guests import infrastructure_guests, known_guests
from provd.store.host_changes import Change
from provd.store.recovery import discarded_old_data, failback


def planner_for(
    db: Db, host_id: HostId, observation: HomeObservation, admin: ClusterAdmin, protection: Protection
) -> Planner:
    """Build the failback planner for a host, which knows the nodes that are busy or in maintenance."""
    name = hosts.get(db, host_id).hostname
    own = protection.own_guest.last
    others = (operation for operation in operations.active(db) if operation.host_id != host_id)
    closed = {
        other.hostname: f"{other.hostname} is busy with {other.noun} {other.id}: wait for that"
        for other in others
    }
    if name in maintenance.closed_to_guests(db):
        closed[name] = f"{name} is in maintenance: see `provd host unfinished {name}`"
    return Planner(
        admin=admin,
        observation=observation,
        infrastructure_guests=infrastructure_guests.get(db),
        kept=frozenset(unused.volume.name for unused in failback.old_volumes(db, host_id)),
        own=own.vmid if own else None,
        closed=closed,
    )


def chosen(volumes: Sequence[UnusedVolume], words: Collection[str], hostname: str) -> list[UnusedVolume]:
    """Return the old volumes that `words` name. Raises `NotFound` if a word names none."""
    for word in words:
        if not any(unused.is_called(word) for unused in volumes):
            raise NotFound(f"{word!r} names no old volume of {hostname}. See `provd host volumes {hostname}`")
    return [unused for unused in volumes if any(map(unused.is_called, words))]


def let_stay(change: Change, host_id: HostId, vmid: int, by: str) -> None:
    """Record that a rescued guest stays where it is, and does not return to the host.

    Raises `Conflict` during a rescue or failback of the host, and `NotFound` if the guest awaits no return.
    """
    name = idle_host(change.db, host_id)
    if (guest := failback.of(change.db, host_id).get(vmid)) is None:
        raise NotFound(f"guest {vmid} does not wait for a return to {name}")
    failback.release(change.db, host_id, guest)
    lines = "".join(f"; it stays without {key}: {value}" for key, value in guest.left)
    message = f"{by} lets the rescued {guest.label} stay as it is{lines}"
    if left := pending(change.db, host_id).get(vmid):
        message += f". {left} To undo that, run `provd host repair {name}`"
    change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))


def discard(change: Change, host_id: HostId, words: Collection[str], by: str) -> None:
    """Stop protecting the old volumes that `words` name. It deletes none, but a job may overwrite them.

    The ID of a paused guest without recorded volumes means those that provd has not seen yet. Raises
    `Conflict` during a rescue or failback of the host, and `NotFound` for an unknown volume.
    """
    db = change.db
    name = idle_host(change.db, host_id)
    paused = {vmid for host, vmid in unfinished_steps.guests_with_paused_replication(db) if host == name}
    recorded = failback.old_volumes(db, host_id)
    unseen = {vmid for vmid in paused if str(vmid) in words} - {unused.guest.vmid for unused in recorded}
    vmids = set(unseen)
    messages = [
        f"{by} discarded the old data of {known_guests.label(db, vmid)} on {name}" for vmid in sorted(unseen)
    ]
    for unused in chosen(recorded, set(words) - set(map(str, unseen)), name):
        failback.forget_volume(db, host_id, unused.volume.name)
        messages.append(
            f"{by} discarded the old volume {unused.volume.name} on {name}. provd has not deleted it"
        )
        if not unused.volume.is_protected:
            vmids.add(unused.guest.vmid)
    # A job overwrites all disks of its guest, so one that is still wanted keeps the others too.
    wanted = {
        unused.guest.vmid for unused in failback.old_volumes(db, host_id) if not unused.volume.is_protected
    }
    discarded_old_data.add(db, host_id, (vmids & paused) - wanted)
    for message in messages:
        change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))


def idle_host(db: Db, host_id: HostId) -> str:
    """Return the host's name, or raise `Conflict` while a rescue or a failback runs on it.

    Other operations are allowed, because they can be waiting for the owner's choice.
    """
    host = hosts.get(db, host_id)
    active = operations.active_on(db, host_id)
    if active is not None and active.kind in (Kind.RESCUE, Kind.FAILBACK):
        raise Conflict(f"{host.hostname} is busy with {active.noun} {active.id}")
    return host.hostname
