"""The steps for guests that cannot move, and are shut down for a reboot of their node.

HA would stop its services hard after a while, or try to migrate them for ever. So it ignores them meanwhile.
"""

from collections.abc import Mapping, Sequence
from functools import partial

import trio
from attrs import evolve

from provd.cluster.drain import steps
from provd.cluster.drain.restart import restart_of
from provd.cluster.guests import autostart
from provd.cluster.guests.autostart import hold_only, start_command
from provd.cluster.ok_to_stop.gate import Gate
from provd.domain.activity import Event
from provd.domain.cluster.cluster import HaService
from provd.domain.errors import ClusterFailed, Incomplete
from provd.domain.steps import Idle
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.operations.step import Step
from provd.proxmox.commands.leave import ignore_command, manage_command
from provd.store import unfinished_steps
from provd.store.cluster import way_back
from provd.store.database import Db
from provd.store.guests import known_guests
from provd.system.polling import Pauses

POLL_SECONDS = 2.0


def unfinished_starts(context: Context) -> frozenset[int]:
    """Return the IDs of the host's guests that provd has shut down and still has to start again."""
    return frozenset(map(int, STOPPED.of(context)))


async def _left_off(context: Context) -> frozenset[int]:
    """Return the guests that an earlier operation has shut down, and that the node has not started since.

    A guest that has run since is the owner's responsibility again.
    """
    pending = unfinished_starts(context)
    return pending and pending - (await restart_of(context).progress()).started


async def mark_start_unfinished(context: Context, vmids: frozenset[int]) -> frozenset[int]:
    """Store that these guests, and those that an earlier attempt left off, have to be started. Return all."""
    await hold_only(STOPPED, context, pending := vmids | await _left_off(context))
    return pending


async def _leave_ha(context: Context) -> str:
    """Make HA ignore the services of the guests that will be shut down, and return their labels."""
    staying = {guest.vmid for guest in await context.services[Gate].guests_to_shut_down(context)}
    services = await context.services.admin.services_on(context.node, None)
    return await take_from_ha(
        context, [service for service in services if service.vmid in staying and not service.stays]
    )


async def take_from_ha(context: Context, services: Sequence[HaService]) -> str:
    """Make HA ignore these services and those of earlier attempts, and return their labels.

    They are first recorded, so that a later step returns them to HA.
    """
    await HA_IGNORED.take(context, {one.sid: "stopped" if one.stays else "started" for one in services})
    for sid in (pending := HA_IGNORED.of(context)):
        await context.services.admin.run(ignore_command(sid))
    return ", ".join(pending) or Idle("HA manages none of them")


async def _running(context: Context) -> frozenset[int]:
    """Return the IDs of all guests in the cluster that run.

    The cluster's list is some seconds old, so the node is asked directly for its own guests.
    """
    listed = await context.services.admin.guests(None, avoid=context.avoided_node)
    elsewhere = {guest.vmid for guest in listed if guest.node != context.node and guest.status != "stopped"}
    return await restart_of(context).running_guests() | elsewhere


async def _return_to_ha(context: Context) -> str:
    """Let HA manage the services again that provd has made it ignore, and return their labels.

    They are set to started if they run or should run. Raises `Incomplete` if the node or its guests are not
    ready for that.
    """
    if not (sids := HA_IGNORED.of(context)):
        return Idle("there are none")
    try:
        must_end_maintenance = context.has_unfinished(steps.END_MAINTENANCE.name)
        if must_end_maintenance or not await steps.has_left_maintenance(context):
            raise ClusterFailed(f"{context.node} is still in HA maintenance")
        if context.has_unfinished(unfinished_steps.BRING_BACK):
            raise ClusterFailed("its guests are not all back")
        if (await restart_of(context).progress()).is_busy:  # HA would stop them hard.
            raise ClusterFailed(f"{context.node} still shuts its guests down, or starts them")
        wanted = await _running(context) | await _left_off(context)
        # The owner may have changed or removed a service.
        for service in await context.services.admin.services(None):
            if service.sid in sids and service.state in ("ignored", "ignore"):
                await context.services.admin.run(manage_command(service.sid, started=service.vmid in wanted))
    except ClusterFailed as exc:
        raise context.incomplete(Event.UPDATE_NOTE, f"HA still ignores {', '.join(sids)}: {exc}") from exc
    return ", ".join(sids)


