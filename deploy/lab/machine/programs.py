"""Replacements for programs of Proxmox VE that only record their calls.

Tests can check the calls, and scripts on a simulated machine cannot reboot or change the real one.
"""

from pathlib import Path
from shlex import quote

from deploy.lab.cluster.node import clock, switch
from deploy.lab.machine import clients, kernels, raw_disks, volumes
from deploy.lab.machine.packages import APT_GET, APT_MARK, LIST_VERSIONS
from deploy.lab.machine.root_directory import write_file

LOG = "var/log/programs.log"
POWER = "run/initctl"
"""A FIFO like that of sysvinit: the machine reads `reboot` or `poweroff` from it."""

_SILENT = (
    "update-initramfs",
    "grub-install",
    "rmmod",
    "sysctl",
    "hostnamectl",
    "pvenode",
    "findfs",
    "mount",
    "umount",
    "swapon",
    "df",
    "ifquery",
    "dkms",
    "ldconfig",
    "newaliases",
    "update-ca-certificates",
    "locale-gen",
    "systemd-hwdb",
    "apt-cache",
    "modinfo",
    "apt",
    "service",
    "debconf-set-selections",
)
# From psmisc, which Proxmox VE does not install.
_MISSING = ("fuser", "killall", "pstree")
# The kernel command line from GRUB's configuration, like grub-mkconfig.
_UPDATE_GRUB = """\
cd "$PROVD_ROOT/etc/default" && mkdir -p "$PROVD_ROOT/boot/grub" || exit 1
for file in ./grub ./grub.d/*.cfg; do [ ! -f "$file" ] || . "$file"; done
set -- root=/dev/mapper/pve-root ro $GRUB_CMDLINE_LINUX $GRUB_CMDLINE_LINUX_DEFAULT
echo "$*" > "$PROVD_ROOT/boot/grub/cmdline"
"""
# `udevadm info --query=property --name=/dev/sda`
_UDEVADM = """\
for word; do
    case "$word" in --name=*|--path=*) cat "$PROVD_ROOT/run/udev/${word##*/}";; esac
done
"""
_MODPROBE = """\
for alias; do :; done
case "$*" in *--resolve-alias*) cat "$PROVD_ROOT/run/modules/$alias";; esac
"""
_PVESUBSCRIPTION = """\
case "$1" in
    set) echo "$2" >"$PROVD_ROOT/etc/subscription";;
    get) [ ! -e "$PROVD_ROOT/etc/subscription" ] || sed 's/^/key: /' "$PROVD_ROOT/etc/subscription";;
esac
"""
_FINDMNT = """\
on_zfs() { grep -qs root=ZFS= "$PROVD_ROOT/etc/kernel/cmdline"; }
case "$*" in
    *" FSTYPE /") on_zfs && echo zfs || cat "$PROVD_ROOT/run/filesystem" 2>/dev/null || echo ext4;;
    "-nv -o SOURCE /") on_zfs && echo rpool/ROOT/pve-1 || echo /dev/mapper/pve-root;;
    *" --output TARGET,SOURCE") ! on_zfs || echo "/ rpool/ROOT/pve-1";;
esac
"""
_DPKG_QUERY = f"""\
{LIST_VERSIONS}case "$*" in
    *"-f package "*) list_versions; exit;;
    *Conffiles*) exit;;
    *Abbrev*)
        for file in "$PROVD_ROOT"/boot/vmlinuz-*; do
            [ ! -e "$file" ] || echo "ii  proxmox-kernel-${{file##*/vmlinuz-}}-signed"
        done
        exit;;
    *Package*)
        cd "$PROVD_ROOT/var/lib/dpkg/info" || exit
        for file in *; do [ ! -e "$file" ] || echo "${{file%.list}}"; done
        exit;;
    *Provides*) cat "$PROVD_ROOT"/var/lib/dpkg/info/*.provides 2>/dev/null | sed 's/^/installed, /'; exit;;
esac
for name; do :; done
[ -e "$PROVD_ROOT/var/lib/dpkg/info/$name.list" ] && printf installed && exit
echo "dpkg-query: no packages found matching $name" >&2
exit 1
"""
# The data disks of the machine, see `data_disks`. A pool that another system has used needs -f.
_ZPOOL = """\
[ "$*" != "list -vHP rpool" ] || exec printf '\\t/dev/root\\tONLINE\\n'
[ "$1 $2" != "status -LP" ] || exec cat "$PROVD_ROOT/run/rpool"
cd "$PROVD_ROOT/../disks" 2>/dev/null || exit 0
imported="$PROVD_ROOT/var/lib/zfs/imported"
[ -d "$imported" ] || mkdir -p "$imported"
for last; do :; done
if [ "$1" = import ]; then
    shift
    while [ "$1" = -d ]; do shift 2; done
    set -- import "$@"
fi
case "$*" in
    "list "*)
        for disk in $(ls "$imported"); do
            case "$*" in *guid*) printf '%s\\t' "$(cksum <"$disk/data" | cut -d ' ' -f 1)";; esac
            echo "$(cat "$disk/name")"
        done | uniq;;
    import)
        for disk in $(grep -ls zfs_member */kind | cut -d / -f 1); do
            ! cmp -s "$disk/data" "${previous:-}/data" || continue # The other half of a mirror.
            previous="$disk"
            [ -e "$imported/$disk" ] || echo "   pool: $(cat "$disk/name")
     id: $(cksum <"$disk/data" | cut -d ' ' -f 1)
  state: ONLINE
 status: The pool was last accessed by another system."
        done;;
    "import "*)
        for disk in $(grep -ls zfs_member */kind | cut -d / -f 1); do
            [ "$(cksum <"$disk/data" | cut -d ' ' -f 1)" = "$last" ] || continue
            if ! cmp -s "$disk/machine" "$PROVD_ROOT/etc/machine-id" && [ "$3" != -f ]; then
                echo "cannot import '$disk': pool was previously in use from another system." >&2
                echo "Last accessed by $(cat "$disk/host") (hostid=1) at Sun Mar  1 12:00:00 2026" >&2
                exit 1
            fi
            cat "$PROVD_ROOT/etc/machine-id" >"$disk/machine"
            cat "$PROVD_ROOT/etc/hostname" >"$disk/host"
            : >"$imported/$disk"
            [ ! -e "$disk/files" ] || cp -RT "$disk/files" "$PROVD_ROOT/$(cat "$disk/name")"
        done;;
esac
"""
_ZFS = """\
case "$*" in "list "*"snapshot "* | "list "*logicalreferenced | "rename "*@*)
    exec "$PROVD_ROOT/usr/local/bin/zfs-snapshots" "$@";;
esac
# Only a pool that Proxmox VE has created has a list of its datasets.
for last; do :; done
for disk in "$PROVD_ROOT"/../disks/*; do
    [ -e "$disk/datasets" ] && [ "$(cat "$disk/name")" = "${last%%/*}" ] || continue
    case "$*" in
        "create "*) echo "$last" >>"$disk/datasets";;
        "list $last") grep -qxF "$last" "$disk/datasets" || exit;;
    esac
done
case "$*" in "get "*encryption*) printf 'encryption\\toff\\n';; esac
"""
_VGS = """\
cd "$PROVD_ROOT/../disks" 2>/dev/null && for disk in $(grep -lsE "LVM2|osd" */kind | cut -d / -f 1); do
    case "${0##*/}" in pvs) printf '  /dev/%s' "$(cd "$PROVD_ROOT/run/slots" && grep -lx "$disk" *)";; esac
    echo "  $(cat "$disk/name")"
done
exit 0
"""
# The machine's `thin-pools` names others than the installer's. Without `volumes`, it has a large disk.
_LVS = """\
case "$*" in *"lv_size,vg_size,vg_free pve/root") exec echo "  103079215104 347892350976 17179869184";; esac
case "$*" in pve/*)
    [ "$(findmnt -n -o FSTYPE /)" != zfs ] || exit 5
    { cat "$PROVD_ROOT/../thin-pools" 2>/dev/null || echo pve/data; } | grep -qx "$*"
    exit;;
esac
case "$*" in *lv_name,lv_size,lv_metadata_size*)
    printf '  %s\\n' 'data 214748364800 2147483648' 'root 103079215104' 'swap 8589934592';;
esac
"""
_LSBLK = """\
case "$1" in --output-all | --json) exit 0;; esac
[ "$1" != -nrs ] || { echo dm-1 lvm; exit; }
for last; do :; done
slot="$(cat "$PROVD_ROOT/run/slots/${last#/dev/}")"
disk="$PROVD_ROOT/../disks/$slot"
if grep -qs "\\"$slot\\"" "$PROVD_ROOT/../system.json"; then
    uuid="$(sed 's/.*"uuid": "\\([^"]*\\)".*/\\1/' "$PROVD_ROOT/../system.json")"
    echo 'NAME="pve-root" FSTYPE="ext4" LABEL="" MOUNTPOINT="/"' 'TYPE="part"' "UUID=\\"$uuid\\""
fi
[ -e "$disk/kind" ] || exit 0
label=
kind="$(sed 's/^osd$/LVM2_member/' "$disk/kind")"
[ "$kind" = LVM2_member ] || label="$(cat "$disk/name")"
echo "NAME=\\"${last#/dev/}\\" FSTYPE=\\"$kind\\" LABEL=\\"$label\\" MOUNTPOINT=\\"\\"" \\
    'TYPE="disk"' "UUID=\\"on-$slot\\""
"""
# See `firmware.BootOrder`.
_EFIBOOTMGR = """\
cd "$PROVD_ROOT/../efivars" 2>/dev/null || exit 2
case "$*" in
    -v) echo "BootOrder: $(cat BootOrder)"; cat entries;;
    "-q -o "*) printf %s "$3" >new && mv new BootOrder;;
    "-q -n "*) printf %s "$3" >new && mv new BootNext;;
    *) exit 1;;
esac
"""
_SYSTEMCTL = """\
for word; do
    case "$word" in reboot|poweroff|halt) exec "$PROVD_ROOT/usr/local/bin/$word";; esac
done
exec "$PROVD_ROOT/usr/local/bin/systemctl" "$@"
"""
_POWER = {"reboot": "reboot", "shutdown": "poweroff", "poweroff": "poweroff", "halt": "poweroff"}


