# shellcheck shell=sh disable=SC2154
# Prints what acts only at the next boot. It changes nothing, and needs loader.sh and drivers.sh.
#
# Each line begins with the name of a fact. `unread` names what could not be read. $1 is empty, or the kernel that
# takes the place of the one that the boot loader chooses.

export LC_ALL=C
newline='
'
say() { while IFS= read -r line; do printf '%s %s\n' "$1" "$line"; done; }
names_of_modules() { sed -n 's|:.*||; s|.*/||; y/-/_/; s/\.ko\(\.[a-z]*\)\?$//p' "$@"; }

# The lines of these small files, without comments, empty lines and indentation.
active_lines() (
    for file; do
        while line=''; read -r line || [ -n "$line" ]; do
            case "$line" in \#*) ;; *[![:space:]]*) printf '%s\n' "$line" ;; esac
        done <"$file"
    done 2>/dev/null
)

# The readers of these files take an error for the end of the file.
unreadable_settings() (
    cd "$r/etc" || exit
    for file in fstab crypttab hosts modules initramfs-tools/modules modprobe.d/*.conf modules-load.d/*.conf \
        ../usr/lib/modprobe.d/*.conf hostname kernel/proxmox-boot-uuids kernel/*-pin default/grub default/grub.d/*.cfg; do
        [ ! -f "$file" ] || set -- "$@" "$file"
    done
    cat /dev/null "$@" >/dev/null 2>&1 ||
        for file; do cat "$file" >/dev/null 2>&1 || printf 'unread /etc/%s\n' "$file"; done
)

# one_of NAME,NAME... LINES: whether one of the names is among the lines.
one_of() (
    IFS=', '
    for name in $1; do
        case "$newline$2$newline" in *"$newline$name$newline"*) exit 0 ;; esac
    done
    exit 1
)

# The modules of the next kernel for the device in this directory.
successors() { { cat "$1/modalias" 2>/dev/null || :; } | modules_for -S "$kernel"; }

# --- modules ---

# DKMS can replace a module of the kernel with one of the same name.
added_modules() { grep -s '^updates/' "$r/usr/lib/modules/$1/modules.dep" | names_of_modules; }

# For each loaded module that the next kernel lacks: its name, where it is from, and its users. Then its devices.
lost_modules() {
    [ -r "$r/proc/modules" ] || { echo "unread the loaded modules" && return; }
    [ -r "$r/proc/mounts" ] || echo "unread the mounts"
    shadowed=
    [ "$kernel" = "$running" ] || shadowed="$(added_modules "$running" | grep -vxF "$(added_modules "$kernel")")"
    printf '%s\n' "$available" | shadowed="$shadowed" awk '
        BEGIN { for (i = split(ENVIRON["shadowed"], names); i; i--) shadowed[names[i]] }
        NR == FNR { has[$1]; next }
        !($1 in has) || $1 in shadowed { print $1, ($7 ~ /O/ ? "added" : "kernel"), $4 }' - "$r/proc/modules" |
        while read -r module origin users; do
            # A module that has been renamed keeps its name as an alias.
            one_of "$module" "$shadowed" || ! one_of "$(echo "$module" | modules_for -S "$kernel")" "$available" || continue
            awk -F '[ ]' -v type="$module" '$3 == type { exit 1 }' "$r/proc/mounts" 2>/dev/null
            [ $? != 1 ] || one_of "$(echo "fs-$module" | modules_for -S "$kernel")" "$available" || echo "mounted $module"
            echo "lost $module $origin $users"
            for device in "$r/sys/module/$module"/drivers/*/*; do
                [ -e "$device/driver" ] || continue
                echo "device $module $(kind_of "$(readlink -f "$device")") $(successors "$device")"
            done
        done
}

