# shellcheck shell=sh
# Prints each path among its arguments that does not exist, or whose file system is not mounted.
# It fails if it cannot tell what should be mounted. After `--unmounted`, a path need not exist.

r="${PROVD_ROOT:-}"
export LC_ALL=C

of_fstab() {
    [ ! -e "$r/etc/fstab" ] || awk '$1 !~ /^#/ { gsub(/\\040/, " ", $2); print $2 }' "$r/etc/fstab"
}

# The units of packages are left out, because many of them are unused.
of_units() {
    for unit in "$r"/etc/systemd/system/*.mount "$r"/usr/local/lib/systemd/system/*.mount; do
        [ ! -f "$unit" ] || sed -n 's/[[:space:]]*$//; s/^[[:space:]]*Where[[:space:]]*=[[:space:]]*//p' "$unit" || return
    done
}

# A line for each dataset: its name, whether it can be mounted, and where.
list_datasets() {
    timeout 60 zfs list -H -t filesystem -o name,canmount,mountpoint 2>/dev/null && return
    [ -e "$r/sys/module/zfs" ] || return 0
    echo "zfs could not list the datasets" >&2
    return 1
}

of_datasets() { printf '%s\n' "$datasets" | awk -F '\t' '$2 != "off" { print $3 }'; }

# The datasets of a pool that is not imported are unknown, so its storage tells where it belongs.
of_storages() {
    [ -e "$r/etc/pve/storage.cfg" ] || return 0
    node="$(cut -d . -f 1 "$r/etc/hostname" 2>/dev/null)" imported="$(printf '%s\n' "$datasets" | cut -f 1)" awk '
        function finish(    flag) {
            if (type ~ /^(nfs|cifs|cephfs|glusterfs):/) print (("path" in set) ? set["path"] : "/mnt/pve/" id)
            if (("nodes" in set) && node != "" && !index("," tolower(set["nodes"]) ",", "," node ",")) return
            flag = set["is_mountpoint"]
            print (tolower(flag) ~ /^(1|yes|on|true)$/ ? set["path"] : flag)
            if (type == "zfspool:" && !index("\n" ENVIRON["imported"] "\n", "\n" set["pool"] "\n"))
                print (("mountpoint" in set) ? set["mountpoint"] : "/" set["pool"])
        }
        BEGIN { node = tolower(ENVIRON["node"]) }
        /^[a-z]+:/ { finish(); split("", set); type = $1; id = $2; next }
        NF { key = $1; sub(/^[ \t]*[^ \t]+[ \t]*/, ""); sub(/[ \t]+$/, ""); set[key] = $0 }
        END { finish() }
    ' "$r/etc/pve/storage.cfg"
}

# The innermost mount point decides where the data goes.
is_mounted() {
    inner=
    while IFS= read -r target; do
        target="${target%/}"
        case "$1/" in "$target"/*) [ "${#target}" -le "${#inner}" ] || inner="$target" ;; esac
    done <<END
$targets
END
    [ -z "$inner" ] || timeout 20 mountpoint -q "$r$inner"
}

is_there() {
    real="$(timeout 20 realpath -e -- "$r$1" 2>/dev/null)" && is_mounted "$1" && is_mounted "${real#"$r"}"
}

datasets="$(list_datasets)" || exit
targets="$(of_fstab && of_units && of_datasets && of_storages)" || exit
if [ "${1:-}" = --unmounted ]; then
    shift
    for path; do is_mounted "$path" || printf '%s\n' "$path"; done
    exit 0
fi
for path; do is_there "$path" || printf '%s\n' "$path"; done
