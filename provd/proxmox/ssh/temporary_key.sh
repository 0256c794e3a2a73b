# shellcheck shell=sh
# Lets root log in with the key $1 for $3 seconds. $2 is the time, which this system may not have yet.
umask 077
keys="${PROVD_ROOT:-}/root/.ssh/authorized_keys2"
from="$(date +%s)"
[ "$from" -gt "$2" ] || from="$2"
end="$(date -u -d "@$((from + $3))" +%Y%m%d%H%MZ)" && mkdir -p "${keys%/*}" || exit
echo "restrict,expiry-time=\"$end\" $1" >>"$keys"