kind_of() {
    for place in "$r"/sys/class/block/* "$r"/sys/class/net/*; do
        ! grep -qsx down "$place/operstate" || continue
        case "$(readlink -f "$place")" in "$1"/*) basename "${place%/*}" && return ;; esac
    done
    echo other
}

# --- the root ---

root_devices() {
    source="$(findmnt -nv -o SOURCE /)"
    if [ "$1" = zfs ]; then
        zpool list -vHP "${source%%/*}" | awk '$1 ~ /^\/dev\// && /ONLINE/ { print $1 }'
    else
        echo "$source"
    fi
}

# Each line names modules of which the root needs one: the present one, and its successors.
root_modules() {
    type="$(findmnt -n -o FSTYPE /)"
    layers="$(root_devices "$type" | xargs -r -n 1 lsblk -nrs -o KNAME,TYPE)"
    [ -n "$type" ] && [ -n "$layers" ] || return
    echo "$type,$(echo "fs-$type" | modules_for -S "$kernel")"
    printf '%s\n' "$layers" | while read -r name layer; do
        case "$layer" in
            lvm) echo dm_mod ;;
            crypt) echo dm_crypt ;;
            raid[456]) echo raid456 ;;
            raid*) echo "$layer" ;;
        esac
        device="$(readlink -f "$r/sys/class/block/$name")"
        while [ "${device#*/sys/devices/}" != "$device" ]; do
            # A part of the kernel that cannot be a module, like the driver of PCIe ports, is in none of its lists.
            if module="$(module_of "$device")" && { grep -qs "^$module " "$r/proc/modules" || one_of "$module" "$available"; }; then
                echo "$module,$(successors "$device")"
            fi
            device="${device%/*}"
        done
    done
}

# What the root needs, and neither the kernel nor its initrd has.
initrd() {
    file="$r/boot/initrd.img-$kernel"
    [ -s "$file" ] || { echo "initrd missing" && return; }
    lister="$(command -v lsinitramfs || command -v lsinitrd)" || { echo "unread the initrd" && return; }
    listing="$("$lister" "$file" 2>/dev/null)" || { echo "initrd damaged" && return; }
    needed="$(root_modules)" || { echo "unread the devices of the root file system" && return; }
    early="$(printf '%s\n' "$listing" | awk '{ print $NF }' | names_of_modules - "$modules/modules.builtin")"
    for choices in $(printf '%s\n' "$needed" | sort -u); do
        one_of "$choices" "$early" && continue
        if one_of "$choices" "$available"; then echo "not_in_initrd ${choices%%,*}"; else echo "not_in_kernel ${choices%%,*}"; fi
    done
}

# --- boot partitions ---

partitions() {
    for uuid in $(boot_partitions); do
        state=absent
        [ ! -e "$r/dev/disk/by-uuid/$uuid" ] || state="$(on_partition "$uuid" partition_state)" || state=unreadable
        echo "partition $uuid $state"
    done
}

# --- volumes ---

