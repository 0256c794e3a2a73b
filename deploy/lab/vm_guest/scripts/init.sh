#!/bin/busybox sh
# The kernel's first process in a machine of the lab: devices, modules, and the host's root file system.
# Then it continues with /stage, which is either installer.sh or installed.sh.

/bin/busybox --install -s /bin
export PATH=/bin
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t securityfs securityfs /sys/kernel/security
mount -t devtmpfs devtmpfs /dev
mkdir -p /dev/pts /dev/shm /run /host /system
mount -t devpts -o ptmxmode=666 devpts /dev/pts
mount -t tmpfs -o mode=0755 run /run
mkdir -p /run/lock /run/sshd /run/provd/lease
cp /bin/busybox /run/provd/busybox
# Always use the serial port, regardless of `console=`.
exec </dev/null >/dev/ttyS0 2>&1
# QEMU translates a library again for each new address, which doubles the time that a program needs to start.
echo 0 >/proc/sys/kernel/randomize_va_space

say() {
    echo "$stage: $*"
}

# Stop with a message, where Proxmox VE opens a root shell. Only the power switch can continue.
stuck() {
    say "$*"
    say "waits for input at its console"
    while :; do sleep 3600; done
}

# Print a setting from QEMU's arguments.
setting() {
    cat "/sys/firmware/qemu_fw_cfg/by_name/opt/provd/$1/raw" 2>/dev/null
}

# Name NICs like udev (systemd.net-naming-scheme(7)): by hot-plug slot, otherwise by PCI path.
name_links() {
    for link in /sys/class/net/*; do
        [ -e "$link/device" ] || continue
        address=$(readlink -f "$link/device" | grep -oE '[0-9a-f]{4}:[0-9a-f]{2}:[0-9a-f]{2}\.[0-7]' | tail -n 1)
        [ -n "$address" ] || continue
        device=${address#*:} function=${address#*.}
        device=${device%.*}
        name=enp$((0x${device%:*}))s$((0x${device#*:}))
        for slot in /sys/bus/pci/slots/*; do
            read -r place 2>/dev/null <"$slot/address" || continue
            [ "$place" != "${address%.*}" ] || name=ens${slot##*/}
        done
        [ "$function" = 0 ] || name="${name}f$function"
        ip link set "${link##*/}" name "$name"
    done
}

# Mount the host's root at /system, with all changes in the directory $1.
cover_host() {
    mkdir -p "$1" "$2"
    mount -t 9p -o trans=virtio,version=9p2000.L,ro,cache=loose,msize=512000 hostroot /host ||
        stuck "no 9p share hostroot: start the machine with the lab's QEMU arguments"
    mount -t overlay -o "lowerdir=/host,upperdir=$1,workdir=$2" overlay /system || stuck "cannot cover the host's root"
    for directory in dev proc sys run; do
        mkdir -p "/system/$directory"
        mount --rbind "/$directory" "/system/$directory"
    done
}

# Run a module of the checkout with the Python that built the lab.
python() {
    chroot /system /run/provd/busybox env -i \
        HOME=/root LANG=C.UTF-8 PYTHONPATH="$(setting project)" TERM=dumb \
        PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        "$(setting python)" -u -m "$@"
}

# Reboot or power off. Programs get a second to close their connections, so that no peer waits for them.
leave() {
    say "$1"
    kill -TERM -1
    sleep 1
    kill -KILL -1
    sync
    echo u >/proc/sysrq-trigger
    "$1" -f
}

for module in /modules/*; do
    name=${module#*-}
    # provd's live system may have loaded it.
    [ -e "/sys/module/${name%.ko}" ] || insmod "$module" || echo "init: cannot load $module"
done
[ ! -d /sys/firmware/efi ] || mount -t efivarfs efivarfs /sys/firmware/efi/efivars
name_links
. /stage
