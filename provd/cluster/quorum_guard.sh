# shellcheck shell=sh
# Lowers the expected votes of a cluster of two whenever only one certain node is missing. See quorum_guard.py.
# It ends when that node is removed or a third one is added, when corosync stops, or when $pid_file has another ID.

pid_file="$1" node="$2" own_votes="$3" all_votes="$4" stable_seconds="$5" status="$6"
conf="${PROVD_ROOT:-}/etc/corosync/corosync.conf"
pause=3 seconds_left=86400 seconds_to_be_listed=300 seconds_online=0

has() { echo "$status" | grep -q "^$1: *$2 *$"; }
has_majority() { [ "$all_votes" -gt $((2 * own_votes)) ]; }
ring_id() { echo "$status" | sed -n 's/^Ring ID: *//p'; }

# Whether the node has not connected since it was first seen missing.
stays_away() { [ "${ring_without_it=$(ring_id)}" = "$(ring_id)" ]; }

! has_majority || stable_seconds=30 # Such a node runs no guest, and is about to stop.
has "Total votes" "$all_votes" || ring_without_it="$(ring_id)"
while sleep "$pause" && read -r pid <"$pid_file" && [ "$pid" = $$ ]; do
    [ $((seconds_left -= pause)) -gt 0 ] || break
    status="$(corosync-quorumtool -s)"
    [ -n "$status" ] || systemctl -q is-active corosync || break
    [ "$(grep -c "nodeid:" "$conf")" -le 2 ] || break
    if ! grep -qi " name: $node$" "$conf"; then
        [ $((seconds_to_be_listed -= pause)) -gt 0 ] || break
        continue
    fi
    seconds_to_be_listed=0
    if has "Total votes" "$all_votes"; then
        [ $((seconds_online += pause)) -lt "$stable_seconds" ] || break
    elif has Quorate No && has "Expected votes" "$all_votes"; then
        seconds_online=0
        ! has_majority || stays_away || break
        pvecm expected "$own_votes"
    fi
done
