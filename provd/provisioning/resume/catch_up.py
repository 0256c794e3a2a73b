"""Updates the record of a paused operation with what it did after that record was backed up."""

from contextlib import suppress
from functools import partial

import trio
from attrs import evolve

from provd.cluster.ceph.steps import CEPH_STOPPED, NOOUT, STOP_CEPH, note_lost_services
from provd.cluster.drain.away import put_guest
from provd.cluster.drain.steps import MOVE_GUESTS
from provd.domain.errors import ClusterFailed
from provd.domain.operations import Guests, Kind, Stage
from provd.domain.provisioning.restore import Restore
from provd.operations.context import Context
from provd.provisioning.rebuild.steps import restore
from provd.provisioning.resume.comparison import SECONDS, read_cluster
from provd.store import steps, unfinished_steps
from provd.store.cluster import baselines, departures
from provd.store.guests import guests_away
from provd.store.host_changes import Change
from provd.store.host_os import config_backup


async def record_moved_guests(context: Context) -> None:
    """Record the guests that the operation has moved off its node without its record showing it.

    Then they are returned, or the host lists them as unfinished steps. Guests that HA manages are left out,
    because HA returns them.
    """
    departure = context.departure
    admin = context.services.admin
    had = context.store.read(lambda db: baselines.of(db, context.operation.id)).guests
    if not had or departure is None or departure.guests is Guests.STAY or context.has_done(MOVE_GUESTS.name):
        return
    # Without an answer, each of them may have moved.
    places: dict[int, str] = dict.fromkeys(had, "") if context.plans(MOVE_GUESTS.name) else {}
    with trio.move_on_after(SECONDS), suppress(ClusterFailed):
        by_ha = {service.vmid for service in await admin.services(context.password) if not service.stays}
        places = {
            guest.vmid: guest.node
            for guest in await admin.guests(context.password, avoid=context.avoided_node)
            if guest.vmid in had and guest.vmid not in by_ha and guest.node.lower() != context.node.lower()
        }
    may_restart = departure.guests is Guests.RESTART

    def write(change: Change) -> None:
        """Record each moved guest for its return, unless it has such a record already."""
        for vmid, node in places.items():
            if guests_away.home_of(change.db, vmid) is None:
                put_guest(change.db, context.host_id, vmid, node, may_restart=may_restart)

    if places:
        await context.app_state.change(write)


async def record_stopped_ceph(context: Context) -> None:
    """Take the holds of a step that was about to stop Ceph. The backup of provd before that step lacks them.

    Their release changes nothing if the step has not got that far.
    """
    rows = context.store.read(lambda db: steps.of(db, context.operation.id))
    if any(row.name == STOP_CEPH.name and row.started and row.outcome is None for row in rows):
        for kind in (CEPH_STOPPED, NOOUT):
            await kind.take(context, {context.node: ""})


async def record_departure(context: Context) -> None:
    """Record that the node of a rebuild has left the cluster, if it has and the record does not show it.

    This runs before the rebuild is cancelled, so that the next one restores the node's configuration.
    """
    departure = context.departure
    if context.operation.kind is Kind.REBUILD and departure is not None and departure.stage is Stage.ASKED:
        with suppress(ClusterFailed):
            if (await read_cluster(context)).node(context.node) is None:
                await context.app_state.change(
                    partial(_mark_restore_unfinished, context, context.safeguards.ceph)
                )


def _mark_restore_unfinished(context: Context, runs_ceph: bool, change: Change) -> None:
    """Mark the node as having left, and record restoring its files and starting Ceph as unfinished steps.

    If the pinned configuration backup has no files, a copy of the latest one is pinned instead.
    """
    db = change.db
    host_id = context.host_id
    departures.set_stage(db, context.operation.id, Stage.LEFT)
    pinned = config_backup.pinned(db, host_id)
    latest = config_backup.latest(db, host_id)
    if pinned is None or latest is None:
        return
    if not pinned.has_archive:
        copy = config_backup.copy(db, latest.id, context.operation.id)
        config_backup.set_facts(db, copy, evolve(pinned.facts, ceph=latest.facts.ceph))
        config_backup.pin(db, host_id, copy)
    if pinned.facts.restore is not Restore.CLEAN:
        message = "It has left the cluster. Rebuild it, and it gets its configuration back."
        unfinished_steps.put(db, host_id, restore.FILES.name, message)
    if runs_ceph:
        note_lost_services(db, host_id, context.node)
