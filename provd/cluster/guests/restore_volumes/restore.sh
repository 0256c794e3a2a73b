# shellcheck shell=sh
# Runs on the node that has the configuration of a guest. The arguments are a verb and the guest's ID.
#
# Without --force, Proxmox VE never frees or overwrites a volume. It needs an unused ID then, so the
# configuration steps aside. It comes back with the restored volumes in it, or unchanged after a failure.
# Nothing is printed before the end, because a program that writes to a closed connection dies.
# `is_placeholder` and `has_drive` are in placeholder.sh.

set -f
verb="$1" vmid="$2" r="${PROVD_ROOT:-}"
shift 2
node="$r/etc/pve/nodes/$(hostname | cut -d . -f 1)" rules="$r/etc/pve/firewall/$vmid.fw"
work="$r/var/lib/provd-restore/$vmid"

choose() { conf="$node/$1/$vmid.conf" saved="$node/$1/$vmid.conf.restoring"; }
replace_conf() { printf '%s\n' "$1" >"$conf.provd-new" && mv -f "$conf.provd-new" "$conf"; }
retire() { [ ! -e "$1" ] || mv -f "$1" "$conf.before-restore-$(date +%s)"; }
forget() { [ -e "$saved" ] || rm -f "$saved-storages" "$saved-volumes"; }
put_rules_back() { [ ! -e "$rules.before-restore" ] || mv -f "$rules.before-restore" "$rules"; }
volume_of() { sed -n "s/^$1: *\([^,]*\).*/\1/p" "$conf"; }
exists() { [ -n "$(find "$r/etc/pve/nodes/" -mindepth 3 -maxdepth 3 -name "$vmid.conf")" ]; }

# The guest's volumes on the storages that the restore writes to, without backups, snippets and imports.
# Without its configuration, a container's volumes count as images, so a storage can list more or fewer.
list_volumes() {
    [ -e "$conf" ] || return
    while read -r storage; do
        listed="$(timeout 120 pvesm list "$storage" --vmid "$vmid" </dev/null 8>&- 9>&-)" || return
        printf '%s\n' "$listed" | awk '$1 ~ /:/ && $1 !~ /:[a-z]+\// { print $1 }'
    done <"$saved-storages" && [ -e "$conf" ]
}

list_new() {
    now="$(list_volumes)" || return
    printf '%s\n' "$now" | grep -vxFf "$saved-volumes" || [ $? -eq 1 ]
}

# Only a volume that appears while this script holds the ID is known to be its own.
note_created() { list_new >>"$work/created" && sync "$work/created"; }
is_created() { [ -n "$1" ] && grep -qsxF -- "$1" "$work/created"; }
free_created() { ! is_created "$1" || pvesm free "$1" 9>&-; }
report_left() { echo "left $1 ${node##*/}" >&3; }

# A new volume that stays can have the name of a lost one, and must not pass for it.
roll_back() {
    text="$(cat "$saved")" || return
    if [ -e "$saved-volumes" ]; then
        new="$(list_new)" || return
        for volume in $new; do free_created "$volume"; done
        [ -z "$new" ] || new="$(list_new)" || return
        for volume in $new; do
            report_left "$volume"
            text="$(printf '%s\n' "$text" | sed -E "\|[ =]$volume(,.*)?\$|s/-$vmid-disk-/-$vmid-lost-/")" || return
        done
    fi
    put_rules_back && replace_conf "$text" && rm "$saved"
}

# A worker of Proxmox VE can outlive this script. If it was killed too, a container is still mounted.
release() {
    for lock in "$r/run/lock/lxc/pve-config-$vmid.lock" "$r/var/lock/qemu-server/lock-$vmid.conf"; do
        [ ! -e "$lock" ] || flock "$lock" true
    done
    [ -e "$conf" ] || replace_conf "lock: create" || return
    ! mountpoint -q "$r/var/lib/lxc/$vmid/rootfs" || umount -R "$r/var/lib/lxc/$vmid/rootfs"
}