def install_programs(root: Path) -> None:
    """Create them in ROOT/usr/local/bin, in addition to existing programs."""
    bodies = dict.fromkeys(_SILENT, "") | {
        name: f'case "$*" in *-r*) what=reboot;; *) what={what};; esac\n'
        f'echo "$what" 1<> "$PROVD_ROOT/{POWER}"\n'  # does not wait for a reader, as `>` would
        for name, what in _POWER.items()
    }
    bodies |= dict.fromkeys(_MISSING, 'echo "sh: ${0##*/}: not found" >&2\nexit 127\n')
    bodies |= {
        "update-grub": _UPDATE_GRUB,
        "apt-get": APT_GET,
        "apt-mark": APT_MARK,
        "dpkg-query": _DPKG_QUERY,
    }
    bodies |= kernels.PROGRAMS | raw_disks.PROGRAMS
    bodies["lvextend"] = volumes.LVEXTEND
    bodies["findmnt"] = _FINDMNT
    bodies["efibootmgr"] = _EFIBOOTMGR
    bodies["timedatectl"] = clock.TIMEDATECTL
    bodies["udevadm"] = _UDEVADM
    bodies["modprobe"] = _MODPROBE
    bodies["pvesubscription"] = _PVESUBSCRIPTION
    bodies |= {
        "zpool": _ZPOOL,
        "zfs": _ZFS,
        "vgs": _VGS,
        "pvs": _VGS,
        "lvs": volumes.LVS + _LVS,
        "lsblk": _LSBLK,
    }
    bodies["hostname"] = 'if [ $# -eq 0 ]; then cat "$PROVD_ROOT/etc/hostname"; fi\n'
    bodies["uname"] = '[ "$*" != -m ] || exec echo x86_64\nexec /bin/uname "$@"\n'
    bodies["lspci"] = 'echo "00:00.0 Host bridge: simulated"\n'
    if switch.port_of(root.parent) is not None:
        client = f'[ ! -e "$PROVD_ROOT/{switch.CUT_OFF}" ] || exit 7\nexec "/usr/bin/${{0##*/}}" "$@"\n'
        bodies |= dict.fromkeys(("curl", "wget"), client)
    head = f"#!/bin/sh\nPROVD_ROOT={quote(str(root))}\n"
    programs = {root / "usr/local/bin" / name: body for name, body in clients.with_guards(bodies).items()}
    # The existing one does not support reboots, so this one precedes it in PATH.
    programs[root / "usr/local/sbin/systemctl"] = _SYSTEMCTL
    for program, body in programs.items():
        if not program.exists():
            note = f'printf \'%s\\n\' "{program.name} $*" >> "$PROVD_ROOT/{LOG}"\n'
            program.write_text(head + note + body)
            program.chmod(0o755)
    # They are part of the system, not additions of an operator.
    own = [f"/{file.relative_to(root)}" for file in root.glob("usr/local/*bin/*")]
    listing = "\n".join(
        [
            *own,
            "/.machine.json",
            "/.machine.lock",
            "/.sshd.pid",
            "/root/.curlrc",
            "/root/.wgetrc",
            "/etc/os-release",
            "/etc/ssh/sshd_config",
            "",
        ]
    )
    write_file(root / "var/lib/dpkg/info/proxmox-ve.list", listing)
