# shellcheck shell=sh
# Prints the MAC address of the machine that has the address $1, `nobody`, or `far` if a router is in between.
# A machine that ignores ping still answers ARP.
route="$(ip route get "$1")" || exit
case "$route" in
    *" via "*) exec echo far ;;
    "local "*) # This node has it, and is not its own neighbour.
        device="$(ip -o address show to "$1" | awk '{ print $2; exit }')"
        ip -o link show dev "$device" | sed -n 's|.* link/ether \([^ ]*\).*|\1|p'
        exit
        ;;
esac
ping -c 1 -W 1 "$1" >/dev/null 2>&1
[ $? -le 1 ] || exit 1
neighbours="$(ip neighbour)" || exit
printf '%s\n' "$neighbours" | awk -v ip="$1" '$1 == ip && $4 == "lladdr" { mac = $5 } END { print mac ? mac : "nobody" }'
