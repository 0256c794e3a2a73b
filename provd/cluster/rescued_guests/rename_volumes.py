"""Renames the old volumes of a host before a migration brings others with their names."""

from collections.abc import Sequence

import trio

from provd.cluster.drain.migrate import MIGRATION_SECONDS
from provd.cluster.old_volumes.rename_command import rename_command
from provd.cluster.rescued_guests import storage_route
from provd.cluster.rescued_guests.devices import HomeNode
from provd.cluster.rescued_guests.observe import HomeObservation, observe_home
from provd.cluster.rescued_guests.record import save_observation
from provd.domain.activity import Event
from provd.domain.cluster.cluster import Guest
from provd.domain.errors import ClusterFailed, Conflict, SshFailed
from provd.domain.recovery.failback import RescuedGuest, UnusedVolume
from provd.domain.recovery.old_volume_names import dated
from provd.domain.text.wording import duration
from provd.operations.context import Context
from provd.proxmox.read.probe import run_on
from provd.store.recovery import failback
from provd.system.ssh.ssh_client import Completed


async def observe_and_save(context: Context, guest: RescuedGuest) -> HomeObservation:
    """Read the state of the guest's original node, save which old volumes are gone or renamed, and return it.

    That has to be saved before a migration can use their names.
    """
    observed = await observe_home(context.services.admin, context.host, [guest])
    await context.app_state.change(lambda change: save_observation(change.db, context.host_id, observed))
    return observed


async def rename_old_volumes(
    context: Context, guest: RescuedGuest, home: HomeNode, volumes: Sequence[str]
) -> None:
    """Give these old volumes on the node their dated names, so that a migration cannot destroy them.

    Raises `ClusterFailed`, `SshFailed` and `Conflict`.
    """
    names = {
        unused.volume.name: dated(unused.volume.name, unused.guest.at)
        for unused in _kept(context)
        if unused.volume.name in volumes
    }
    if not names:
        return
    for old, new in names.items():
        await context.report(Event.GUEST_MOVES, f"renaming the old volume {old} on {home.node} to {new}")
        command = rename_command(guest.vmid, old, new)
        if (done := await run_slow(context, home.node, command)).exit_status != 0:
            raise ClusterFailed(storage_route.not_renamed(old, home, done.last_lines))
    after = (await observe_and_save(context, guest)).home
    for old, new in names.items():
        if after.has(old) or not after.has(new):
            raise ClusterFailed(f"{home.node} does not list its old volume {old} as {new}")


async def rename_before_migrating_back(context: Context, guest: Guest) -> str:
    """Rename the old volumes that a guest's migration back to the host could destroy.

    Returns why it must not migrate back, or an empty string. Its volumes can have got other names while it
    was on another node.
    """
    if (
        record := next((unused.guest for unused in _kept(context) if unused.guest.vmid == guest.vmid), None)
    ) is None:
        return ""
    try:
        observed = await observe_and_save(context, record)
        if (stored := observed.configs.get(guest.vmid)) is None or stored.node == observed.home.node:
            return ""
        kept = {unused.volume.name for unused in _kept(context)}
        volumes, obstacle = storage_route.conflicting_volumes(
            stored, observed.home, storage_route.Route(), kept
        )
        if not obstacle:
            await rename_old_volumes(context, record, observed.home, volumes)
    except (ClusterFailed, SshFailed, Conflict) as exc:
        return str(exc)
    return obstacle


def _kept(context: Context) -> list[UnusedVolume]:
    """Return the old volumes that provd has recorded on the operation's host."""
    return context.store.read(lambda db: failback.old_volumes(db, context.host_id))


async def run_slow(context: Context, node: str, command: str) -> Completed:
    """Run a command that may take as long as a migration. Raises `ClusterFailed` and `SshFailed`."""
    with trio.move_on_after(MIGRATION_SECONDS):
        return await run_on(context.services.admin, node, command)
    raise ClusterFailed(f"{node} did not answer within {duration(MIGRATION_SECONDS)}")
