# Shortens the log of the Proxmox installer to less than 64 KiB. provd/baremetal/installer/log.py reads the result.

# The installer logs its configuration with the hash of the root password, and URLs with tokens.
without_secrets() {
    tr -d '\000' | sed -E '
        s/(got installation config:).*/\1 [removed]/
        s/\$[0-9a-z]+\$[^ "]*/[removed]/g
        s/(token"? ?[=:] ?"?)[^ "&]*/\1[removed]/g'
}

one_line_per_percent() {
    awk '$2 != "progress" || !seen[int($3)]++'
}

# section FILE BYTES FILTER...: secrets are removed first, because half of one would not be recognized.
section() {
    file=$1 bytes=$2
    shift 2
    [ -s "$file" ] || return 0
    echo "==> ${file##*/} <=="
    "$@" <"$file" | without_secrets | cut -c 1-1000 | tail -c "$bytes"
}

# partition_tables DIRECTORY FILE: their UUIDs in udev's database, by which provd knows what this installer wrote.
# FILE keeps them, because the installer unmounts that database at its end.
partition_tables() {
    cat "$1"/b* 2>/dev/null | sed -n 's/^E:ID_PART_TABLE_UUID=\(.*\)/==> table \1 <==/p' >>"$2"
    tables=$(sort -u "$2" | head -n 64)
    [ -z "$tables" ] || echo "$tables" | tee "$2"
}

# installer_log DIRECTORY
installer_log() {
    section "$1/fetch_answer.log" 4000 cat
    section "$1/auto_installer.log" 24000 one_line_per_percent
    section "$1/install-low-level-start-session.log" 32000 tail -n 300
}
