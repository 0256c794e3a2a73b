# shellcheck shell=sh
# Prints how many seconds ago the node $1 last had quorum, or nothing if the cluster has no record of that.
# pve-ha-lrm writes this file every 5 to 10 s while it has quorum, also without HA services (LRM.pm).

status="${PROVD_ROOT:-}/etc/pve/nodes/$1/lrm_status"
[ -e "$status" ] || exit 0
written="$(sed -n 's/.*"timestamp" *: *"\{0,1\}\([1-9][0-9]*\).*/\1/p' "$status")" || exit
[ -z "$written" ] || echo $(($(date +%s) - written))
