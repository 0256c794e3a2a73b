# shellcheck shell=sh
# Makes a single node a cluster of one. $1: the cluster's name. $2: the address of the node's host name.
# Exit status 3: it has not begun. 4: it has failed, and the node is a single node again.

# With another address, corosync would not start, and /etc/pve would stay read-only.
addresses="$(ip -o address)" || exit
case "$addresses" in
    *" $2/"* | *" $2 peer "*) ;;
    *)
        echo "its host name resolves to $2, which is not one of its addresses. Correct /etc/hosts there" >&2
        exit 3
        ;;
esac

r="${PROVD_ROOT:-}"
conf="$r/etc/pve/corosync.conf"
is_single() { [ -e "$r/etc/pve/pve-root-ca.pem" ] && [ ! -e "$conf" ]; }
is_single || { echo "it has a cluster configuration by now, or /etc/pve is not mounted" >&2; exit 3; }

new_files=
for file in authkey corosync.conf; do
    [ -e "$r/etc/corosync/$file" ] || new_files="$new_files $file"
done

# Without corosync, /etc/pve is only writable in the local mode of pmxcfs. Guests keep running meanwhile.
undo() {
    if ! is_single; then
        systemctl stop corosync pve-cluster && pmxcfs -l || return
        rm -f "$conf"
        removed=$?
        # The next pmxcfs waits until this one has released its lock.
        kill "$(cat "$r/run/pve-cluster.pid")" && [ "$removed" = 0 ] || return
    fi
    for file in $new_files; do rm -f "$r/etc/corosync/$file"; done
    systemctl reset-failed corosync pve-cluster
}

# The output is collected, so that a lost connection cannot end a command halfway.
trap '' HUP
# `pvecm create` also exits with 0 if its task fails, and can return before corosync has started.
# /etc/pve stays read-only for some more seconds. `pvecm updatecerts` waits for it.
said="$(pvecm create "$1" --link0 "$2" 2>&1 && [ -e "$conf" ] && systemctl start corosync 2>&1 &&
    pvecm updatecerts 2>&1)" && exit
undo >/dev/null 2>&1
if systemctl start pve-cluster >/dev/null 2>&1 && is_single; then status=4; else status=1; fi
echo "$said" >&2
exit "$status"
