# shellcheck shell=sh
# Prints where things are as this node sees them. It changes nothing, and follows roles.sh.
# An argument is a path, smb:SHARE, pbs:DATASTORE, dir:MAPPING or host:NAME. Its answer has its number.
# Each line begins with the name of a fact, and the last one proves that none is missing.

r="${PROVD_ROOT:-}"
export LC_ALL=C
fail() { echo "$*" >&2; exit 1; }
say() { sed "s/^/$1 /"; }

directory_of() {
    case "$1" in
        smb:*) testparm -s --section-name "${1#smb:}" --parameter-name path ;;
        pbs:*)
            awk -v name="${1#pbs:}" '/^[a-z]+:/ { ours = $2 == name } ours && sub(/^[ \t]+path[ \t]+/, "")' \
                "$r/etc/proxmox-backup/datastore.cfg"
            ;;
        dir:*)
            awk -v name="${1#dir:}" -v node="$(hostname | cut -d . -f 1)" '
                /^[^ \t]/ { ours = $1 == name }
                ours && sub(/^[ \t]+map[ \t]+/, ",") && index($0 ",", ",node=" node ",") {
                    sub(/.*,path=/, ""); sub(/,.*/, ""); print; exit
                }' "$r/etc/pve/mapping/directory.cfg"
            ;;
        *) printf '%s\n' "$1" ;;
    esac 2>/dev/null
}

[ -r "$r/etc/pve/corosync.conf" ] || is_standalone || fail "/etc/pve cannot be read"
! runs_ceph || echo ceph

number=0
for asked; do
    case "$asked" in
        host:*) timeout 5 getent ahosts "${asked#host:}" | say "host $number" ;;
        *)
            path="$(directory_of "$asked")"
            if [ -n "$path" ]; then
                # A file server that is down lets every access hang.
                real="$(timeout -s KILL 10 realpath -m -- "$r$path")" || fail "$path does not answer"
                [ ! -e "$real" ] || echo "exists $number"
                printf 'path %s %s\n' "$number" "${real#"$r"}"
            fi
            ;;
    esac
    number=$((number + 1))
done

# The mounts come after the paths, because an access can start an automount.
mounts="$(findmnt --raw --noheadings --nofsroot --output TARGET,SOURCE,FSTYPE,OPTIONS)" || fail "findmnt failed"
printf '%s\n' "$mounts" | say mount
addresses="$(ip -o address)" || fail "ip failed"
printf '%s\n' "$addresses" | say address
ip neighbour | say neighbour
echo end
