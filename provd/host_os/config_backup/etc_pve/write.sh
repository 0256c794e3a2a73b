# shellcheck shell=sh
# Makes a new system the only node of a cluster that has a saved /etc/pve. It can run again at any point.
# Arguments: the node's name, provd's public SSH key, then those of `pvecm create`. The files are in $source.
# Without those of `pvecm create`, the node stays standalone.
# It prints a line "refused PATH" for each file that /etc/pve did not take, and keeps those in $refused.
r="${PROVD_ROOT:-}" node="$1" key="$2"
shift 2
pve="$r/etc/pve" source="$r/run/provd-cluster-files" mark="$r/var/lib/pve-cluster/provd-restores"
refused="$r/var/lib/pve-cluster/provd-refused"
fail() { echo "$1" >&2; exit 1; }
exec 9>"$r/var/lock/provd-cluster-files"
flock 9

[ -e "$pve/pve-root-ca.pem" ] || [ -d "$pve/nodes" ] || fail "/etc/pve is not mounted"
[ "$(cut -d . -f 1 "$r/etc/hostname")" = "$node" ] || fail "its host name is not $node, so it would have no guests"
if [ ! -e "$mark" ]; then
    if [ -e "$pve/corosync.conf" ] || [ -e "$r/etc/corosync/authkey" ]; then fail "it is in a cluster already"; fi
    for guest in "$pve"/nodes/*/qemu-server/*.conf "$pve"/nodes/*/lxc/*.conf; do
        [ ! -e "$guest" ] || fail "it has guests already"
    done
    : >"$mark" || exit
fi

# Once it is complete, nothing is written again: the owner may have begun to work with it.
if [ ! -e "$pve/corosync.conf" ] && [ ! -e "$mark.standalone" ]; then
    cd "$source" || exit
    rm -rf "$refused" && mkdir -m 700 "$refused" || exit
    # A file that is cut off is removed, because the rest can have another meaning.
    # shellcheck disable=SC2016
    find . -type f -exec sh -c 'pve="$1" refused="$2"; shift 2; for file; do
        if mkdir -p "$pve/${file%/*}" && true >"$pve/$file"; then
            cat "$file" >"$pve/$file" && cmp "$file" "$pve/$file" >&2 && continue
            rm -f "$pve/$file"
        fi
        cp --parents "$file" "$refused" || exit
    done' write "$pve" "$refused" {} + || fail "/etc/pve did not take all files"
    cd "$refused" || exit
    for file in storage.cfg pve-root-ca.pem priv/pve-root-ca.key nodes/*/qemu-server/*.conf nodes/*/lxc/*.conf; do
        [ ! -e "$file" ] || fail "/etc/pve did not take $file, which the cluster needs"
    done
    cd / || exit
    if [ $# -eq 0 ]; then
        : >"$mark.standalone" || exit
    else
        # Its output is collected, so that a lost connection cannot end it halfway.
        said="$(pvecm create "$@" 2>&1 9>&-)" || fail "$said"
    fi
fi
rm -rf "$source"
[ ! -d "$refused" ] || find "$refused" -type f -printf 'refused %P\n'

# /etc/pve stays read-only for some seconds after corosync has quorum. `pvecm updatecerts` waits for that.
[ $# -eq 0 ] || systemctl start corosync 9>&- || exit
if [ ! -s "$mark" ]; then
    pvecm updatecerts --force >&2 9>&- && systemctl reload-or-restart pvedaemon pveproxy 9>&- || exit
    echo "certified" >"$mark"
fi
grep -qsF -- "$key" "$pve/priv/authorized_keys" || echo "$key" >>"$pve/priv/authorized_keys"
