# shellcheck shell=sh disable=SC2154
# Measures the files that lie beneath mount points, such as backups that were written while a share was not mounted.
# It runs in the root directory, and writes into $d. $1: the seconds that it may take. The others are mount points.
# A file of $large bytes is in no sum, and has its own record: MOUNT-POINT//FILE.

export large
seconds="$1"
shift
# A bind mount shows a directory without the mounts in it. Only this process sees it, and it needs nothing in /sys.
# shellcheck disable=SC2016
measure='
for target; do
    mount --no-mtab --bind "./$(dirname "$target")" sys || exit
    sizes="$(find "sys/${target##*/}" -mindepth 1 -type f -size "-${large}c" -printf "%s\n")" || exit
    find "sys/${target##*/}" -mindepth 1 -type f ! -size "-${large}c" \
        -printf "%s " -exec printf %s// "$target" ";" -printf "%P\0" || exit
    printf "%s %s\0" "$(echo "$sizes" | awk "{ sum += \$1 } END { printf \"%.0f\", sum }")" "$target"
    umount --no-mtab sys || exit
done'
timeout "$seconds" unshare --mount --propagation private sh -c "$measure" provd "$@" >"$d/covered" 2>/dev/null ||
    : >"$d/not-uncovered"
