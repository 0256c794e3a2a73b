# shellcheck shell=sh disable=SC2154
# Functions that tell what the boot loader starts. $r is the root directory.
#
# A choice is a line `KERNEL WHY ARGUMENTS...`. KERNEL is a dash if the entry starts something else. WHY is
# `newest`, `default` (a setting names it), `once` (a one-time entry), or `efi` (the variable LoaderEntryDefault).

running_kernel() { cat "$r/proc/sys/kernel/osrelease"; }
first_line() { [ ! -e "$1" ] || sed 's/[[:space:]]//g; q' "$1" 2>/dev/null; }
boot_partitions() {
    set -- "$r/etc/kernel/proxmox-boot-uuids"
    [ -e "$1" ] && grep -sxE '[0-9A-Fa-f]{4}-[0-9A-Fa-f]{4}' "$1"
}

is_readable_or_absent() { [ ! -e "$1" ] || cat "$1" >/dev/null 2>&1; }

# Prints the text, and fails if it is empty.
nonempty() { [ -n "$1" ] && printf '%s\n' "$1"; }

# The file begins with four bytes of attributes. The text is UTF-16.
efi_variable() {
    set -- "$r/sys/firmware/efi/efivars/$1-4a67b082-0a4c-41cf-b6c7-440b29bb8c4f"
    # shellcheck disable=SC2002 # tail would seek, which efivarfs refuses.
    [ ! -e "$1" ] || cat "$1" 2>/dev/null | tail -c +5 | tr -d '\0'
}

# on_partition UUID COMMAND...: runs the command in that boot partition. The mount ends with the subshell.
# A read-only mount would make proxmox-boot-tool skip the partition if it ran at the same time.
on_partition() (
    place="$r/dev/disk/by-uuid/$1"
    shift
    if [ -b "$place" ]; then
        point="$(mktemp -d "$r/run/provd-esp.XXXXXX")" || exit
        mount -t vfat -o noatime "$place" "$point" 2>/dev/null || { rmdir "$point"; exit 1; }
        cd "$point" && umount -l "$point" && rmdir "$point" || exit
    else
        cd "$place" 2>/dev/null || exit
    fi
    "$@"
)

# The choice of the GRUB in the directory $1. Each part of `default` is an index, a title or an ID, and GRUB takes
# the first entry of a menu in which it finds none.
grub_choice() {
    [ -r "$1/grub.cfg" ] && is_readable_or_absent "$1/grubenv" || return
    grubenv="$1/grubenv" awk -v q="'" '
        BEGIN {
            while ((getline <ENVIRON["grubenv"]) > 0)
                if (sub(/^next_entry=/, "")) once = $0 ""
                else if (sub(/^saved_entry=/, "")) saved = $0 ""
        }
        function find(menu, name,    i) {
            for (i = 0; i < count[menu]; i++)
                if (name == i "" || name == title[menu "/" i] || name == id[menu "/" i]) return menu "/" i
            return menu "/0"
        }
        !depth && /^[ \t]*set default=/ && !/next_entry/ { wanted = $0; sub(/^[^=]*="?/, "", wanted); sub(/"$/, "", wanted) }
        $1 == "menuentry" || $1 == "submenu" {
            entry = inside[depth] "/" (count[inside[depth]]++)
            inside[++depth] = entry
            split($0, quoted, match($0, "[\"" q "]") ? substr($0, RSTART, 1) : q)
            title[entry] = quoted[2]
            for (i = 2; i < NF; i++) if ($i ~ /^(\$menuentry_id_option|--id)$/) id[entry] = $(i + 1)
            gsub("[\"" q "]", "", id[entry])
            next
        }
        $1 == "function" && $NF == "{" { inside[++depth] = "function" }
        $1 == "}" && depth { depth-- }
        $1 ~ /^linux(efi|16)?$/ && sub(/.*\/vmlinuz-/, "", $2) { $1 = ""; start[inside[depth]] = $0 }
        END {
            if (!count[""]) exit 1
            if (wanted == "${saved_entry}") wanted = saved
            if (once != "") wanted = once
            split(wanted, parts, ">")
            for (entry = ""; count[entry]; ) entry = find(entry, parts[++level])
            kernel = split(start[entry], words, " ") ? words[1] : "-"
            split(start["/0"], top, " ")
            why = once != "" ? "once" : index(wanted, kernel) || kernel != top[1] ? "default" : "newest"
            print kernel, why substr(start[entry], length(kernel) + 2)
        }' "$1/grub.cfg"
}

