"""The steps that put a node into maintenance and migrate its guests away, and that reverse both."""

from collections.abc import Sequence
from functools import partial

from attrs import evolve

from provd.cluster.drain.away import with_warning
from provd.cluster.drain.migrate import GuestMigration
from provd.cluster.drain.version_lag import why_too_old_for
from provd.cluster.leave.leave import ClusterLeave
from provd.cluster.ok_to_stop.gate import Gate
from provd.cluster.ok_to_stop.guests import ALLOW_RESTART
from provd.cluster.rescued_guests.rename_volumes import rename_before_migrating_back
from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Guest, HaService
from provd.domain.errors import ClusterFailed
from provd.domain.operations import Guests
from provd.domain.text.wording import listed
from provd.operations.context import Context
from provd.operations.holds import HoldKind, Holds
from provd.operations.step import Situation, Step
from provd.store import unfinished_steps
from provd.store.cluster import maintenance
from provd.store.database import Db
from provd.store.guests import known_guests


def _drains(situation: Situation) -> bool:
    """Whether the host is a node of the cluster, and the operation is to put it into maintenance."""
    return situation.is_node and situation.options.drain


def _moves(situation: Situation) -> bool:
    """Whether the operation drains the node, and also has provd migrate its guests."""
    return _drains(situation) and situation.options.guests is not Guests.STAY


async def _start_maintenance(context: Context) -> None:
    """Put the node into maintenance, and wait until HA has migrated its services away.

    It first waits for running tasks, checks that the drain is safe, and records that the maintenance has to
    end.
    """
    await context.services[Gate].wait_for_tasks(context)
    await context.services[Gate].require_safe_drain(context)
    services = await context.services.admin.services_on(context.node, context.password)
    _require_restart_consent(context, services)
    await MAINTENANCE.take(context, {context.node: ", ".join(one.sid for one in services if not one.stays)})
    await context.services[ClusterLeave].drain(context)


def _require_restart_consent(context: Context, services: Sequence[HaService]) -> None:
    """Raise `ClusterFailed` if HA would restart a container without consent.

    The checks do not see one that a task had locked, or that has started since.
    """
    if context.departure is None or context.departure.guests is not Guests.MOVE:
        return
    discarded = context.safeguards.discarded
    if containers := [
        f"CT {service.vmid}"
        for service in services
        if service.sid.startswith("ct:") and not service.stays and service.vmid not in discarded
    ]:
        raise ClusterFailed(
            f"HA would restart {listed(containers)} to empty {context.node}.", advice=[ALLOW_RESTART]
        )


async def _involves_ha(context: Context) -> bool:
    """Whether HA may know of the node's maintenance.

    True if that cannot be read. With HA services, the request can still be in its queue.
    """
    admin = context.services.admin
    node = context.node
    password = context.password
    try:
        return await admin.uses_ha(password, avoid=node) or await admin.is_in_maintenance(node, password)
    except ClusterFailed:
        return True


async def _end_maintenance(context: Context) -> None:
    """End the node's HA maintenance. Raises `Incomplete` if that fails or could overwrite a protected volume.

    HA maintenance outlives a reboot (pve-docs, ha-manager.adoc), and a rebuild under the same name.
    """
    node = context.node
    if not await _involves_ha(context):
        await context.report(Event.MAINTENANCE_ENDED, f"the maintenance of {node} has ended")
        return
    try:
        await context.services[Gate].require_safe_return(context)
    except ClusterFailed as exc:
        raise context.incomplete(Event.MAINTENANCE_REMAINS, f"{node} stays in HA maintenance: {exc}") from exc
    try:
        await context.services.admin.set_maintenance(node, on=False)
    except ClusterFailed as exc:
        command = f"ha-manager crm-command node-maintenance disable {node}"
        message = f"{node} is still in HA maintenance ({exc}): run `{command}`"
        raise context.incomplete(Event.MAINTENANCE_REMAINS, message) from exc
    await context.report(Event.MAINTENANCE_ENDED, f"HA maintenance of {node} has ended")


