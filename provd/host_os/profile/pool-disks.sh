# shellcheck shell=sh disable=SC2154
# Functions that look at the disks of a new pool. They only read, and follow the helpers of scripts.py.

# Prints the names of the imported ZFS pools, or of the volume groups.
list_pools() {
    if [ "$1" = zfspool ]; then zpool list -H -o name; else vgs --noheadings -o vg_name; fi
}

# Prints what identifies the disk that has this device now.
identity_of() {
    properties="$(udevadm info --query=property --name="$1")" || return
    printf '%s\n' "$properties" | grep -E '^ID_(SERIAL|SERIAL_SHORT|WWN)=' | sort | cksum
}

# Prints what a disk has, and nothing if it is blank. Proxmox VE itself overlooks data without a signature.
# Drives return only zeros or only ones where nothing was written. The end does not count, because
# Proxmox VE's own erasure leaves it as it is.
contents_of() {
    block="$r/sys/class/block/${1##*/}"
    signatures="$(wipefs --no-act --noheadings --output TYPE "$r$1")" || return
    start="$(dd if="$r$1" bs=1M count=1 iflag=fullblock status=none | wc -c)"
    [ "$start" = 1048576 ] || { echo "cannot read $1" >&2; return 1; }
    for part in "$block"/*/partition; do
        [ ! -e "$part" ] || { echo partitions; return; }
    done
    for holder in "$block"/holders/*; do
        [ ! -e "$holder" ] || { echo "the device ${holder##*/} on it"; return; }
    done
    if [ -n "$signatures" ]; then
        echo "a signature of $(echo "$signatures" | head -n 1)"
    elif [ "$(dd if="$r$1" bs=1M count=1 iflag=fullblock status=none | tr -d '\000\377' | wc -c)" != 0 ]; then
        echo "unknown data"
    fi
}

# Prints where a disk is attached: its path in sysfs, which has its controller and USB port, and its USB ID.
attachment_of() {
    path="$(readlink -f "$r/sys/class/block/${1##*/}")" || return
    printf '%s' "${path#"$r"}"
    while [ -n "$path" ] && [ ! -e "$path/idVendor" ]; do path="${path%/*}"; done
    [ -z "$path" ] || printf '/%s:%s' "$(cat "$path/idVendor")" "$(cat "$path/idProduct")"
    echo
}

# Prints the lines that may refer to a disk as `FILE:LINE`, and then each link in them as `link PATH DEVICE`.
references() (
    cd "$r/etc" || exit
    [ -d pve/nodes ] || { echo "/etc/pve is not mounted" >&2; exit 1; }
    lines="$(for file in pve/nodes/*/qemu-server/*.conf* pve/nodes/*/lxc/*.conf* pve/storage.cfg pve/mapping/*.cfg \
        fstab crypttab systemd/system/*.mount; do
        [ ! -f "$file" ] || grep -aHv '^[[:space:]]*#' "$file" || [ $? = 1 ] || exit
    done)" || exit
    printf '%s\n' "$lines"
    printf '%s\n' "$lines" | grep -aoE '/dev/[^, "]+' | sort -u | while read -r path; do
        [ ! -L "$r$path" ] || echo "link $path /dev/$(basename "$(readlink -f "$r$path")")"
    done
)
