# shellcheck shell=sh disable=SC2154
# Prints what works on a member. It changes nothing. What belongs to guests is left out, because they move.

boot="$(cat "$r/proc/sys/kernel/random/boot_id")" || exit
echo "boot $boot"

set -- pve-cluster corosync pvedaemon pveproxy pvestatd
! is_standalone || set -- pve-cluster pvedaemon pveproxy pvestatd
! has_qdevice /etc/corosync/corosync.conf || set -- "$@" corosync-qdevice
for state in $(systemctl is-active "$@"); do
    [ "$state" = active ] || echo "stopped $1"
    shift
done
for unit; do echo "stopped $unit"; done

if storages="$(pvesm status 2>/dev/null)"; then
    printf '%s\n' "$storages" | awk '$3 == "active" { print "working storage " $1 }'
else
    echo "unread its storages"
fi

# It can also fail because a link is down.
links="$(corosync-cfgtool -s 2>/dev/null)" || is_standalone ||
    case "$links" in *LINK*) ;; *) echo "unread its corosync links" ;; esac
printf '%s\n' "$links" |
    awk '$1 == "LINK" { link = $3 } $NF == "connected" { print "working corosync link " link }' | sort -u
! voters 2>/dev/null | grep -qF '(local)' || echo "working the vote of the QDevice"

ls "$r/sys/class/net/" >/dev/null 2>&1 || echo "unread its network links"
# A bridge without a card has no carrier while its guests are away.
for link in "$r"/sys/class/net/*; do
    case "${link##*/}" in fwbr* | docker* | br-*) continue ;; esac
    # Proxmox VE makes a bridge like vmbr0v10 for the first guest with that VLAN.
    case "${link##*/}" in
        *v[0-9]*) [ -e "$link/device" ] || grep -qrsw "iface ${link##*/}" "$r"/etc/network/interfaces* || continue ;;
    esac
    if [ -e "$link/bridge" ]; then
        echo "working bridge ${link##*/}"
    elif [ -e "$link/device" ] || [ -e "$link/bonding" ]; then
        ! grep -qsx up "$link/operstate" || echo "working link ${link##*/}"
    fi
done

# The storages have those in /mnt/pve, and a backup has those in /mnt/vzsnap. The source of a mount can be empty.
mounts="$(cat "$r/proc/mounts" 2>/dev/null)" || echo "unread its mounts"
printf %s "$mounts" | awk -F '[ ]' '$2 !~ /^\/(proc|sys|dev|run|tmp|var\/tmp|snap|mnt\/(pve|vzsnap[0-9]*)|var\/lib\/(lxc|docker|containers|kubelet))(\/|$)/ &&
    $2 !~ /\/((sub|base)vol-[0-9]|\.zfs\/)/ && $3 !~ /^(tmpfs|overlay|nsfs)$/ { print "working mount " $2 }' | sort -u

# The guests whose last task has stopped them. The fields 5 to 7 of a UPID are its start, its type and its guest.
cat "$r/var/log/pve/tasks/index.1" "$r/var/log/pve/tasks/index" "$r/var/log/pve/tasks/active" 2>/dev/null |
    cut -d ' ' -f 1 | sort -t : -k 5,5 -k 4,4 | awk -F : '
        $6 == "stopall" { last["all"] = $0 }
        $6 ~ /^(qm|vz)(shutdown|stop|suspend|pause|destroy)$/ { last[$7] = $0 }
        $6 ~ /^(qm|vz)(start|resume)$/ { delete last[$7] }
        END { for (guest in last) print "stop", guest, last[guest] }'

# Others may end by themselves, so a service is only down if it has failed, or should start at boot.
if enabled="$(systemctl list-unit-files --no-legend --type=service --state=enabled)" &&
    units="$(systemctl list-units --all --plain --no-legend --type=service)"; then
    printf '%s\n' "$enabled" "$units" | awk '
        $1 ~ /^(pve-container@|user@|provd)/ { next }
        $2 == "enabled" { down[$1]; next }
        $4 == "running" { print "service", $1 }
        $3 == "failed" || $4 ~ /^auto-restart/ { down[$1]; next }
        $3 != "inactive" { delete down[$1] }
        END { for (unit in down) print "down", unit }'
else
    echo "unread its services"
fi
echo end
