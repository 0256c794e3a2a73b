# shellcheck shell=sh
# Starts agent.pl, whose text is $1, with the ID $2. Without Proxmox VE or root, it says so and fails.

r="${PROVD_ROOT:-}"
fail() { echo "$1" >&2; exit 1; }
command -v pvesh >/dev/null || fail "this machine does not run Proxmox VE"
if [ ! -r "$r/etc/pve/priv" ]; then
    [ "$(id -u)" = 0 ] || fail "only root can read the backups, so log in as root"
    fail "/etc/pve is not mounted. See there: systemctl status pve-cluster"
fi
exec /usr/bin/perl -e "$1" "$2"