settle() {
    if ! is_placeholder "$conf" || { [ ! -e "$conf" ] && exists; }; then
        rm -f "$rules.before-restore"
        retire "$saved"
        return
    fi
    if grep -qsx '#provd-restore' "$conf" && ! grep -q '^lock:' "$conf"; then  # Somebody may have used it.
        "$1" status "$vmid" | grep -q stopped || { echo "shut it down: it is half restored"; return 1; }
        rm -f "$work/created"
    fi
    release && roll_back
}

# An older provd kept no list of the new volumes. The lock says that they may be half written.
settle_unlisted() {
    if [ -e "$conf" ]; then
        ! has_drive "$conf" || return 0
        replace_conf "$(echo "lock: create"; grep -v '^lock:' "$conf.before-restore")" || return
        rm "$conf.before-restore"
    else
        exists || mv "$conf.before-restore" "$conf" || return
    fi
    put_rules_back
}

# A full thin pool harms all its guests, so the restore stops at 2 % or 16 GiB of free space.
is_nearly_full() {
    timeout 60 pvesm status --storage "$1" 9>&- |
        awk '$3 == "active" && $6 < $4 / 50 && $6 < 16 * 1024 * 1024 { full = 1 } END { exit !full }'
}

# Runs a program of Proxmox VE, and watches the storages meanwhile.
watched() {
    exec 8>"$work/running" && flock 8 || return
    { "$@" 8>&- 9>&- 3>&- & echo $! >"$work/pid"; wait $!; } &
    exec 8>&-
    job=$! full=
    until flock -w 10 "$work/running" true; do
        note_created
        for one in $storages; do
            if [ -z "$full" ] && is_nearly_full "$one"; then full="$one" && kill "$(cat "$work/pid")"; fi
        done
    done
    rm -f "$work/pid"
    wait "$job" && return
    [ -z "$full" ] || echo "provd has stopped it, because the storage $full is nearly full."
    return 1
}

