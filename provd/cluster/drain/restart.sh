# shellcheck shell=sh disable=SC2154
# Restarts a member together with its guests. The job needs no connection, because provd or its router may be one of
# those guests. It follows roles.sh. $1 is a command, and $2 the name of the restart.

d="$r/run/provd-restart-$2" kept=/var/lib/provd-start-guests
seen="$r/run/provd-guests" # The lists of guests right after the member has started them.
drop_in=/etc/systemd/system/pve-guests.service.d/provd-restart.conf
this_boot() { cat "$r/proc/sys/kernel/random/boot_id"; }

# From the output of `qm list` and `pct list`. The name of a virtual machine can have a space.
running_in() {
    {
        printf '%s\n' "$1" | awk '$1 ~ /^[0-9]+$/ && $(NF - 3) != "stopped" { print $1 }'
        printf '%s\n' "$2" | awk '$1 ~ /^[0-9]+$/ && $2 != "stopped" { print $1 }'
    } | sort -n | paste -s -d , -
}
running_guests() { machines="$(qm list)" && containers="$(pct list)" && running_in "$machines" "$containers"; }

is_disarmed() { ha-manager status 2>/dev/null | grep -q '^fencing disarmed'; }

# ABSENT QDEVICE. The votes without the nodes that have those IDs. The QDevice must vote for all others.
other_votes() {
    corosync-quorumtool -s | awk -v absent=",0,$1," -v qdevice="$2" '
        $1 ~ /^[0-9]+$/ && !index(absent, "," $1 ",") { votes += $2; if ($3 !~ /^A,V,/) qdevice = 0 }
        END { print votes ? votes + qdevice : 0 }'
}

# REQUIRED ABSENT QDEVICE. Prints why not.
has_votes() {
    [ "$1" -gt 0 ] || return 0
    votes="$(other_votes "$2" "$3")"
    [ "$votes" -ge "$1" ] && return
    echo "the others have lost a vote, and have $votes of the $1 that they need." \
        "Bring the missing node or the QDevice back, and try again"
    return 1
}

reaches_qdevice() {
    host="$(qdevice_option host)" port="$(qdevice_option port)"
    # shellcheck disable=SC2016
    [ -n "$host" ] && timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$host" "${port:-5403}"
}

# It keeps the start order and its delays, skips guests that run, and succeeds even if one does not start.
start_guests() { [ -z "$2" ] || pvesh create "/nodes/$1/startall" --force 1 --vms "$2"; }

forget_guests() { rm -f "$r$drop_in" "$r$kept"; }

# The next boot starts exactly these guests, in place of those with `onboot`. It then removes both files.
keep_guests() {
    [ -n "$2" ] || grep -qs '^onboot: 1' "$r"/etc/pve/local/*/*.conf || return 0
    mkdir -p "$r${drop_in%/*}" && cat >"$r$kept" <<END &&
[ -z "$2" ] || pvesh create "/nodes/$1/startall" --force 1 --vms "$2"
qm list >"$seen.qm"; pct list >"$seen.pct"
rm -f "$r$drop_in" "$r$kept"
END
        printf '[Service]\nExecStart=\nExecStart=/bin/sh %s\n' "$kept" >"$r$drop_in" &&
        sync "$r$kept" "$r$drop_in"
}

# Either the job or a cancellation decides, whichever is first.
decide() { ln -s "$1" "$d/decision" 2>/dev/null || [ "$(readlink "$d/decision")" = "$1" ]; }

# NODE GUESTS SECONDS COMMAND REQUIRED ABSENT QDEVICE. Prints why it has not restarted the member.
shut_down() {
    [ ! -L "$d/decision" ] || { echo "it was cancelled" && return; }
    must_stay=true
    ! is_disarmed || must_stay=is_disarmed
    has_votes "$5" "$6" "$7" || return
    must_reach=true
    if [ -n "$2" ] && [ "$7" -gt 0 ] && reaches_qdevice; then must_reach=reaches_qdevice; fi
    keep_guests "$1" "$2" || { echo "the list of its guests could not be saved" && return; }
    [ -z "$2" ] || pvesh create "/nodes/$1/stopall" --force-stop 0 --timeout "$3" --vms "$2" >&2
    left="$(running_guests)" || { echo "its guests could not be listed" && return; }
    [ -z "$left" ] || { echo "these guests did not shut down: $left" && return; }
    trial="$r/var/lib/provd-boot-trial/script"
    [ -z "$2" ] || [ ! -e "$trial" ] || sh "$trial" look_again >&2
    # corosync keeps the vote of a QDevice for some time after a router before it has stopped.
    if ! "$must_reach" && ! has_votes "$5" "$6" 0 >&2; then
        echo "the others need the QDevice, which does not answer while these guests are off: $2." \
            "Make it reachable without them, and try again"
        return
    fi
    "$must_stay" || { echo "HA has been armed again" && return; }
    has_votes "$5" "$6" "$7" || return # Nothing slow may follow.
    decide restart || { echo "it was cancelled" && return; }
    sh -c "$4" 2>&1 || echo "the restart failed"
}

job() {
    why="$(shut_down "$@" 9>&-)"
    [ -n "$why" ] || return 0
    forget_guests
    printf '%s\n' "$why" >"$d/refusal"
    start_guests "$1" "$2" 9>&-
    qm list >"$seen.qm"
    pct list >"$seen.pct"
}

main() {
    mkdir -p "$d" && cd / || exit
    verb="$1"
    shift 2
    case "$verb" in
        guests) listed="$(running_guests)" && echo "guests $listed" || exit ;;
        begin) # BOOT, and the arguments of the job
            exec 9>"$d/lock" || exit
            if [ "$(this_boot)" = "$1" ] && flock -n 9 && [ ! -e "$d/log" ]; then
                shift
                trap '' HUP
                rm -f "$seen.qm" "$seen.pct"
                : >"$d/log"
                (job "$@") >>"$d/log" 2>&1 </dev/null &
            fi
            ;;
        state)
            echo "boot $(this_boot)"
            [ ! -e "$d/log" ] || echo begun
            for lock in "$r"/run/provd-restart-*/lock; do # A cancelled restart may still shut guests down.
                [ ! -e "$lock" ] || flock -n -s "$lock" true || echo busy
            done
            [ ! -e "$d/refusal" ] || sed 's/^/refusal /' "$d/refusal"
            echo "started $(running_in "$(cat "$seen.qm" 2>/dev/null)" "$(cat "$seen.pct" 2>/dev/null)")"
            ! systemctl list-jobs --no-legend | grep -qF pve-guests.service || echo starting
            ;;
        withdraw) [ "$(this_boot)" != "$1" ] || ! { [ -e "$d/refusal" ] || decide stay; } || echo withdrawn ;;
        start) # It goes on if the connection is lost.
            trap '' HUP
            start_guests "$@" >"$d/started" 2>&1 </dev/null
            sed 's/^/said /' "$d/started"
            ;;
    esac
    echo end
}
