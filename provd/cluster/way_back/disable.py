"""Disables the old system of a node, and reboots it into PXE. The cluster still lists it."""

from collections.abc import Awaitable, Callable
from functools import partial

import trio

from provd.baremetal.pxe.start_machine import NetworkStart
from provd.cluster.final_backup.back_up import require_guests_off, verify_final_backups
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.leave.steps import RELEASE
from provd.cluster.membership_lock import MembershipLock
from provd.cluster.quorum_guard import dependent_node
from provd.cluster.way_back import old_system
from provd.cluster.way_back.last_check import ENABLED_AGAIN, require_not_enabled
from provd.cluster.way_back.old_system import System
from provd.cluster.way_back.record import erased_guests, note_system, observe, own_record, update
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Cluster
from provd.domain.cluster.old_system import Observation, OldSystem
from provd.domain.cluster.way_back import console_advice
from provd.domain.errors import CannotInstall, ClusterFailed, SshFailed
from provd.domain.lifecycle import State
from provd.operations.context import Context
from provd.operations.step import Step
from provd.proxmox.commands.leave import disarm_command, pxe_reboot_command
from provd.store.database import now
from provd.system.polling import Pauses
from provd.system.ssh.ssh_client import Completed, Session

ASK_AGAIN_SECONDS = 30.0
"""How long a node is asked again. One that somebody has just reset refuses logins for a while."""
POLL_SECONDS = 2.0
_CHECK_CLUSTER = "Run `provd cluster check`, and start again."


def console_advice_in(cluster: Cluster, node: str) -> str:
    """Return the commands that bring the old system of this node back without provd."""
    rest = cluster.without_node(node)
    entry = cluster.node(node)
    dependent = dependent_node(cluster, node, entry.votes) if entry is not None else None
    return console_advice(
        node,
        is_only_node=not rest.nodes,
        dependent_node=dependent or "",
        votes=rest.expected_votes,
        has_qdevice=bool(cluster.qdevice_votes),
    )


async def hold_guests(context: Context) -> None:
    """Record the way back of the only node, and keep its next boots from starting guests."""
    if own_record(context) is None:
        await context.app_state.change(partial((await observe(context, is_alone=True)).save, context))
    if own_record(context) is None:
        raise ClusterFailed(f"{context.node} does not list itself as online.", advice=[_CHECK_CLUSTER])
    await context.report(Event.REBUILD_WAY_BACK, console_advice(context.node, is_only_node=True))
    await note_system(context, System.parse(await context.ask(old_system.command())))
    await update(context, Observation.DISABLE_BEGINS)
    await _note_disabled(context, System.parse(await _unless_enabled(context, context.ask, "hold")))


def _has_booted(context: Context) -> bool:
    """Whether the machine has followed the offer of the installer. Anybody can have reset it."""
    return context.host.state is not State.PXE_READY


async def must_reboot(context: Context) -> bool:
    """Whether the machine has yet to follow a reboot of this operation. provd can stop right before it."""
    record = own_record(context)
    if _has_booted(context):
        return False
    if record is None or record.rebooted_at is None or record.rebooted_at < context.operation.started_at:
        return True
    system = await old_system.probe(context.services.admin, context.node)
    if system is not None:
        await note_system(context, system)
    return system is not None and system.boot_id == record.boot_id


async def reboot(context: Context) -> None:
    """Select PXE boot for the next start, and reboot the old system. If that fails, ask the owner to.

    Raises `CannotInstall` if the system is in use again.
    """
    record = own_record(context)
    system = await _read_unused(context) if record is not None else None
    if _has_booted(context):
        return
    boot_id = system.boot_id if system is not None else ""
    await context.services[NetworkStart].select_network_boot(context.host)
    if record is not None:
        await update(context, boot_id=boot_id, rebooted_at=now(), watched_at=now())
    command = pxe_reboot_command(context.host.mac)
    try:
        await _unless_enabled(
            context, context.ask, "reboot", command, rebooted_at=record and record.rebooted_at
        )
    except ClusterFailed as exc:
        if _has_booted(context):
            return
        message = f"provd could not reboot {context.node} ({exc}). Do that by hand, and choose PXE boot"
        await context.report(Event.HOST_POWER_OFF_NEEDED, message, Level.WARNING)
    else:
        await context.report(Event.HOST_RESTARTED, f"rebooted {context.node} for its PXE boot")


