# shellcheck shell=sh
# Prints the pools and RAIDs that have lost a disk. It reads only the kernel's files, because zpool and btrfs
# hang together with a pool. The line `pool` says that the node has any.
root="${PROVD_ROOT:-}"

for file in "$root"/proc/spl/kstat/zfs/*/state; do
    [ -e "$file" ] || continue
    echo pool
    state="$(cat "$file")" || exit
    pool="${file%/state}"
    case "$state" in
        ONLINE | TRANSITIONING) ;;
        *) printf 'zfs %s %s\n' "$state" "${pool##*/}" ;;
    esac
done

for file in "$root"/sys/block/md*/md/degraded; do
    [ -e "$file" ] || continue
    echo pool
    missing="$(cat "$file")" || exit
    array="${file%/md/degraded}"
    [ "$missing" = 0 ] || printf 'md DEGRADED %s\n' "${array##*/}"
done

# btrfs calls a disk missing only if it was so at the mount. One that dies later has errors.
for device in "$root"/sys/fs/btrfs/*/devinfo/*; do
    [ -e "$device/missing" ] || continue
    echo pool
    missing="$(cat "$device/missing")" || exit
    system="${device%/devinfo/*}"
    if [ "$missing" != 0 ]; then
        printf 'btrfs DEGRADED %s\n' "${system##*/}"
    elif grep -qsE '^(write|flush)_errs [1-9]' "$device/error_stats"; then
        printf 'btrfs FAILING %s\n' "${system##*/}"
    fi
done
echo end