# The choice of the systemd-boot in the directory $1. A setting that matches no entry leaves it to the next one.
systemd_choice() {
    is_readable_or_absent "$1/loader/loader.conf" || return
    entries="$(find "$1/loader/entries" -name '*.conf' -printf '%f\n' 2>/dev/null | sort -rV | grep .)" || return
    for setting in "once $(efi_variable LoaderEntryOneShot)" "efi $(efi_variable LoaderEntryDefault)" \
        "default $(awk '$1 == "default" { name = $2 } END { print name }' "$1/loader/loader.conf" 2>/dev/null)" 'default *'; do
        why="${setting%% *}" pattern="${setting#* }"
        [ "$pattern" != @saved ] || pattern="$(efi_variable LoaderEntryLastBooted)"
        for entry in $entries; do
            # shellcheck disable=SC2254 # It is a pattern.
            case "$entry" in $pattern | $pattern.conf) ;; *) continue ;; esac
            case "$why $pattern" in *[0-9]*) ;; default*\*) why=newest ;; esac
            awk -v why="$why" '
                $1 == "linux" && sub(/.*\/vmlinuz-/, "", $2) { kernel = $2 }
                $1 == "version" { version = $2 }
                $1 == "options" { $1 = ""; options = options $0 }
                END { print (kernel ? kernel : version ? version : "-"), why options }' "$1/loader/entries/$entry"
            return
        done
    done
}

started_by_systemd_boot() { case "$(efi_variable LoaderInfo)" in systemd-boot*) ;; *) return 1 ;; esac; }

# The choice of the boot partition that is the working directory. zz-proxmox-boot tells the loaders apart like this.
partition_choice() {
    if started_by_systemd_boot || { [ -d "$r/sys/firmware/efi" ] && [ ! -e EFI/proxmox/grubx64.efi ]; }; then
        systemd_choice .
    else
        grub_choice grub
    fi
}

# Whether that partition has $kernel, and its menu makes the $choice. A copy that has run out of space is shorter.
partition_state() {
    for name in "vmlinuz-$kernel" "initrd.img-$kernel"; do
        stat -c %s "$name" "EFI/proxmox/$kernel/$name" 2>/dev/null | grep -qx "$(stat -L -c %s "$r/boot/$name" 2>/dev/null)" ||
            { echo incomplete && return; }
    done
    if [ "$(partition_choice | cut -d ' ' -f 1)" = "${choice%% *}" ]; then echo sound; else echo outdated; fi
}

# Prints nothing if no menu can be read. A partition that was not kept up to date has the lower version.
menu_choice() {
    if boot_partitions >/dev/null; then
        for uuid in $(boot_partitions); do on_partition "$uuid" partition_choice; done | sort -V | tail -n 1
    elif started_by_systemd_boot; then
        systemd_choice "$r/boot/efi" || systemd_choice "$r/efi" || systemd_choice "$r/boot"
    else
        grub_choice "$r/boot/grub"
    fi
}

# The kernels of the same flavor as the running one, the newest first.
installed_kernels() {
    flavor="$(running_kernel 2>/dev/null)"
    for image in "$r"/boot/vmlinuz-*"${flavor##*-}"; do
        if [ -e "$image" ] || [ -L "$image" ]; then printf '%s\n' "${image##*/vmlinuz-}"; fi
    done | sort -rV
}

# The choice according to the settings from which the menus are made.
configured_choice() (
    for pin in next-boot-pin proxmox-boot-pin; do
        release="$(first_line "$r/etc/kernel/$pin")"
        [ -z "$release" ] || { echo "$release default" && exit; }
    done
    named="$(grep -hs '^GRUB_DEFAULT=' "$r/etc/default/grub" "$r"/etc/default/grub.d/*.cfg | tail -n 1)" newest=
    for release in $(installed_kernels); do
        case "$named" in *[\ -]"$release"*) echo "$release default" && exit ;; esac
        newest="${newest:-$release}"
    done
    [ -z "$newest" ] || echo "$newest newest"
)

boot_choice() { nonempty "$(menu_choice)" || configured_choice; }
next_kernel() { boot_choice | while read -r release _; do [ "$release" = - ] || echo "$release"; done; }

# Without a terminal, proxmox-boot-tool does not write a pin to the boot partitions.
refresh_partitions() { [ ! -e "$r/etc/kernel/proxmox-boot-uuids" ] || proxmox-boot-tool refresh >&2 </dev/null; }
pin_kernel() { proxmox-boot-tool kernel pin "$@" >&2 </dev/null && refresh_partitions; }
