# shellcheck shell=sh
# Whether the storage $1 may be used. Each use activates it: Proxmox VE mounts it, and creates its directories.
# A first look changes nothing, so it lists the storages that are active already.
may_use() {
    case " ${PROVD_ACTIVE_STORAGES-$1} " in *" $1 "*) return 0 ;; esac
    is_mounted "$1" && return
    echo "Proxmox VE does not list the storage '$1' as active" >&2
    return 1
}

# pvestatd lists no storage of a node as active while one of them hangs, so this looks at the node itself.
is_mounted() (
    option() {
        awk -v name="$1" -v key="$2" '/^[a-z]/ { own = $2 == name; if (own && key == "type") print $1 }
            own && $1 == key { print $2 }' "${PROVD_ROOT:-}/etc/pve/storage.cfg" 2>/dev/null
    }
    mounted() { findmnt --raw --noheadings --output TARGET,SOURCE | cut -d ' ' -f "$1" | grep -qxF -e "$2"; }
    path="$(option "$1" path)" point="$(option "$1" is_mountpoint)"
    case "$(option "$1" type)$point" in
        pbs:) ;;
        nfs: | cifs: | cephfs: | dir:1 | dir:yes | dir:on | dir:true) mounted 1 "${path:-/mnt/pve/$1}" ;;
        dir:/*) mounted 1 "$point" ;;
        dir:*) timeout 5 find "${PROVD_ROOT:-}$path/" -maxdepth 1 -name dump -o -name images 2>/dev/null | grep -q . ;;
        zfspool:) mounted 2 "$(option "$1" pool)" ;;
        *) false ;;
    esac
)
