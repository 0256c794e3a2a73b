# shellcheck shell=sh
# Makes all nodes reload corosync's key, and keeps a quorum that rests on votes that were set by hand.
# The arguments are the command that sets those votes. Without any, the nodes have a majority.
#
# A reload restores the configured votes, and HA resets a node after a minute without quorum. So this script
# sets them again by itself, also if its connection is gone or corosync-cfgtool hangs.

trap '' HUP PIPE
export LC_ALL=C

# Prints the number of nodes and whether they have quorum, such as `1Yes`.
partition() { corosync-quorumtool -s 2>/dev/null | awk '/^(Nodes|Quorate):/ { printf "%s", $2 }'; }

reload() { output="$(corosync-cfgtool -R 2>&1)" || { echo "$output" >&2 && false; }; }

# If a node has dropped out meanwhile, nobody has confirmed that it is off.
keep_quorum() { [ "$(partition)" != "${before%Yes}No" ] || "$@" >/dev/null 2>&1; }

before=
[ $# = 0 ] || before="$(partition)"
if [ "$before" = "${before%Yes}" ]; then
    reload
    exit
fi

(reload && { keep_quorum "$@" || true; }) &
# corosync can apply the votes after corosync-cfgtool has ended.
rounds=3
while [ "$rounds" -gt 0 ]; do
    sleep 1
    keep_quorum "$@"
    kill -0 $! 2>/dev/null || rounds=$((rounds - 1))
done
wait $!
