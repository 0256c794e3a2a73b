# shellcheck shell=sh
# Starts agent.pl, whose text is $1, with the ID $2. Without Proxmox VE, or without root and sudo, it says so and fails.

private="${PROVD_ROOT:-}/etc/pve/priv" agent="$1" id="$2"
fail() { echo "$1" >&2; exit 1; }
command -v pvesh >/dev/null || fail "this machine does not run Proxmox VE"
set --
if [ ! -r "$private" ] && [ "$(id -u)" != 0 ]; then
    # Without secure_path, sudo keeps the user's PATH, which lacks the programs for root.
    set -- sudo -n -H env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
    "$@" true </dev/null ||
        fail "only root can read the backups. Log in as root, or as a user who may use sudo without a password"
fi
"$@" test -r "$private" </dev/null || fail "/etc/pve is not mounted. See there: systemctl status pve-cluster"
exec "$@" /usr/bin/perl -e "$agent" "$id"
