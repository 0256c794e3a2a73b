"""Undoes the temporary options of a guest wherever it is, if the script that set them has not done so."""

from collections.abc import Iterable, Sequence
from datetime import timedelta

import trio

from provd.cluster.final_backup.commands import read_left_options
from provd.cluster.guests import move_config
from provd.domain.activity import Event, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.cluster.temporary_options import UNRECORDED, TemporaryOption
from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import capitalized, listed
from provd.operations.holds import HoldKind, Holds
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.context import OperationContext
from provd.proxmox.read import guests as guest_reader
from provd.store import holds, operations, unfinished_steps
from provd.store.background_jobs.deferrals import cluster_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db
from provd.store.guests import known_guests
from provd.store.holds import Hold
from provd.store.host_changes import AppState
from provd.store.json_columns import from_json, to_json

UNDO_SECONDS = 60.0
UNDO = BackgroundJob(
    name="temporary_options",
    done="undone its temporary change of guest {subject}",
    every=timedelta(minutes=1),
    overdue_after=timedelta(hours=3),
    advice="Make sure that the cluster has quorum, and that the guest is not locked.",
    label="Check the cluster",
    command="provd cluster check",
    href="/cluster",
)


async def record(context: OperationContext, vmid: int, options: Sequence[TemporaryOption]) -> None:
    """Record temporary options of a guest, so that they can be undone. Call it before they are set."""
    originals = {f"{vmid} {option.key} {option.name}": to_json(option) for option in options}
    await OPTION.take(context, originals, f"options_{vmid}")


def _by_guest(db: Db) -> dict[int, list[Hold]]:
    found: dict[int, list[Hold]] = {}
    for hold in holds.select(db, kind=OPTION.name):
        found.setdefault(_guest_of(hold), []).append(hold)
    return found


def _guest_of(hold: Hold) -> int:
    return int(hold.subject.split()[0])


def _options(rows: Iterable[Hold]) -> list[TemporaryOption]:
    return [from_json(hold.original, TemporaryOption) for hold in rows]


def forget(db: Db, vmid: int) -> None:
    """Forget the temporary options of a guest."""
    for hold in holds.select(db, kind=OPTION.name):
        if _guest_of(hold) == vmid:
            unfinished_steps.resolve(db, hold.host_id, hold.step)


async def undo(app_state: AppState, admin: ClusterAdmin, vmid: int) -> None:
    """Give the guest the owner's options again. Raises `ClusterFailed` and `SshFailed`."""
    if not (options := _options(app_state.store.read(_by_guest).get(vmid, ()))):
        return
    with trio.move_on_after(UNDO_SECONDS) as waiting:
        if any(option.key == UNRECORDED for option in options):
            options = [*await read_left_options(admin.run, vmid), *options]
        for guest in await guest_reader.read_guests(admin.run, "", [vmid]):
            if lines := await _undo_in(admin, guest, options):
                restored = listed([f"{key}: {one_line(value)}" for key, value in lines])
                message = f"undid a temporary change of {guest.label}, which has {restored} again"
                await app_state.note(NewActivity(event=Event.GUEST_MOVES, message=message))
    if waiting.cancelled_caught:
        label = app_state.store.read(lambda db: known_guests.label(db, vmid))
        raise ClusterFailed(f"no node has answered, so {label} may still have {options[0]}")
    await app_state.change(lambda change: forget(change.db, vmid))


async def _undo_in(
    admin: ClusterAdmin, guest: guest_reader.StoredGuest, options: Sequence[TemporaryOption]
) -> list[tuple[str, str]]:
    """Undo the temporary options in the guest's configuration, and return the lines that have changed.

    Raises `ClusterFailed` if the guest is locked on an online node.
    """
    settings = dict(guest.config.settings)
    for option in (option for option in options if option.key in settings):
        settings[option.key] = option.undone_in(settings[option.key])
    if not (lines := sorted(settings.items() - guest.config.settings.items())):
        return []
    node = (await admin.cluster(None)).node(guest.node)
    if (lock := settings.get("lock")) and node is not None and node.online:
        raise ClusterFailed(
            f"{guest.label} still has {options[0]}, and is locked ({lock}). "
            f"If no task uses it, run `{guest.program} unlock {guest.vmid}` on {guest.node}"
        )
    await admin.run(move_config.set_lines_command(guest, lines))
    return lines


def _is_in_use(db: Db, vmid: int) -> bool:
    """Whether an operation runs on a host for which the guest has got its options."""
    return any(operations.active_on(db, hold.host_id) for hold in _by_guest(db).get(vmid, ()))


def _may_have(db: Db, held: Holds) -> str:
    guest = capitalized(known_guests.label(db, _guest_of(held.rows[0])))
    return f"{guest} may still have {listed(list(map(str, _options(held.rows))))}."


def _edit_advice(db: Db, held: Holds) -> str:
    if any(one.key == UNRECORDED for one in _options(held.rows)):
        return f"{_may_have(db, held)} Give `backup=1` to each of its volumes that belongs in its backups"
    edits = [
        f"remove {one}" if one.original is None else f"set {one.name}={one.original} in {one.key}"
        for one in _options(held.rows)
    ]
    return f"{_may_have(db, held)} To undo that, {listed(edits)} of its configuration"


OPTION: HoldKind = HoldKind(
    name=holds.OPTION,
    describe=lambda db, held: f"{_may_have(db, held)} provd undoes that as soon as it can change the guest.",
    command=_edit_advice,
    release=lambda context, held: undo(context.app_state, context.services.admin, _guest_of(held.rows[0])),
    seconds=UNDO_SECONDS + 5,
    on_cancel=lambda context, held: context.store.read(lambda db: OPTION.describe(db, held)),
    order=70,
    instead_of_dismissal="`provd host repair {host}` undoes it, or says what prevents that.",
)


def scheduled_job(app_state: AppState, admin: ClusterAdmin) -> ScheduledJob:
    """Return the background job for the options that an operation has left."""

    async def work(guest: str) -> None:
        await app_state.authority.require()
        await undo(app_state, admin, int(guest))

    def guests() -> list[str]:
        return list(map(str, app_state.store.read_cached(_by_guest)))

    def deferral(guest: str) -> str:
        if app_state.store.read(lambda db: _is_in_use(db, int(guest))):
            return "an operation runs on its node"
        return cluster_deferral(app_state.store, guest)

    return ScheduledJob(UNDO, work, guests, deferral, pause=5)
