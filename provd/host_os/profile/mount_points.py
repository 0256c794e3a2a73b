"""Finds the file system that the directory of a storage is meant to be on."""

import re
from collections.abc import Mapping
from pathlib import PurePosixPath

from attrs import frozen

from provd.host_os.restore.mounts import unescape
from provd.host_os.scripts import Run, read_script

# Prints the real path, and then `mounted SOURCE TARGET` or `listed SOURCE TARGET` for each file system.
_READ = """\
path="$(realpath -m -- "$r$1")" && echo "${path#"$r"}" && sed 's/^/mounted /' "$r/proc/mounts" || exit
[ ! -e "$r/etc/fstab" ] || sed '/^[[:space:]]*#/d; s/^/listed /' "$r/etc/fstab" || exit
sed -n 's/^Where *= */listed unit /p' "$r"/etc/systemd/system/*.mount 2>/dev/null
zfs list -H -t filesystem -o name,mountpoint,canmount 2>/dev/null |
    awk '$3 == "on" { print "listed", $1, $2 }'
"""


@frozen
class MountPoint:
    path: str
    is_mounted: bool


async def mount_point_of(run: Run, directory: str) -> MountPoint | None:
    """Return the nearest mount point above a directory, even if nothing is mounted there now.

    None if that belongs to the root file system or its ZFS pool. Raises `ProfileFailed`.
    """
    real, _, output = (await read_script(run, _READ, directory)).partition("\n")
    rows = re.findall(r"(?m)^(mounted|listed)[ \t]+(\S+)[ \t]+(/\S*)", output)
    listed = {unescape(target): source for _, source, target in rows}
    mounted = {unescape(target): source for kind, source, target in rows if kind == "mounted"}
    point = nearest_mount_point(real, listed | mounted)
    return MountPoint(point, point in mounted) if point else None


def nearest_mount_point(directory: str, sources: Mapping[str, str]) -> str:
    """Return the nearest of these mount points above a directory, or nothing if it is the system's."""
    by_path = {PurePosixPath(target): source for target, source in sources.items()}
    root = PurePosixPath("/")
    above = (PurePosixPath(directory), *PurePosixPath(directory).parents)
    point = next((path for path in above if path in by_path), root)
    return (
        "" if point == root or _disks_of(by_path[point]) == _disks_of(by_path.get(root, "")) else str(point)
    )


def _disks_of(source: str) -> str:
    """Return the device in the source of a mount, or the pool of a ZFS dataset."""
    return source.partition("/")[0] or source
