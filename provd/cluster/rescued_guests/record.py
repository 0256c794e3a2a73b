"""Records where a rescued guest comes from, and keeps that record in sync with the node."""

from collections.abc import Collection
from datetime import datetime

from attrs import evolve

from provd.cluster.rescued_guests.devices import is_same_guest
from provd.cluster.rescued_guests.observe import HomeObservation
from provd.domain.guests.condition import GONE, GuestCondition, Place
from provd.domain.hosts import HostId
from provd.domain.recovery.failback import OldVolume, RescuedGuest
from provd.proxmox.read.guests import StoredGuest
from provd.store import hosts
from provd.store.database import Db
from provd.store.guests import guests_away
from provd.store.host_changes import Change
from provd.store.recovery import failback


def record_rescue(
    change: Change,
    host_id: HostId,
    stored: StoredGuest,
    condition: GuestCondition,
    *,
    dropped: Collection[str],
    data_at: datetime | None,
) -> None:
    """Record that a guest is rescued from this host, with its configuration and the volumes that it leaves.

    `dropped` are the keys that it leaves. `data_at` is the time of its backup or replica. It can be repeated:
    what an earlier attempt has taken out of the configuration stays in the record.
    """
    db = change.db
    config = stored.config
    host = hosts.get(change.db, host_id)
    records = failback.by_host(db, stored.vmid)
    before = records.pop(host_id, None)
    places = {volume.key: volume.place for volume in condition.volumes}
    comes_along = {key for key, place in places.items() if place in (Place.SHARED, Place.UNREACHABLE)} - {
        *dropped
    }
    has_other_home = any(record.returns and is_same_guest(record, stored) for record in records.values())
    guest = RescuedGuest(
        vmid=stored.vmid,
        kind=stored.kind,
        name=condition.name,
        at=change.at,
        data_at=data_at,
        machine=str(host.mac),
        settings={key: value for key, value in config.settings.items() if key != "cipassword"},
        left=tuple(line for line in (*config.settings.items(), *config.raw) if line[0] in dropped),
        volumes=tuple(
            OldVolume(key=volume.key, name=volume.name, may_be_dead=places.get(volume.key) in (None, *GONE))
            for volume in config.volumes()
            if volume.storage and not volume.is_cdrom and volume.key not in comes_along
        ),
        returns=not has_other_home and guests_away.home_of(db, stored.vmid) in (None, host_id),
    )
    if before is not None and is_same_guest(before, stored):
        left = tuple(dict.fromkeys([*before.left, *guest.left]))
        if stored.node.lower() != host.hostname:
            guest = evolve(before, left=left, data_at=data_at or before.data_at)
        else:
            waiting = [volume for volume in before.volumes if volume.key in dict(before.left)]
            volumes = tuple({volume.name: volume for volume in (*waiting, *guest.volumes)}.values())
            settings = dict(before.left) | guest.settings
            guest = evolve(guest, left=left, volumes=volumes, settings=settings)
    if before is not None:
        names = {volume.name for volume in guest.volumes}
        failback.put_unused_volumes(
            db,
            host_id,
            before.unused_volumes(volume for volume in before.volumes if volume.name not in names),
        )
    failback.put(db, host_id, guest)


def forget_move(db: Db, host_id: HostId, stored: StoredGuest) -> None:
    """Remove a failed move from the record of a guest that is back with this configuration.

    Only what an earlier rescue has left stays in its record.
    """
    if (guest := failback.of(db, host_id).get(stored.vmid)) is None:
        return
    lines = {*stored.config.settings.items(), *stored.config.raw}
    used = {volume.name for volume in stored.config.volumes()}
    guest = evolve(
        guest,
        left=tuple(line for line in guest.left if line not in lines),
        volumes=tuple(volume for volume in guest.volumes if volume.name not in used),
    )
    if guest.left:
        failback.put(db, host_id, guest)
    else:
        failback.release(db, host_id, guest)


def restore_record(db: Db, host_id: HostId, vmid: int, before: RescuedGuest | None) -> None:
    """Undo `record_rescue` for a guest that has not moved, by putting its record from `before` back."""
    failback.forget(db, host_id, vmid)
    if before is not None:
        failback.put(db, host_id, before)
        for volume in before.volumes:
            failback.forget_unused_volume(db, host_id, volume.name)


def save_observation(db: Db, host_id: HostId, observed: HomeObservation) -> None:
    """Update the host's recorded old volumes from an observation: some are gone, and some were renamed."""
    for guest in failback.of(db, host_id).values():
        if (now := observed.verified(guest)) != guest:
            failback.put(db, host_id, now)
    for unused in failback.unused_volumes(db, host_id):
        now = observed.verified(evolve(unused.guest, volumes=(unused.volume,)))
        if now.volumes != (unused.volume,):
            failback.forget_unused_volume(db, host_id, unused.volume.name)
            failback.put_unused_volumes(db, host_id, now.unused_volumes(now.volumes))
