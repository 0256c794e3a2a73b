# Functions that describe and erase disks. They use the names of the kernel, such as sda.

. /drive-checks.sh
. /nvme.sh

SAMPLES=200
CHUNK=512 # MiB, written at once
mkdir -p /tmp/seen /tmp/states
head -c 65536 /dev/zero >/tmp/zeros

# Without characters that are special in JSON, and without spaces around it.
clean() {
    tr -d '\000-\037"\\\177-\377' | sed 's/^ *//; s/ *$//'
}

# The first line of a file.
text() {
    head -n 1 "$1" 2>/dev/null | clean
}

# Without boot partitions of eMMC, hidden paths of NVMe, and devices that other devices consist of.
list_disks() {
    for disk in /sys/block/*; do
        [ -e "$disk" ] || continue
        case ${disk##*/} in
            loop* | ram* | zram* | sr* | fd* | dm-* | md* | nbd* | mmcblk*boot* | mmcblk*rpmb) continue ;;
        esac
        [ "$(text "$disk/hidden")" = 1 ] || [ "$(text "$disk/size")" = 0 ] || echo "${disk##*/}"
    done
}

serial_of() {
    for file in "/sys/block/$1/serial" "/sys/block/$1/device/serial"; do
        [ ! -e "$file" ] || { text "$file"; return; }
    done
    tail -c +5 "/sys/block/$1/device/vpd_pg80" 2>/dev/null | clean # after the header of the SCSI page
}

path_of() {
    readlink -f "/sys/block/$1"
}

describe_disk() {
    disk=/sys/block/$1
    model=$(text "$disk/device/model")
    wwid=$(text "$disk/wwid")
    case $(path_of "$1") in */usb*) usb=true ;; *) usb=false ;; esac
    printf '{"device": "/dev/%s", "model": "%s", ' "$1" "${model:-$(text "$disk/device/name")}"
    printf '"serial": "%s", "wwid": "%s", ' "$(serial_of "$1")" "${wwid:-$(text "$disk/device/wwid")}"
    printf '"size": %s, "usb": %s}' $(($(text "$disk/size") * 512)) $usb
}

# --- results ---

# set_state NAME waiting|erasing|verifying|erased|failed PERCENT TEXT
set_state() {
    echo "$*" >/tmp/states/."$1"
    mv /tmp/states/."$1" "/tmp/states/$1"
}

# set_erased NAME METHOD
set_erased() {
    hidden= doubt=
    [ "$(text "/sys/block/$1/device/vendor")" != ATA ] || hidden=$(hidden_area "/dev/$1") ||
        doubt=": it is unknown whether the drive hides sectors"
    if [ -n "$hidden" ]; then
        set_state "$1" failed 100 "$2: the visible sectors are erased, but $hidden may still have data"
    else
        set_state "$1" erased 100 "$2$doubt"
    fi
}

# --- methods ---

erase_disk() {
    # The kernel may have given the name to another disk since provd has seen it.
    if [ "$(describe_disk "$1")" != "$(cat "/tmp/seen/$1")" ]; then
        set_state "$1" failed 0 "it is not the same disk any more"
        return
    fi
    mib=$(($(text "/sys/block/$1/size") / 2048))
    if erase_by_firmware "$1"; then
        return
    fi
    overwrite "$1"
}

# Only for solid-state drives, which also have copies of data that cannot be overwritten. Fails if the drive does
# not support it, or some data is still there afterwards.
erase_by_firmware() {
    [ "$(text "/sys/block/$1/queue/rotational")" = 0 ] || return 1
    case $1 in
        nvme*) try_method "$1" sanitize_nvme "NVMe sanitize" || try_method "$1" format_nvme "NVMe format" ;;
        sd*) try_method "$1" secure_erase "ATA secure erase" ;;
        *) return 1 ;;
    esac
}

# try_method NAME FUNCTION METHOD
try_method() {
    $2 "$1" check || return 1
    set_state "$1" erasing 0 "$3"
    write_marks "$1" && $2 "$1" && has_no_marks "$1" || return 1
    set_erased "$1" "$3"
}

