# shellcheck shell=sh disable=SC2154
# Functions for the drivers of a kernel, and for those that DKMS builds. They need loader.sh.

joined() { nonempty "$(sort -u | paste -s -d , -)" || echo -; }

# The module that drives the device in this directory.
module_of() { [ -e "$1/driver/module" ] && (cd -P "$1/driver/module" >/dev/null && echo "${PWD##*/}"); }

# The modules for the aliases in its input. An `alias` in /etc/modprobe.d would hide those of the kernel.
modules_for() { xargs -r -d '\n' -n 1 modprobe --config /dev/null "$@" --resolve-alias 2>/dev/null | joined; }

# The modules that drive the same devices as these files. A question mark: unknown.
rivals() {
    aliases="$(modinfo -F alias "$@" 2>/dev/null)" || { echo '?'; return; }
    printf '%s\n' "$aliases" | head -n 100 | modules_for
}

# The kernels in which the driver NAME/VERSION is installed. `dkms status` stops at a driver without its source.
kernels_with() {
    # shellcheck disable=SC2231 # The version can be a pattern.
    for built in "$r/var/lib/dkms"/$1/*/*/module/*.ko*; do
        release="${built%/*/module/*}"
        for file in "$r/usr/lib/modules/${release##*/}/updates/dkms/$(basename "${built%.ko*}")".ko*; do
            [ ! -e "$file" ] || echo "${release##*/}"
        done
    done | sort -u
}

# A line for each driver: NAME/VERSION, its package, the kernels that have it, its modules, and their rivals.
list_drivers() {
    for directory in "$r"/var/lib/dkms/*/*; do
        driver="${directory#"$r/var/lib/dkms/"}"
        set -- "$directory"/*/*/module/*.ko*
        [ -e "$1" ] || continue
        echo "$driver" "$(grep -lxF "/usr/src/${driver%/*}-${driver#*/}/dkms.conf" "$r"/var/lib/dpkg/info/*.list |
            sed 's|.*/||; s/\(:.*\)\?\.list$//' | joined)" \
            "$(kernels_with "$driver" | joined)" "$(for file; do basename "${file%.ko*}"; done | joined)" "$(rivals "$@")"
    done
}

# Builds the drivers NAME/VERSION, and prints those that the next start lacks. Another version will do.
build_drivers() {
    kernel="$(next_kernel)"
    [ -e "$r/usr/lib/modules/$kernel/build" ] || ! command -v dkms >/dev/null ||
        apt --no-remove install "proxmox-headers-$kernel"
    for wanted; do
        name="${wanted%/*}" driver="$wanted"
        ! kernels_with "$name/*" | grep -qxF "$kernel" || continue
        [ -e "$r/usr/src/$name-${wanted#*/}" ] || driver="$(dkms status -m "$name" | sed 's/[,:].*//' | tail -n 1)"
        # A blacklist applies to the other kernels too.
        for other in "$kernel" $(find "$r/usr/lib/modules" -mindepth 2 -maxdepth 2 -name build -printf '%P\n' 2>/dev/null); do
            kernels_with "$name/*" | grep -qxF "${other%/build}" || dkms install "$driver" -k "${other%/build}" >&2
        done
        if kernels_with "$name/*" | grep -qxF "$kernel"; then
            : >"$r/run/provd-initramfs-wanted"
            restart_wanted "the driver $name"
        else
            echo "$wanted"
        fi
    done
}

# The name and the MAC address of each card that a link file can pin. A bond replaces the addresses of its cards.
# Virtual functions and random addresses change at each start, and the link files match only Ethernet.
fixed_cards() {
    for card in "$r"/sys/class/net/*; do
        if [ ! -e "$card/device" ] || [ -e "$card/device/physfn" ] || [ -e "$card/wireless" ]; then continue; fi
        kind=
        [ ! -e "$card/addr_assign_type" ] || read -r kind <"$card/addr_assign_type"
        file="$card/bonding_slave/perm_hwaddr"
        [ -e "$file" ] || file="$card/address"
        [ "$kind" = 1 ] || ! read -r address <"$file" || echo "${card##*/} $address"
    done
}

# A line for each card with a link: its name, its PCI ID, the modules that the next kernel has for it, and those
# that an `alias` names in their place although they do not exist. $1 can name another kernel.
connected_cards() {
    kernel="${1:-}"
    for device in "$r"/sys/class/net/*/device; do
        card="${device%/device}"
        [ -e "$device/driver/module" ] || continue
        grep -qsx up "$card/operstate" || continue
        kernel="${kernel:-$(next_kernel)}" absent=
        modules="$(modules_for -S "$kernel" <"$device/modalias")"
        present="$(module_of "$device")"
        # If no alias leads to its present driver, or modprobe fails, the next kernel needs that very module.
        if [ "$modules" = - ] && [ "$(modules_for <"$device/modalias")" = - ]; then
            modules="$present"
            modinfo -k "$kernel" "$modules" >/dev/null 2>&1 || modules=-
        fi
        # Most kernels list no aliases for the drivers that are built in.
        ! tr - _ 2>/dev/null <"$r/usr/lib/modules/$kernel/modules.builtin" | grep -qF "/$present.ko" || modules="$present"
        for module in $(modprobe -S "$kernel" --resolve-alias "$(cat "$device/modalias")" 2>/dev/null); do
            modinfo -k "$kernel" "$module" >/dev/null 2>&1 && absent= && break
            absent="$absent$module,"
        done
        id="$(cat "$device/vendor" "$device/device" 2>/dev/null | sed 's/^0x//' | paste -s -d : -)"
        echo "${card##*/} ${id:-none} $modules ${absent:--}"
    done
}
