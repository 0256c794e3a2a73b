# shellcheck shell=sh
# Prints the mounts, block devices and addresses of a node. It changes nothing.
# Options of mounts and most settings of interfaces are left out, because they can have passwords.
# Each line begins with the name of a file, and the last one proves that none is missing.

r="${PROVD_ROOT:-}"
export LC_ALL=C
say() { sed "s|^|$1 |"; }

mounts="$(findmnt --raw --noheadings --nofsroot --output TARGET,SOURCE)" || exit
printf '%s\n' "$mounts" | say provd/mounts
devices="$(lsblk --json --output NAME,PATH,TYPE,UUID,LABEL,PARTUUID,PARTLABEL)" || exit
printf '%s\n' "$devices" | say provd/lsblk.json
if [ -e "$r/etc/fstab" ]; then
    fstab="$(awk '$1 !~ /^#/ && NF > 2 { print $1, $2, $3 }' "$r/etc/fstab")" || exit
    printf '%s\n' "$fstab" | say etc/fstab
fi
grep -hsE '^[[:space:]]*(iface|address|gateway|ovs[_-]type)[[:space:]]' \
    "$r/etc/network/interfaces" "$r"/etc/network/interfaces.d/* | say etc/network/interfaces
grep -hs '^nameserver' "$r/etc/resolv.conf" | say etc/resolv.conf
echo end