async def _disable_and_reboot(context: Context) -> str:
    """Disable the node's cluster services, and reboot it. The owner reboots a node that provd cannot.

    Raises `CannotInstall` if a guest has run since its final backup, or could still be started.
    """
    departure = context.departure
    lock = context.services[MembershipLock]
    if departure is None or context.has_left or context.is_answered:
        return ""
    if context.services.admin.key is not None and not departure.keep_entry and await must_reboot(context):
        await lock.acquire(context.operation)
        if await _disable(await context.with_password()):
            await reboot(context)
    await lock.release(context.operation)  # Others can change the cluster while this machine boots.
    require_not_enabled(context)
    record = own_record(context)
    if context.has_left or (record is not None and record.state is OldSystem.DISABLED):
        return ""
    if erased_guests(context):
        raise CannotInstall(
            f"Nothing was erased. provd could not take {context.node} out of the cluster, so it could start "
            "its guests after their backups.",
            advice=["Start its old system, and run `provd cluster check`. Then start again."],
        )
    return "postponed until it is offline"


async def _read_unused(context: Context) -> System | None:
    """Read the old system, or return None if the machine has booted the installer instead.

    Raises `CannotInstall` if somebody has enabled the system again, or that is unknown.
    """
    last_attempt = trio.current_time() + ASK_AGAIN_SECONDS
    pauses = Pauses(POLL_SECONDS)
    while True:
        try:
            system = System.parse(await context.ask(old_system.command()))
            break
        except ClusterFailed as exc:
            if _has_booted(context):
                return None
            if trio.current_time() > last_attempt:
                raise CannotInstall(
                    f"provd could not check whether {context.node} is in use again: {exc}",
                    advice=[_CHECK_CLUSTER],
                ) from exc
        await pauses.wait()
    await note_system(context, system)
    require_not_enabled(context)
    return system


async def _unless_enabled(
    context: Context,
    run: Callable[[str], Awaitable[Completed]],
    verb: old_system.Verb,
    command: str = "",
    **if_refused: object,
) -> Completed:
    """Change the old system with a script that checks it first.

    If it is in use, this gives the record the fields `if_refused`, and raises `CannotInstall`.
    """
    require_not_enabled(context)
    mark = record.mark if (record := own_record(context)) is not None else context.run_name
    done = await run(old_system.command(verb, mark, command))
    if done.exit_status == old_system.ENABLED_AGAIN:
        await update(context, Observation.SEEN_ENABLED_AGAIN, **if_refused)
        raise CannotInstall(ENABLED_AGAIN.format(context.node))
    return done


async def _note_disabled(context: Context, system: System) -> None:
    """Record the system as provd has left it, which is what may come back."""
    await update(
        context,
        Observation.DISABLE_VERIFIED if system.is_disabled else Observation.DISABLE_BEGINS,
        boot_id=system.boot_id,
        config_version=system.config_version,
        key_digest=system.key_digest,
        host_digest=system.host_digest,
        watched_at=now(),
    )


async def _disarm(context: Context, session: Session) -> Completed:
    await update(context, Observation.DISABLE_BEGINS)
    done = await _unless_enabled(context, session.run, "disable", disarm_command())
    if done.exit_status != 0:  # It may have failed before its check.
        await _read_unused(context)
    return done


async def _disable(context: Context) -> bool:
    """Take the running node offline in a way that outlasts its reboot, and return whether it can reboot."""
    leave = context.services[ClusterLeave]
    node = context.node
    cluster = await context.services.admin.cluster(context.password, avoid=node)
    if (entry := cluster.node(node)) is None:  # Its owner has removed it since the gate.
        await leave.leave_when_offline(context)
        return True
    if own_record(context) is None:
        await context.app_state.change(partial((await observe(context)).save, context))
    record = own_record(context)
    if entry.online and record is not None and record.state is not OldSystem.UNTOUCHED:
        await _read_unused(context)  # HA is changed before the script runs, and its login can fail.
    if context.safeguards.guests_at_gate is not None:
        await require_guests_off(context)
    elif erased_guests(context):
        await verify_final_backups(context, opens_backups=False)
    if _has_booted(context):
        return False
    if record is not None:
        await context.report(Event.REBUILD_WAY_BACK, console_advice_in(cluster, node))
    try:
        await leave.take_offline(context, partial(_disarm, context))
    except SshFailed as exc:
        message = f"provd cannot disable the cluster services of {node}: {exc}"
        if entry.online and dependent_node(cluster, node, entry.votes):  # Its reboot would take the quorum.
            raise CannotInstall(message, advice=[_CHECK_CLUSTER]) from exc
        await context.report(Event.CLUSTER_REMOVAL_WAITS, message)
        return False
    if erased_guests(context):  # Only now can no guest start any more.
        await verify_final_backups(context, opens_backups=False)
    if (system := await _read_unused(context)) is None:
        return False
    await _note_disabled(context, system)
    return True


DISABLE_AND_REBOOT = Step(
    name="leave", title="Disable its cluster services and reboot", do=_disable_and_reboot, when=RELEASE.when
)
