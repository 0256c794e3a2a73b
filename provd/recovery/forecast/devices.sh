# shellcheck shell=sh
# Prints the devices and mappings of this node, and the paths that its backups leave out. It changes nothing.
# Each line begins with the name of a fact, and the last one proves that none is missing.

r="${PROVD_ROOT:-}"
export LC_ALL=C

[ -d "$r/etc/pve/nodes" ] || { echo "/etc/pve cannot be read" >&2; exit 1; }
for kind in pci usb directory; do
    file="$r/etc/pve/mapping/$kind.cfg"
    [ ! -e "$file" ] || awk -v kind="$kind" '
        /^[^ \t#]/ { name = $1 }
        sub(/^[ \t]+map[ \t]+/, "") { print "mapping", substr(kind, 1, 3) ":" name, $0 }' "$file" || exit
done

for device in "$r"/sys/bus/pci/devices/*; do
    [ -e "$device" ] || continue
    read -r class <"$device/class" || exit
    echo "pci ${device##*/} $class"
done

# A device keeps its interfaces here while a guest has it. Class 08 is mass storage.
for interface in "$r"/sys/bus/usb/devices/*:*; do
    [ -e "$interface" ] || continue
    read -r class <"$interface/bInterfaceClass" || exit
    [ "$class" = 08 ] || continue
    device="${interface%:*}"
    read -r vendor <"$device/idVendor" && read -r product <"$device/idProduct" || exit
    printf 'usb_disk %s\n' "${device##*/}" "$vendor:$product"
done

[ ! -e "$r/etc/vzdump.conf" ] ||
    awk 'sub(/^[ \t]*exclude-path:/, "") { print "excluded", $0 }' "$r/etc/vzdump.conf" || exit
echo end
