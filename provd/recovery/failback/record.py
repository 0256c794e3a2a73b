"""Records where a rescued guest comes from, and keeps that in step with the node and the owner's choices."""

from collections.abc import Collection, Sequence
from datetime import datetime

from attrs import evolve

from provd.baremetal.protection import Protection
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Conflict, NotFound
from provd.domain.guests.recovery_options import GONE, GuestCondition, Place
from provd.domain.hosts import HostId
from provd.domain.operations import Kind
from provd.domain.recovery.failback import OldVolume, PendingUndo, RescuedGuest, Spare
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import StoredGuest
from provd.recovery.failback.collect import HomeObservation
from provd.recovery.failback.devices import is_same_guest
from provd.recovery.failback.plan import Planner
from provd.store import hosts, operations, unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import Db
from provd.store.guests import infrastructure_guests
from provd.store.host_changes import Change
from provd.store.recovery import failback


def remember_home(
    change: Change,
    host_id: HostId,
    stored: StoredGuest,
    found: GuestCondition,
    *,
    dropped: Collection[str],
    data_at: datetime | None,
) -> None:
    """`dropped` are the keys that it leaves. `data_at` is the time of its backup or replica.

    It can be repeated: what an earlier attempt has taken out of the configuration stays in the record.
    """
    db, config, host = change.db, stored.config, hosts.get(change.db, host_id)
    records = failback.by_host(db, stored.vmid)
    before, places = records.pop(host_id, None), {one.key: one.place for one in found.volumes}
    comes_along = {key for key, it in places.items() if it in (Place.SHARED, Place.UNREACHABLE)} - {*dropped}
    has_other_home = any(one.returns and is_same_guest(one, stored) for one in records.values())
    guest = RescuedGuest(
        vmid=stored.vmid,
        kind=stored.kind,
        name=found.name,
        at=change.at,
        data_at=data_at,
        machine=str(host.mac),
        settings={key: value for key, value in config.settings.items() if key != "cipassword"},
        left=tuple(line for line in (*config.settings.items(), *config.raw) if line[0] in dropped),
        volumes=tuple(
            OldVolume(key=one.key, name=one.name, may_be_dead=places.get(one.key) in (None, *GONE))
            for one in config.volumes()
            if one.storage and not one.is_cdrom and one.key not in comes_along
        ),
        returns=not has_other_home and unfinished_steps.home_of(db, stored.vmid) in (None, host_id),
    )
    if before is not None and is_same_guest(before, stored):
        left = tuple(dict.fromkeys([*before.left, *guest.left]))
        if stored.node.lower() != host.hostname:
            guest = evolve(before, left=left, data_at=data_at or before.data_at)
        else:
            waiting = [one for one in before.volumes if one.key in dict(before.left)]
            volumes = tuple({one.name: one for one in (*waiting, *guest.volumes)}.values())
            settings = dict(before.left) | guest.settings
            guest = evolve(guest, left=left, volumes=volumes, settings=settings, owed=before.owed)
    if before is not None:
        names = {one.name for one in guest.volumes}
        failback.put_spares(
            db, host_id, before.spares(one for one in before.volumes if one.name not in names)
        )
    failback.put(db, host_id, guest)


def forget_move(db: Db, host_id: HostId, stored: StoredGuest) -> None:
    """The guest is back with this configuration. Only what an earlier rescue has left stays in its record."""
    if (guest := failback.of(db, host_id).get(stored.vmid)) is None:
        return
    lines = {*stored.config.settings.items(), *stored.config.raw}
    used = {one.name for one in stored.config.volumes()}
    guest = evolve(
        guest,
        left=tuple(line for line in guest.left if line not in lines),
        volumes=tuple(one for one in guest.volumes if one.name not in used),
    )
    if guest.left or guest.owed != PendingUndo():
        failback.put(db, host_id, guest)
    else:
        failback.release(db, host_id, guest)


def restore_record(db: Db, host_id: HostId, vmid: int, before: RescuedGuest | None) -> None:
    """Takes `remember_home` back, for a guest that has not moved."""
    failback.forget(db, host_id, vmid)
    if before is not None:
        failback.put(db, host_id, before)
        for one in before.volumes:
            failback.forget_spare(db, host_id, one.name)


def save_observation(db: Db, host_id: HostId, look: HomeObservation) -> None:
    for guest in failback.of(db, host_id).values():
        if (now := look.verified(guest)) != guest:
            failback.put(db, host_id, now)
    for spare in failback.spares(db, host_id):
        now = look.verified(evolve(spare.guest, volumes=(spare.volume,)))
        if now.volumes != (spare.volume,):
            failback.forget_spare(db, host_id, spare.volume.name)
            failback.put_spares(db, host_id, now.spares(now.volumes))


def planner_for(
    db: Db, host_id: HostId, look: HomeObservation, admin: ClusterAdmin, protection: Protection
) -> Planner:
    name, own = hosts.get(db, host_id).hostname, protection.own_guest.last
    others = (one for one in operations.active(db) if one.host_id != host_id)
    closed = {
        one.hostname: f"{one.hostname} is busy with {one.noun} {one.id}: wait for that" for one in others
    }
    if name in maintenance.closed(db):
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
