# Writes what a system has and runs into the directory $d. It follows the functions that save.py names, and runs in
# the root directory, $r. A program that is not installed leaves an empty list. One that fails ends the script, because
# a snapshot with a gap would take the place of a good one.

# must FACT COMMAND...
must() {
    fact="$1"
    shift
    : >"$d/$fact"
    ! command -v "$1" >/dev/null || "$@" >"$d/$fact" 2>"$d/../error" && return
    echo "$1 failed: $(tail -n 1 "$d/../error")" >&3
    exit 1
}
# Without its module, ZFS has no pools, and its programs fail.
zfs_fact() { if [ -e sys/module/zfs ]; then must "$@"; else (must "$@" 3>/dev/null); fi; }

# Prints the first line of a file, and fails if there is none.
value_of() {
    value=
    IFS= read -r value <"$1"
    nonempty "$value"
}

host="$(hostname | cut -d . -f 1)"
echo ssh >"$d/source"
sed -n 's/^VERSION_CODENAME=//p' etc/os-release >"$d/release"
cat proc/cmdline >"$d/cmdline"
[ ! -e run/provd-dropped-arguments ] || cat run/provd-dropped-arguments >"$d/dropped-arguments"
value_of proc/sys/kernel/osrelease >"$d/kernel"

must ../dpkg dpkg-query -W -f '${Package}\t${Architecture}\t${db:Status-Status}\t${db:Status-Want}\t${Version}\t${Priority}\t${Pre-Depends},${Depends}\t${Recommends}\n'
# apt-mark would fail for any mistake in the settings of apt.
[ ! -e var/lib/apt/extended_states ] || must ../marks cat var/lib/apt/extended_states
: >"$d/installed"
awk -F '\t' -v d="$d" '
    BEGIN {
        while ((getline line <(d "/../marks")) > 0) {
            split(line, word, " ")
            if (word[1] == "Package:") name = word[2]
            if (word[1] == "Auto-Installed:" && word[2] == 1) automatic[name]
        }
    }
    NR == FNR { if ($1 == "dpkg") native = $2; next }
    { name = $2 == "all" || $2 == native ? $1 : $1 ":" $2 }
    $3 == "config-files" { print name >(d "/../removed") }
    $3 !~ /^(config-files|not-installed)$/ {
        print name "\t" $4 "\t" $5 "\t" $7 >(d "/packages")
        gsub(/\([^)]*\)|[,|]/, " ")
        print name, ($3 == "" ? "installed" : $3), ($6 == "" ? "optional" : $6), $7, $8 >(d "/installed")
        if (!(name in automatic)) print name
    }' "$d/../dpkg" "$d/../dpkg" >"$d/wanted"
list_drivers >"$d/drivers"

zfs_fact zfs-pools zpool list -H -o name
zfs_fact ../keys zfs get -H -t filesystem,volume -o name,value keylocation
grep file:// "$d/../keys" >"$d/zfs-keys"
must volume-groups vgs --noheadings -o vg_name
must lsblk.json lsblk --output-all --json
must mounts findmnt --raw --noheadings --nofsroot --output TARGET,SOURCE
awk '/^[a-z]+:/ { ours = /^(dir|btrfs):/ } ours && $1 == "path" { print $2 }' etc/pve/storage.cfg >"$d/directories"
sed -sn '/^\[/,$d; /^\(net[0-9]*\|mp[0-9]*\|hookscript\|cicustom\|lxc.idmap\|hostpci[0-9]*\|lxc.mount.entry\) *[:=]/p' \
    etc/pve/local/qemu-server/*.conf etc/pve/local/lxc/*.conf >"$d/guests"
ls sys/class/net >"$d/interfaces"

for device in sys/class/net/*/device; do
    card="${device%/device}"
    [ ! -e "$device/driver/module" ] ||
        echo "${card##*/} $(module_of "$device") $(modules_for <"$device/modalias")" >>"$d/card-drivers"
done
fixed_cards >"$d/cards"

tunnelled >"$d/tunnelled"

if runs_ceph; then # Every node has the program.
    must ../ceph ceph --version
    sed -n 's/.*) \([a-z]*\) .*/\1/p' "$d/../ceph" | grep . || { echo "ceph did not report its release" >&3; exit 1; }
    ls -d var/lib/ceph/m??/ceph-* | cut -d / -f 4,5 |
        sed "s|/ceph-$host\$||; s|^mds/ceph-|mds.|; s|/.*||" | sort -u
fi >"$d/ceph"

