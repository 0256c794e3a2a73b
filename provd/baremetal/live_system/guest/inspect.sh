# Functions that describe the machine and what is on its disks. Only erase_obstacle writes.

. /boot-order.sh
. /disks.sh
. /gpus.sh
. /zfs-label.sh

QUIET_SECONDS=5
LONGEST_WAIT=45

# An NVMe controller that still starts, or a USB drive that has no disk yet.
disks_are_coming() {
    ! cat /sys/class/nvme/*/state 2>/dev/null | grep -q -e new -e connecting -e resetting || return 0
    for class in /sys/bus/usb/devices/*/bInterfaceClass; do
        [ "$(text "$class")" != 08 ] || ls -d "${class%/*}"/host*/target*/*/block >/dev/null 2>&1 || return 0
    done
    return 1
}

# Disks appear for some seconds after their controller, and can need another driver then.
wait_for_disks() {
    waited=0 quiet=0 devices=
    while [ $quiet -lt $QUIET_SECONDS ] && [ $waited -lt $LONGEST_WAIT ]; do
        earlier=$devices devices=$(ls /sys/block /sys/bus/usb/devices /sys/bus/scsi/devices 2>/dev/null)
        quiet=$((quiet + 1))
        [ $waited = 0 ] || [ "$devices" = "$earlier" ] || { load_drivers; quiet=0; }
        ! disks_are_coming || quiet=0
        sleep 1
        waited=$((waited + 1))
    done
}

# LVM keeps the versions of its metadata as text at the start of a physical volume. The newest one counts.
# Those of a removed group stay there too, and each group numbers its own.
# The versions are in a ring, so the last one can continue before the first.
# Prints whether the group has volumes of guests, the number of its volumes without swap, and its name.
volume_group_on() {
    dd if="/dev/$1" bs=1M count=1 2>/dev/null | tr '\0' '\n' |
        awk '/ [{]$/ { name = $1 } /^id = / { id = $3 }
            /^seqno = / { group = id; version = $3; if ($3 > seqno[id]) { seqno[id] = $3; names[id] = name }; if (!time) last = id }
            /^(vm|base)-[0-9]+-[^ ]+ [{]$/ { guests[group " " version] = 1 }
            /^segment_count = / && name !~ /swap/ { volumes[group " " version]++ }
            /^creation_time = / && group != "" && $3 >= time { time = $3; last = group }
            END { newest = last " " seqno[last]; rest = newest == group " " version ? " " : ""
                print (guests[newest] || guests[rest] ? "true" : "false"), volumes[newest] + volumes[rest], names[last] }'
}

# The superblock of ext2 to ext4 has the directory on which it was last mounted.
last_mount_of() {
    dd if="/dev/$1" bs=8 skip=145 count=8 2>/dev/null | tr '\0' '\n' | head -n 1 | clean
}

# is_unused_at NAME SECTOR: drives return only zeros or only ones for a MiB that was never written.
is_unused_at() {
    dd if="/dev/$1" of=/tmp/unused bs=512 skip="$2" count=2048 2>/dev/null && [ -s /tmp/unused ] &&
        [ "$(tr -d '\000\377' </tmp/unused | wc -c)" = 0 ]
}

probed() {
    sed -n "s/^$1=//p" /tmp/signature | head -n 1 | clean
}

# volume_on NAME SECTORS: prints a line with a `Volume` of provd/domain/disks/volumes.py, if there is one.
volume_on() {
    timeout 20 /bin/blkid -p -o export "/dev/$1" >/tmp/signature 2>/dev/null
    kind=$(probed TYPE) label=$(probed LABEL) mounted= guests=false count=0
    case $kind in
        LVM2_member)
            volume_group_on "$1" >/tmp/group
            read -r guests count label </tmp/group
            label=$(echo "$label" | clean) ;;
        ext[234]) mounted=$(last_mount_of "$1") ;;
        zfs_member) [ "$label" != rpool ] || (pool_member "/dev/$1") >>/tmp/root-pool ;;
        "")
            grep -q ^PART_ENTRY_TYPE= /tmp/signature ||
                ! is_unused_at "$1" 0 || ! is_unused_at "$1" $(($2 > 2048 ? $2 - 2048 : 0)) || return 0
            grep -q ^PTTYPE= /tmp/signature && kind=partitions || kind=unknown ;;
    esac
    [ "$(probed PART_ENTRY_FLAGS)" = 0x80 ] && active=true || active=false
    printf '{"kind": "%s", "label": "%s", "uuid": "%s", "size": %s, ' "$kind" "$label" "$(probed UUID)" $(($2 * 512))
    printf '"table": "%s", "partition_type": "%s", ' "$(probed PTUUID)" "$(probed PART_ENTRY_TYPE)"
    printf '"is_active": %s, "last_mount": "%s", ' $active "$mounted"
    printf '"has_guests": %s, "logical_volumes": %s}\n' "$guests" "$count"
}

# One line for each thing on a disk. Only a disk without any line is blank.
volumes_on() {
    for part in "/sys/block/$1" "/sys/block/$1/$1"*; do
        [ ! -e "$part/size" ] || volume_on "${part##*/}" "$(text "$part/size")"
    done
}

