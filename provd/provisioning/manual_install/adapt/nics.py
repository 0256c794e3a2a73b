"""Replaces the NIC names that the installer has pinned: its nic0 need not be the node's nic0."""

import re
from collections.abc import Collection, Mapping, Sequence
from itertools import chain, count

from provd.host_os.config_backup import paths
from provd.host_os.config_backup.paths import FileTopic
from provd.host_os.config_backup.read.collect import Detail, read_settings
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import Entry
from provd.host_os.restore import actions, network
from provd.host_os.restore.nics import PhysicalNic, read_nics
from provd.host_os.restore.plan import RestorePlan
from provd.host_os.restore.preview import shown
from provd.host_os.scripts import Run, run_script

_PIN = re.compile(r"usr/local/lib/systemd/network/50-pmx-(.+)\.link")

# The initrd has copies of the link files.
_FINISH = """\
for file in "$r"/usr/local/lib/systemd/network/50-pmx-*.link; do [ -s "$file" ] || rm -f "$file"; done
[ -e "$r/run/provd-initramfs-wanted" ] || exit 0
update-initramfs -u -k all >&2 && rm "$r/run/provd-initramfs-wanted"
"""


def other_names(
    nics: Sequence[PhysicalNic], old: Mapping[str, str], used: Collection[str]
) -> Mapping[str, str]:
    """Choose a name for each NIC that gets no `old` one, and return the names by MAC address.

    A NIC keeps its name, unless an old NIC has that, or the profile has `used` the one from its hardware. The
    last resort is the first free `nicN`.
    """
    names: dict[str, str] = {}
    others = [nic for nic in nics if str(nic.mac) not in old]
    for nic in others:
        taken = {"", *old.values(), *names.values(), *(other.name for other in others if other is not nic)}
        own = sorted((nic.name, nic.new_name), key=lambda name: name not in used)
        spare = (f"nic{number}" for number in count())
        names[str(nic.mac)] = next(name for name in chain(own, spare) if name not in taken)
    return names


async def name_nics(run: Run, plan: RestorePlan) -> str:
    """Rename the system's NICs to the names in the restore plan, and rebuild the initrd if needed.

    Returns a text that lists the renames. Raises `ProfileFailed`.
    """
    await actions.await_rename(run)
    new = await read_settings(run, Detail.FILES)
    present = network.nic_names(new)
    pins = {path: pin[1] for path in new.files if (pin := _PIN.fullmatch(path))}
    nics = [nic for nic in await read_nics(run) if str(nic.mac) in present]
    others = other_names(nics, plan.nic_mapping, plan.profile_names)
    wanted = {**others, **plan.nic_mapping}
    changed = network.renames(wanted, new)
    if changed:
        # udev takes the first file that matches a NIC, and ignores an empty one.
        stale = {path: Entry.of("") for path, name in pins.items() if name in changed}
        rest = SystemFiles({path: entry for path, entry in new.entries.items() if path not in stale})
        missing = plan.missing_files(rest)
        old = {path: entry for path, entry in missing.items() if paths.topic_of(path) is FileTopic.NIC_NAMES}
        moved = network.link_files({mac: name for mac, name in others.items() if name != present[mac]}, {})
        await actions.rename_nics(run, new, wanted, {**stale, **moved, **old})
    await run_script(run, _FINISH)
    return shown(f"{name} is {other} now" for name, other in changed.items())
