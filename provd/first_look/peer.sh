# shellcheck shell=sh
# Runs the command $3 on the node $1 at the address $2, as Proxmox VE does for a migration.

known="${PROVD_ROOT:-}/etc/pve/nodes/$1/ssh_known_hosts"
name="$1" address="$2" command="$3"
set --
[ ! -f "$known" ] || set -- -o "UserKnownHostsFile=$known" -o GlobalKnownHostsFile=none
exec ssh -T -e none -o BatchMode=yes -o StrictHostKeyChecking=yes -o UpdateHostKeys=no -o CheckHostIP=no \
    -o ControlMaster=no -o ConnectTimeout=10 -o ServerAliveInterval=5 -o "HostKeyAlias=$name" "$@" \
    -- "root@$address" "$command"