# The old configuration with the restored volumes. Its snapshots and saved memory belong to the lost ones.
# The owners of a container's restored files follow the ID map of the backup.
merged() {
    awk -v taken="$taken" -v dropped=" $dropped " -v ejected=" $ejected " -v unused="$unused" '
        function key_of(line) { sub(/ *[:=].*/, "", line); return line }
        function with_volume(old, new,    parts, count, i, line) {
            line = new; sub(/,.*/, "", line)
            count = split(old, parts, ",")
            for (i = 1; i <= count; i++)
                if (parts[i] ~ /=/ && parts[i] !~ /^(file|volume|format|size)=/) line = line "," parts[i]
            return line (match(new, /,size=[^,]*/) ? substr(new, RSTART, RLENGTH) : "")
        }
        BEGIN { split(taken, pairs, " "); for (i in pairs) { split(pairs[i], pair, "="); from[pair[1]] = pair[2] } }
        { key = key_of($0); value = $0; sub(/^[^:]*: */, "", value) }
        key ~ /^(template|vmgenid)$/ || (key == "lxc.idmap" && ("rootfs" in from)) {
            if (NR == FNR) own = own $0 "\n"
            next
        }
        NR == FNR { restored[key] = value; next }
        /^\[/ { exit }
        !NF || key ~ /^(lock|parent|vmstate|running.*|unused[0-9]+)$/ { next }
        index(dropped, " " key " ") { print "#" $0; next }
        index(ejected, " " key " ") { print key ": none,media=cdrom"; next }
        key in from {
            print key ": " (key ~ /^(efidisk|tpmstate)/ ? restored[from[key]] : with_volume(value, restored[from[key]]))
            next
        }
        { print }
        END {
            count = split(unused, names, " ")
            for (i = 1; i <= count; i++) print "unused" (i - 1) ": " names[i]
            printf "%s", own
        }
    ' "$conf" "$saved"
}

fill() {
    watched "$@" && note_created || return
    for pair in $taken; do
        is_created "$(volume_of "${pair#*=}")" || { echo "${pair%=*} is still missing after the restore"; return 1; }
    done
    for key in $spare; do
        volume="$(volume_of "$key")"
        free_created "$volume" || report_left "$volume"
        text="$(grep -v "^$key:" "$conf")" && replace_conf "$text" || return
    done
    [ -z "$moves" ] || qm unlock "$vmid" || return
    for pair in $moves; do watched qm move-disk "$vmid" "${pair%=*}" "${pair#*=}" --delete 1 || return; done
    text="$(merged)" && put_rules_back && replace_conf "$text"
}

# Tells provd whether another recipe may succeed. `incompatible`: the Perl modules do not suit single_disks.sh.
report_causes() {
    full='no space left on device|disk quota exceeded|out of space|(insufficient|not enough) free space'
    full="$full|failed \\(-(28|122)\\)"  # vma prints only the numbers of ENOSPC and EDQUOT.
    changed="Can't locate |Undefined subroutine|BEGIN failed|Too (few|many) arguments for"
    changed="$changed|Not an? [A-Z]+ reference|Can't use .* as an? [A-Z]+ ref"
    grep -iE "$full" "$work/log" | sed -n 's/^/cause full /; 1p; $p' | cut -c -1000
    ! grep -q '^provd has stopped it' "$work/log" || echo "cause stopped"
    grep -qx 'provd writes the disks' "$work/log" || ! grep -qE "$changed" "$work/log" || echo "cause incompatible"
}

# The lists have spaces between their entries. The command of Proxmox VE follows them.
restore() {
    choose "$1"
    checksum="$2" storages="$3" taken="$4" spare="$5" moves="$6" dropped="$7" ejected="$8" unused="$9"
    kept="${10}"
    shift 10
    [ ! -e "$saved" ] || { echo "another restore of it was interrupted"; return 1; }
    for one in $storages; do echo "$one"; done >"$saved-storages"
    # A volume that it keeps never counts as new, even if its file system is mounted meanwhile.
    { for one in $kept $unused; do echo "$one"; done; list_volumes; } >"$saved-volumes" && : >"$work/created" || return
    sync "$work/created" "$work" || return
    [ "$(cksum <"$conf")" = "$checksum" ] || { echo "its configuration has just changed"; return 1; }
    retire "$conf.before-restore" && rm -f "$rules.before-restore" || return
    [ ! -e "$rules" ] || cat "$rules" >"$rules.before-restore" || return
    mv "$conf" "$saved" || return
    if fill "$@"; then
        retire "$saved"
    elif grep -q "$vmid already exists" "$work/log"; then
        echo "Another guest has taken its ID. Its configuration is $conf.before-restore-*."
        retire "$saved"
        return 1
    else
        { release; note_created; roll_back; } >"$work/clean-up.log" 2>&1 ||
            echo "provd could not clean up, and does that when you repeat the restore."
        [ -e "$saved" ] || [ -s "$work/left" ] || report_causes >&3
        return 1
    fi
}

if [ "$verb" = progress ]; then exec tail -n 20 "$work/log"; fi
exec 9>"$r/var/lock/provd-guest-$vmid"
flock 9
if [ "$verb" = settle ]; then
    for kind in lxc:pct qemu-server:qm; do
        choose "${kind%:*}"
        if [ -e "$saved" ]; then
            said="$(settle "${kind#*:}" 2>&1 3>&1)" || { echo "$said" >&2; exit 1; }
            forget
            echo "$said"
        elif [ -e "$conf.before-restore" ]; then
            settle_unlisted || exit
        fi
    done
    exit 0
fi
mkdir -p "$work" || exit
restore "$@" </dev/null >"$work/log" 2>&1 3>"$work/left"
status=$?
forget
cat "$work/left"
[ "$status" -eq 0 ] || tail -n 4 "$work/log" >&2
exit "$status"
