# shellcheck shell=sh
# Whether the file $1 is what a restore writes before it has ended. The stub of a virtual machine can lack the
# lock, and its lines differ between releases. But it has no drive, and each restored guest has one.
is_placeholder() {
    [ ! -e "$1" ] || has_line "$1" 'lock: *create|#provd-restore' || ! has_drive "$1"
}

has_drive() { has_line "$1" '(rootfs|(scsi|sata|ide|virtio|efidisk|tpmstate)[0-9]+):.*'; }

# Whether no node below $1 has the configuration $2. A restore only ever renames it, so the owner has deleted it.
is_deleted() {
    places="$(find "$1/" -mindepth 3 -maxdepth 3 \( -path "*/$2" -o -path "*/$2.restoring" \))" || exit
    [ -z "$places" ]
}

# A file that cannot be read ends the shell, because either answer could cost a guest its disks.
has_line() {
    grep -qxE "$2" "$1" && return
    [ $? -eq 1 ] || [ ! -e "$1" ] || exit 1
    return 1
}
