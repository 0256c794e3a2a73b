"""Starts apt on the node of an operation, and follows its output. apt runs detached there."""

import re
from collections.abc import Sequence

import trio

from provd.domain.activity import Event, Level
from provd.domain.errors import DeadlinePassed, UpdateFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.domain.updates.packages import Updates
from provd.host_os.apt import commands
from provd.host_os.apt.checks import FINISH_PACKAGES
from provd.host_os.apt.replies import Log, parse_log
from provd.operations.context import Context
from provd.store.host_changes import Change
from provd.store.updates import pending as updates
from provd.system.polling import Pauses

ANSWER_SECONDS = 600.0
"""How long the node may not answer, while apt restarts its network or its SSH server."""
POLL_SECONDS = 5.0
NEVER_INTERRUPTED = "If apt has started on {node}, it runs to its end. provd never interrupts it."
"""The sentence for the cancel dialog of a step that runs apt."""
REPAIR = f"On {{node}}, read /var/log/apt/term.log. {FINISH_PACKAGES} Then update it again."
"""The advice after apt has failed."""


async def apt_obstacle(context: Context) -> str | None:
    """Return a message that apt is busy on the node, or None if no packages are being installed there."""
    done = await context.run(commands.idle_command())
    return f"apt is busy on {context.node}: {done.last_lines}" if done.exit_status != 0 else None


async def wait_for_apt(context: Context) -> None:
    """Wait until no packages are being installed on the node.

    Raises `DeadlinePassed` if that takes too long.
    """
    pauses = Pauses(POLL_SECONDS)
    reported = ""
    with trio.move_on_after(commands.LOCK_SECONDS) as waiting:
        while reason := await apt_obstacle(context):
            if not reported:
                await context.report(Event.OPERATION_WAITS, f"waiting, because {reason}")
            reported = reason
            await pauses.wait()
    if waiting.cancelled_caught:
        raise DeadlinePassed(reported or f"provd cannot log in to {context.node} over SSH")


def _logged(context: Context) -> int:
    """Return how many lines of apt's output are already in the operation's log."""
    return update_progress(context).logged_lines


async def read_log(context: Context, *, wait: bool = True) -> Log | None:
    """Read the state of this operation's apt, and the lines of its output that are not logged yet.

    Returns None if the installation has not started, or the node has rebooted since. With `wait`, the node
    waits briefly for new output. Raises `DeadlinePassed` if it does not answer.
    """
    with trio.move_on_after(ANSWER_SECONDS):
        done = await context.run(commands.log_command(context.run_name, _logged(context), wait=wait))
        return None if done.exit_status == commands.NOT_STARTED else parse_log(done)
    raise DeadlinePassed(f"{context.node} has not answered over SSH for {duration(ANSWER_SECONDS)}")


async def has_started(context: Context) -> bool:
    """Whether this operation has started apt since the last boot."""
    return await read_log(context, wait=False) is not None


async def finish(context: Context, seconds: float) -> str:
    """Copy apt's output to the operation's log until apt ends, and return a note on kept configuration files.

    Raises `UpdateFailed` if apt fails, and `DeadlinePassed` if it still runs after `seconds`.
    """
    with trio.move_on_after(seconds):
        return await _result(context, await _follow(context))
    raise DeadlinePassed(
        f"apt still runs on {context.node} after {duration(seconds)}. provd does not interrupt it.",
        advice=["Look at /var/log/apt/term.log there."],
    )


async def start(context: Context, found: Updates, *, limited: bool = False) -> None:
    """Start apt in the background on the node, to install exactly these updates.

    With `limited`, apt obeys the version cap. Raises `UpdateFailed` if it cannot be started.
    """
    await context.app_state.change(lambda change: updates.set_logged(change.db, context.operation.id, 0))
    needs_restart = any(package.acts_at_boot for package in found.packages)
    command = commands.start_command(
        context.run_name, found.digest, needs_restart=needs_restart, limited=limited
    )
    with trio.move_on_after(ANSWER_SECONDS):  # The next command reports a node that does not answer.
        if (done := await context.run(command)).exit_status != 0:
            raise UpdateFailed(f"apt could not be started on {context.node}: {done.last_lines}")


async def _follow(context: Context) -> str:
    """Copy apt's output to the operation's log until apt ends.

    Returns its exit status as text, or `lost` if it was interrupted.
    """
    while (log := await read_log(context)) is not None:
        if log.lines:
            await _copy(context, log.lines)
        if log.state != "running" and len(log.lines) < commands.LINES_AT_ONCE:
            return log.state
    return "lost"


async def _copy(context: Context, lines: Sequence[str]) -> None:
    """Write these lines of apt's output to the operation's log, and count them as logged."""
    total = _logged(context) + len(lines)

    def write(change: Change) -> None:
        for line in filter(None, lines):
            change.note(context.activity(Event.UPDATE_OUTPUT, line))
        updates.set_logged(change.db, context.operation.id, total)

    await context.app_state.change(write)


async def _result(context: Context, state: str) -> str:
    """Evaluate the end of apt: warn about kept configuration files, and return a note on them, if any.

    Raises `UpdateFailed` with apt's last errors unless `state` is the exit status 0.
    """
    node = context.node
    summary = (await context.run(commands.summary_command(context.run_name))).stdout
    kept = re.findall(r"^Configuration file '(.*)'", summary, re.MULTILINE)
    if kept:
        message = f"kept your version of {', '.join(kept)}. The new one ends in .dpkg-dist"
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
    if state == "0":
        return "your configuration files were kept" if kept else ""
    errors = [one_line(line) for line in summary.splitlines() if not line.startswith("Configuration file")]
    how = "was interrupted" if state == "lost" else f"failed with exit status {one_line(state)}"
    raise UpdateFailed(f"apt {how} on {node}", evidence=errors[-5:], advice=[REPAIR.format(node=node)])


def update_progress(context: Context) -> updates.UpdateProgress:
    """Return what the operation may do to its node, and how far its update has come."""
    return context.store.read(lambda db: updates.progress(db, context.operation.id))
