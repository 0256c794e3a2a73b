# shellcheck shell=sh
# Describes the system of a node. Before that, `hold` makes its next boots start no guest, and `release` ends that.

r="${PROVD_ROOT:-}"
key="$r/etc/corosync/authkey"
drop_in="$r/etc/systemd/system/pve-guests.service.d/provd-rebuild.conf"
notice=/var/lib/provd-holds-guests

case "$1" in
    hold)
        mkdir -p "${drop_in%/*}" &&
            echo "echo 'provd rebuilds this node, so no guest starts. To end that, remove $drop_in'" >"$r$notice" &&
            printf '[Service]\nExecStart=\nExecStart=/bin/sh %s\n' "$notice" >"$drop_in" &&
            sync "$r$notice" "$drop_in" "${drop_in%/*}" || exit
        ;;
    release) rm -f "$drop_in" "$r$notice" || exit ;;
esac

[ "$(systemctl is-system-running 2>/dev/null)" != stopping ] || { echo "it shuts down" >&2 && exit 1; }
boot="$(cat "$r/proc/sys/kernel/random/boot_id")" || exit
echo "boot $boot"
echo "host $(cat "$r"/etc/ssh/ssh_host_*.pub 2>/dev/null | sha256sum)"
[ ! -e "$drop_in" ] || echo disabled
[ ! -e "$key.disarmed-by-provd" ] || echo unfinished
# provd removes these files when it enables the system. The commands for the console leave them.
if [ -e "$r$notice" ] || { [ -e "$key" ] && [ -e "$key.units-of-provd" ]; }; then echo marked; fi
if [ ! -e "$key" ] && [ -e "$key.disarmed-by-provd" ]; then
    key="$key.disarmed-by-provd"
    systemctl -q is-active corosync || echo disabled
fi
[ ! -e "$key" ] || echo "key $(sha256sum <"$key")"
sed -n 's/^[[:space:]]*config_version: */version /p' "$r/etc/corosync/corosync.conf" 2>/dev/null
echo end
