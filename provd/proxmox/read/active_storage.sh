# shellcheck shell=sh
# Whether the storage $1 may be used. Each use activates it: Proxmox VE mounts it, and creates its directories.
# A first look changes nothing, so it lists the storages that are active already.
may_use() {
    case " ${PROVD_ACTIVE_STORAGES-$1} " in *" $1 "*) return 0 ;; esac
    echo "Proxmox VE does not list the storage '$1' as active" >&2
    return 1
}
