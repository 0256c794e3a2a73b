# shellcheck shell=sh
# Lists the GPUs from sysfs. The live system, the first boot and running nodes use it.

# Prints one line for `parse_gpus` in provd/domain/baremetal/gpus.py: a word for each PCI function of each
# display controller's slot, and then `end`. Without that, the GPUs are unknown. Virtual functions are left out.
describe_gpus() (
    cd "${PROVD_ROOT:-}/sys/bus/pci/devices" || exit 0
    for device in *; do
        read -r class <"$device/class" || exit 0
        case $class in 0x03*) [ ! -e "$device/physfn" ] || continue ;; *) continue ;; esac
        for part in "${device%.*}".*; do
            [ ! -e "$part/physfn" ] || continue
            { read -r class <"$part/class" && read -r vendor <"$part/vendor" && read -r id <"$part/device"; } || exit 0
            printf '%s ' "$part/$class/$vendor/$id/$(sed -n 's/^DRIVER=//p' "$part/uevent")" | tr -cd 'A-Za-z0-9 ./:_-'
        done
    done
    echo end
) 2>/dev/null
