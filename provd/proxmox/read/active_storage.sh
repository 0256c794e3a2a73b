# shellcheck shell=sh
# Whether the storage $1 may be used. Each use activates it: Proxmox VE mounts it, and creates its directories.
# A first look changes nothing, so it lists the storages that are active already.
may_use() {
    case " ${PROVD_ACTIVE_STORAGES-$1} " in
        *" $1 "*) ;;
        *) is_active_here "$1" || { echo "Proxmox VE does not list the storage '$1' as active" >&2 && return 1; } ;;
    esac
    ! has_dead_mount "$1" || { echo "the mount of the storage '$1' does not answer" >&2 && return 1; }
}

storage_option() {
    awk -v name="$1" -v key="$2" '/^[a-z]/ { own = $2 == name; if (own && key == "type") print $1 }
        own && $1 == key { print $2 }' "${PROVD_ROOT:-}/etc/pve/storage.cfg" 2>/dev/null
}

# A listing may take minutes on a slow node. A share whose server is gone would never end it.
has_dead_mount() (
    path="$(storage_option "$1" path)"
    path="${path:-/mnt/pve/$1}"
    awk -v at="$path/" '$3 ~ /^(nfs|cifs|smb|ceph|fuse)/ && index(at, $2 "/") == 1 { found = 1 } END { exit !found }' \
        "${PROVD_ROOT:-}/proc/mounts" 2>/dev/null || exit
    timeout -s KILL 20 stat -f -- "${PROVD_ROOT:-}$path" >/dev/null 2>&1
    [ $? -ge 124 ]
)

# pvestatd lists no storage of a node as active while one of them hangs, so this looks at the node itself.
is_active_here() (
    r="${PROVD_ROOT:-}" storage="$1"
    option() { storage_option "$storage" "$1"; }
    mounts() { findmnt --raw --noheadings --output TARGET,SOURCE,FSTYPE; }
    # Whether something is mounted at $1, from a source with $2 in its name.
    is_mount_point() {
        mounts | awk -v at="$1" -v from="${2:-}" '$1 == at && $3 != "autofs" && (from == "" || index($2, from))' | grep -q .
    }
    # A look below an automount point would mount it.
    has_directories() {
        mounts | awk -v at="$1/" 'index(at, $1 "/") == 1 { type = $3 } END { exit type == "autofs" }' &&
            timeout 5 find "$r$1/" -maxdepth 1 -name dump -o -name images 2>/dev/null | grep -q .
    }
    mapper_name() { option "$1" | sed 's/-/--/g'; }
    is_mapped() { grep -qsx -e "$(mapper_name vgname)-$1" "$r"/sys/block/dm-*/dm/name; }
    path="$(option path)" point="$(option is_mountpoint)"
    case "$(option type)$point" in
        pbs:) ;;
        nfs: | cifs:) is_mount_point "${path:-/mnt/pve/$storage}" "$(option server)" ;;
        cephfs: | *:1 | *:yes | *:on | *:true) is_mount_point "${path:-/mnt/pve/$storage}" ;;
        *:/*) is_mount_point "$point" ;;
        dir:* | btrfs:*) has_directories "$path" ;;
        zfspool:) mounts | cut -d ' ' -f 2 | grep -qxF -e "$(option pool)" ;;
        lvm:) is_mapped '[^-].*' ;;
        lvmthin:) is_mapped "$(mapper_name thinpool)\(-tpool\)\?" ;;
        *) false ;;
    esac
)
