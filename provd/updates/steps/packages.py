"""Installs the updates of a member. apt runs detached there, and provd only follows its output."""

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress

import trio

from provd.domain.activity import Event, Level
from provd.domain.checks import Check, Result
from provd.domain.errors import ClusterFailed, DeadlinePassed, UpdateFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.domain.updates.packages import Updates
from provd.host_os.apt import commands, download
from provd.host_os.apt.checks import FINISH_PACKAGES, check_updates
from provd.host_os.apt.replies import Log, parse_log
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store.host_changes import Change
from provd.store.updates import pending as updates
from provd.store.updates import schedule
from provd.system.polling import Pauses
from provd.updates.steps.verify import what_works

INSTALL_SECONDS = 3 * 3600.0
ANSWER_SECONDS = 600.0
"""The member may not answer for so long, while apt restarts its network or its SSH server."""
POLL_SECONDS = 5.0

UNFINISHED = "provd has not seen its update succeed. Update it again, which waits until apt has ended."
RUNS_ON = "If apt has started on {node}, it runs to its end. provd never interrupts it."
REPAIR = f"On {{node}}, read /var/log/apt/term.log. {FINISH_PACKAGES} Then update it again."


async def read_updates(context: Context, *, refresh: bool) -> Updates:
    found = await context.services.node_checks.pending.ask(context.host, refresh=refresh)
    if isinstance(found, str):
        raise UpdateFailed(f"provd could not ask {context.node} for its updates: {found}")
    return found


def refuse_if_blocked(checks: Sequence[Check], prefix: str = "") -> None:
    if blocked := [one for one in checks if one.blocks]:
        cause = prefix + " ".join(one.message for one in blocked)
        raise UpdateFailed(cause, advice=[one.advice for one in blocked if one.advice])


async def apt_obstacle(context: Context) -> str | None:
    """None: no packages are being installed on the member."""
    done = await context.run(commands.idle_command())
    return f"apt is busy on {context.node}: {done.last_lines}" if done.exit_status != 0 else None


async def wait_for_apt(context: Context) -> None:
    pauses, reported = Pauses(POLL_SECONDS), ""
    with trio.move_on_after(commands.LOCK_SECONDS) as waiting:
        while reason := await apt_obstacle(context):
            if not reported:
                await context.report(Event.OPERATION_WAITS, f"waiting, because {reason}")
            reported = reason
            await pauses.wait()
    if waiting.cancelled_caught:
        raise DeadlinePassed(reported or f"provd cannot log in to {context.node} over SSH")


def _checks(context: Context, found: Updates) -> list[Check]:
    pending, unattended = context.services.node_checks.pending, context.update_progress.is_scheduled
    kernel = pending.check_kernel(context.node, found, unattended=unattended)
    return [*check_updates(context.node, found), *kernel]


async def _check(context: Context) -> str:
    if context.update_progress.is_scheduled:  # It may have waited for the one that has failed.
        context.fleet.store.read(schedule.require_no_failure)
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
    report = context.services.node_checks.pending.last(context.host)
    found = report.updates if report is not None else ""
    if isinstance(found, Updates) and not (found.packages and found.download):
        return "it has all packages"
    with trio.move_on_after(ANSWER_SECONDS):  # The next command reports a member that does not answer.
        await download.begin(context.run)
    if errors := await _wait_for_download(context):
        raise UpdateFailed(f"apt could not download the packages of {context.node}: {errors}")
    return ""


def _logged(context: Context) -> int:
    return context.update_progress.logged_lines


async def _read_log(context: Context, *, wait: bool = True) -> Log | None:
    """None: the installation has not started, or the member has restarted since."""
    with trio.move_on_after(ANSWER_SECONDS):
        done = await context.run(commands.log_command(context.run_name, _logged(context), wait=wait))
        return None if done.exit_status == commands.NOT_STARTED else parse_log(done)
    raise DeadlinePassed(f"{context.node} has not answered over SSH for {duration(ANSWER_SECONDS)}")


async def has_started(context: Context) -> bool:
    """Whether this operation has started apt since the last boot."""
    return await _read_log(context, wait=False) is not None


async def _install(context: Context) -> str:
    """It holds the membership lock, because packages restart corosync and pve-cluster."""
    await context.services.membership_lock.acquire(context.operation)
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


async def finish(context: Context, seconds: float) -> str:
    """Follow apt to its end. Raises `UpdateFailed` if it fails."""
    with trio.move_on_after(seconds):
        return await _result(context, await _follow(context))
    raise DeadlinePassed(
        f"apt still runs on {context.node} after {duration(seconds)}. provd does not interrupt it.",
        advice=["Look at /var/log/apt/term.log there."],
    )


async def start(context: Context, found: Updates, *, limited: bool = False) -> None:
    await context.fleet.change(lambda change: updates.set_logged(change.db, context.operation.id, 0))
    needs_restart = any(one.acts_at_boot for one in found.packages)
    command = commands.start_command(
        context.run_name, found.digest, needs_restart=needs_restart, limited=limited
    )
    with trio.move_on_after(ANSWER_SECONDS):  # The next command reports a member that does not answer.
        if (done := await context.run(command)).exit_status != 0:
            raise UpdateFailed(f"apt could not be started on {context.node}: {done.last_lines}")


async def _follow(context: Context) -> str:
    """Copy the output to the operation's log. Returns the last state."""
    while (log := await _read_log(context)) is not None:
        if log.lines:
            await _copy(context, log.lines)
        if log.state != "running" and len(log.lines) < commands.LINES_AT_ONCE:
            return log.state
    return "lost"


async def _copy(context: Context, lines: Sequence[str]) -> None:
    total = _logged(context) + len(lines)

    def write(change: Change) -> None:
        for line in filter(None, lines):
            change.note(context.activity(Event.UPDATE_OUTPUT, line))
        updates.set_logged(change.db, context.operation.id, total)

    await context.fleet.change(write)


async def _result(context: Context, state: str) -> str:
    node = context.node
    said = (await context.run(commands.summary_command(context.run_name))).stdout
    kept = re.findall(r"^Configuration file '(.*)'", said, re.MULTILINE)
    if kept:
        message = f"kept your version of {', '.join(kept)}. The new one ends in .dpkg-dist"
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
    if state == "0":
        return "your configuration files were kept" if kept else ""
    errors = [one_line(line) for line in said.splitlines() if not line.startswith("Configuration file")]
    how = "was interrupted" if state == "lost" else f"failed with exit status {one_line(state)}"
    raise UpdateFailed(f"apt {how} on {node}", evidence=errors[-5:], advice=[REPAIR.format(node=node)])


async def _undo_install(context: Context) -> None:
    """Nothing is undone. The leftover stays unless apt has succeeded."""
    if context.has_unfinished(INSTALL_UPDATES.name):
        with trio.move_on_after(10), suppress(ClusterFailed):
            if (log := await _read_log(context, wait=False)) is not None and log.state == "0":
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
