# shellcheck shell=sh
# Makes the installer wait for a switch port with spanning tree. $1 is the installer's /init, before it runs.
#
# The installer runs dhclient for 10 s, and then requests its answer file once. dhclient.conf is in a squashfs, which
# /init covers with a writable overlay. The relay would race with dhclient for that file, so /init changes it itself,
# after the line that first writes to the overlay.
#
# The last value in dhclient.conf counts, and the first lease on any card ends the wait. `retry` is the pause before
# dhclient tries again in the background. With the default, the relay could not report the failure for minutes.
root=/mnt/.installer-mp
anchor="^[[:space:]]*cp /etc/hostid $root/etc/*\$"

if grep -q "$anchor" "$1"; then
    sed -i "\\|$anchor|a { echo; echo 'timeout 120;'; echo 'retry 10;'; } >>$root/etc/dhcp/dhclient.conf || true" "$1"
else
    echo "provd: unknown start script in this ISO: the installer keeps its own DHCP timeout"
fi
