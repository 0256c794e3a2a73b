# shellcheck shell=sh
# Ends a move that was made for a restore. Unless that has succeeded, the guest gets its old configuration
# back, on the node that has its old disks. Its functions are in placeholder.sh.

directory="$1" vmid="$2" target="$3" home="$4"
nodes="${PROVD_ROOT:-}/etc/pve/nodes"
here="$nodes/$target/$directory/$vmid.conf" old="$nodes/$home/$directory/$vmid.conf"
saved="$here.rescued-from-$home"

exec 9>"${PROVD_ROOT:-}/var/lock/provd-guest-$vmid"
flock 9
[ -e "$saved" ] || exit 0
# The old configuration still tells which volumes the guest has left at home.
! is_deleted "$nodes" "$directory/$vmid.conf" || exec mv -f "$saved" "$here.before-deletion"

for now in "$nodes"/*/"$directory/$vmid.conf"; do
    is_placeholder "$now" || exec rm "$saved"
done
for now in "$nodes"/*/"$directory/$vmid.conf" "$nodes"/*/"$directory/$vmid.conf.restoring"; do
    case "$now" in "$here" | "$here.restoring" | "$old") continue;; esac
    [ ! -e "$now" ] || { echo "another restore of it has not ended: see $now" >&2; exit 1; }
done
[ ! -e "$here" ] || mv "$here" "$old" || exit
rules="$nodes/../firewall/$vmid.fw"
[ ! -e "$rules.before-restore" ] || mv -f "$rules.before-restore" "$rules" || exit
rm -f "$here.restoring" && mv -f "$saved" "$old" && echo returned
