"""Observes a node before and after its update or reboot. A failed observation never stops the operation."""

from collections.abc import Awaitable, Callable
from functools import partial
from math import inf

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
from provd.proxmox.read_limit import reading
from provd.store.updates import results
from provd.system.polling import Pauses
from provd.updates.result.observe import observe_node
from provd.updates.steps.packages import INSTALL_UPDATES

HURRIED_SECONDS = 8.0
"""The time limit for each reading in a clean-up, for which the operator may be waiting."""
SETTLE_SECONDS = 30.0
"""How long the result waits for migrated guests to run.

HA starts a container some time after its migration, and the cluster lists that later still.
"""
POLL_SECONDS = 3.0


async def _read[T](
    context: Context, what: str, ask: Callable[[], Awaitable[T]], seconds: float = inf
) -> T | None:
    """Return the result of `ask`. If it fails or times out, log that `what` was not read and return None."""
    try:
        with trio.fail_after(seconds), reading(context.node, f"its {what}"):
            return await ask()
    except (OutsideFailed, Refused, trio.TooSlowError) as exc:
        why = str(exc) or "no answer in time"
    await context.report(Event.UPDATE_NOTE, f"provd could not read the {what} of {context.node}: {why}")
    return None


async def _observe(context: Context, seconds: float = inf) -> Observation | None:
    """Read the node's kernel, packages and guest tasks. A failure is logged, and returns None."""
    return await _read(context, "versions", partial(observe_node, context.ask, context.run_name), seconds)


async def _guests(context: Context, *, answers: bool = True) -> list[Guest]:
    """Return all guests of the cluster. If the node `answers`, the status of its own guests comes from it.

    The list of the cluster is some seconds old.
    """
    listed = await context.services.admin.guests(None, avoid=context.avoided_node)
    if not answers or all(guest.node != context.node for guest in listed):
        return list(listed)
    running = await restart_of(context).running_guests()
    return [
        evolve(guest, status="running" if guest.vmid in running else "stopped")
        if guest.node == context.node
        else guest
        for guest in listed
    ]


def _stored_observations(context: Context) -> Observations | None:
    """Return the stored observations of this operation, or None if it has none or its result is final."""
    return context.store.read(lambda db: results.observations_of(db, context.operation.id))


def _result(context: Context) -> UpdateResult:
    return context.store.read(lambda db: results.of(db, context.operation.id))


async def _put(context: Context, result: UpdateResult, observed: Observations | None) -> None:
    """Store the operation's result with the observations behind it. Without them, the result is final."""
    await context.app_state.change(
        lambda change: results.put(change.db, context.operation.id, result, observed)
    )


async def _note_state(context: Context) -> str:
    """Store the node's versions and the cluster's running guests, as the state to compare with later.

    Returns `NOT_RECORDED` if the node could not be read.
    """
    if (first := await _observe(context)) is None:
        return NOT_RECORDED
    guests = await _read(context, "guests", partial(_guests, context))
    observed = Observations(
        node=context.node,
        run_name=context.run_name,
        first=first,
        guests=None if guests is None else tuple(guest for guest in guests if guest.status == "running"),
    )
    await _put(context, UpdateResult(), observed)
    return ""


async def record_partial_result(context: Context) -> None:
    """Store the packages changed so far as a partial result, as the node may not return from its reboot."""
    if (observed := _stored_observations(context)) and (latest := await _observe(context)):
        result = with_packages(UpdateResult(is_partial=True), observed.first, latest)
        await _put(context, result, evolve(observed, last=latest))


def _awaited(context: Context, latest: Observation | None) -> Awaited | None:
    """Return what the result still has to wait for: the requested reboot, the end of apt, or nothing (None).

    `latest` is None if the node could not be read.
    """
    progress = update_progress(context)
    if (before := progress.before_restart) is not None:
        return Awaited.RESTART if latest is None or latest.boot_id == before.boot_id else None
    is_unseen = latest is None or (latest.is_busy and not context.has_done(INSTALL_UPDATES.name))
    return Awaited.APT if progress.before_apt is not None and is_unseen else None


async def _compare(
    context: Context, observed: Observations, seconds: float
) -> tuple[UpdateResult, Observations]:
    """Observe the node and its guests again, and compare that with the first observation.

    Returns the updated result and observations, without storing them. The result is partial if something is
    unread or still goes on.
    """
    latest = await _observe(context, seconds)
    guests = await _read(context, "guests", partial(_guests, context, answers=latest is not None), seconds)
    observed = evolve(observed, last=latest or observed.last, awaited=_awaited(context, latest))
    result = _result(context)
    if latest is not None:
        result = with_packages(result, observed.first, latest)
        if observed.awaited is not Awaited.RESTART:
            result = with_boot(result, observed.first, latest)
    is_partial = latest is None or latest.versions is None or latest.is_busy or observed.awaited is not None
    is_partial = is_partial or (latest is not None and latest.stops_guests)
    kept_running = latest is not None and result.restarted is False
    result = with_guests(result, observed, guests, kept_running=kept_running)
    return evolve(result, is_partial=is_partial and result.is_recorded), observed


def _may_settle(result: UpdateResult, observed: Observations) -> bool:
    """Whether a guest that seems not to be back may only be migrating or starting, so waiting can help."""
    last_tasks = observed.last.tasks if observed.last else None
    tasks = set(last_tasks or ()).difference(observed.first.tasks or ())
    moving = {task.vmid for task in tasks if task.verb == "migrate" or task.ended is None}
    moving |= {
        guest.vmid for guest in observed.guests or () if guest.node != observed.node and guest.kind == "lxc"
    }
    doubtful = (Interruption.NOT_BACK, Interruption.UNKNOWN)
    return any(guest.vmid in moving and guest.interruption in doubtful for guest in result.guests or ())


async def _record(context: Context, *, hurried: bool = False) -> None:
    """Compare the node with its state at the start, and store the result of the operation.

    Unless it is `hurried`, it waits up to `SETTLE_SECONDS` for guests that are still on their way. It does
    nothing without a first observation.
    """
    if (observed := _stored_observations(context)) is None:
        return
    pauses = Pauses(POLL_SECONDS)
    deadline = trio.current_time() + SETTLE_SECONDS
    result, observed = await _compare(context, observed, HURRIED_SECONDS if hurried else inf)
    while not hurried and _may_settle(result, observed) and trio.current_time() < deadline:
        await pauses.wait()
        result, observed = await _compare(context, observed, inf)
    await _put(context, result, observed if observed.awaited else None)


NOTE_STATE = Step(
    name="note_state",
    title="Note its versions and guests",
    do=_note_state,
    undo=Undo(partial(_record, hurried=True), 2 * HURRIED_SECONDS + 4, is_harmless=True),
)
"""It precedes all changes, so after a failure or a cancellation its `undo` makes the last observation."""
RECORD_RESULT = Step(name="record_result", title="Record what has changed", do=_record)
