"""Installs the updates of a member. apt runs detached there, and provd only follows its output."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

import trio

from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.checks import Check, Result
from provd.domain.errors import ClusterFailed, DeadlinePassed, UpdateFailed
from provd.domain.text.wording import duration
from provd.domain.updates.packages import Updates
from provd.host_os.apt import download
from provd.host_os.apt.checks import check_updates
from provd.host_os.apt.run import (
    ANSWER_SECONDS,
    RUNS_ON,
    finish,
    has_started,
    read_log,
    start,
    update_progress,
    wait_for_apt,
)
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store.updates import pending as updates
from provd.store.updates import schedule
from provd.updates.checks import NodeChecks
from provd.updates.steps.verify import what_works

INSTALL_SECONDS = 3 * 3600.0

UNFINISHED = "provd has not seen its update succeed. Update it again, which waits until apt has ended."


async def read_updates(context: Context, *, refresh: bool) -> Updates:
    found = await context.services[NodeChecks].pending.ask(context.host, refresh=refresh)
    if isinstance(found, str):
        raise UpdateFailed(f"provd could not ask {context.node} for its updates: {found}")
    return found


def refuse_if_blocked(checks: Sequence[Check], prefix: str = "") -> None:
    if blocked := [one for one in checks if one.blocks]:
        cause = prefix + " ".join(one.message for one in blocked)
        raise UpdateFailed(cause, advice=[one.advice for one in blocked if one.advice])


def _checks(context: Context, found: Updates) -> list[Check]:
    pending, unattended = context.services[NodeChecks].pending, update_progress(context).is_scheduled
    kernel = pending.check_kernel(context.node, found, unattended=unattended)
    return [*check_updates(context.node, found), *kernel]


async def _check(context: Context) -> str:
    if update_progress(context).is_scheduled:  # It may have waited for the one that has failed.
        context.store.read(schedule.require_no_failure)
    await _wait_for_download(context)
    await wait_for_apt(context)
    found = await read_updates(context, refresh=True)
    checks = _checks(context, found)
    refuse_if_blocked(checks)
    for one in checks:
        if one.result is Result.WARNING:
            await context.report(Event.UPDATE_NOTE, one.message, Level.WARNING)
    return f"packages to change: {len(found.packages)}"


async def _wait_for_download(context: Context) -> str:
    """Returns apt's errors."""
    has_waited = False
    with trio.move_on_after(INSTALL_SECONDS):
        while (errors := await download.outcome(context.run)) is None:
            if not has_waited:
                await context.report(
                    Event.OPERATION_WAITS, f"waiting, because {context.node} downloads packages"
                )
            has_waited = True
        return errors
    raise DeadlinePassed(f"{context.node} still downloads packages after {duration(INSTALL_SECONDS)}.")


async def _download(context: Context) -> str:
    """Before any guest moves. An update of the cluster has begun this on all members at once."""
    report = context.services[NodeChecks].pending.last(context.host)
    found = report.updates if report is not None else ""
    if isinstance(found, Updates) and not (found.packages and found.download):
        return "it has all packages"
    with trio.move_on_after(ANSWER_SECONDS):  # The next command reports a member that does not answer.
        await download.begin(context.run)
    if errors := await _wait_for_download(context):
        raise UpdateFailed(f"apt could not download the packages of {context.node}: {errors}")
    return ""


async def _install(context: Context) -> str:
    """It holds the membership lock, because packages restart corosync and pve-cluster."""
    await context.services[MembershipLock].acquire(context.operation)
    if not await has_started(context):
        found = await read_updates(context, refresh=False)
        refuse_if_blocked(_checks(context, found))
        if not found.packages:
            return "there are none"
        before = await what_works(context, with_guests=True)
        await context.fleet.change(
            lambda change: updates.set_before_apt(change.db, context.operation.id, before)
        )
        await context.mark_unfinished(INSTALL_UPDATES.name, UNFINISHED)
        await start(context, found)
    return await finish(context, INSTALL_SECONDS)


async def _undo_install(context: Context) -> None:
    """Nothing is undone. The leftover stays unless apt has succeeded."""
    if context.has_unfinished(INSTALL_UPDATES.name):
        with trio.move_on_after(10), suppress(ClusterFailed):
            if (log := await read_log(context, wait=False)) is not None and log.state == "0":
                await context.resolve(INSTALL_UPDATES.name)


def _on_cancel(context: Context) -> Iterator[str]:
    if not context.has_done(INSTALL_UPDATES.name):
        yield RUNS_ON.format(node=context.node)


CHECK_UPDATES = Step(name="check_updates", title="Check the updates", do=_check, keeps_login=True)
DOWNLOAD_UPDATES = Step(name="download_updates", title="Download the updates", do=_download, keeps_login=True)
INSTALL_UPDATES = Step(
    name=updates.INSTALL_STEP,
    title="Install the updates",
    do=_install,
    is_irreversible=True,
    keeps_login=True,
    undo=Undo(_undo_install, 15, is_harmless=True),
    on_cancel=_on_cancel,
)
