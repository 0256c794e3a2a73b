# shellcheck shell=sh
# Describes or changes the old system of a node. $1 is one of these:
#     describe
#     disable NAME COMMAND   leaves the mark of the rebuild NAME, and runs the command
#     hold NAME              leaves that mark, keeps the next boots from starting guests, and describes it
#     reboot NAME COMMAND    runs the command
#     release                ends `hold`, and describes it
# Those with a NAME do nothing and exit with 9 if somebody has enabled it since that rebuild has disabled it.
r="${PROVD_ROOT:-}"
key="$r/etc/corosync/authkey"
drop_in="$r/etc/systemd/system/pve-guests.service.d/provd-rebuild.conf"
notice=/var/lib/provd-holds-guests
# A link to the name of the rebuild, because that needs no space on a full disk.
mark="$r/var/lib/provd-rebuild"

# provd removes the notice and the list of units when it enables the system. The console's commands do not.
is_enabled_again() {
    [ ! -e "$drop_in" ] || return
    if [ -e "$key" ]; then
        [ -e "$key.units-of-provd" ] || [ -e "$r$notice" ]
    else
        [ ! -e "$key.disarmed-by-provd" ] && [ -e "$r$notice" ]
    fi
}

case "$1" in
    disable | hold | reboot) ! is_enabled_again || [ "$(readlink "$mark")" != "$2" ] || exit 9 ;;
esac
case "$1" in
    disable | hold) ln -sfn "$2" "$mark" && sync "${mark%/*}" ;;
esac
case "$1" in
    disable | reboot) exec sh -c "$3" ;;
    hold)
        mkdir -p "${drop_in%/*}" &&
            echo "echo 'provd rebuilds this node, so no guest starts. To end that, remove $drop_in'" >"$r$notice" &&
            printf '[Service]\nExecStart=\nExecStart=/bin/sh %s\n' "$notice" >"$drop_in" &&
            sync "$r$notice" "$drop_in" "${drop_in%/*}" || exit
        ;;
    release) rm -f "$drop_in" "$r$notice" "$mark" || exit ;;
esac
[ "$(systemctl is-system-running 2>/dev/null)" != stopping ] || { echo "it shuts down" >&2 && exit 1; }
boot="$(cat "$r/proc/sys/kernel/random/boot_id")" || exit
echo "boot $boot"
echo "host $(cat "$r"/etc/ssh/ssh_host_*.pub 2>/dev/null | sha256sum)"
[ ! -e "$drop_in" ] || echo disabled
[ ! -e "$key.disarmed-by-provd" ] || echo unfinished
! is_enabled_again || echo "marked $(readlink "$mark")"
if [ ! -e "$key" ] && [ -e "$key.disarmed-by-provd" ]; then
    key="$key.disarmed-by-provd"
    systemctl -q is-active corosync || echo disabled
fi
[ ! -e "$key" ] || echo "key $(sha256sum <"$key")"
sed -n 's/^[[:space:]]*config_version: */version /p' "$r/etc/corosync/corosync.conf" 2>/dev/null
echo end