async def _release_ha(context: Context, _: Holds) -> None:
    """Return the ignored services to HA, unless the node is in maintenance or its guests are not back."""
    if any(map(context.has_unfinished, (steps.END_MAINTENANCE.name, unfinished_steps.BRING_BACK))):
        raise Incomplete
    await _return_to_ha(context)


def _manage_command(_: Db, held: Holds) -> str:
    commands = (f"ha-manager set {sid} --state {state}" for sid, state in held.originals.items())
    return f"Then give its guests back to HA with `{' && '.join(commands)}`"


async def _start_again(context: Context) -> str:
    """Start the guests that were shut down for the reboot, and return their labels.

    Raises `Incomplete` if any does not start in time.
    """
    if not (wanted := unfinished_starts(context)):
        return Idle("none was shut down")
    problems = [f"its guests did not start within {duration(autostart.START_SECONDS)}"]
    with trio.move_on_after(autostart.START_SECONDS):
        try:
            problems = await _start(context, wanted)
        except ClusterFailed as exc:
            problems = [f"provd could not start its guests: {exc}"]
    if problems:
        raise context.incomplete(Event.GUEST_NOT_STARTED, "; ".join(problems))
    names = context.store.read(lambda db: known_guests.labels(db, wanted))
    await context.report(Event.GUEST_STARTED, f"the guests that were shut down have started again: {names}")
    return names


async def _start(context: Context, wanted: frozenset[int]) -> list[str]:
    """Wait until the node has started its guests by itself, and start the wanted ones that are still off.

    Returns a message for each guest that does not start.
    """
    restart = restart_of(context)
    pauses = Pauses(POLL_SECONDS)
    has_waited = False
    while (progress := await restart.progress()).starts_guests or progress.is_busy:
        if not has_waited:
            await context.report(
                Event.OPERATION_WAITS, f"waiting until {context.node} has started its guests"
            )
        has_waited = True
        await pauses.wait()
    if not context.has_done("restart_member"):
        wanted = await _left_off(context)
    listed = await context.services.admin.guests(None, avoid=context.avoided_node)
    here = wanted & {guest.vmid for guest in listed if guest.node == context.node}
    errors: Mapping[int, str] = {}
    if off := here - await restart.running_guests():
        patient = evolve(restart, run=partial(context.ask, seconds=autostart.START_SECONDS))
        errors = await patient.start_guests(off)
        off -= await restart.running_guests()
    await hold_only(STOPPED, context, off)
    labels = {guest.vmid: guest.label for guest in listed}
    return [f"{labels[vmid]} did not start: {errors.get(vmid, 'see its task log')}" for vmid in sorted(off)]


def _stopped_on_cancel(context: Context, held: Holds) -> str:
    if context.has_done("wait_for_boot"):
        return f"{held.node} starts the guests that were shut down. Repair it if one stays off."
    if context.plans("restart_member"):
        return f"{held.node} goes on to shut its guests down, and then starts them again."
    return f"The guests that were shut down stay off until you repair {held.node}."


HA_IGNORED = HoldKind(
    name=way_back.IGNORED,
    describe=lambda _, held: f"HA ignores these services: {held.subjects}.",
    command=_manage_command,
    release=_release_ha,
    step=unfinished_steps.RETURN_TO_HA,
    seconds=40,
    needs_node=True,
    on_cancel=lambda _, held: (
        f"HA manages {held.subjects} again once the maintenance of {held.node} has ended."
    ),
    order=80,
    takes_from_ha=True,
)
STOPPED = HoldKind(
    name=way_back.STOPPED,
    describe=lambda db, held: (
        f"These guests were shut down for its reboot: {known_guests.labels(db, map(int, held.originals))}."
    ),
    command=lambda _, held: start_command(held.node, held.originals),
    release=None,
    step=unfinished_steps.START_AGAIN,
    needs_node=True,
    on_cancel=_stopped_on_cancel,
    order=60,
)
LEAVE_HA = Step(name="leave_ha", title="Take the guests that cannot migrate from HA", do=_leave_ha)
START_AGAIN = Step(
    name=unfinished_steps.START_AGAIN, title="Start the guests that were shut down", do=_start_again
)
RETURN_TO_HA = Step(name=unfinished_steps.RETURN_TO_HA, title="Give its guests back to HA", do=_return_to_ha)