async def _objection(context: Context, guest: Guest) -> str:
    """Return why the guest must not migrate back to the node, or "" if it may.

    The node's QEMU can be too old, or old volumes can be in the way.
    """
    return await why_too_old_for(context, guest) or await rename_before_migrating_back(context, guest)


async def _end_maintenance_if_fit(context: Context) -> None:
    """End the node's maintenance.

    Raises `Incomplete` instead if HA would return a guest that cannot run there.
    """
    try:
        await GuestMigration(context.services.admin).require_fit_for_ha(context, partial(_objection, context))
    except ClusterFailed as exc:
        message = f"{context.node} stays in HA maintenance: {exc.reason.cause}"
        raise context.incomplete(Event.MAINTENANCE_REMAINS, message) from exc
    await _end_maintenance(context)


async def has_left_maintenance(context: Context) -> bool:
    """Wait until HA has taken the node out of maintenance, and return False after a timeout.

    The only node of a cluster is never put there. Raises `ClusterFailed`.
    """
    return not context.avoided_node or await GuestMigration(context.services.admin).wait_for_maintenance_end(
        context
    )


async def _end_maintenance_and_wait(context: Context) -> str:
    """End the maintenance, and wait until HA has returned the guests. Return a warning if some stay away."""
    migration = GuestMigration(context.services.admin)
    try:
        expected = await context.services.admin.displaced_from(context.node, context.password)
    except ClusterFailed:
        expected = frozenset()  # The next call reports it.
    await _end_maintenance_if_fit(context)
    for line in context.store.read(lambda db: maintenance.deleted_guests(db, context.host_id)):
        await context.report(Event.GUEST_STAYS, line, Level.WARNING)
    if not (away := await migration.wait_for_ha(context, expected)):
        return ""
    names = context.store.read(lambda db: known_guests.labels(db, away))
    message = f"HA leaves these guests on other nodes, for example because of a rule: {names}"
    await context.report(Event.GUEST_STAYS, message, Level.WARNING)
    return message


def _end_command(db: Db, held: Holds) -> str:
    command = f"ha-manager crm-command node-maintenance disable {held.node}"
    return with_warning(db, held, f"If HA has {held.node} in maintenance, run `{command}`")


def _describe_maintenance(_: Db, held: Holds) -> str:
    if services := "".join(held.originals.values()):
        return f"The node is in HA maintenance. It had these HA services: {services}."
    return "The node is in maintenance."


async def _move(context: Context) -> None:
    """Migrate the node's guests to other nodes, as the gate plans it."""
    context = await context.with_password()
    await GuestMigration(context.services.admin).move_away(
        context, partial(context.services[Gate].next_moves, context)
    )


async def _return(context: Context) -> None:
    await GuestMigration(context.services.admin).move_back(context, partial(_objection, context))


MAINTENANCE = HoldKind(
    name="maintenance",
    describe=_describe_maintenance,
    command=_end_command,
    release=lambda context, _: _end_maintenance(context),
    step="end_maintenance",
    seconds=15,
    needs_node=True,
    on_cancel=lambda _, held: (
        f"provd ends the HA maintenance of {held.node}: HA may migrate services back to it."
    ),
    order=40,
)
"""Its original value names the services that HA has run on the node."""
START_MAINTENANCE = Step(
    name="start_maintenance",
    title="Start HA maintenance",
    do=_start_maintenance,
    when=_drains,
)
MOVE_GUESTS = Step(name="move_guests", title="Migrate its guests away", do=_move, when=_moves)
END_MAINTENANCE = Step(
    name=MAINTENANCE.step,
    title="End HA maintenance",
    do=_end_maintenance_if_fit,
    keeps_login=True,
    when=lambda situation: (
        situation.joins and (_drains(situation) or MAINTENANCE.step in situation.unfinished)
    ),
)
END_MAINTENANCE_AND_WAIT = evolve(END_MAINTENANCE, do=_end_maintenance_and_wait)
RETURN_GUESTS = Step(
    name=unfinished_steps.RETURN_GUESTS,
    title="Migrate its guests back",
    do=_return,
    keeps_login=True,
    when=lambda situation: (
        situation.joins and (_moves(situation) or unfinished_steps.RETURN_GUESTS in situation.unfinished)
    ),
)
