"""Deletes old volumes that the owner no longer wants."""

from collections.abc import Collection
from functools import partial

from provd.cluster.old_volumes.nodes import run_on_node
from provd.cluster.rescued_guests.observe import HomeObservation, observe_home
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import Host
from provd.domain.recovery.failback import UnusedVolume
from provd.domain.recovery.old_volume_names import is_dated, without_base
from provd.proxmox.admin import ClusterAdmin
from provd.proxmox.read.guests import output_of
from provd.proxmox.ssh.shell import shell
from provd.recovery.failback.choices import chosen, idle_host
from provd.store.host_changes import AppState, Change
from provd.store.recovery import failback


async def delete_old_volumes(
    app_state: AppState, admin: ClusterAdmin, host: Host, words: Collection[str], by: str
) -> None:
    """Delete the old volumes that `words` name, or none if one of them must stay.

    Raises `NotFound`, `Conflict`, `ClusterFailed` and `SshFailed`.
    """
    await app_state.authority.require()
    unused_volumes = chosen(
        app_state.store.read(lambda db: failback.old_volumes(db, host.id)), words, host.hostname
    )
    observed = await observe_home(admin, host, [unused.guest for unused in unused_volumes])
    for unused in unused_volumes:
        if reason := _why_not(unused, observed):
            raise Conflict(f"provd has deleted nothing, because {reason}")
    node = observed.home.node
    for unused in unused_volumes:
        app_state.store.read(partial(idle_host, host_id=host.id))
        name = unused.volume.name
        if observed.home.has(name) is not False:
            await output_of(run_on_node(admin, node), shell('pvesm free "$1"', name))
        # That command can exit with 0 although its task has failed.
        if (await observe_home(admin, host, [unused.guest])).home.has(name) is not False:
            raise ClusterFailed(f"{name} may still be on {node}. See the task log of that node")
        await app_state.change(partial(_forget, host, name, by))


def _why_not(unused: UnusedVolume, observed: HomeObservation) -> str:
    """Return why this old volume must not be deleted, or an empty string."""
    name = unused.volume.name
    if not is_dated(name, unused.guest.at):  # Only that name proves that it is still the same volume.
        return f"it has not renamed {name}. You can discard that volume without deleting it"
    for guest in observed.configs.values():
        if without_base(name) in {without_base(volume.name) for volume in guest.config.all_volumes()}:
            return f"{guest.label} has {name} in its configuration. Remove it there in Proxmox VE"
    return ""


def _forget(host: Host, name: str, by: str, change: Change) -> None:
    failback.forget_volume(change.db, host.id, name)
    message = f"{by} deleted the old volume {name} on {host.hostname}"
    change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host.id))
