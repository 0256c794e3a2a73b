# shellcheck shell=sh
# Moves the configuration of a guest to this node, as HA does when it recovers one.
# Proxmox VE turns its replication jobs around by itself (pve-guest-common, ReplicationState.pm).
# The arguments after the named ones are the keys whose lines become comments, except the `portable` mounts.
# A drive with a CD image stays, but empty.

directory="$1" vmid="$2" source="$3" checksum="$4" dead="$5" lock="$6" copy="$7" portable="$8"
shift 8
pve="${PROVD_ROOT:-}/etc/pve"
old="$pve/nodes/$source/$directory/$vmid.conf" new="$pve/nodes/$(hostname | cut -d . -f 1)/$directory/$vmid.conf"

refuse() { echo "$1" >&2; exit 1; }

exec 9>"${PROVD_ROOT:-}/var/lock/provd-guest-$vmid"
flock -w 30 9 || refuse "an earlier restore of it still runs"
[ "$(cksum <"$old")" = "$checksum" ] || refuse "its configuration has just changed"
[ "$old" = "$new" ] || [ ! -e "$new" ] || refuse "$new exists"
# A node starts its guests as soon as it has quorum, and provd's last look is one login old.
if [ -n "$dead" ]; then
    members=$(cat "$pve/.members") || members=
    case $members in
        *'"nodelist"'*) ;;
        *) refuse "it is unknown whether $dead is online again" ;;
    esac
    ! echo "$members" | grep -q "\"$dead\": {.*\"online\": 1" || refuse "$dead is online again"
fi
mkdir -p "${new%/*}" || exit

move() { [ "$old" = "$new" ] || mv "$old" "$new"; }

if [ $# -eq 0 ] && [ "$lock" = keep ]; then
    move
    exit
fi

# The lines change first, so that the guest is never here with a name that means something else on this node.
saved="$new.$copy"
[ "$lock" != create ] || [ ! -e "$saved" ] || refuse "an earlier rescue has just moved it"
cat "$old" >"$saved.new" && mv -f "$saved.new" "$saved" || exit
portable="$portable" awk -F '[ \t]*[:=]' -v keys=" $* " -v lock="$lock" '
    BEGIN { if (lock == "create") print "lock: create" }
    /^\[/ { past = 1 }
    !past && $1 == "lock" && lock != "keep" { next }
    { value = $0; sub(/^[^:=]*[:=][ \t]*/, "", value); sub(/[ \t\r]+$/, "", value) }
    $1 == "lxc.mount.entry" && index("\n" ENVIRON["portable"] "\n", "\n" value "\n") { print; next }
    !past && $1 != "" && index(keys, " " $1 " ") && value != "none,media=cdrom" {
        if (value ~ /:iso\// && value ~ /(^|,)media=cdrom/) print $1 ": none,media=cdrom"
        printf "#"
    }
    { print }' "$saved" >"$old.provd-new" && mv -f "$old.provd-new" "$old" || exit
move && exit
[ ! -e "$old" ] || cat "$saved" >"$old"
exit 1
