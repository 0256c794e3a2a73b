# shellcheck shell=sh
# Runs the command in $1, and prints its output and errors in one line. A terminal leaves base64 as it is.
d="$(mktemp -d)" || exit
trap 'rm -rf "$d"' EXIT
echo "$1" | base64 -d | gzip -d >"$d/command" || exit
sh "$d/command" </dev/null >"$d/out" 2>"$d/err"
status=$?
printf '\n%s,%s\n' "$(base64 -w 0 "$d/out")" "$(base64 -w 0 "$d/err")"
exit "$status"
