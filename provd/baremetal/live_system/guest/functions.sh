# Functions for tasks. /settings has the variables `mac`, `url`, `token`, `task`, and those of the task.

say() {
    echo "provd: $*"
}

# End the task. The machine boots from the network again, and provd decides what comes next.
restart() {
    say "$*"
    say "restarting in 30 seconds; ${changed:-the disks were not changed}"
    sleep 30
    exit 1
}

# The network may have been selected for this boot only, so UEFI is told to use the same entry again.
boot_from_network_next() {
    variables=/sys/firmware/efi/efivars global=8be4df61-93ca-11d2-aa0d-00e098032b8c
    modprobe -q efivarfs
    mount -t efivarfs efivarfs $variables 2>/dev/null # An inspection has mounted it already.
    if [ -e $variables/BootCurrent-$global ]; then
        # The kernel needs the attributes and the value in one write.
        { printf '\7\0\0\0'; dd if=$variables/BootCurrent-$global | tail -c 2; } >/tmp/boot-next 2>/dev/null
        dd if=/tmp/boot-next of=$variables/BootNext-$global conv=notrunc 2>/dev/null
    fi
}

# Like `restart`, and from the network again.
boot_again() {
    boot_from_network_next
    restart "$*"
}

# Send a report: progress or failed, and a text. Debian's busybox crashes with `wget -T`, so `timeout` limits it.
report() {
    say "$2"
    for pause in 1 2 4 8 0; do
        timeout 20 wget -q -O /dev/null --header "Authorization: Bearer $token" --post-data "$2" "$url/$1" &&
            return
        sleep "$pause"
    done
    say "cannot send reports to $url"
    return 1
}

# Load the drivers for all devices. Twice, because a bus shows its devices after its driver was loaded.
# Some devices, such as eMMC, have no file modalias.
load_drivers() {
    for _ in 1 2; do
        find /sys/devices -name uevent -exec cat {} + 2>/dev/null | sed -n 's/^MODALIAS=//p' | sort -u |
            xargs modprobe -a -q 2>/dev/null
    done
}

# The network card with the address that provd knows.
find_card() {
    for card in /sys/class/net/*; do
        [ "$(cat "$card/address")" != "$mac" ] || { echo "${card##*/}"; return; }
    done
    return 1
}

# Get an address by DHCP. Some switches forward nothing in the first 30 seconds of a link.
connect() {
    for _ in 1 2 3 4 5; do card=$(find_card) && break; sleep 1; done
    [ -n "$card" ] || return 1
    ip link set "$card" up
    udhcpc -i "$card" -s /lease.sh -f -n -q -t 20 -T 3
}

# Remove the address, so that the installer finds the card as after power-on.
disconnect() {
    ip address flush dev "$card"
    ip link set "$card" down
    # A driver that gave up a card may have lacked firmware. The installer only tries again if it loads the driver.
    for device in /sys/bus/pci/devices/*; do
        [ -e "$device/driver" ] || ! grep -q ^0x02 "$device/class" || modprobe -q -r "$(cat "$device/modalias")"
    done
}

# Send $2 as report $1, and print the response. Status 2: provd has nothing for this machine. Status 1: any other
# error, which can end soon.
ask() {
    timeout 20 wget -O - --header "Authorization: Bearer $token" --post-data "$2" "$url/$1" 2>/tmp/errors && return
    ! grep -q 'HTTP/[0-9.]* 404 ' /tmp/errors || return 2
    return 1
}
