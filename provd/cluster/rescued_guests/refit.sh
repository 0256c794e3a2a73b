# shellcheck shell=sh
# Changes the disks and devices of a guest on this node. If it runs, it is shut down and started again.
# The arguments are its program, ID and checksum, the seconds for its shutdown, the new lines of its
# configuration, the keys of the comments that end, and pairs of a volume's key and its new storage.
# It prints nothing before its end, so it also completes if the guest is provd's own or its router.

program="$1" vmid="$2" checksum="$3" seconds="$4" lines="$5" comments="$6"
shift 6
if [ "$program" = pct ]; then directory=lxc move=move-volume; else directory=qemu-server move=move-disk; fi
conf="${PROVD_ROOT:-}/etc/pve/nodes/$(hostname | cut -d . -f 1)/$directory/$vmid.conf"

write() { printf '%s\n' "$1" >"$conf.provd-new" && mv -f "$conf.provd-new" "$conf"; }

# A new line replaces the one with its key. The keys of LXC can be repeated.
edited() {
    lines="$lines" awk -v comments=" $comments " '
        function key(text) { sub(/(:|%3A| *=).*/, "", text); return text }
        BEGIN { split(ENVIRON["lines"], new, "\n"); for (i in new) if (new[i] !~ /^lxc\./) taken[key(new[i])] }
        !past && /^\[/ { print ENVIRON["lines"] "\n"; past = 1 }
        !past && /^#[^ ]+(:|%3A) / && index(comments, " " key(substr($0, 2)) " ") { next }
        past || (NF && !(key($0) in taken)) { print }
        END { if (!past) print ENVIRON["lines"] }' "$conf"
}

start() {
    [ "$was" != "status: stopped" ] || return 0
    "$program" start "$vmid"
    [ "$("$program" status "$vmid")" = "status: running" ]
}

refit() {
    [ "$(cksum <"$conf")" = "$checksum" ] || { echo "ERROR: its configuration has just changed"; return 1; }
    was="$("$program" status "$vmid")" failed=0 before=
    [ -n "$was" ] || return
    [ "$was" = "status: stopped" ] || "$program" shutdown "$vmid" --timeout "$seconds" || return 3
    while [ $# -gt 0 ]; do
        if ! said="$("$program" "$move" "$vmid" "$1" "$2" --delete 1 2>&1)"; then
            echo "ERROR: $1 did not move to $2: $(echo "$said" | tail -n 1)"
            failed=1
        fi
        shift 2
    done
    if [ -n "$lines" ]; then
        { before="$(cat "$conf")" && after="$(edited)" && write "$after"; } || failed=1
    fi
    said="$(start 2>&1)" && return "$failed"
    echo "ERROR: it did not start with the change: $(echo "$said" | tail -n 1)"
    { [ -n "$before" ] && write "$before" && start; } || echo "ERROR: it does not run any more"
    return 1
}

exec 9>"${PROVD_ROOT:-}/var/lock/provd-guest-$vmid"
flock 9
output="$(refit "$@" 2>&1 9>&-)"
status=$?
echo "$output"
exit "$status"