usb_serial_of() {
    parent=$(path_of "$1")
    while [ -n "$parent" ] && [ ! -e "$parent/idVendor" ]; do parent=${parent%/*}; done
    [ -z "$parent" ] || text "$parent/serial"
}

# Each disk is read only once, because the report is repeated while provd waits for an operator.
inspect_disk() {
    about=$(describe_disk "$1")
    if [ "$about" != "$(cat "/tmp/seen/$1" 2>/dev/null)" ]; then
        echo "$about" >"/tmp/seen/$1"
        : >/tmp/root-pool
        volumes_on "$1" | head -n 32 | tr '\n' , | sed 's/,$//' >"/tmp/seen/$1.volumes"
        sed 's/.*/"&"/' /tmp/root-pool | tr '\n' , | sed 's/,$//' >"/tmp/seen/$1.root-pool"
    fi
    [ "$(text "/sys/block/$1/queue/rotational")" = 0 ] && rotational=false || rotational=true
    printf '%s, "vendor": "%s", ' "${about%?}" "$(text "/sys/block/$1/device/vendor")"
    printf '"usb_serial": "%s", "rotational": %s, ' "$(usb_serial_of "$1")" $rotational
    printf '"root_pool": [%s], ' "$(cat "/tmp/seen/$1.root-pool")"
    printf '"volumes": [%s]}' "$(cat "/tmp/seen/$1.volumes")"
}

describe_machine() {
    dmi=/sys/class/dmi/id
    printf '{"boot": "%s", "dmi": {' "$(cat /proc/sys/kernel/random/boot_id)"
    printf '"system": {"uuid": "%s", ' "$(text $dmi/product_uuid)"
    printf '"serial": "%s", "name": "%s"}, ' "$(text $dmi/product_serial)" "$(text $dmi/product_name)"
    printf '"baseboard": {"serial": "%s"}, ' "$(text $dmi/board_serial)"
    printf '"chassis": {"serial": "%s"}}, ' "$(text $dmi/chassis_serial)"
    printf '"network_entries": [%s], ' "$(leading_network_entries)"
    [ -d /sys/firmware/efi ] && bios=false || bios=true
    printf '"bios": %s, ' $bios
    printf '"firmware": "%s %s", ' "$(text $dmi/bios_version)" "$(text $dmi/bios_date)"
    printf '"processor": "%s", ' "$(sed -n 's/^model name[^:]*://p' /proc/cpuinfo 2>/dev/null | head -n 1 | clean)"
    printf '"gpus": "%s", ' "$(describe_gpus)"
    kib=$(awk '/^MemTotal/ { print $2 }' /proc/meminfo 2>/dev/null)
    printf '"memory_mib": %s, "network_interfaces": [' $((${kib:-0} / 1024))
    comma=
    for link in $(list_cards); do
        [ "$(text "/sys/class/net/$link/carrier")" = 1 ] && carrier=true || carrier=false
        printf '%s{"link": "%s", "mac": "%s", ' "$comma" "$link" "$(text "/sys/class/net/$link/address")"
        case "$(text "/sys/class/net/$link/addr_assign_type") $(text "/sys/class/net/$link/device/modalias")" in
            "1 "* | *" usb"*) printf '"volatile": true, ' ;;
        esac
        printf '"driver": "%s", ' "$(sed -n 's/^DRIVER=//p' "/sys/class/net/$link/device/uevent" 2>/dev/null | clean)"
        printf '"carrier": %s}' $carrier
        comma=', '
    done
    printf '], "disks": ['
    comma=
    for name in $(list_disks); do
        printf '%s%s' "$comma" "$(inspect_disk "$name")"
        comma=', '
    done
    printf ']}'
}

