# shellcheck shell=sh
# Replaces lines in the current configuration of a guest, which can belong to a dead node.
# The arguments are its file, the checksum of that file, and the new lines.

conf="${PROVD_ROOT:-}$1"
[ "$(cksum <"$conf")" = "$2" ] || { echo "its configuration has just changed" >&2; exit 1; }
lines="$3" awk -F : '
    BEGIN { split(ENVIRON["lines"], list, "\n"); for (i in list) { split(list[i], part, ":"); new[part[1]] = list[i] } }
    /^\[/ { past = 1 }
    { print ((!past && ($1 in new)) ? new[$1] : $0) }' "$conf" >"$conf.provd-new" || exit
# HA may have moved the guest meanwhile. The second file is the undo of a final backup on the node.
[ -e "$conf" ] && mv -f "$conf.provd-new" "$conf" && rm -f "$conf.before-backup"
