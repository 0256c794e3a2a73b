"""The owner's corrections of which guests are infrastructure guests."""

from collections.abc import Callable

from attrs import evolve, frozen

from provd.domain.activity import Event, NewActivity
from provd.domain.cluster.cluster import Survey
from provd.domain.errors import Invalid, NotFound
from provd.domain.guests.infrastructure_guests import (
    HOLD_DATA,
    Correction,
    InfrastructureGuests,
    InfrastructureRole,
    KnownGuest,
    canonical_ip,
)
from provd.proxmox.read.node import services
from provd.store.guests import infrastructure_guests, known_guests
from provd.store.host_changes import AppState, Change


@frozen(kw_only=True)
class CorrectionRequest:
    role: InfrastructureRole
    denied: bool = False
    """The guest does not have this role, whatever provd finds."""
    storage: str = ""
    """The ID of a storage that it serves. With `denied`: the only one that the denial is about."""
    address: str = ""
    """The IP address at which the nodes reach it."""


async def correct(
    app_state: AppState, survey: Survey | None, vmid: int, request: CorrectionRequest, by: str
) -> None:
    """Store the owner's statement that a guest has an infrastructure role, or does not have it.

    It needs no running node. Raises `Invalid` and `NotFound`.
    """
    new = _parse(vmid, request, survey)
    listed = (
        *app_state.store.read(known_guests.everyone),
        *(survey.guests or () if survey is not None else ()),
    )
    names = {guest.vmid: guest.name for guest in listed}

    def stays(old: Correction) -> bool:
        """Whether an earlier correction is kept: it neither repeats nor contradicts the new one."""
        if (old.vmid, old.role) != (vmid, new.role):
            return True
        if old.is_denied == new.is_denied:
            return old != new
        denial = new if new.is_denied else old
        return bool(denial.storage) and old.storage != new.storage

    def edit(record: InfrastructureGuests) -> InfrastructureGuests:
        """Return the record with the new correction, in place of equal or contradicting ones.

        Raises `NotFound` for an unknown guest.
        """
        if vmid not in record.candidates:
            if vmid not in names:
                raise NotFound(f"provd knows no guest {vmid}. If it is new, run `provd cluster check`")
            record = record.seeing([KnownGuest(vmid=vmid, name=names[vmid])])
        kept = [old for old in record.corrections if stays(old)]
        return evolve(record, corrections=(*kept, new))

    label = app_state.store.read(lambda db: known_guests.label(db, vmid))
    role = f"{new.role.noun} of {new.storage}" if new.is_denied and new.storage else new.role.noun
    await _change(app_state, edit, f"{by} says that {label} is {'no' if new.is_denied else 'a'} {role}")


async def reset(app_state: AppState, vmid: int, by: str) -> None:
    """Remove all of the owner's corrections for a guest. Raises `NotFound` if it has none."""

    def edit(record: InfrastructureGuests) -> InfrastructureGuests:
        """Return the record without the guest's corrections. Raises `NotFound` if it has none."""
        if (kept := tuple(old for old in record.corrections if old.vmid != vmid)) == record.corrections:
            raise NotFound(f"guest {vmid} has no correction. See `provd cluster servers`")
        return evolve(record, corrections=kept)

    label = app_state.store.read(lambda db: known_guests.label(db, vmid))
    await _change(app_state, edit, f"{by} removed the corrections of what {label} serves")


def _parse(vmid: int, request: CorrectionRequest, survey: Survey | None) -> Correction:
    """Validate the request and return it as a `Correction`.

    The type of a named storage decides the role. Raises `Invalid`.
    """
    role = request.role
    storage = request.storage.strip()
    address = canonical_ip(request.address.strip())
    if request.address and not address:
        raise Invalid("must be an IP address, like 192.168.1.53", "address")
    if request.denied and address:
        raise Invalid("is about a role or a storage, so leave out the address", "denied")
    if storage and role not in HOLD_DATA:
        raise Invalid(f"a {role.noun} serves no storage", "storage")
    if role in HOLD_DATA and not (request.denied or storage or address):
        raise Invalid("name the storage that it serves, or give its address", "storage")
    if storage and survey is not None and survey.storages is not None:
        every = {known.id: known for known in survey.storages}
        if storage not in every:
            raise Invalid(f"must be one of {', '.join(sorted(every))}", "storage")
        role = services.of_storage(every[storage], every).role or role  # Its type decides.
    return Correction(vmid=vmid, role=role, is_denied=request.denied, storage=storage, address=address)


async def _change(
    app_state: AppState, edit: Callable[[InfrastructureGuests], InfrastructureGuests], message: str
) -> None:
    """Apply `edit` to the stored record of infrastructure guests, and log `message`, in one transaction."""

    def write(change: Change) -> None:
        infrastructure_guests.put(change.db, edit(infrastructure_guests.get(change.db)))
        change.note(NewActivity(event=Event.INFRASTRUCTURE_GUESTS_CHANGED, message=message))

    await app_state.change(write)
