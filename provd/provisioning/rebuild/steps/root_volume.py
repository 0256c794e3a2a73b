"""Grows the root volume of a new system, to which the installer gives about a quarter of the disk at most."""

import trio
from attrs import evolve

from provd.baremetal.installer.sizes import inherits_sizes
from provd.domain.activity import Event
from provd.domain.errors import ProfileFailed
from provd.domain.provisioning.disk_options import LvmOptions
from provd.domain.provisioning.disk_sizes import ROUNDING, NewDisk, fitted
from provd.domain.steps import Idle
from provd.host_os.profile.apply import HostProfiles
from provd.host_os.scripts import run_script
from provd.host_os.system_disk import grow_root, read_volume_group, size
from provd.operations.context import Context
from provd.operations.step import Situation, Step
from provd.provisioning.rebuild.options import RebuildOptions, is_manual_install
from provd.store.baremetal import disk_selections

GROW_SECONDS = 600.0
NAME = "grow_root"


async def _grow(context: Context) -> str:
    """Give the root volume its old size, and on a larger disk the added space if it had filled the old one.

    Raises `Incomplete`, because the node works without it.
    """
    old = context.host.layout
    server_type = context.services[HostProfiles].server_types.of(context.host)
    selection = context.store.read(lambda db: disk_selections.of_host(db, context.host_id))
    try:
        with trio.fail_after(GROW_SECONDS):
            filesystem = await run_script(context.run, "findmnt -n -o FSTYPE /")
            if old is None or not old.lvm.maxroot or not inherits_sizes(old, server_type, filesystem):
                return Idle("it does not have the sizes of the old system")
            group = await read_volume_group(context.run)
            disk = NewDisk.selected(selection, old) if selection else NewDisk(0, is_other=False)
            wanted = fitted(old.lvm, old, evolve(disk, size=disk.size or group.size + 1))
            assert isinstance(wanted, LvmOptions)
            gained = await grow_root(context.run, group, wanted.maxroot or 0)
    except (ProfileFailed, trio.TooSlowError) as exc:
        why = str(exc) or "it took too long"
        message = f"could not grow the root volume of {context.node}: {why}. Check `lvs` on the host"
        raise context.incomplete(Event.PROFILE_FAILED, message) from exc
    if group.root + gained < old.lvm.maxroot - ROUNDING:
        return f"there is only room for {size(group.root + gained)} of the former {size(old.lvm.maxroot)}"
    return f"it has {size(group.root + gained)}" if gained else Idle("it has its size")


def _had_root_volume(situation: Situation) -> bool:
    """Whether provd installs over a system with LVM, or an earlier operation has left this step open."""
    if is_manual_install(situation):
        return False
    options = situation.options
    if isinstance(options, RebuildOptions) and options.layout is not None:
        return options.layout.lvm.maxroot is not None
    return NAME in (situation.planned - situation.done) | situation.unfinished


GROW_ROOT = Step(name=NAME, title="Grow the root volume", do=_grow, when=_had_root_volume, keeps_login=True)
