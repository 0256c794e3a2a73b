# shellcheck shell=sh disable=SC2154
# Restarts a member together with its guests. The job needs no connection, because provd or its router may be one of
# those guests. $1 is a command, and $2 the name of the restart.

d="$r/run/provd-restart-$2" kept=/var/lib/provd-start-guests
drop_in=/etc/systemd/system/pve-guests.service.d/provd-restart.conf
this_boot() { cat "$r/proc/sys/kernel/random/boot_id"; }

# The name of a virtual machine can have a space.
running_guests() {
    machines="$(qm list)" && containers="$(pct list)" || return
    {
        printf '%s\n' "$machines" | awk '$1 ~ /^[0-9]+$/ && $(NF - 3) != "stopped" { print $1 }'
        printf '%s\n' "$containers" | awk '$1 ~ /^[0-9]+$/ && $2 != "stopped" { print $1 }'
    } | sort -n | paste -s -d , -
}

# It keeps the start order and its delays, skips guests that run, and succeeds even if one does not start.
start_guests() { [ -z "$2" ] || pvesh create "/nodes/$1/startall" --force 1 --vms "$2"; }

forget_guests() { rm -f "$r$drop_in" "$r$kept"; }

# The next boot starts exactly these guests, in place of those with `onboot`. It then removes both files.
keep_guests() {
    [ -n "$2" ] || grep -qs '^onboot: 1' "$r"/etc/pve/local/*/*.conf || return 0
    mkdir -p "$r${drop_in%/*}" && cat >"$r$kept" <<END &&
[ -z "$2" ] || pvesh create "/nodes/$1/startall" --force 1 --vms "$2"
rm -f "$r$drop_in" "$r$kept"
END
        printf '[Service]\nExecStart=\nExecStart=/bin/sh %s\n' "$kept" >"$r$drop_in" &&
        sync "$r$kept" "$r$drop_in"
}

# Either the job or a cancellation decides, whichever is first.
decide() { ln -s "$1" "$d/decision" 2>/dev/null || [ "$(readlink "$d/decision")" = "$1" ]; }

# NODE GUESTS SECONDS COMMAND. Prints why it has not restarted the member.
shut_down() {
    [ ! -L "$d/decision" ] || { echo "it was cancelled" && return; }
    keep_guests "$1" "$2" || { echo "the list of its guests could not be saved" && return; }
    [ -z "$2" ] || pvesh create "/nodes/$1/stopall" --force-stop 0 --timeout "$3" --vms "$2" >&2
    left="$(running_guests)" || { echo "its guests could not be listed" && return; }
    [ -z "$left" ] || { echo "these guests did not shut down: $left" && return; }
    decide restart || { echo "it was cancelled" && return; }
    sh -c "$4" 2>&1 || echo "the restart failed"
}

job() {
    why="$(shut_down "$@" 9>&-)"
    [ -n "$why" ] || return 0
    forget_guests
    printf '%s\n' "$why" >"$d/refusal"
    start_guests "$1" "$2" 9>&-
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
                : >"$d/log"
                (job "$@") >>"$d/log" 2>&1 </dev/null &
            fi
            ;;
        state)
            echo "boot $(this_boot)"
            [ ! -e "$d/log" ] || echo begun
            [ ! -e "$d/lock" ] || flock -n -s "$d/lock" true || echo busy
            [ ! -e "$d/refusal" ] || sed 's/^/refusal /' "$d/refusal"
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
