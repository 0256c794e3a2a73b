"""Gives a node the installer's storage for guests back, which its join has dropped."""

from provd.domain.activity import Event, Level
from provd.domain.cluster.cluster import Storage
from provd.domain.errors import ClusterFailed, ProfileFailed, SshFailed
from provd.domain.provisioning.disk_options import options_key
from provd.domain.provisioning.install_plan import RAIDS
from provd.domain.provisioning.local_storage import (
    LOCAL_STORAGES,
    addition,
    of_other_systems,
    restriction,
)
from provd.domain.steps import Idle
from provd.host_os.scripts import run_script
from provd.operations.context import Context
from provd.operations.step import Step
from provd.provisioning.rebuild.options import if_announced
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading


async def _has_thin_pool(context: Context, storage: Storage) -> bool:
    """Whether the storage is a thin pool that the node has."""
    pool = f"{storage.pool}/{storage.thinpool}"
    return bool(storage.thinpool and await run_script(context.run, '! lvs "$1" >&2 || echo yes', pool))


async def _add_storage(context: Context) -> str:
    """Add the storage of the node's file system, and say how to restrict those that it cannot have.

    Raises `Incomplete`, because the node works without it.
    """
    admin = context.services.admin
    node = context.node
    change = None
    try:
        with reading(node, "its storages", silence=RETRY_LOGIN_SECONDS):
            filesystem = await run_script(context.run, "findmnt -n -o FSTYPE /")
            if filesystem not in RAIDS:
                raise ProfileFailed(f"the installer has none for the file system {filesystem!r}")
            own = LOCAL_STORAGES[options_key(filesystem)]
            storages = await admin.storages(context.password)
            nodes = [cluster_node.name for cluster_node in (await admin.cluster(context.password)).nodes]
            lacking = of_other_systems(own, node, storages)
            # The owner's script can have made such a pool, also in place of the installer's.
            made = [storage for storage in lacking if await _has_thin_pool(context, storage)]
            change = addition(own, node, storages)
            if change and made and not await run_script(context.run, f"! {own.probe} >&2 || echo yes"):
                change = None
            if change:
                await run_script(context.run, f"{own.probe} && {change.command}")
    except (ClusterFailed, ProfileFailed, SshFailed) as exc:
        by_hand = f". Correct that, and repair the host or run `{change.command}` on it" if change else ""
        message = f"could not add the storage for guests on {node}: {exc}{by_hand}"
        raise context.incomplete(Event.PROFILE_FAILED, message) from exc
    for storage in (storage for storage in lacking if storage not in made):
        command = restriction(storage, node, nodes).command
        message = (
            f"the system disk of {node} has no {storage.id}. To take it away from that node, run `{command}`"
        )
        await context.report(Event.PROFILE_APPLIED, message, Level.WARNING)
    return f"added {change.id}" if change else Idle("nothing to add")


ADD_STORAGE = Step(
    name="add_storage",
    title="Add its storage for guests",
    do=_add_storage,
    when=if_announced("add_storage", lambda options: options.adds_storage),
)
