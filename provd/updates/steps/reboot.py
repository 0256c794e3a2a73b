"""Reboots a node, waits for it, and checks its kernel. The node keeps its entry in the cluster."""

from collections.abc import Awaitable, Callable, Iterator
from contextlib import suppress
from functools import partial

import trio

from provd.baremetal.pxe.start_machine import NetworkStart
from provd.cluster.drain import shutdown
from provd.cluster.drain.migrate import SHUTDOWN_SECONDS
from provd.cluster.drain.restart import restart_of
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.activity import Event, Level
from provd.domain.baremetal.power import NotSupported, PowerAction, PowerFailed, PowerState
from provd.domain.errors import ClusterFailed, DeadlinePassed, HostKeyMismatch
from provd.domain.operations import Kind
from provd.domain.text.wording import duration
from provd.domain.updates.packages import Running
from provd.host_os.apt import run as apt
from provd.host_os.apt.run import update_progress
from provd.operations.context import Context
from provd.operations.step import Step, Undo
from provd.store import activity
from provd.store.guests import known_guests
from provd.store.host_changes import Change
from provd.store.updates import pending
from provd.system.polling import Pauses
from provd.updates import kernel_trial
from provd.updates.steps import packages, prepare, result, verify

BOOT_SECONDS = 1800.0
HANG_SECONDS = 900.0
"""How long a rebooting node may be silent before it counts as hanging.

A slow server, the trial of a kernel without a network, and the boot after it all fit into this time.
"""
OFFLINE_SECONDS = 60.0
POLL_SECONDS = 2.0
SLOW_SECONDS = 600.0
"""The time limit for a command that writes to the boot partitions."""


async def has_restarted(context: Context, before: Running) -> bool:
    """Whether the node has another boot ID than in `before`. Raises `ClusterFailed`."""
    return (await restart_of(context).progress()).boot_id != before.boot_id


async def request_reboot(
    context: Context, prepare_boot: Callable[[Context], Awaitable[str]] | None = None
) -> None:
    """Wait until the node is ok to stop, set up the trial of its kernel, and request its reboot.

    If the operator has allowed it, the remaining guests are shut down first. A repeated call requests no
    second reboot. The operation holds the membership lock until the node is verified. `prepare_boot` runs
    after the gate, and returns a command for the node to run right before its reboot. An earlier boot has
    missed that preparation, and raises `ClusterFailed`.
    """
    node = context.node
    restart = restart_of(context)
    if (before := update_progress(context).before_restart) is not None:  # provd was restarted.
        try:
            progress = await restart.progress()
        except ClusterFailed, HostKeyMismatch:
            return
        if progress.boot_id != before.boot_id or progress.has_begun:
            return
    await result.record_partial_result(context)
    running = before or await verify.read_working_state(context, with_guests=False)

    def begin(change: Change) -> None:
        pending.set_before_restart(change.db, context.operation.id, running)

    apt_obstacle = partial(apt.apt_obstacle, context)
    passed = await context.services[Gate].wait(
        context, begin, also=apt_obstacle, seconds=prepare.READY_SECONDS
    )
    await _arm(context)
    last_command = ""
    if prepare_boot is not None:
        last_command = await prepare_boot(context)
        if await has_restarted(context, running):
            raise ClusterFailed(f"{node} has rebooted before provd had prepared its boot")
    guests = frozenset[int]()
    if update_progress(context).shut_down_guests:
        guests = await shutdown.mark_start_unfinished(context, await restart.running_guests())
    names = context.store.read(lambda db: known_guests.labels(db, guests))
    first = f"shutting down {names}, then " if guests else ""
    await context.report(Event.HOST_RESTARTED, f"{first}rebooting {node}")
    with suppress(ClusterFailed):  # The restart can end the connection. The next step sees whether it did.
        await restart.begin(running.boot_id, guests, SHUTDOWN_SECONDS, passed.votes, last_command)


async def _arm(context: Context) -> None:
    """Set up the trial of a new kernel on the node, store its fallback, and log it.

    It logs a warning if a new kernel has no fallback.
    """
    cluster = await context.services.admin.cluster(None, avoid=context.avoided_node)
    others = cluster.without_node(context.node).nodes
    peers = [str(address) for node in others for address in (node.address, *node.links.values()) if address]
    progress = update_progress(context)
    ask = partial(context.ask, seconds=SLOW_SECONDS)
    unpin_for = progress.next_kernel if progress.unpin_kernel else ""
    trial = await kernel_trial.arm(ask, list(dict.fromkeys(peers)), unpin_for)
    if trial.is_unprotected:
        message = f"if kernel {trial.new_kernel} fails, it cannot return to {trial.old_kernel} by itself"
        await context.report(Event.UPDATE_NOTE, message, Level.WARNING)
    elif trial.state is kernel_trial.TrialState.ARMED:
        await context.app_state.change(
            lambda change: pending.set_trial(
                change.db, context.operation.id, trial.old_kernel, reset_helps=trial.reset_helps
            )
        )
        message = f"it tries kernel {trial.new_kernel}, and without a network returns to {trial.old_kernel}"
        await context.report(Event.UPDATE_NOTE, message)


