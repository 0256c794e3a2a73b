"""The programs that read the disks of `data_disks` themselves, and not through ZFS or LVM."""

_FIND_DISK = """\
disk=
for word; do
    case "$word" in "$PROVD_ROOT"/dev/* | if="$PROVD_ROOT"/dev/*)
        slot="$PROVD_ROOT/run/slots/${word##*/}"
        [ ! -e "$slot" ] || disk="$PROVD_ROOT/../disks/$(cat "$slot")";;
    esac
done
"""

PROGRAMS = {
    "wipefs": _FIND_DISK + '[ -n "$disk" ] || exit 1\n[ ! -e "$disk/kind" ] || cat "$disk/kind"\n',
    # It returns the first MiB of a disk.
    "dd": _FIND_DISK
    + '[ -n "$disk" ] || exec /bin/dd "$@"\ncat "$disk/data" /dev/zero 2>/dev/null | head -c 1048576\n',
}
