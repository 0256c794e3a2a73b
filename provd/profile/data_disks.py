"""Takes the data disks of the old system into use again. Nothing on them is formatted or replaced.

ZFS pools contain the name of their host. LVM activates its volume groups by itself. Other file systems come
back with the entries of the old /etc/fstab, and with the mount units of directories from Proxmox VE's pages.
"""

from collections.abc import Iterator, Sequence

from provd.domain.errors import ProfileFailed
from provd.profile.restore.archive import encode
from provd.profile.restore.mounts import Mount, unescape
from provd.profile.scripts import Run, run_script

# The rebuilt host has its old name but another host ID, so zpool(8) asks for -f. Pools of other hosts, which
# may see the same disks, stay alone. So do pools with a root file system, which would hide the present one.
_IMPORT = """\
imported= failed=
for volume in $(awk '!/^ *#/ && NF && !/noauto/ { print $1 }' "$r/etc/crypttab" 2>/dev/null); do
    systemctl daemon-reload
    timeout 60 systemctl --no-ask-password start "systemd-cryptsetup@$(systemd-escape "$volume")" >&2 ||
        failed="$failed $volume was not unlocked."
done
for id in $(zpool import 2>/dev/null | sed -n 's/^ *id: //p'); do
    if ! said="$(zpool import -N "$id" 2>&1)"; then
        case "$said" in
            *"Last accessed by $(hostname) "*) said="$(zpool import -N -f "$id" 2>&1)" ;;
            *"Last accessed by "*) continue ;;
            *) false ;;
        esac || { failed="$failed $said"; continue; }
    fi
    pool="$(zpool list -H -o guid,name | sed -n "s/^$id[[:space:]]*//p")"
    if zfs list -rH -o mountpoint "$pool" | grep -qx /; then
        zpool export "$pool"
        continue
    fi
    zfs get -rH -t filesystem,volume -o name,value keylocation "$pool" | sed -n 's|.file://.*||p' |
        while read -r dataset; do zfs load-key "$dataset" >&2; done
    zfs mount -a >&2
    imported="$imported $pool"
done
[ -z "$failed" ] || { echo $failed >&2; exit 1; }
echo $imported
"""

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


async def import_data_disks(run: Run, mounts: Sequence[Mount]) -> str:
    """Returns the pools, directories and units. Raises `ProfileFailed`."""
    found, failures = [], []
    for script, text in _scripts(mounts):
        try:
            found.append(await run_script(run, *script, stdin=encode(text)))
        except ProfileFailed as exc:  # the other disks do not depend on it
            failures.append(str(exc))
    if failures:
        raise ProfileFailed("; ".join(failures))
    return ", ".join(filter(None, found))


def _scripts(mounts: Sequence[Mount]) -> Iterator[tuple[Sequence[str], str]]:
    """Each with its arguments, and its input."""
    yield (_IMPORT,), ""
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
