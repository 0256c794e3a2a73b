# shellcheck shell=sh
# Prints lines "KEY VALUE" about a system that should be a new Proxmox VE. It changes nothing.
r="${PROVD_ROOT:-}"
pve="$r/etc/pve"
each() { awk -v key="$1" 'NF { print key, $0 }'; }
[ -e "$pve/pve-root-ca.pem" ] || { echo "/etc/pve is not mounted" >&2; exit 1; }

each name <"$r/etc/hostname"
each machine-id <"$r/etc/machine-id"
each interfaces <"$r/etc/network/interfaces"
[ ! -e "$r/etc/resolv.conf" ] || each resolver <"$r/etc/resolv.conf"
cut -d ' ' -f 1,2 "$r"/etc/ssh/ssh_host_*_key.pub | each host-key
awk '$1 == "MemTotal:" { print "memory", int($2 / 1024) }' "$r/proc/meminfo"
awk '$1 == "Package:" { name = $2 } $1 == "Version:" && name ~ /^(pve|qemu)-/ { print "package", name, $2 }' \
    "$r/var/lib/dpkg/status"

for file in etc/pve/corosync.conf etc/corosync/corosync.conf etc/corosync/authkey; do
    [ ! -e "$r/$file" ] || echo "cluster /$file"
done
[ ! -e "$r/var/lib/pve-cluster/provd-restores" ] || echo "revived yes"
for file in "$pve"/nodes/*/qemu-server/*.conf "$pve"/nodes/*/lxc/*.conf; do
    [ ! -e "$file" ] || echo "guest $(basename "$file" .conf)"
done
grep -s '^user:' "$pve/user.cfg" | cut -d : -f 2 | grep -vx root@pam | each user
grep -s '^[a-z-]*:' "$pve/jobs.cfg" | awk '{ print "job", $2 }'
grep -s '^[a-z]*:' "$pve/storage.cfg" | awk '{ print "storage", $2 }'
unlisted() { ! grep -qs ": $1\$" "$pve/storage.cfg" || echo "unlisted $1"; }
thin="$(lvs --noheadings -o lv_name pve 2>/dev/null)" || unlisted local-lvm
datasets="$(zfs list -H -o name -r rpool/data 2>/dev/null)" || unlisted local-zfs
{
    printf '%s\n' "$thin" "$datasets"
    for place in "$r/var/lib/vz" "$r/var/lib/pve/local-btrfs"; do
        find "$place/images" "$place/dump" -maxdepth 2
    done
} 2>/dev/null | grep -oE '(vm|base|subvol|basevol|vzdump-qemu|vzdump-lxc)-[0-9]+-[^/ ]*' | each volume
