# Methods by which an NVMe drive erases itself. With `check` as second argument, they only tell whether they apply.
# Commands go to the disk's own device: /dev/nvme0 can be another drive than /dev/nvme0n1.

# nvme_field COMMAND NAME FIELD
nvme_field() {
    nvme "$1" "/dev/$2" 2>/dev/null | awk -v field="$3" '$1 == field && NF > 2 { print $3; found = 1 } END { exit !found }'
}

# Both methods can erase all namespaces at once, also detached ones and those that must be kept.
is_only_namespace() {
    most=$(nvme_field id-ctrl "$1" nn) && features=$(nvme_field id-ctrl "$1" oacs) || return 1
    [ "$most" != 1 ] || return 0
    # Only drives with namespace management can list detached ones.
    [ $((features & 8)) = 0 ] && all= || all=--all
    [ "$(nvme list-ns "/dev/$1" $all 2>/dev/null | grep -c '^\[')" = 1 ]
}

# Unlike a format, it also erases caches and reserve areas.
sanitize_nvme() {
    abilities=$(nvme_field id-ctrl "$1" sanicap) && [ $((abilities & 3)) != 0 ] || return 1
    [ "$2" != check ] || { is_only_namespace "$1"; return; }
    # Block erase, or else crypto erase. With --ause, action 1 makes the drive usable again after a failure.
    nvme sanitize "/dev/$1" --ause --sanact=$((abilities & 2 ? 2 : 4)) || return 1
    while :; do
        sanitize_status=$(nvme sanitize-log "/dev/$1" | awk '/[(]SSTAT[)]/ { print $NF }')
        case $((${sanitize_status:-0} & 7)) in
            1 | 4) return 0 ;;
            2) sleep 5 ;;
            *) nvme sanitize "/dev/$1" --sanact=1; return 1 ;;
        esac
    done
}

# It keeps the present format. Without --lbaf, some drives would get another sector size.
format_nvme() {
    flbas=$(nvme_field id-ns "$1" flbas) && dps=$(nvme_field id-ns "$1" dps) || return 1
    [ "$2" != check ] || { is_only_namespace "$1"; return; }
    nvme format "/dev/$1" --ses=1 --force --lbaf=$(((flbas & 15) | (flbas >> 1 & 48))) \
        --ms=$((flbas >> 4 & 1)) --pi=$((dps & 7)) --pil=$((dps >> 3 & 1))
}
