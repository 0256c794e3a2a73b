# shellcheck shell=sh
# Unlocks the encrypted disks of the old system, and imports its ZFS pools. Prints what it did, and what it left alone.
#
# If $1 is "listed", $2 has the names of those pools, one in each line. Otherwise only a pool itself can tell: it was not
# exported, and this host has used it last.
r="${PROVD_ROOT:-}" knowledge="$1" listed="$2" tab="$(printf '\t')"
result='' failed=''
export LC_ALL=C

say() { result="${result:+$result; }$*"; }
fail() { failed="${failed:+$failed; }$*"; }
has_line() { printf '%s\n' "$1" | grep -qxF -- "$2"; }

# The devices that may hold a pool of the host. Links come first, because a pool remembers its paths.
# Guests choose what is on their volumes, so ZFS never gets to see those.
devices() {
    names=$(for block in "$r"/sys/class/block/*; do
        case "${block##*/}:$(cat "$block/dm/name" 2>/dev/null)" in
            zd* | rbd* | nbd* | drbd* | sr* | fd* | *:*-vm--[0-9]* | *:*-base--[0-9]*) ;;
            *) ! grep -qsvx 0 "$block/size" || echo "${block##*/}" ;;
        esac
    done)
    for link in "$r"/dev/disk/by-id/*; do
        ! target=$(readlink "$link") || ! has_line "$names" "${target##*/}" || echo "${link#"$r"}"
    done
    for name in $names; do echo "/dev/$name"; done
}

zpool_import() {
    # shellcheck disable=SC2086 # udev leaves no spaces in the names of devices.
    zpool import $search "$@" </dev/null
}

# One line for each pool that is not imported: its ID, whether a system had it imported, and its name.
found_pools() {
    printf '%s\n' "$offered" | awk '
        function flush() { if (id) print id, used, name; id = "" }
        $1 == "pool:" { flush(); name = $0; sub(/^ *pool: /, "", name); used = "exported" }
        $1 == "id:" { id = $2 }
        /another system/ { used = "used" }
        END { flush() }'
}

# list_datasets POOL OPTION...: sets $datasets.
list_datasets() {
    top="$1"
    shift
    datasets=$(zfs list -rH "$@" "$top") || { fail "zfs could not list the datasets of $top"; return 1; }
}

# Loads the keys that are in files. Fails if there was none to load.
unlock() {
    loaded=
    list_datasets "$1" -t filesystem,volume -o name,keystatus,keylocation || return
    while IFS="$tab" read -r dataset status location; do
        case "$status $location" in
            "unavailable file://"*)
                if said=$(zfs load-key "$dataset" 2>&1 </dev/null); then
                    loaded=yes
                    say "unlocked $dataset"
                else
                    fail "$dataset stays locked: $said"
                fi ;;
            "unavailable none") ;;
            unavailable*) [ "$2" != new ] || say "$dataset stays locked: run zfs load-key $dataset, then zfs mount for each of its file systems" ;;
        esac
    done <<END
$datasets
END
    [ -n "$loaded" ]
}

# A copy of a root file system has mount points that would hide those of this system.
mount_datasets() {
    list_datasets "$1" -t filesystem -s mountpoint -o name,canmount,mounted,keystatus,mountpoint || return
    while IFS="$tab" read -r dataset canmount mounted status target; do
        case "$canmount $mounted $status $target" in *" unavailable "*) continue ;; "on no "*" /"*) ;; *) continue ;; esac
        if mountpoint -q "$r$target"; then
            say "$dataset is not mounted, because it would hide $target"
        elif ! said=$(zfs mount "$dataset" 2>&1 </dev/null); then
            fail "$said"
        fi
    done <<END
$datasets
END
}

# why_not USED NAME: prints why the pool is left alone, as far as that is known before an import.
why_not() {
    if has_line "$imported" "$2"; then
        echo "a pool of that name is imported"
    elif [ "$knowledge" = listed ] && ! has_line "$listed" "$2"; then
        echo "the old system did not have it"
    elif [ "$1" = used ]; then
        return
    elif [ "$knowledge" != listed ]; then
        echo "it was exported"
    elif [ "$(printf '%s\n' "$found" | cut -d ' ' -f 3- | grep -cxF -- "$2")" != 1 ]; then
        echo "several pools have that name"
    fi
}

# import_pool ID NAME. The rebuilt host has its old name but another host ID, so zpool(8) asks for -f.
import_pool() {
    if ! said=$(zpool_import -N "$1" 2>&1); then
        case "$said" in
            *"Last accessed by $(hostname) "*) said=$(zpool_import -N -f "$1" 2>&1) ;;
            *"Last accessed by "*) say "$2 is not imported: another host has used it last"; return ;;
            *) false ;;
        esac || { fail "$said"; return; }
    fi
    if [ "$knowledge" != listed ] && { ! list_datasets "$2" -o canmount,mountpoint || has_line "$datasets" "on$tab/"; }; then
        zpool export "$2" || fail "$2 was not exported again"
        ! has_line "$datasets" "on$tab/" || say "$2 is not imported: it has the root file system of another system"
        return
    fi
    imported=$(zpool list -H -o name)
    say "$2"
    unlock "$2" new
    mount_datasets "$2"
}

# shellcheck disable=SC2013 # The names are single words.
for volume in $(awk '!/^ *#/ && NF && !/noauto/ { print $1 }' "$r/etc/crypttab" 2>/dev/null); do
    systemctl daemon-reload
    timeout 60 systemctl --no-ask-password start "systemd-cryptsetup@$(systemd-escape "$volume")" >&2 ||
        fail "$volume was not unlocked"
done

search=$(devices | sed 's/^/-d /')
imported=$(zpool list -H -o name 2>/dev/null)
# Some releases of zpool also fail if they find nothing. A system without ZFS has nothing to find.
if ! offered=$([ -z "$search" ] || zpool_import 2>&1) && ! has_line "$offered" "no pools available to import"; then
    if [ -n "$listed" ] || { [ "$knowledge" != listed ] && [ -e "$r/sys/module/zfs" ]; }; then
        fail "zpool could not search for pools: $offered"
    fi
fi
found=$(found_pools)
while read -r pool; do
    if [ -z "$pool" ]; then
        continue
    elif has_line "$imported" "$pool"; then
        ! unlock "$pool" again || mount_datasets "$pool"
    elif ! has_line "$(printf '%s\n' "$found" | cut -d ' ' -f 3-)" "$pool"; then
        say "$pool is not imported: its disks were not found"
    fi
done <<END
$listed
END
while read -r id used pool; do
    [ -n "$id" ] || continue
    reason=$(why_not "$used" "$pool")
    if [ -n "$reason" ]; then say "$pool is not imported: $reason"; else import_pool "$id" "$pool"; fi
done <<END
$found
END

[ -z "$failed" ] || { echo "$failed${result:+; }$result" | tr '\n' ' ' >&2; exit 1; }
echo "$result"
