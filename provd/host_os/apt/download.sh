# shellcheck shell=sh disable=SC2154
# Downloads the pending packages of a member, and installs nothing. $1: `begin`, or `state` to wait a moment for its end.

d="$r/run/provd-download"
mkdir -p "$d" && cd / || exit
case "$1" in
    begin)
        exec 9>"$d/lock" || exit
        if flock -n 9; then
            trap '' HUP
            rm -f "$d/done"
            (apt-get -q -y -o DPkg::Lock::Timeout=60 --download-only dist-upgrade 9>&- && : >"$d/done") >"$d/log" 2>&1 </dev/null &
        fi
        ;;
    state)
        if ! flock -w 5 -s "$d/lock" true; then
            echo busy
        elif [ ! -e "$d/done" ]; then
            grep -asE '^(E|Error): ' "$d/log" | head -n 3 | sed 's/^[A-Za-z]*:/error/' | grep . || echo "error it was interrupted"
        fi
        ;;
esac
echo end
