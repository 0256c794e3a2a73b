"""The owner marks a guest or a volume as expendable, or takes that back."""

from attrs import evolve

from provd.domain.activity import Event, NewActivity
from provd.domain.errors import Invalid, NotFound
from provd.domain.recovery.forecast.expendable import Mark, guests_in, identity_of
from provd.domain.recovery.forecast.result import GuestForecast, VolumeForecast
from provd.domain.text.wording import listed
from provd.store.database import Db
from provd.store.host_changes import AppState, Change
from provd.store.recovery import forecast


async def mark(app_state: AppState, vmid: int, volume: str | None, by: str) -> None:
    """Mark a guest, or one of its volumes, as expendable, so that the forecast accepts its loss.

    `volume` is its key or its name. Raises `NotFound` and `Invalid`.
    """

    def write(change: Change) -> None:
        guest = _guest(change.db, vmid, volume)
        old = forecast.record(change.db)
        whole = Mark(
            vmid=vmid, kind=guest.kind, name=guest.name, identity=identity_of(guest), by=by, at=change.at
        )
        new = dict.fromkeys(
            evolve(whole, key=part.key, volume=part.name) if part else whole
            for part in ([None] if volume is None else _volumes(guest, volume))
            if not any(existing.covers(guest, part) for existing in old.marks)
        )
        forecast.put_record(change.db, evolve(old, marks=(*old.marks, *new)))
        for added in new:
            note(change, f"{by} marked {added.label} as expendable.")

    await app_state.change(write)


async def unmark(app_state: AppState, vmid: int, volume: str | None, by: str) -> None:
    """Remove the expendable mark of a volume, or without `volume` all marks of the guest.

    Raises `NotFound`.
    """

    def write(change: Change) -> None:
        old = forecast.record(change.db)
        ended = [
            existing
            for existing in old.marks
            if existing.vmid == vmid and volume in (None, existing.key, existing.volume)
        ]
        if not ended:
            raise NotFound(f"guest {vmid} has no such mark. `provd recovery expendable` lists all")
        forecast.put_record(
            change.db, evolve(old, marks=tuple(existing for existing in old.marks if existing not in ended))
        )
        for removed in ended:
            note(change, f"{by} no longer counts {removed.label} as expendable.")

    await app_state.change(write)


def note(change: Change, message: str) -> None:
    """Write a message about an expendable mark to the activity log."""
    change.note(NewActivity(event=Event.FORECAST_MARKED, message=message))


def _guest(db: Db, vmid: int, volume: str | None) -> GuestForecast:
    """Return the guest's entry in the newest stored forecast that has it. Raises `NotFound`.

    An entry with `volume` comes first, because a rescued guest can have left that on its dead node.
    """
    newest_first = sorted(forecast.everyone(db).values(), key=lambda result: result.at, reverse=True)
    if not (entries := [guest for guest in guests_in(newest_first) if guest.vmid == vmid]):
        raise NotFound(
            f"the last forecast has no guest {vmid}. If it is new, run `provd recovery check` first"
        )
    with_volume = (guest for guest in entries for part in guest.volumes if volume in (part.key, part.name))
    return next(with_volume, entries[0])


def _volumes(guest: GuestForecast, wanted: str) -> list[VolumeForecast]:
    """Return the guest's volumes with this key or name. Raises `Invalid` if none or different ones match.

    There can be several, because a directory can be mounted twice.
    """
    found = [volume for volume in guest.volumes if wanted in (volume.key, volume.name)]
    if not found:
        choices = listed([f"{volume.key} ({volume.name})" for volume in guest.volumes], 20) or "none"
        raise Invalid(
            f"{guest.label} has no volume {wanted[:80]!r}. The last forecast saw {choices}", "volume"
        )
    if len(names := sorted({volume.name for volume in found})) > 1:
        raise Invalid(f"{guest.label} has {wanted} more than once. Name one of {listed(names, 20)}", "volume")
    return found