device_of() { case "$1" in /*) [ -e "$r$1" ] && echo "$r$1" ;; *) findfs "$(echo "$1" | tr -d '"')" 2>/dev/null ;; esac; }

# The volumes in /etc/crypttab that ask for a passphrase, and whether the boot waits for it.
locked_volumes() {
    active_lines "$r/etc/crypttab" | while read -r name source key options; do
        case ",$options," in
            *keyscript=*decrypt_keyctl* | *,tpm2-pin=[yt1]*) ;;
            *,keyscript=* | *,tpm2-device=*) continue ;;
            *)
                case "${key:-none}" in
                    none | -) [ ! -e "$r/etc/cryptsetup-keys.d/$name.key" ] || continue ;;
                    /dev/* | *:*) continue ;;
                    *) [ ! -e "$r$key" ] || continue ;;
                esac
                ! cryptsetup luksDump "$(device_of "$source")" 2>/dev/null | grep -qE '^ +[0-9]+: (clevis|systemd-tpm2)$' || continue
                ;;
        esac
        case ",$options," in
            *,initramfs,*) echo "locked boot $name" ;;
            *,noauto,* | *,nofail,*) [ ! -e "$r/dev/mapper/$name" ] || echo "locked later $name" ;;
            *) echo "locked boot $name" ;;
        esac
    done
}

# The initrd asks only for the key of the root. Other datasets stay locked.
locked_datasets() {
    [ -e "$r/sys/module/zfs" ] || return 0
    sets="$(zfs list -H -t filesystem,volume -o name,encryptionroot,keylocation,keystatus,latchset.clevis:jwe)" ||
        { echo "unread the encryption of ZFS" && return; }
    printf '%s\n' "$sets" | root="$(findmnt -nv -o SOURCE /)" awk -F '\t' '
        $1 == ENVIRON["root"] { root = $2 }
        $3 == "prompt" && $4 == "available" && $5 == "-" { locked[$1] }
        END { for (name in locked) print "locked", (name == root ? "boot" : "later"), name }'
}

# A missing swap device or network share only delays the boot.
absent_mounts() {
    active_lines "$r/etc/fstab" | while read -r source target type options _; do
        case "$target $type ,$options," in "/ "* | *" swap "* | *,nofail,* | *,noauto,* | *,_netdev,* | *,x-systemd.automount,*) continue ;; esac
        case "$source" in
            /dev/* | UUID=* | LABEL=* | PARTUUID=* | PARTLABEL=*)
                device_of "$(printf %s "$source" | sed 's/\\040/ /g')" >/dev/null || printf 'absent %s %s\n' "$source" "$target"
                ;;
        esac
    done
}

# --- the network ---

# interfaces FILE DEPTH: its settings with those of the files that it includes. Commands can hold secrets.
interfaces() {
    [ "$2" -lt 5 ] || return 0
    [ ! -f "$1" ] || cat "$1" >/dev/null 2>&1 || printf 'unread %s\n' "${1#"$r"}"
    active_lines "$1" | while read -r key value; do
        case "$key" in
            source | source-directory)
                case "$value" in /*) value="$r$value" ;; *) value="${1%/*}/$value" ;; esac
                [ "$key" = source ] || value="$value/*"
                for file in $value; do interfaces "$file" $(($2 + 1)); done
                ;;
            auto | allow-* | iface | address | gateway | bridge[-_]ports | bond[-_]slaves | vlan[-_]raw[-_]device)
                printf 'interfaces %s %s\n' "$key" "$value"
                ;;
        esac
    done
}

network() {
    file="$r/etc/network/interfaces"
    [ -e "$file" ] || return 0
    [ ! -e "$file.new" ] || [ "$(active_lines "$file")" = "$(active_lines "$file.new")" ] || echo interfaces_new
    interfaces "$file" 0
    addresses="$(ip -o address)" || { echo "unread the addresses" && return; }
    printf '%s\n' "$addresses" | awk '!/ dynamic / { sub(/\/.*/, "", $4); print "address", $4, $2 }'
    awk -v name="$(first_line "$r/etc/hostname")" '
        { sub(/#.*/, ""); for (i = 2; i <= NF; i++) if ($i == name || index($i, name ".") == 1) print "own", $1 }' "$r/etc/hosts" 2>/dev/null
    echo "${SSH_CONNECTION:-}" | { read -r _ _ address port && [ -n "$port" ] && echo "reached $address"; }
    routes="$(ip -4 route show default)" || echo "unread the routes"
    printf '%s\n' "$routes" | awk '$2 == "via" { print "gateway", $3, $5 }'
    for port in "$r"/sys/class/net/*/brif/*; do
        bridge="${port%/brif/*}" port="${port##*/}"
        case "$port" in \* | tap* | veth* | fwpr* | fwln*) continue ;; esac
        echo "port ${bridge##*/} $(names_of "$port")"
    done
    for list in "$r"/sys/class/net/*/bonding/slaves; do
        bond="${list%/bonding/*}"
        for port in $(active_lines "$list"); do echo "slave ${bond##*/} $(names_of "$port")"; done
    done
}

names_of() { echo "$1 $(ip link show dev "$1" 2>/dev/null | awk '$1 == "altname" { printf "%s ", $2 }')"; }

