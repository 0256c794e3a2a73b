# shellcheck shell=sh
# ROLE ADDRESS [MOUNT_POINT]: succeeds if that server answers this node. It follows roles.sh.
# It mounts a share of /etc/fstab or of a mount unit, because nothing else tries that again.
# With the role `stale`, it only detaches a dead mount of a storage, which Proxmox VE then mounts again.

r="${PROVD_ROOT:-}" address="$2" path="${3:-}"
export LC_ALL=C
fail() { echo "$*" >&2; exit 1; }

# shellcheck disable=SC2016
accepts() { timeout 3 bash -c ': <"/dev/tcp/$0/$1"' "$address" "$1" 2>/dev/null; }

# A firewall can drop the ping, but it has to tell its MAC address.
is_there() {
    ping -c 1 -W 2 "$address" >/dev/null 2>&1 ||
        ip neighbour | awk -v it="$address" '$1 == it && / REACHABLE/ { found = 1 } END { exit !found }'
}

# It can answer for this name without the internet.
resolves() {
    command -v dig >/dev/null || { accepts 53; return; }
    dig +time=2 +tries=1 "@$address" localhost >/dev/null
}

is_in_fstab() {
    path="$path" awk '$1 !~ /^#/ { gsub(/\\040/, " ", $2); sub(/\/+$/, "", $2); if ($2 == ENVIRON["path"]) found = 1 }
        END { exit !found }' "$r/etc/fstab" 2>/dev/null
}

# No cache has the free space.
asks_server() { timeout -s KILL 10 stat -f -- "$r$path"; }

# A restored server does not know the file handles of the old one, so such a mount never works again.
drop_if_stale() {
    case "$(asks_server 2>&1)" in
        *": Stale file handle" | *": Transport endpoint is not connected") is_there && umount --lazy "$r$path" ;;
    esac
}

shares() {
    unit="$(systemd-escape --path --suffix=mount "$path" 2>/dev/null)"
    if is_in_fstab; then
        set -- mount --fstab "$r/etc/fstab" --target "$path"
    elif [ -f "$r/etc/systemd/system/$unit" ]; then
        set -- systemctl start "$unit"
    else
        is_there && { [ ! -e "$r$path" ] || asks_server; } # This node may not mount it at all.
        return
    fi
    drop_if_stale
    { timeout -s KILL 10 mountpoint -q "$r$path" || timeout -s KILL 20 "$@"; } && asks_server
}

case "$1:$path" in
    stale:/*) drop_if_stale ;;
    *:/*) shares || fail "$path does not answer" ;;
    name_server:) resolves || fail "$address answers no DNS query" ;;
    qdevice:)
        port="$(qdevice_option port)"
        [ -n "$(voters)" ] || accepts "${port:-5403}" || fail "$address accepts no connection to corosync-qnetd"
        ;;
    *) is_there || fail "$address does not answer" ;;
esac
