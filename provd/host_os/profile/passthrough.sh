# shellcheck shell=sh disable=SC2154
# Prints what decides the passthrough of the PCI IDs in its arguments. It only reads, and needs drivers.sh.

# Each device with such an ID: its ID, address and class, its driver, and the modules that can drive it.
for id; do
    for device in "$r"/sys/bus/pci/devices/*; do
        grep -qsixF "PCI_ID=$id" "$device/uevent" || continue
        driver="$(sed -n 's/^DRIVER=//p' "$device/uevent")"
        echo device "$id" "${device##*/}" "$(cat "$device/class")" "${driver:--}" "$(modules_for <"$device/modalias")"
    done
done

# The devices of mounts, swap, ZFS pools, Ceph, and the volume groups of storages.
used_devices() {
    cat "$r/proc/mounts" || return
    groups="$(sed -n 's/^[[:space:]]*vgname  *//p' "$r/etc/pve/storage.cfg" | tr '\n' ' ')"
    pvs --noheadings -o pv_name,vg_name | awk -v groups=" $groups " '$2 ~ /^ceph-/ || $2 != "" && index(groups, " " $2 " ")'
    cat "$r/proc/swaps"
    zpool status -LP
    true
} 2>/dev/null

# Until vfio-pci has a controller, the node also activates the volumes that a guest has on its disks. They do not count.
is_used() {
    block="$r/sys/class/block/$1"
    printf '%s\n' "$in_use" | grep -qwF -e "/dev/$1" -e "/dev/mapper/$(cat "$block/dm/name" 2>/dev/null || echo "$1")" && return
    set -- "$r"/sys/fs/btrfs/*/devices/"$1"
    [ ! -e "$1" ] || return 0
    for holder in "$block"/holders/*; do
        [ ! -e "$holder" ] || ! (is_used "${holder##*/}") || return 0
    done
    return 1
}

# Each disk, partition and network card that the node itself uses, with its path in sysfs.
if [ $# != 0 ]; then
    in_use="$(used_devices)" || exit
    for block in "$r"/sys/class/block/*; do
        name="${block##*/}"
        is_used "$name" || continue
        path="$(readlink -f "$block")"
        # With multipath, an NVMe disk belongs to a subsystem, which links to its controllers.
        case "$path" in */nvme-subsystem/*)
            subsystem="${path#*/nvme-subsystem/}"
            path="$(readlink -f "${path%"$subsystem"}${subsystem%%/*}"/nvme* | tr '\n' /)" ;;
        esac
        echo used "/dev/$name" "${path#"$r"}/"
    done
    for card in "$r"/sys/class/net/*; do
        ! grep -qsx up "$card/operstate" || echo used "${card##*/}" "$(readlink -f "$card")/"
    done
fi

[ ! -e "$r/run/provd-restart-wanted" ] || echo reboot
[ ! -e "$file" ] || sed 's/^/line /' "$file"
