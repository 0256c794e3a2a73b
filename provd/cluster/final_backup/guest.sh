# shellcheck shell=sh
# Shuts a guest of this node down, backs it up, or starts it again. The first argument is a verb.
# Each verb waits for the one before it, can be repeated, and goes on if the connection is lost.

set -f
trap '' HUP
verb="$1" r="${PROVD_ROOT:-}"
shift
node="$(hostname | cut -d . -f 1)" work="$r/run/provd-backup"
fail() { echo "$*" >&2; exit 1; }

# PROGRAM VMID
choose() {
    program="$1" vmid="$2" directory=qemu-server
    [ "$program" = qm ] || directory=lxc
    conf="$r/etc/pve/nodes/$node/$directory/$vmid.conf"
    changes="$conf.before-backup"
}
is_stopped() { "$program" status "$vmid" 9>&- | grep -q 'status: stopped'; }
has_exclusions() { grep -qs '^[[:space:]]*exclude-path:[[:space:]]*[^[:space:]]' "$r/etc/vzdump.conf"; }

# vzdump only takes its choice of volumes from the configuration, and `set` refuses a protected guest.
# The file of changes has pairs of lines: the owner's, and the one for the backup. $1 is `there` or `back`.
switch() {
    text="$(awk -v way="$1" '
        NR == FNR { if (FNR % 2) own = $0; else if (way == "there") to[own] = $0; else to[$0] = own; next }
        /^\[/ { past = 1 }
        { print ((!past && ($0 in to)) ? to[$0] : $0) }
    ' "$changes" "$conf")" && printf '%s\n' "$text" >"$conf.provd-new" && mv -f "$conf.provd-new" "$conf"
}
put_back() { { [ ! -s "$changes" ] || [ ! -e "$conf" ] || switch back; } && rm -f "$changes"; }

# STORAGE LINE...
back_up() {
    storage="$1"
    shift
    is_stopped || fail "it has been started again"
    [ "$program" = qm ] || ! has_exclusions || fail "/etc/vzdump.conf has exclude-path"
    [ $# -eq 0 ] || { printf '%s\n' "$@" >"$changes" && switch there; } || return
    # proxmox/read/backups.sh recognizes the first words.
    notes="provd final backup of {{guestname}}. It can lack volumes, and a restore in Proxmox VE can delete those."
    vzdump "$vmid" --storage "$storage" --mode stop --compress zstd --stdexcludes 0 --protected 0 \
        --prune-backups keep-all=1 --notes-template "$notes" 9>&- &
    echo $! >"$work/pid"
    [ ! -e "$work/cancelled" ] || kill $!
    wait $!
    status=$?
    rm -f "$work/pid"
    put_back && return "$status"
}

# The line before the error often has its cause, like a full storage. The quoted command would hide both.
why_failed() { { grep -m 1 -B 1 ERROR "$1" || tail -n 3 "$1"; } | sed "/^INFO: creating /d; s/command '.*' failed: //"; }

# PROGRAM VMID STARTS, for each guest. Prints a line for each one that is not as before.
resume() {
    while [ $# -gt 0 ]; do
        choose "$1" "$2"
        if ! put_back; then
            echo "failed $vmid its configuration cannot be written"
        elif [ "$3" = 1 ] && [ -e "$conf" ]; then
            ! is_stopped || "$program" start "$vmid" >"$work/start.log" 2>&1 9>&-
            "$program" status "$vmid" 9>&- | grep -q 'status: running' || echo "failed $vmid $(tail -n 1 "$work/start.log")"
        fi
        shift 3
    done
}

if [ "$verb" = exclusions ]; then
    ! has_exclusions || echo yes
    exit 0
fi
if [ "$verb" = changes ]; then # VMID, on any node. Prints the file of changes that a dead node has left.
    exec find "$r/etc/pve/nodes/" -mindepth 3 -maxdepth 3 -name "$1.conf.before-backup" -exec cat {} +
fi
if [ "$verb" = read ]; then # VOLUME, on any node. vzdump does not flush the file, so it may only be in memory.
    file="$(pvesm path "$1")" && sync -- "$file" || exit
    dd if="$file" iflag=nocache count=0 2>/dev/null
    exec zstd --test --quiet -- "$file"
fi
if [ "$verb" = nested ]; then # VOLUME. Prints the other file systems in it that have files.
    top="$(pvesm path "$1")" || exit
    [ -d "$top" ] || exit 0
    own="$(stat -L -c %d -- "$top")" && all="$(find "$top/" -xdev -type d ! -empty -printf '%D %p\n')" || exit
    printf '%s\n' "$all" | sed -n "/^$own /d; s|^[0-9][0-9]* /|/|p"
    exit
fi
mkdir -p "$work" && exec 9>"$work/lock" </dev/null || exit
if [ "$verb" = resume ] && ! flock -n 9; then
    : >"$work/cancelled"
    [ ! -s "$work/pid" ] || kill "$(cat "$work/pid")"
fi
flock 9 && rm -f "$work/pid" "$work/cancelled" || exit
[ -d "$r/etc/pve/nodes/$node" ] || fail "/etc/pve cannot be read"
case "$verb" in
    stop) # PROGRAM VMID SECONDS
        choose "$1" "$2"
        put_back || exit
        ! is_stopped || exit 0
        "$program" shutdown "$vmid" --timeout "$3" >"$work/stop.log" 2>&1 9>&-
        is_stopped || fail "it did not shut down: $(tail -n 1 "$work/stop.log")"
        ;;
    back_up) # PROGRAM VMID ATTEMPT, and the arguments of back_up. An attempt that has succeeded is not repeated.
        choose "$1" "$2"
        log="$work/$2-$3.log"
        shift 3
        if [ ! -e "$log.done" ]; then
            (back_up "$@") >"$log" 2>&1 || fail "$(why_failed "$log")"
            # The client of a backup server skips such a file, and succeeds (pbs-client, pxar/create.rs).
            # The rest of its warning differs between system calls and releases.
            ! skipped="$(grep -i -m 1 'access denied' "$log")" ||
                fail "its backup lacks files whose owner is not a user of the container: ${skipped#INFO: }"
            ! skipped="$(grep -iE -m 1 'stale file handle|file vanished' "$log")" ||
                fail "its backup lacks files that could not be read: ${skipped#INFO: }"
            : >"$log.done"
        fi
        grep "^INFO: creating .* archive '" "$log" || fail "vzdump has made no backup"
        ;;
    resume)
        said="$(resume "$@" 2>&1)"
        echo "$said"
        ;;
esac
