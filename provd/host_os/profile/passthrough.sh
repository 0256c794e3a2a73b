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

# Each disk, partition and network card that the node itself uses, with its path in sysfs.
if [ $# != 0 ]; then
    in_use="$(cat "$r/proc/mounts" && { cat "$r/proc/swaps"; zpool status -LP; true; } 2>/dev/null)" || exit
    for block in "$r"/sys/class/block/*; do
        name="${block##*/}"
        printf '%s\n' "$in_use" | grep -qwF "/dev/$name" ||
            [ -n "$(ls -d "$block"/holders/* "$r"/sys/fs/btrfs/*/devices/"$name" 2>/dev/null)" ] || continue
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
