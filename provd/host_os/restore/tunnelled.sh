# shellcheck shell=sh
# Prints the name servers that are behind a tunnel, which has no link layer. It runs in the root directory.

awk '$1 == "nameserver" { print $2 }' etc/resolv.conf | while read -r server; do
    route="$(ip -o route get "$server" 2>/dev/null)"
    way="${route##* dev }"
    if read -r type 2>/dev/null <"sys/class/net/${way%% *}/type" && [ "$type" = 65534 ]; then echo "$server"; fi
done
