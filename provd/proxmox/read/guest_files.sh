# shellcheck shell=sh
# Prints a line for each guest of the node $1, and for those with the other IDs wherever they are: its file, the
# checksum, and its lines with tabs between them. Notes are left out, because they can be long. Of snapshots and
# pending changes, only the volumes are printed that are new, and the heading of the first snapshot.
# During a restore by provd, the configuration in the `.restoring` file counts. `is_placeholder` is in placeholder.sh.

cd "${PROVD_ROOT:-}/etc/pve/nodes" || exit
node="$1"
shift
ids="$*"

list() { printf '%s\n' */qemu-server/*.conf */lxc/*.conf */*/*.conf.restoring; }

choose() {
    awk -F / -v node="$node" -v ids="$ids" '
        BEGIN { count = split(ids, listed, " "); for (i = 1; i <= count; i++) wanted[listed[i]] }
        { vmid = $NF; sub(/\..*/, "", vmid) }
        $1 == node || vmid in wanted'
}

# Prints those files of its input that count.
current() {
    while read -r file; do
        [ -e "$file" ] || continue
        case "$file" in
            *.restoring) is_placeholder "${file%.*}" || continue ;;
            *) [ ! -e "$file.restoring" ] || ! is_placeholder "$file" || continue ;;
        esac
        printf '%s\n' "$file"
    done
}

# The checksums are taken first, so that none is newer than its lines.
show() {
    files="$(choose)" && files="$(printf '%s\n' "$files" | current)" || return
    [ -n "$files" ] || return 0
    sums="$(printf '%s\n' "$files" | xargs -d '\n' cksum)" || return
    printf '%s\n' "$sums" | awk '{
        file = $0; sub(/^[0-9]+ [0-9]+ /, "", file)
        printf "%s %s %s ", file, $1, $2
        split("", seen); heading = ""; in_section = has_snapshot = 0
        while ((status = (getline line <file)) > 0) {
            if (line ~ /^\[/) {
                in_section = 1; heading = line "\t"
                if (!has_snapshot && line !~ /^\[(pve:|special:|PENDING\])/) {
                    printf "%s", heading; heading = ""; has_snapshot = 1
                }
            } else if (line ~ /^(rootfs|vmstate|(mp|unused|scsi|virtio|sata|ide|efidisk|tpmstate)[0-9]+):/) {
                if (!in_section || !(line in seen)) { printf "%s%s\t", heading, line; heading = "" }
                seen[line]
            } else if (!in_section && line !~ /^#/) printf "%s\t", line
        }
        if (status < 0) { print "cannot read " file >"/dev/stderr"; exit 2 }
        close(file); print ""
    }'
}

# A migration moves a file at any moment, so a reading counts only if the list is the same afterwards.
for _ in $(seq 20); do
    listed="$(list)"
    shown="$(printf '%s\n' "$listed" | show)"
    status=$?
    [ "$(list)" != "$listed" ] || { printf '%s\n' "$shown"; exit "$status"; }
done
echo "guests keep moving between the nodes" >&2
exit 1
