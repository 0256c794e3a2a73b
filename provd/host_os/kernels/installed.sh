# shellcheck shell=sh disable=SC2154,SC2016
# Prints the installed kernels, and what asks for one of them. It changes nothing, and needs loader.sh.

for release in $(installed_kernels); do
    printf 'installed %s' "$release"
    for file in "$r/usr/lib/modules/$release"/updates/dkms/*.ko*; do
        module="${file##*/}"
        [ ! -e "$file" ] || printf ' %s' "${module%.ko*}"
    done
    echo
done
for file in "$r/etc/kernel/proxmox-boot-pin" "$r/etc/kernel/next-boot-pin"; do
    [ ! -e "$file" ] || echo "pin $(first_line "$file")"
done

# A setting counts even while a pin overrides it.
wanted_kernels() {
    for file in "$r"/etc/kernel/*-manual-kernels "$r/etc/default/grub" "$r"/etc/default/grub.d/*.cfg "$r/boot/grub/grubenv"; do
        [ ! -e "$file" ] || set -- "$@" "$file"
    done
    awk '/^[^#]*[0-9]-pve/ { print "wanted", $0 }' /dev/null "$@"
}
wanted_kernels || echo kernels_unread

if listed="$(dpkg-query --admindir="$r/var/lib/dpkg" -W \
    -f '${db:Status-Abbrev} ${Package} ${Pre-Depends} ${Depends} ${Recommends}\n' 2>/dev/null)"; then
    printf '%s\n' "$listed" | awk '$1 !~ /^.[nc]/ && /(kernel|headers|image)-[0-9]/ { print "kernel_package", $0 }'
else
    echo kernels_unread
fi