# Files of packages, except changed configuration files. Package sources are always saved.
must ../conffiles dpkg-query -W -f '${Conffiles}\n'
{
    sed -n 's|^ /\(.*\) \([0-9a-f]\{32\}\)\( .*\)\?$|\2  \1|p' "$d/../conffiles"
    sed 's|  */|  |' var/lib/ucf/hashfile
} >"$d/defaults"
md5sum --check "$d/defaults" >"$d/../checked" 2>"$d/../complaints"
! grep -E ': (Input/output error|Structure needs cleaning|Bad message)$' "$d/../complaints" >&3 || exit
: >"$d/deleted"
cat var/lib/dpkg/info/*.list | awk -v d="$d" '
    function packaged(path) { if (path !~ /^etc\/(apt\/sources\.list|default\/grub$)/) print path }
    BEGIN {
        while ((getline path <(d "/../checked")) > 0)
            if (sub(/: OK$/, "", path)) packaged(path)
            else if (sub(/: FAILED$/, "", path)) changed["/" path]
            else if (sub(/: FAILED open or read$/, "", path)) print path >(d "/deleted")
    }
    /^\/(s?bin|lib)\// { $0 = "/usr" $0 }
    /^\/(etc|root|usr\/(local|s?bin|libexec|lib\/(systemd|udev|firmware)|share\/(keyrings|kvm|perl5)))\// &&
        !($0 in changed) { packaged(substr($0, 2)) }' >"$d/packaged"
find etc root -xdev -maxdepth 4 -type f ! -newer etc/machine-id | head -n 20000 >"$d/older"
node="etc/pve/nodes/$host"
[ ! -d "$node" ] || must files find "$node" -ignore_readdir_race -maxdepth 1 -type f -printf '%s %p\0'

case "$1" in running | restored)
    next_kernel >"$d/next-kernel"
    ip -o address >"$d/addresses" || echo addresses >>"$d/unread"
    corosync-cfgtool -s >"$d/links" || grep -q LINK "$d/links" || [ ! -e etc/corosync/corosync.conf ] ||
        echo corosync >>"$d/unread"
    pvesm status >"$d/storages" || echo storages >>"$d/unread"
    ;;
esac

case "$1" in running | restored | units)
    systemctl list-units --plain --no-legend --state=active --type=service,timer >"$d/units" || echo units >>"$d/unread"
    # It also ends with status 1 if no unit is disabled, but then says nothing.
    systemctl list-unit-files --no-legend --state=disabled --type=service,timer,socket >"$d/disabled" 2>"$d/../error" ||
        { [ $? = 1 ] && [ ! -s "$d/../error" ]; } || echo disabled-units >>"$d/unread"
    ;;
esac

# The rest is only read from a system that may be erased.
case "$1" in running | sizes)
    # A mistake in the settings of apt is no failed read.
    if ! (must offers apt-cache policy $(cut -d ' ' -f 1 "$d/installed")) 3>"$d/../failure"; then
        grep -m 1 -E '^E: .*(Malformed|not known on|Conflicting values|is invalid for|Syntax error)' "$d/../error" >"$d/apt-error" ||
            { cat "$d/../failure" >&3; exit 1; }
    fi
    { cat "$d/../removed"; zcat -f var/log/dpkg.log* | awk '$3 == "remove" { sub(/:.*/, "", $4); print $4 }'; } |
        sort -u >"$d/removed"
    paste - - - <var/lib/dpkg/diversions | awk -F '\t' '$3 == ":" { print $1; print $2 }' >"$d/diversions"
    cut -d ' ' -f 4- var/lib/dpkg/statoverride >"$d/overrides"
    for file in var/lib/dpkg/alternatives/*; do
        [ "$(value_of "$file")" != manual ] || echo "/etc/alternatives/${file##*/}"
    done >"$d/alternatives"
    for link in var/lib/systemd/deb-systemd-helper-enabled/*.wants/*; do
        [ ! -e "$link" ] || [ -L "etc/systemd/system/${link#*-enabled/}" ] || echo "/etc/systemd/system/${link#*-enabled/}"
    done >"$d/unlinked"
    zfs_fact datasets zfs list -H -p -t filesystem,volume -o name,type,usedbydataset,usedbysnapshots,mounted
    must volumes lvs --noheadings --units b --nosuffix -o vg_name,lv_name,lv_size
    cat etc/pve/local/qemu-server/*.conf etc/pve/local/lxc/*.conf | grep -v '^#' |
        grep -oE '[A-Za-z][A-Za-z0-9._-]*:([^, ]*(vm|base|subvol|basevol)-[0-9]+-|[0-9]+/)[^, ]+' >"$d/guest-volumes"
    awk '/^[a-z]+:/ { id = $2; key = /^zfspool:/ ? "pool" : /^lvm/ ? "vgname" : /^(dir|btrfs):/ ? "path" : "" }
        key != "" && $1 == key { print id, $2 }' etc/pve/storage.cfg >"$d/storage-places"
    awk -v node="$host" '$1 == "local:" { sub(/-.*/, "", $2); guest = $2 } $1 == "target" && $2 == node { print guest }' \
        etc/pve/replication.cfg >"$d/replicas"
    ;;
esac
true
