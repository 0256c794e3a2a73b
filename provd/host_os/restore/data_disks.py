"""Takes the data disks of the old system into use again. Nothing on them is formatted or replaced.

ZFS pools contain the name of their host. LVM activates its volume groups by itself. Other file systems come
back with the entries of the old /etc/fstab, and with the mount units of directories from Proxmox VE's pages.
"""

from collections.abc import Collection, Iterator, Sequence
from importlib.resources import files

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import encode
from provd.host_os.restore.mounts import Devices, FstabEntry, unescape
from provd.host_os.scripts import Run, run_script

LONGEST_RESULT = 1500
"""The most characters in the result of a script, which names each pool that was left alone."""

_IMPORT = files(__package__).joinpath("import-pools.sh").read_text()

# The entry comes as input, because it may have a password. It stays if the mount fails, for the next start.
_MOUNT = """\
fstab="$r/etc/fstab" entry="$(cat)"
if ! awk '!/^ *#/ { print $3 == "swap" ? $1 : $2 }' "$fstab" 2>/dev/null | grep -qxF -- "$1"; then
    printf '%s\\n' "$entry" >>"$fstab" && systemctl daemon-reload && printf '%s\\n' "$2" || exit
fi
[ "$3" != swap ] || exec swapon --all --ifexists
mkdir -p "$r$2" || exit
[ "$3" != now ] || mountpoint -q "$2" || timeout 60 mount --fstab "$fstab" --target "$2" >&2
"""

_ENABLE = """\
unit="$r/etc/systemd/system/$1"
if [ ! -e "$unit" ]; then
    mkdir -p "${unit%/*}" && cat >"$unit" && systemctl daemon-reload && printf '%s\\n' "$1" || exit
fi
[ "$2" = never ] || systemctl enable "$1" >&2 || exit
[ "$2" != now ] || timeout 60 systemctl start "$1" >&2
"""


def data_pools(system: SystemFiles) -> frozenset[str] | None:
    """Return the ZFS pools that a system had imported, except its root pool, or None if that is unknown."""
    if "provd/zfs-pools" not in system.entries:
        return None
    return system.names("zfs-pools") - {Devices.of(system).root_pool}


async def import_data_disks(
    run: Run, mounts: Sequence[FstabEntry], pools: Collection[str] | None = None
) -> str:
    """Import the ZFS `pools` on the new system, and restore its `mounts`. `pools` is from `data_pools`.

    Returns the pools, directories and units. If any fails, it tries the rest, and then raises
    `ProfileFailed`.
    """
    results = []
    failures = []
    for script, text in _scripts(mounts, pools):
        try:
            results.append(await run_script(run, *script, stdin=encode(text), limit=LONGEST_RESULT))
        except ProfileFailed as exc:  # the other disks do not depend on it
            failures.append(str(exc))
    if failures:
        raise ProfileFailed("; ".join(failures))
    return ", ".join(filter(None, results))


def _scripts(
    mounts: Sequence[FstabEntry], pools: Collection[str] | None
) -> Iterator[tuple[Sequence[str], str]]:
    """Yield the script that imports the pools, then one per mount, each with its arguments and its input."""
    yield (_IMPORT, "unknown" if pools is None else "listed", "\n".join(sorted(pools or ()))), ""
    for mount in mounts:
        # CephFS and the storages in /mnt/pve exist only after the join.
        needs_cluster = "ceph" in mount.type or mount.source.startswith("/mnt/pve/")
        when = "later" if needs_cluster or not mount.was_mounted else "now"
        when = "never" if "noauto" in mount.options else when
        if mount.unit:
            yield (_ENABLE, mount.unit, when), mount.text
        elif mount.type == "swap":
            yield (_MOUNT, mount.source, mount.source, "swap"), mount.line
        else:
            yield (_MOUNT, mount.target, unescape(mount.target), when), mount.line
