# shellcheck shell=sh disable=SC2154
# Copies /etc/pve into $d. It reads the files, because a copy of config.db would miss the write-ahead log.
# Left out: links, and what Proxmox VE changes by itself and creates again.
cd etc/pve || exit
[ -e corosync.conf ] || [ -e pve-root-ca.pem ] || { echo "/etc/pve is empty: is pve-cluster running?" >&2; exit 1; }
list() {
    find -L . -mindepth 1 \( -path './.*' -o -path ./local -o -path ./lxc -o -path ./qemu-server -o -path ./openvz \
        -o -path ./priv/lock -o -path ./priv/authkey.key -o -path './authkey.pub*' -o -path ./pve-www.key \
        -o -path ./ha/manager_status -o -path ./ha/crm_commands -o -path './nodes/*/lrm_status*' \
        -o -name '*.tmp.[0-9]*' \) -prune -o -type f -print0 >"$1.unsorted" && sort -z "$1.unsorted" >"$1"
}
# A migration moves a file at any moment, so a copy counts only if the list is the same afterwards.
for _ in 1 2 3 4 5; do
    rm -rf "$d" && mkdir "$d" || exit
    if list "$work/before" && xargs -0 cp -L --parents --no-preserve=mode -t "$d" <"$work/before" &&
        list "$work/after" && cmp -s "$work/before" "$work/after"; then
        is_read=yes
        break
    fi 2>"$work/error"
done
[ -n "${is_read:-}" ] || { echo "/etc/pve could not be read: $(head -n 1 "$work/error")" >&2; rm -rf "$work"; exit 1; }
