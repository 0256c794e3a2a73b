# shellcheck shell=sh
# Makes a single node a cluster of one. $1: the cluster's name. $2: the address of the node's host name.

# With another address, corosync would not start, and /etc/pve would stay read-only.
addresses="$(ip -o address)" || exit
case "$addresses" in
    *" $2/"* | *" $2 peer "*) ;;
    *)
        echo "its host name resolves to $2, which is not one of its addresses. Correct /etc/hosts there" >&2
        exit 3
        ;;
esac

# The output is collected, so that a lost connection cannot end the command halfway.
trap '' HUP
if ! said="$(pvecm create "$1" --link0 "$2" 2>&1)"; then
    echo "$said" >&2
    exit 1
fi
# /etc/pve stays read-only for some seconds. This waits for it.
pvecm updatecerts >&2