list_cards() {
    for link in /sys/class/net/*; do
        [ ! -e "$link/device" ] || echo "${link##*/}"
    done
}

# Only a card that is up shows its link. The installer can only rename one that is down.
set_other_cards() {
    for link in $(list_cards); do
        [ "$(text "/sys/class/net/$link/address")" = "$mac" ] || ip link set "$link" "$1"
    done
}

# zero_ends NAME SECTORS: the first and last 4 MiB have all partition tables, labels and signatures.
zero_ends() {
    span=$(($2 < 8192 ? $2 : 8192))
    for start in 0 $(($2 - span)); do
        dd if=/dev/zero of="/dev/$1" bs=512 seek=$start count=$span conv=notrunc,fsync 2>/dev/null || return 1
    done
}

# Erase a disk as far as the installer erases its own: nothing recognizes what was on it.
erase_obstacle() {
    # The kernel may have given the name to another disk since provd has seen it.
    [ "$(describe_disk "$1")" = "$(cat "/tmp/seen/$1")" ] || return 1
    say "erasing /dev/$1"
    rm "/tmp/seen/$1"
    changed="/dev/$1 may be erased"
    for part in "/sys/block/$1/$1"* "/sys/block/$1"; do
        [ ! -e "$part/size" ] || zero_ends "${part##*/}" "$(text "$part/size")" || return 1
    done
    blockdev --flushbufs "/dev/$1"
    blockdev --rereadpt "/dev/$1"
    [ -z "$(volumes_on "$1")" ]
}

# Without a DNS server in the lease, the gateway is the best proposal.
describe_lease() {
    gateway=$(ip route | awk '$1 == "default" { print $3; exit }')
    server=$(awk '{ print $2; exit }' /etc/resolv.conf)
    printf '"lease": {"cidr": "%s", ' "$(ip -4 -o address show dev "$card" | awk '{ print $4; exit }')"
    printf '"gateway": "%s", "dns": "%s"}' "$gateway" "${server:-$gateway}"
}

# Report the machine until provd knows which disks the installer will erase. Sets `disks` to their devices.
# With the argument read-only, it ends without them where it would have to erase a disk.
inspect() {
    say "inspecting the machine"
    [ ! -d $efivars ] || { modprobe -q efivarfs; mount -t efivarfs efivarfs $efivars; } 2>/dev/null
    set_other_cards up
    wait_for_disks
    failures=0 orders=
    while :; do
        machine=$(describe_machine)
        [ "$1" != read-only ] || machine="${machine%?}, \"read_only\": true}"
        last=$orders orders=$(ask inspection "${machine%?}, $(describe_lease)}")
        case $? in
            0) failures=0 ;;
            2) restart "provd refused this machine: see the log of the operation" ;;
            *) failures=$((failures + 1)) ;;
        esac
        [ $failures -lt 24 ] || boot_again "cannot send reports to $url"
        case $orders in
            install*) break ;;
            erase*)
                [ "$1" != read-only ] || { orders=; break; }
                for device in ${orders#erase}; do
                    erase_obstacle "${device#/dev/}" && continue
                    report failed "cannot erase $device. Remove it from the machine, and rebuild the host"
                    restart "cannot erase $device"
                done ;;
            wait*) [ "$last" = "$orders" ] || say "decide which disks to erase on the page of the operation" ;;
        esac
        sleep 5
    done
    set_other_cards down
    disks=${orders#install}
}
