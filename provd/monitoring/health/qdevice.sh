# shellcheck shell=sh
# Prints whether this node has the vote of the QDevice that corosync.conf names. It follows roles.sh.
# It reads corosync's own copy of that file, because /etc/pve can hang.

conf=/etc/corosync/corosync.conf
if has_qdevice "$conf"; then
    echo "qdevice_server $(qdevice_option host "$conf")"
    awk '$1 == "votes:" { votes = $2 } $1 == "nodeid:" { nodes++ }
        END { print "qdevice_votes", (votes ? votes : nodes - 1) }' "${PROVD_ROOT:-}$conf"
    LC_ALL=C timeout 10 corosync-quorumtool -s | awk '$NF == "(local)" { print "qdevice_flags", $3 }'
fi
