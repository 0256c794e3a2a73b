# shellcheck shell=sh
# Shows what mount points hide, at the paths of covered.py. It runs in a mount namespace of its own.
# $1: the command that it runs then. The others are mount points.

command="$1" r="${PROVD_ROOT:-}"
top="$r/run/provd-hidden"
shift
mkdir -p "$top" && mount --no-mtab -t tmpfs provd "$top" && mkdir "$top/.parent" || exit
# A bind mount shows a directory without the mounts in it.
for target; do
    mkdir -p "$top/$target.hidden" &&
        mount --no-mtab --bind "$(dirname "$r/$target")" "$top/.parent" &&
        mount --no-mtab --bind "$top/.parent/${target##*/}" "$top/$target.hidden" &&
        umount --no-mtab "$top/.parent" || exit
done
exec sh -c "$command"
