# shellcheck shell=sh disable=SC2154
# Prints the disks of a redundant root file system, and what can boot it. It follows loader.sh.
#
# Each line begins with the name of a fact. `needed` is one more than the number of disks that may fail.

export LC_ALL=C

# The logs, caches and spares follow below headings of their own. A disk and its replacement count as one.
zfs_members() {
    listing="$(timeout 20 zpool list -vHP "${source%%/*}")" || return
    printf '%s\n' "$listing" | awk '
        NR > 1 && $1 ~ /^(dedup|special|logs?|cache|spares?)$/ { exit }
        $1 ~ /^mirror/ { is_mirror = 1; needs[++group] = 0 }
        $1 ~ /^(raidz|draid)[123]/ { is_mirror = 0; needs[++group] = substr($1, 6, 1) + 1 }
        $1 ~ /^(replacing|spare)-/ { needs[group] -= is_mirror }
        $1 ~ /^\// { if (!group) exit; needs[group] += is_mirror; print "member", $1 }
        END { for (; group; group--) print "needed", needs[group] }'
}

btrfs_members() {
    system="$r/sys/fs/btrfs/$(findmnt -n -o UUID /)"
    [ -d "$system/devices" ] || { echo "btrfs does not list the disks of the root" >&2 && return 1; }
    for level in raid1:2 raid10:2 raid5:2 raid1c3:3 raid6:3 raid1c4:4; do
        [ ! -d "$system/allocation/data/${level%:*}" ] || echo "needed ${level#*:}"
    done
    for device in "$system"/devices/*; do echo "member /dev/${device##*/}"; done
}

md_members() {
    grep -qs '^raid[1-6]' "$r"/sys/block/md*/md/level || return 0
    layers="$(lsblk -nrs -o TYPE "$source")" || return
    case "$layers" in *raid6*) echo "needed 3" ;; *raid[145]*) echo "needed 2" ;; esac
    echo "member $source"
}

# Any installed kernel is enough to bring the node back.
synced_state() {
    choice="$(partition_choice)"
    kernel="${choice%% *}"
    if [ -n "$kernel" ]; then partition_state; else echo incomplete; fi
}

plain_state() {
    known='grub|systemd-boot|vmlinuz|zfsbootmenu|refind'
    if find . -ipath './EFI/*.efi' | grep -qiE "/($known)[^/]*\$"; then echo sound; else echo incomplete; fi
}

# The firmware reads each half of such a mirror as an ordinary partition.
mirrored_esp() {
    [ -d "$r/sys/firmware/efi" ] && array="$(findmnt -nv -o SOURCE /boot/efi | grep -m 1 '^/dev/md')" || return 0
    [ "$(cd "$r/boot/efi" && plain_state)" = sound ] || return 0
    lsblk -nrsp -o KNAME,TYPE "$array" | awk '$2 == "disk" { print "loader_on", $1 }'
}

# esps DISK TYPE: their UUIDs. Those of other disks and clones are never mounted, because a guest may use them.
esps() {
    printf '%s\n' "$devices" | sort -u | awk -F '[ ]' -v disk="$1" -v esp="$2" '
        { count[$6]++ }
        $2 == disk && $4 == esp && $5 == "vfat" { own[$6] }
        END { for (uuid in own) if (count[uuid] == 1) print uuid }'
}

# Without proxmox-boot-tool, the boot loader reads the kernels from the root file system.
plain_loaders() {
    mirrored_esp
    for disk in $disks; do
        if [ -d "$r/sys/firmware/efi" ]; then
            for uuid in $(esps "$disk" "$1"); do
                boot_partitions | grep -qxF "$uuid" || echo "plain $uuid $(on_partition "$uuid" plain_state)"
            done
        elif head -c 512 "$r$disk" | grep -qa GRUB; then
            echo "loader_on $disk"
        fi
    done
}

[ ! -e "$r/run/systemd/container" ] || { echo end && exit; }
type="$(findmnt -n -o FSTYPE /)" && source="$(findmnt -nv -o SOURCE /)" || exit
case "$type" in
    zfs) members="$(zfs_members)" ;;
    btrfs) members="$(btrfs_members)" ;;
    *) members="$(md_members)" ;;
esac || exit
printf '%s\n' "$members" | grep '^needed ' || { echo end && exit; }

layers="$(printf '%s\n' "$members" | sed -n 's/^member //p' | xargs -r -n 1 lsblk -nrsp -o KNAME,TYPE)" || exit
printf '%s\n' "$layers" | sed 's/^/layer /'
disks="$(printf '%s\n' "$layers" | awk '$2 == "disk" { print $1 }')"
devices="$(lsblk -nrpb -o KNAME,PKNAME,SIZE,PARTTYPE,FSTYPE,UUID,PARTUUID)" || exit
printf '%s\n' "$devices" | sed 's/^/device /'
for uuid in $(boot_partitions); do echo "synced $uuid $(on_partition "$uuid" synced_state)"; done
if [ "$type" != zfs ] || ! boot_partitions >/dev/null; then plain_loaders "$1"; fi
started_by_systemd_boot || echo grub
echo end
