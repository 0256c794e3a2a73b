# shellcheck shell=sh
# Prints the type of the file system that has the path $1, and `empty` for an empty directory.

path="${PROVD_ROOT:-}$1"
timeout 20 stat -L -- "$path" >/dev/null || exit
types="$(timeout 20 findmnt -n -o FSTYPE -T "$path")" || exit
echo "type $(echo "$types" | tail -n 1)"
[ -d "$path" ] || exit 0
first="$(timeout 20 find -H "$path" -mindepth 1 -maxdepth 1 -print -quit)" || exit
[ -n "$first" ] || echo empty