# hdparm(8). The firmware of many mainboards forbids it until the drive was switched off and on.
secure_erase() {
    case $(path_of "$1") in */ata*) ;; *) return 1 ;; esac
    security=$(hdparm -I "/dev/$1" 2>/dev/null | sed -n '/^Security:/,/^[A-Z]/p' | tr -s ' \t' ' ')
    if [ "$2" = check ]; then
        echo "$security" | grep -q '^ supported$' && echo "$security" | grep -q '^ not frozen$' || return 1
        # An interrupted attempt leaves the drive locked.
        echo "$security" | grep -q '^ not enabled$' || hdparm --security-disable provd "/dev/$1" || return 1
        return
    fi
    command=--security-erase
    ! echo "$security" | grep -q '^ supported: enhanced erase$' || command=--security-erase-enhanced
    hdparm --security-set-pass provd "/dev/$1" || return 1
    hdparm $command provd "/dev/$1" || { hdparm --security-disable provd "/dev/$1"; return 1; }
}

overwrite() {
    written=0 errors=0
    while [ $written -lt $mib ]; do
        set_state "$1" erasing $((written * 100 / mib)) overwrite
        dd if=/dev/zero of="/dev/$1" bs=1M seek=$written count=$((mib - written < CHUNK ? mib - written : CHUNK)) \
            conv=notrunc,fsync 2>/dev/null || errors=$((errors + 1))
        [ $errors -lt 100 ] || break
        written=$((written + CHUNK))
    done
    # The last sectors, if the size is no multiple of 1 MiB.
    sectors=$(text "/sys/block/$1/size")
    dd if=/dev/zero of="/dev/$1" bs=512 seek=$((mib * 2048)) count=$((sectors - mib * 2048)) conv=notrunc,fsync \
        2>/dev/null || errors=$((errors + 1))
    if [ $errors != 0 ]; then
        set_state "$1" failed 100 "overwrite: $errors write errors"
        return
    fi
    set_state "$1" verifying 100 overwrite
    if ! is_empty "$1"; then
        set_state "$1" failed 100 "overwrite: the disk still returns data"
        return
    fi
    # Tell the drive that it needs none of the data. It may return anything afterwards.
    [ "$(text "/sys/block/$1/queue/discard_max_bytes")" = 0 ] || blkdiscard "/dev/$1" 2>/dev/null
    set_erased "$1" overwrite
}

# --- verification by samples of 64 KiB, from the first to the last ---

# for_samples COMMAND NAME: calls it with the position of each sample, until one fails.
for_samples() {
    last_sample=$(($(text "/sys/block/$2/size") / 128 - 1)) sample=0
    while [ $sample -lt $last_sample ]; do
        $1 "$2" $sample || return 1
        sample=$((sample + last_sample / SAMPLES + 1))
    done
    $1 "$2" $last_sample
}

read_sample() {
    dd if="/dev/$1" bs=64k skip="$2" count=1 2>/dev/null
}

is_empty_at() {
    read_sample "$1" "$2" | cmp -s - /tmp/zeros
}

is_empty() {
    blockdev --flushbufs "/dev/$1"
    for_samples is_empty_at "$1"
}

write_mark() {
    dd if="/tmp/mark-$1" of="/dev/$1" bs=64k seek="$2" conv=notrunc 2>/dev/null
}

write_marks() {
    head -c 65536 /dev/urandom >"/tmp/mark-$1"
    for_samples write_mark "$1" && blockdev --flushbufs "/dev/$1"
}

has_no_mark_at() {
    read_sample "$1" "$2" >"/tmp/sample-$1"
    [ -s "/tmp/sample-$1" ] && ! cmp -s "/tmp/sample-$1" "/tmp/mark-$1"
}

has_no_marks() {
    blockdev --flushbufs "/dev/$1"
    for_samples has_no_mark_at "$1"
}