# The files of `pve-network-interface-pinning` rename cards at the next boot. Older files have had their effect.
renamed_cards() {
    booted="$(awk '$1 == "btime" { print $2 }' "$r/proc/stat" 2>/dev/null)"
    for directory in "$r/etc/systemd/network" "$r/usr/local/lib/systemd/network"; do
        # A directory that cannot be listed fails below like a file.
        [ ! -e "$directory" ] || find "$directory" -name '*.link' -newermt "@${booted:-0}" 2>/dev/null || echo "$directory"
    done |
        while read -r file; do
            cat "$file" >/dev/null 2>&1 || { echo "unread ${file#"$r"}" && continue; }
            name="$(sed -n 's/^Name=//p' "$file")" mac="$(sed -n 's/^\(Permanent\)\{0,1\}MACAddress=//p' "$file" | head -n 1)"
            [ -n "${name:+$mac}" ] || continue
            for card in "$r"/sys/class/net/*/device; do
                card="${card%/device}"
                [ "${card##*/}" != "$name" ] || continue
                ! cat "$card/bonding_slave/perm_hwaddr" "$card/address" 2>/dev/null | head -n 1 | grep -qixF "$mac" ||
                    echo "renamed ${card##*/} to $name"
            done
        done
}

# From Proxmox VE 9 on, a boot applies them in the whole cluster.
pending_sdn() {
    [ -e "$r/usr/lib/systemd/system/pve-sdn-commit.service" ] || return 0
    for part in zones vnets controllers; do
        # A pending change is a difference between these two files, and pvesh takes seconds.
        [ -e "$r/etc/pve/sdn/$part.cfg" ] || [ -e "$r/etc/pve/sdn/.running-config" ] || continue
        listed="$(pvesh get "/cluster/sdn/$part" --pending 1 --output-format json)" || echo "unread the SDN $part"
        case "$listed" in *'"state":'*) echo "sdn $part" ;; esac
    done
}

# What can keep a driver from its card, and the modules that are loaded by name in spite of a blacklist.
module_settings() {
    for file in "$r"/etc/modprobe.d/*.conf "$r"/usr/lib/modprobe.d/*.conf; do
        case "$file" in "$r"/usr/*) [ ! -e "$r/etc/modprobe.d/${file##*/}" ] || continue ;; esac
        active_lines "$file" | while read -r line; do
            case "$line" in blacklist* | install* | alias* | *vfio*) printf 'setting %s\t%s\n' "${file#"$r"}" "$line" ;; esac
        done
    done
    active_lines "$r/etc/modules" "$r"/etc/modules-load.d/*.conf "$r/etc/initramfs-tools/modules" | cut -d ' ' -f 1 | say loaded_by_name
}

next_system() {
    modules="$r/usr/lib/modules/$kernel"
    [ -e "$r/boot/vmlinuz-$kernel" ] || { echo kernel_missing && return; }
    [ -e "$r/boot/vmlinuz-$running" ] || echo running_removed
    partitions
    [ -e "$modules/modules.dep" ] || { echo modules_missing && return; }
    available="$({
        # The running kernel has loaded these even if its index lacks them.
        [ "$kernel" != "$running" ] || [ ! -e "$modules/updates" ] || find "$modules/updates"
    } 2>/dev/null | names_of_modules "$modules/modules.dep" "$modules/modules.builtin" - 2>/dev/null)"
    lost_modules
    initrd
    module_settings
    (connected_cards "$kernel") | say card
}

running="$(running_kernel)" || exit
echo "running $running"
if [ -e "$r/run/systemd/container" ]; then
    echo container
else
    choice="$(menu_choice)" configured="$(configured_choice)"
    if [ -z "$choice" ]; then
        choice="$configured"
        echo no_menu
        [ ! -e "$r/boot/grub/grub.cfg" ] && [ ! -e "$r/boot/grub/grubenv" ] || boot_partitions >/dev/null ||
            echo "unread the boot menu"
    fi
    kernel="${1:-${choice%% *}}"
    [ -z "$1" ] || echo "instead $1"
    printf 'choice %s\nconfigured %s\n' "$choice" "$configured"
    case "$kernel" in '') echo "unread the kernel of the next boot" ;; -) ;; *) next_system ;; esac
    locked_volumes
    locked_datasets
    absent_mounts
fi
unreadable_settings
network
renamed_cards
pending_sdn
echo end
