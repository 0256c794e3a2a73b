# shellcheck shell=sh
# Reads the first ZFS label of a device without ZFS. The live system and running members use it.
# The label is a list of names and values in XDR, 16 KiB into the device (OpenZFS, vdev_label.c).

# label_field NAME TYPE DIGITS: in hexadecimal, what follows the first name in $label that has this type.
label_field() {
    field=$(printf %08x ${#1})$(printf %s "$1" | od -An -v -tx1 | tr -d ' \n')
    echo "$label" | grep -oE "$field(00){0,3}$2.{$3}" | head -n 1 | tail -c $(($3 + 1))
}

label_number() {
    label_field "$1" 0000000800000001 16
}

# Prints what PoolMember.parse in provd/domain/disks/pool_member.py reads. Unknown values are empty.
pool_member() {
    label=$(timeout 20 dd if="$1" bs=16k skip=1 count=1 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
    printf '%s,' "$(label_number pool_guid)" "$(label_number top_guid)" "$(label_number vdev_children)" \
        "$(label_field children 00000014 8)" "$(label_number nparity)" "$(label_number txg)"
    echo
}