async def _withdraw(context: Context, before: Running) -> bool:
    """Call off the requested reboot and its kernel trial. Return False if the node reboots or has rebooted.

    Raises `ClusterFailed`.
    """
    if not await restart_of(context).withdraw(before.boot_id):
        return False
    await kernel_trial.end(partial(context.ask, seconds=SLOW_SECONDS))
    await context.app_state.change(lambda change: pending.withdraw_restart(change.db, context.operation.id))
    return True


async def _is_offline(context: Context) -> bool:
    """Whether another node reports this one as offline, or does not list it. Raises `ClusterFailed`."""
    entry = (await context.services.admin.cluster(None, avoid=context.avoided_node)).node(context.node)
    return entry is None or not entry.online


async def _undo_restart(context: Context) -> None:
    """Call off the reboot if possible, or else wait until the node is seen offline or has rebooted.

    That keeps the lock for up to `OFFLINE_SECONDS`, so that nobody counts on the node's vote.
    """
    before = update_progress(context).before_restart
    pauses = Pauses(POLL_SECONDS)
    if before is None or context.has_done(WAIT_FOR_BOOT.name):
        return
    with trio.move_on_after(OFFLINE_SECONDS):
        while True:
            with suppress(ClusterFailed):
                if context.avoided_node and await _is_offline(context):
                    return
            with suppress(ClusterFailed, HostKeyMismatch):
                if await _withdraw(context, before) or await has_restarted(context, before):
                    return
            await pauses.wait()


def _on_cancel(context: Context) -> Iterator[str]:
    """Yield what a cancellation does to a reboot that provd has requested."""
    if update_progress(context).before_restart is not None and not context.has_done(WAIT_FOR_BOOT.name):
        yield (
            f"A reboot that has begun goes on. Otherwise provd calls it off, and the page of {context.node} "
            "lists what is left to repair."
        )


def _restart_if_skipped(context: Context) -> str:
    """Return the warning that the node may still reboot if the undo is skipped. Empty once it has booted."""
    return "" if context.has_done(WAIT_FOR_BOOT.name) else f"{context.node} may still reboot."


async def _wait_for_boot(context: Context) -> None:
    """Wait until the node answers with a new boot ID. A node that hangs may be reset once.

    Raises `Incomplete` if the reboot was refused or has not begun, and `DeadlinePassed` if the node does not
    come back.
    """
    node = context.node
    before = update_progress(context).before_restart
    if before is None:  # provd was restarted after the refusal.
        raise context.incomplete(Event.UPDATE_NOTE, f"{node} was not rebooted")
    pauses = Pauses(POLL_SECONDS)
    seen = "it does not answer"
    silent_since = trio.current_time()
    await context.report(Event.OPERATION_WAITS, f"waiting until {node} has rebooted")
    seconds = BOOT_SECONDS + SHUTDOWN_SECONDS * len(shutdown.unfinished_starts(context))
    with trio.move_on_after(seconds) as timeout:
        while True:
            try:
                progress = await restart_of(context).progress()
            except HostKeyMismatch:
                seen = "another SSH server answers, as one that asks for the passphrase of a disk"
                silent_since = trio.current_time()
            except ClusterFailed as exc:
                seen = str(exc)
                if trio.current_time() - silent_since >= HANG_SECONDS and await _reset_once(context):
                    timeout.deadline = trio.current_time() + BOOT_SECONDS
            else:
                if progress.boot_id != before.boot_id:
                    return
                if (progress.refusal or not progress.has_begun) and await _withdraw(context, before):
                    why = progress.refusal or "it did not get the request"
                    raise context.incomplete(Event.UPDATE_NOTE, f"{node} was not rebooted, because {why}")
                seen = "it still shuts its guests down" if progress.is_busy else "it has not shut down"
                silent_since = trio.current_time()
            await pauses.wait()
    raise DeadlinePassed(
        f"{node} did not come back within {duration(seconds)}.",
        evidence=[f"seen last: {seen}"],
        advice=list(_console_advice(context)),
    )


