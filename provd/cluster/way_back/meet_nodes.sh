# shellcheck shell=sh
# Starts only corosync on a disabled node that can have quorum alone, and waits $1 seconds for another node.
# If none comes, it disables the node again, and exits with 3. That goes on if provd loses the connection.
#
# The node's /etc/pve can still have guests that run elsewhere by now, so nothing may start them meanwhile.
# HA's services stay off, and pve-guests, which waits for quorum, is paused. It refuses to be stopped.

key="${PROVD_ROOT:-}/etc/corosync/authkey"
volatile_key="${PROVD_ROOT:-}/run/provd-corosync-key"
seconds="$1"

has_met() {
    nodes="$(LC_ALL=C corosync-quorumtool -s 2>/dev/null | sed -n 's/^Nodes: *//p')"
    [ "${nodes:-0}" -gt 1 ]
}

# The owner's command can have replaced the link with the only copy of the key.
take_key_back() {
    rm -f "$volatile_key"
    [ "$(readlink "$key")" != "$volatile_key" ] || rm -f "$key"
}

wait_for_nodes() {
    until has_met; do
        [ "$((seconds -= 1))" -gt 0 ] || return 3
        sleep 1
    done
}

# Before pve-guests goes on, pmxcfs has to take over the files of the other nodes, or to notice the lost quorum.
resume_guests() {
    sleep 5
    systemctl kill --signal=CONT pve-guests
}

# Ends the script if the node has its key, perhaps from its owner. Without corosync, its HA would reset it.
exit_if_enabled() {
    [ -e "$key" ] || return 0
    systemctl start corosync && wait_for_nodes || exit
    exit_after_meeting
}

# A signal can have ended an earlier run while pve-guests was paused.
exit_after_meeting() {
    trap - EXIT
    [ "$(systemctl is-active pve-guests)" != activating ] || resume_guests
    exit 0
}

# An earlier run could let pve-guests go on during this one.
exec 9>"${PROVD_ROOT:-}/run/provd-meet-nodes.lock"
flock -w 60 9 || { echo "An earlier attempt is still running." >&2 && exit 1; }
take_key_back || exit
has_met && exit_after_meeting
exit_if_enabled

# sshd answers before the boot has reached pve-guests. Without quorum, pveproxy delays that by 80 seconds.
boot_seconds=120
while [ "$(systemctl is-active pve-guests)" = inactive ] && systemctl list-jobs --no-legend | grep -qF pve-guests; do
    [ "$((boot_seconds -= 1))" -gt 0 ] || { echo "Its boot has not reached pve-guests yet." >&2 && exit 1; }
    sleep 1
done
if [ "$(systemctl is-active pve-guests)" = activating ]; then
    systemctl kill --signal=STOP pve-guests || exit
    trap resume_guests EXIT
fi
# corosync needs the key only to start. If that survived a reboot, the node would start its guests.
cp -fp "$key.disarmed-by-provd" "$volatile_key" && ln -s "$volatile_key" "$key" &&
    systemctl start corosync >/dev/null 2>&1
status=$?
take_key_back
failure=3
if [ "$status" -eq 0 ] && wait_for_nodes; then
    # A full disk must not leave half a key.
    cp -fp "$key.disarmed-by-provd" "$key.new-of-provd" && mv -f "$key.new-of-provd" "$key" && exit
    rm -f "$key.new-of-provd"
    failure=1
fi
exit_if_enabled
systemctl stop corosync >/dev/null 2>&1 || { trap - EXIT && exit 1; }
exit "$failure"
