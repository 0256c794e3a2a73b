"""Looks at a node before and after its update or restart. A look that fails never stops the operation."""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import TypeVar

import trio
from attrs import evolve

from provd.cluster.drain.restart import restart_of
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import OutsideFailed, Refused
from provd.domain.updates.observations import (
    Awaited,
    Observation,
    Observations,
    with_boot,
    with_guests,
    with_packages,
)
from provd.domain.updates.results import NOT_RECORDED, Interruption, UpdateResult
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store import unfinished_steps
from provd.store.updates import results
from provd.system.polling import Pauses
from provd.updates.result.observe import look
from provd.updates.steps.packages import INSTALL_UPDATES

T = TypeVar("T")

READ_SECONDS = 60.0
HURRIED_SECONDS = 8.0
"""For each reading in a clean-up, for which the operator may be waiting."""
SETTLE_SECONDS = 30.0
"""HA starts a container some time after its migration, and the cluster lists that later still."""
POLL_SECONDS = 3.0


async def _read(context: Context, what: str, ask: Callable[[], Awaitable[T]], seconds: float) -> T | None:
    try:
        with trio.fail_after(seconds):
            return await ask()
    except (OutsideFailed, Refused, trio.TooSlowError) as exc:
        why = str(exc) or "no answer in time"
    await context.report(Event.UPDATE_NOTE, f"provd could not read the {what} of {context.node}: {why}")
    return None


async def _look(context: Context, seconds: float = READ_SECONDS) -> Observation | None:
    return await _read(context, "versions", partial(look, context.ask, context.run_name), seconds)


async def _guests(context: Context, *, answers: bool = True) -> list[Guest]:
    """The list of the cluster is some seconds old, so a node that answers speaks for its own guests."""
    listed = await context.services.admin.guests(None, avoid=context.avoided_node)
    if not answers or all(one.node != context.node for one in listed):
        return list(listed)
    running = await restart_of(context).running_guests()
    return [
        evolve(one, status="running" if one.vmid in running else "stopped")
        if one.node == context.node
        else one
        for one in listed
    ]


def _looks(context: Context) -> Observations | None:
    return context.store.read(lambda db: results.observations_of(db, context.operation.id))


def _result(context: Context) -> UpdateResult:
    return context.store.read(lambda db: results.of(db, context.operation.id))


async def _put(context: Context, result: UpdateResult, looks: Observations | None) -> None:
    await context.fleet.change(lambda it: results.put(it.db, context.operation.id, result, looks))


async def _note_state(context: Context) -> str:
    if (first := await _look(context)) is None:
        return NOT_RECORDED
    guests = await _read(context, "guests", partial(_guests, context), READ_SECONDS)
    away = context.store.read(lambda db: unfinished_steps.guests(db, context.host_id))
    looks = Observations(
        node=context.node,
        run_name=context.run_name,
        first=first,
        guests=None if guests is None else tuple(one for one in guests if one.status == "running"),
        may_restart=tuple(vmid for vmid, may_restart in away.items() if may_restart),
    )
    await _put(context, UpdateResult(), looks)
    return ""


async def record_so_far(context: Context) -> None:
    """Before a restart, from which the node may not come back."""
    if (looks := _looks(context)) and (found := await _look(context)):
        result = with_packages(UpdateResult(is_partial=True), looks.first, found)
        await _put(context, result, evolve(looks, last=found))


def _awaited(context: Context, found: Observation | None) -> Awaited | None:
    progress = update_progress(context)
    if (before := progress.before_restart) is not None:
        return Awaited.RESTART if found is None or found.boot_id == before.boot_id else None
    is_unseen = found is None or (found.is_busy and not context.has_done(INSTALL_UPDATES.name))
    return Awaited.APT if progress.before_apt is not None and is_unseen else None


async def _compare(
    context: Context, looks: Observations, seconds: float
) -> tuple[UpdateResult, Observations]:
    found = await _look(context, seconds)
    guests = await _read(context, "guests", partial(_guests, context, answers=found is not None), seconds)
    looks = evolve(looks, last=found or looks.last, awaited=_awaited(context, found))
    result = _result(context)
    if found is not None:
        result = with_packages(result, looks.first, found)
        if looks.awaited is not Awaited.RESTART:
            result = with_boot(result, looks.first, found)
    is_partial = found is None or found.versions is None or found.is_busy or looks.awaited is not None
    is_partial = is_partial or (found is not None and found.stops_guests)
    kept_running = found is not None and result.restarted is False
    result = with_guests(result, looks, guests, kept_running=kept_running)
    return evolve(result, is_partial=is_partial and result.is_recorded), looks


def _may_settle(result: UpdateResult, looks: Observations) -> bool:
    tasks = set((looks.last and looks.last.tasks) or ()).difference(looks.first.tasks or ())
    moving = {one.vmid for one in tasks if one.verb == "migrate" or one.ended is None}
    moving |= {one.vmid for one in looks.guests or () if one.node != looks.node and one.kind == "lxc"}
    doubtful = (Interruption.NOT_BACK, Interruption.UNKNOWN)
    return any(one.vmid in moving and one.interruption in doubtful for one in result.guests or ())


async def _record(context: Context, *, hurried: bool = False) -> None:
    if (looks := _looks(context)) is None:
        return
    pauses, deadline = Pauses(POLL_SECONDS), trio.current_time() + SETTLE_SECONDS
    result, looks = await _compare(context, looks, HURRIED_SECONDS if hurried else READ_SECONDS)
    while not hurried and _may_settle(result, looks) and trio.current_time() < deadline:
        await pauses.wait()
        result, looks = await _compare(context, looks, READ_SECONDS)
    await _put(context, result, looks if looks.awaited else None)


NOTE_STATE = Step(
    name="note_state",
    title="Note its versions and guests",
    do=_note_state,
    undo=Undo(partial(_record, hurried=True), 2 * HURRIED_SECONDS + 4, is_harmless=True),
)
"""It precedes all changes, so after a failure or a cancellation its `undo` has the last look."""
RECORD_RESULT = Step(name="record_result", title="Record what has changed", do=_record)
