# shellcheck shell=sh
# Without arguments, it prints the settings that name a server. With names or addresses, it prints where they are.
# Each line begins with the name of a fact, and the last one proves that none is missing. It touches no mount.

r="${PROVD_ROOT:-}"
export LC_ALL=C

show() { for file; do [ ! -f "$file" ] || cat "$file" || return; echo; done; }

# After a failed read, the record must keep its servers.
settings() {
    network="$(show "$r/etc/network/interfaces" "$r"/etc/network/interfaces.d/* "$r/etc/corosync/corosync.conf" &&
        ip route show default && show "$r/etc/resolv.conf")" || exit
    fstab="$(show "$r/etc/fstab")" && mounted="$(findmnt --raw --noheadings --nofsroot --output TARGET,SOURCE)" || exit
    printf '%s\n' "$network" | sed -nE 's/^[[:space:]]*(gateway|default via|nameserver|host:)/setting \1/p'
    {
        printf '%s\n' "$fstab"
        printf '%s\n' "$mounted" | awk '{ print $2, $1 }'
    } | awk '$1 ~ /^\/\/|^[^#].*:\// { print "mount", $1, $2 }'
    for unit in "$r"/etc/systemd/system/*.mount; do
        [ ! -f "$unit" ] || awk -F ' *= *' '{ gsub(/ /, "\\040", $2); set[$1] = $2 }
            END { print "mount", set["What"], set["Where"] }' "$unit" || exit
    done
}

# The kernel only knows the MAC address of a machine to which it has sent something.
locate() {
    case "$1" in
        *:*) addresses="$1" ;;
        *[!0-9.]*)
            sed 's/#.*//' "$r/etc/hosts" 2>/dev/null | tr -s ' \t' '\n' | grep -qixF -- "$1" || echo "dns $1"
            addresses="$(timeout 5 getent ahosts -- "$1" | awk '{ print $1 }' | sort -u)"
            ;;
        *) addresses="$1" ;;
    esac
    for address in $addresses; do
        echo "address $1 $address"
        via="$(ip route get "$address" 2>/dev/null | sed -n 's/.* via \(inet6 \)\{0,1\}\([^ ]*\).*/\2/p')"
        [ -z "$via" ] || echo "via $1 $via"
        ping -c 1 -W 1 "${via:-$address}" >/dev/null 2>&1
    done
}

if [ $# = 0 ]; then
    settings
else
    for host; do locate "$host" & done
    wait
    neighbours="$(ip neighbour)" || exit
    printf '%s\n' "$neighbours" | sed -n 's/^\([^ ]*\) .*lladdr \([^ ]*\).*/mac \1 \2/p'
fi
echo end
