# shellcheck shell=sh
# Prints the votes as corosync counts them now. The API can be out of date, and does not show every QDevice.
# It follows roles.sh. Each line begins with the name of a fact, and the last one proves that none is missing.

[ -r "${PROVD_ROOT:-}/etc/pve/corosync.conf" ] || { echo "/etc/pve/corosync.conf cannot be read" >&2; exit 1; }
LC_ALL=C corosync-quorumtool -s | sed -n 's/^Total votes: *\([0-9]*\).*/present \1/p; s/^Quorum: *\([0-9]*\).*/needed \1/p'
if has_qdevice; then
    echo qdevice
    voter_ids | sed 's/^/voter /'
    host="$(qdevice_option host)"
    if [ -n "$host" ]; then
        echo "route $host"
        for address in $(timeout 5 getent ahosts "$host" | awk '{ print $1 }' | sort -u); do
            echo "route $address"
            way="$(ip route get "${address%\%*}")" || [ $? = 2 ] || exit 1 # With 2, the kernel has no route.
            echo "$way" | sed -n 's/.* via \(inet6 \)\{0,1\}\([^ ]*\).*/router \2/p'
        done
    fi
fi
echo end