async def _is_safe_to_reset(context: Context) -> bool:
    """Whether the other nodes see this one offline or, for the only node, it had no guests to shut down.

    A node that provd merely cannot reach may run guests. Raises `ClusterFailed`.
    """
    if context.avoided_node:
        return await _is_offline(context)
    return not context.has_unfinished(shutdown.START_AGAIN.name)


async def _reset_once(context: Context) -> bool:
    """Reset a hanging node through its power control, at most once per operation. Return whether it tried.

    It does so only if that brings back the old kernel, and if the other nodes see it offline. The only node
    is not reset if it had guests to shut down.
    """
    power = context.services[NetworkStart].power
    host = context.host
    read = context.store.read
    was_reset = read(lambda db: activity.has_in(db, context.operation.id, [Event.HOST_RESET_AFTER_HANG]))
    if was_reset or not update_progress(context).reset_helps:
        return False
    try:
        if not await _is_safe_to_reset(context):
            return False
    except ClusterFailed:
        return False
    message = ""
    for driver in power.drivers(host):
        try:
            if await power.state(host, driver) is PowerState.OFF:
                continue
        except PowerFailed:
            continue
        try:
            await power.send(host, driver, PowerAction.RESET)
        except NotSupported:
            continue
        except PowerFailed as exc:  # It may have cut the power, so the next poll must not try again.
            message = f"{context.node} hangs, and its reset may have failed: {exc}"
        else:
            message = f"{context.node} hangs, and was reset through {driver.name} to start the old kernel"
            break
    if message:
        await context.report(Event.HOST_RESET_AFTER_HANG, message, Level.WARNING)
    return bool(message)


def _console_advice(context: Context) -> Iterator[str]:
    """Yield the advice for a node that has not come back from its reboot, beginning with its console."""
    progress = update_progress(context)
    if not progress.old_kernel:
        yield "Look at its console."
    elif progress.reset_helps:
        yield f"Reset it at its console: unless it has had a network, it starts kernel {progress.old_kernel}."
    else:
        yield f"Reset it at its console, and choose kernel {progress.old_kernel} in the boot menu."
    if context.plans("disarm_ha"):
        yield "Until it is back, the other nodes have no quorum, and cannot start guests."
    if context.operation.kind is Kind.REHEARSAL:
        yield "Start it from its disk, and then repair it."
    else:
        yield f"Then {context.operation.noun} it again, or repair it."


async def _check_kernel(context: Context) -> str:
    """End the kernel trial after a reboot, and return the kernel that the node runs.

    Raises `Incomplete` if the node has fallen back to the old kernel, or runs another one than expected.
    """
    node = context.node
    ask = partial(context.ask, seconds=SLOW_SECONDS)
    if (progress := update_progress(context)).before_restart is None:
        return "it was not rebooted"
    trial = await kernel_trial.read_trial(ask)
    current = await packages.read_updates(context, refresh=False)
    if current.kernel == progress.old_kernel:
        journal = f" Its journal says: {' '.join(trial.journal)}" if trial.journal else ""
        pinned = ""
        if current.kernel_pinned:
            pinned = f", which stays pinned until `provd host restart --unpin-kernel {node}`"
        message = (
            f"kernel {progress.next_kernel} did not work, so {node} has returned to {current.kernel}{pinned}."
        )
        failure = context.incomplete(Event.UPDATE_FELL_BACK, f"{message}{journal}")
        await context.app_state.write_pending()
        await kernel_trial.end(ask)
        raise failure
    await kernel_trial.end(ask)
    if progress.old_kernel:  # That may have removed the pin of the old kernel only now.
        current = await packages.read_updates(context, refresh=False)
    # A pin for one boot has ended with that boot, so the next kernel can be another one by now.
    if (expected := progress.next_kernel or current.next_kernel) not in ("", current.kernel):
        message = (
            f"{node} has rebooted, but runs kernel {current.kernel} instead of {expected}: "
            "check its boot loader"
        )
        raise context.incomplete(Event.UPDATE_NOTE, message)
    return current.kernel


RESTART_NODE = Step(
    name="restart_member",
    title="Reboot it when the cluster can do without it",
    do=request_reboot,
    is_irreversible=True,
    undo=Undo(_undo_restart, OFFLINE_SECONDS + 5, if_skipped=_restart_if_skipped),
    on_cancel=_on_cancel,
)
WAIT_FOR_BOOT = Step(name="wait_for_boot", title="Wait until it has started", do=_wait_for_boot)
CHECK_KERNEL = Step(name="check_kernel", title="Check its kernel", do=_check_kernel)
