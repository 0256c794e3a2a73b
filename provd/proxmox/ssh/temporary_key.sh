# shellcheck shell=sh
# Lets root log in with the key $1 for $3 seconds, in place of any earlier limit. $2 is the time, which this system may
# not have yet.
umask 077
keys="${PROVD_ROOT:-}/root/.ssh/authorized_keys2"
body="$(echo "$1" | cut -d ' ' -f 2)"
from="$(date +%s)"
[ "$from" -gt "$2" ] || from="$2"
end="$(date -u -d "@$((from + $3))" +%Y%m%d%H%MZ)" && mkdir -p "${keys%/*}" || exit
if grep -qsF -- "$body" "$keys"; then
    sed -i "\\|$body|s/expiry-time=\"[0-9]*Z\"/expiry-time=\"$end\"/" "$keys"
else
    echo "restrict,expiry-time=\"$end\" $1" >>"$keys"
fi
