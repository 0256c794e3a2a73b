"""Installs the updates of a node. apt runs detached there, and provd only follows its output."""

from collections.abc import Iterator, Sequence
from contextlib import suppress

import trio

from provd.cluster.membership_lock import MembershipLock
from provd.domain.activity import Event, Level
from provd.domain.checks import Check, Result
from provd.domain.errors import ClusterFailed, DeadlinePassed, ProfileFailed, UpdateFailed
from provd.domain.failures import NoAnswer
from provd.domain.steps import Idle
from provd.domain.text.wording import duration
from provd.domain.updates.packages import Updates
from provd.host_os.apt import download
from provd.host_os.apt.checks import OWN_SOURCES, check_overridden_ceph, check_updates
from provd.host_os.apt.run import (
    ANSWER_SECONDS,
    NEVER_INTERRUPTED,
    finish,
    has_started,
    read_log,
    start,
    update_progress,
    wait_for_apt,
)
from provd.host_os.sources import preview_sources, set_sources
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store.updates import pending as updates
from provd.store.updates import schedule
from provd.updates.checks import NodeChecks
from provd.updates.steps.verify import read_working_state

INSTALL_SECONDS = 3 * 3600.0

UNFINISHED = "provd has not seen its update succeed. Update it again, which waits until apt has ended."


async def read_updates(context: Context, *, refresh: bool) -> Updates:
    """Read, store and return the pending updates of the operation's node.

    With `refresh`, the node downloads its package lists first. Raises `UpdateFailed` if it does not answer.
    """
    answer = await context.services[NodeChecks].pending.ask(context.host, refresh=refresh)
    if isinstance(answer, NoAnswer):
        raise UpdateFailed(f"provd could not ask {context.node} for its updates: {answer}")
    return answer


def refuse_if_blocked(checks: Sequence[Check], prefix: str = "") -> None:
    """Raise `UpdateFailed` with the messages and advice of the checks that block, if there are any."""
    if blocked := [check for check in checks if check.blocks]:
        cause = prefix + " ".join(check.message for check in blocked)
        raise UpdateFailed(cause, advice=[check.advice for check in blocked if check.advice])


def _checks(context: Context, found: Updates) -> list[Check]:
    """Return the checks of the pending updates, and of a new kernel that has failed before."""
    pending = context.services[NodeChecks].pending
    unattended = update_progress(context).is_scheduled
    kernel = pending.check_kernel(context.node, found, unattended=unattended)
    return [*check_updates(context.node, found), *kernel]


async def _check(context: Context) -> str:
    """Wait until apt is idle, refresh the node's pending updates, and check them.

    Warnings are logged, and a blocker raises `UpdateFailed`. A scheduled update also refuses to go on after
    another one has failed. Returns a text with the number of packages.
    """
    if update_progress(context).is_scheduled:  # It may have waited for the one that has failed.
        context.store.read(schedule.require_no_failure)
    await _wait_for_download(context)
    await wait_for_apt(context)
    is_overridden = await _correct_sources(context)
    found = await read_updates(context, refresh=True)
    checks = _checks(context, found)
    if is_overridden:
        checks.append(check_overridden_ceph(context.node, found))
    refuse_if_blocked(checks)
    for check in checks:
        if check.result is Result.WARNING:
            await context.report(Event.UPDATE_NOTE, check.message, Level.WARNING)
    return f"packages to change: {len(found.packages)}"


async def _correct_sources(context: Context) -> bool:
    """Take Ceph's entry out of provd's file, where it can bring another release. Raises `UpdateFailed`.

    Nobody has confirmed a scheduled update, so that one only returns whether the entry is still there.
    """
    is_scheduled = update_progress(context).is_scheduled
    try:
        with trio.fail_after(ANSWER_SECONDS):
            is_due = is_scheduled and (await preview_sources(context.run, None)).would_change
            has_changed = not is_scheduled and await set_sources(context.run)
    except (ProfileFailed, trio.TooSlowError) as exc:
        why = str(exc) or f"no response within {duration(ANSWER_SECONDS)}"
        raise UpdateFailed(f"provd could not check the package sources of {context.node}: {why}") from exc
    if has_changed:
        message = f"took Ceph's repository out of {OWN_SOURCES} on {context.node}. Its own file now decides"
        await context.report(Event.UPDATE_NOTE, message)
    return is_due


async def _wait_for_download(context: Context) -> str:
    """Wait until the node's background download of packages has ended, and return apt's errors, if any.

    Raises `DeadlinePassed`.
    """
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
    """Download the node's pending packages, if any are missing, and wait for that. Raises `UpdateFailed`.

    This happens before any guest moves. An update of the cluster has begun it on all nodes at once.
    """
    report = context.services[NodeChecks].pending.last(context.host)
    found = report.updates if report is not None else None
    if isinstance(found, Updates) and not (found.packages and found.download):
        return Idle("it has all packages")
    with trio.move_on_after(ANSWER_SECONDS):  # The next command reports a node that does not answer.
        await download.begin(context.run)
    if errors := await _wait_for_download(context):
        raise UpdateFailed(f"apt could not download the packages of {context.node}: {errors}")
    return ""


async def _install(context: Context) -> str:
    """Check the updates again, record what works on the node, start apt, and follow it to its end.

    If this operation has started apt already, it only follows it. It takes the membership lock, because
    packages restart corosync and pve-cluster.
    """
    await context.services[MembershipLock].acquire(context.operation)
    if not await has_started(context):
        found = await read_updates(context, refresh=False)
        refuse_if_blocked(_checks(context, found))
        if not found.packages:
            return Idle("there are none")
        before = await read_working_state(context, with_guests=True)
        await context.app_state.change(
            lambda change: updates.set_before_apt(change.db, context.operation.id, before)
        )
        await context.mark_unfinished(INSTALL_UPDATES.name, UNFINISHED)
        await start(context, found)
    return await finish(context, INSTALL_SECONDS)


async def _undo_install(context: Context) -> None:
    """Clear the unfinished installation step if apt has succeeded after all.

    Nothing is undone on the node.
    """
    if context.has_unfinished(INSTALL_UPDATES.name):
        with trio.move_on_after(10), suppress(ClusterFailed):
            if (log := await read_log(context, wait=False)) is not None and log.state == "0":
                await context.resolve(INSTALL_UPDATES.name)


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield the cancel dialog's sentence that apt is not interrupted, unless the installation is done."""
    if not context.has_done(INSTALL_UPDATES.name):
        yield NEVER_INTERRUPTED.format(node=context.node)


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
