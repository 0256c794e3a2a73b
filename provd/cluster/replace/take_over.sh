# shellcheck shell=sh
# Moves the configuration of a guest to this node, as HA does when it recovers one. The arguments are its
# directory, ID, node and checksum, and the keys of the volumes that become comments.
# Proxmox VE turns its replication jobs around by itself (pve-guest-common, ReplicationState.pm).

nodes="${PROVD_ROOT:-}/etc/pve/nodes"
old="$nodes/$3/$1/$2.conf" new="$nodes/$(hostname | cut -d . -f 1)/$1/$2.conf" checksum="$4"
shift 4

[ "$(cksum <"$old")" = "$checksum" ] || { echo "its configuration has just changed" >&2; exit 1; }
[ ! -e "$new" ] || { echo "$new exists" >&2; exit 1; }
mkdir -p "${new%/*}" || exit
[ $# -gt 0 ] || exec mv "$old" "$new"

# The volumes go first, so that the guest is never here with a path that means something else on this node.
saved="$new.before-replica"
cat "$old" >"$saved" || exit
awk -F : -v keys=" $* " '/^\[/ { past = 1 } !past && index(keys, " " $1 " ") { printf "#" } { print }' \
    "$saved" >"$old.provd-new" && mv -f "$old.provd-new" "$old" || exit
mv "$old" "$new" && exit
[ ! -e "$old" ] || cat "$saved" >"$old"
exit 1
