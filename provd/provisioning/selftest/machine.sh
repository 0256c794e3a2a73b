# shellcheck shell=sh
# Creates, starts, watches and destroys the virtual machine of a test installation. Each action can be repeated.
# Arguments: the action, the ID, the mark, the beginning of the disks' serial numbers, their storage, and those of the action.

action=$1 id=$2 mark=$3 serial=$4 storage=$5
shift 5
r="${PROVD_ROOT:-}"
config="$r/etc/pve/local/qemu-server/$id.conf"

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

# qm keeps working if provd hangs up. QEMU must not inherit the lock.
run() {
    said="$(qm "$@" 2>&1 >/dev/null 9<&-)" || fail "qm $1: $(printf '%s\n' "$said" | tail -n 2)"
}

# Proxmox VE can print warnings about its configuration before each reply.
read_state() {
    said="$(qm status "$id" 2>&1 9<&-)"
    state="$(printf '%s\n' "$said" | sed -n 's/^status: //p')"
    [ -n "$state" ] || fail "qm status: $said"
}

read_volumes() {
    listed="$(pvesm list "$storage" --vmid "$id" 2>&1)" || case "$listed" in
        *"storage '$storage' does not exist" | *"storage '$storage' is not available on node "*) ;;
        *) fail "cannot look for its disks: $listed" ;;
    esac
    volumes="$(printf '%s\n' "$listed" | awk '$1 ~ /:/ && $3 ~ /^(images|vm-vol)$/ { print $1 }' | xargs)"
}

# The description is a comment at the top of the file.
is_marked() {
    sed '/^\[/,$d' "$1" | grep -q "^#.*$mark"
}

require_own() {
    [ -e "$config" ] || fail "virtual machine $id is not on this node"
    is_marked "$config" || fail "virtual machine $id lacks the mark of this test"
}

# Arguments: the text and the size of the data disk, the options of the disks, --, and the other options.
# The disks come second, so that none exists before the mark does.
create() {
    text=$1 size=$2 disks=
    shift 2
    while [ "$1" != -- ]; do
        disks="$disks $1"
        shift
    done
    shift
    if [ ! -e "$config" ]; then
        read_volumes
        [ -z "$volumes" ] || fail "$storage already has disks with the ID $id"
        run create "$id" "$@"
    fi
    require_own
    ! grep -q "serial=${serial}DATA" "$config" || return 0
    data="$(mktemp "$r/run/provd-selftest.XXXXXX")" || exit
    trap 'rm -f "$data"' EXIT
    yes "$text" | head -c "$size" >"$data"
    [ "$(wc -c <"$data")" = "$size" ] || fail "cannot write $data"
    set -f
    # shellcheck disable=SC2086  # The options have no spaces, and the last one ends with import-from=.
    (run set "$id" $disks"$data") && return
    # qm can forget a disk that it has just made. The ID had none before.
    read_volumes
    for volume in $volumes; do
        grep -qF "$volume" "$config" || pvesm free "$volume" >/dev/null 2>&1
    done
    exit 1
}

start() {
    require_own
    read_state
    [ "$state" != stopped ] || run start "$id"
}

stop() {
    read_state
    [ "$state" = stopped ] || run stop "$id"
}

watch() {
    for found in "$r"/etc/pve/nodes/*/qemu-server/"$id.conf"; do
        [ -e "$found" ] || echo "state destroyed"
    done
    [ -e "$config" ] || return 0
    read_state
    echo "state $state"
}

destroy() {
    for found in "$r"/etc/pve/nodes/*/qemu-server/"$id.conf"; do
        [ -e "$found" ] || continue
        if ! is_marked "$found"; then
            echo unmarked
            return
        elif [ ! -e "$config" ]; then
            found="${found%/qemu-server/*}"
            echo "moved ${found##*/}"
            return
        fi
        # qm would also destroy a disk that somebody has given to this machine. A detached one has no serial number.
        foreign="$(grep -E '^(ide|sata|scsi|virtio|unused|tpmstate)[0-9]+:' "$config" |
            grep -v -e "serial=$serial" -e media=cdrom | cut -d : -f 1 | sort -u)"
        printf '%s\n' "$foreign" | grep -qv -e '^unused' -e '^$' || stop
        [ -z "$foreign" ] || fail "it has disks that may not be provd's: $(echo "$foreign" | xargs)"
        run destroy "$id" --purge 1
        [ ! -e "$config" ] || fail "its configuration still exists"
    done
    # qm only warns about a disk that it cannot remove.
    read_volumes
    [ -z "$volumes" ] || fail "its disks still exist: $volumes. Remove each with \`pvesm free\` on $(hostname)"
}

[ -e "$r/etc/pve/local" ] || fail "/etc/pve is not mounted"
# An action of an earlier connection may still run.
exec 9<"$r/run"
flock -w 100 9 || fail "an earlier command for this machine has not ended"
case "$action" in
    create) create "$@" ;;
    start) start ;;
    watch) watch ;;
    destroy) destroy ;;
esac
echo end
