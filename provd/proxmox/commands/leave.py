"""Shell commands for a node that leaves its cluster: on the node itself, and on another node.

This module only builds the commands, following `pvecm.adoc` in pve-docs (9.1). All of them can be repeated.
PROVD_ROOT is a prefix for paths, so that tests can run them in a directory.
"""

import re
from collections.abc import Iterable

from provd.domain.cluster.cluster import Guest, program_of
from provd.domain.errors import Invalid
from provd.domain.hosts import Mac
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell

_NAME = re.compile(r"[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?", re.ASCII)

# --- on the node that leaves -----------------------------------------------------------------------

# A link beside the disabled key is no key: an interrupted `meet_nodes.sh` leaves one, which points into /run.
_KEY = """\
key="${PROVD_ROOT:-}/etc/corosync/authkey"
[ ! -L "$key" ] || [ ! -e "$key.disarmed-by-provd" ] || rm -f "$key" || exit
"""

# Only the missing key prevents the old system from rejoining at its next boot: pmxcfs restores corosync.conf,
# and pve-cluster starts corosync even if that is disabled. pve-cluster must stay enabled, because /etc/pve
# has the SSH keys for this host. Some owners have disabled HA's services, so the enabled ones are noted.
_DISARM = """\
[ -e "$key.disarmed-by-provd" ] || for unit in pve-ha-crm pve-ha-lrm; do
    ! systemctl -q is-enabled "$unit" || echo "$unit"
done >"$key.units-of-provd"
[ ! -e "$key" ] || mv -fT "$key" "$key.disarmed-by-provd" || {
    [ -e "$key.disarmed-by-provd" ] || rm -f "$key.units-of-provd"
    exit 1
}
systemctl disable --now pve-ha-lrm pve-ha-crm
sync "${key%/*}"
"""

# systemd stops corosync-qdevice with corosync, but does not start it again.
_ARM = """\
if [ ! -e "$key" ]; then
    cp -fp "$key.disarmed-by-provd" "$key.new-of-provd" && mv -f "$key.new-of-provd" "$key" || exit 1
fi
systemctl start corosync || exit
if [ -e "$key.disarmed-by-provd" ]; then
    units="$(cat "$key.units-of-provd" 2>/dev/null || echo pve-ha-crm pve-ha-lrm)"
    [ -z "$units" ] || systemctl enable --now $units || exit
fi
! has_qdevice || systemctl start corosync-qdevice || exit
rm -f "$key.disarmed-by-provd" "$key.units-of-provd" "${PROVD_ROOT:-}/var/lib/provd-rebuild"
"""

# The exit status must arrive before the network goes down.
_RESTART = """\
nohup sh -c 'sleep 1; systemctl '"$1" >/dev/null 2>&1 </dev/null &
"""

# Choose the network for the next boot only, as firmware lists it for this NIC:
#     Boot0003* UEFI: PXE IPv4 Intel(R) I226-LM  PciRoot(0x0)/…/MAC(1c697aaabbcc,0)/IPv4(0.0.0.0,0,…)
# An entry with a URI is for HTTP boot. With BIOS there is no efibootmgr, and the boot order must be right.
_NETWORK_ENTRY = """\
entry=$(efibootmgr -v 2>/dev/null | grep -i "/MAC($2," | grep -i "/IPv4(" | grep -v "/Uri(" |
    sed -n 's/^Boot\\([0-9A-Fa-f]\\{4\\}\\).*/\\1/p' | head -n 1)
"""
_BOOT_FROM_NETWORK = _NETWORK_ENTRY + '[ -z "$entry" ] || efibootmgr -q -n "$entry"\n'

# provd may lose the connection meanwhile, above all if it runs in this guest. So nothing is printed before
# the end, since a program that writes to a closed connection dies, and another attempt waits for this one.
# For services of HA, `qm migrate` and `pct migrate` only send a request to HA.
# $6 is `live`, `stopped`, or the seconds for a shutdown. Reading the status costs seconds, and is rarely
# needed: Proxmox VE moves a VM that has stopped offline, and refuses one that has started.
# `--force` is for the devices of a stopped VM. A running one would ignore its replication with it.
# Proxmox's programs exit with the last errno, which must not be taken for `STILL_RUNS`.
_MIGRATE = """\
program="$1" kind="$2" vmid="$3" node="$4" target="$5" way="$6" shares="$7"
shift 7
edit_shares() {
    [ -n "$shares" ] || return 0
    conf="$(ls "${PROVD_ROOT:-}/etc/pve/nodes"/*/lxc/"$vmid.conf")" &&
        sed -E '/^[[]/,$b;'"/^($shares):/$1" "$conf" >"$conf.provd-new" && mv -f "$conf.provd-new" "$conf"
}
start() {
    pvesh create "/nodes/$1/$kind/$vmid/status/start"
    pvesh get "/nodes/$1/$kind/$vmid/status/current" --output-format json | grep -q '"status":"running"'
}
is_stopped() { [ "$("$program" status "$vmid")" = "status: stopped" ]; }
migrate_stopped() {
    [ "$kind" = lxc ] || set -- "$@" --force 1
    "$program" migrate "$vmid" "$target" "$@" || return 1
}
migrate() {
    ls "${PROVD_ROOT:-}/etc/pve/nodes/$node"/*/"$vmid.conf" >/dev/null || return 0
    if [ "$way" = live ]; then
        "$program" migrate "$vmid" "$target" --online 1 --with-local-disks 1 "$@" || return 1
    elif [ "$way" = stopped ]; then
        migrate_stopped "$@"
    elif [ "$kind" = qemu ] && is_stopped; then
        migrate_stopped "$@"
    elif ! stopping="$("$program" shutdown "$vmid" --timeout "$way" 2>&1)"; then
        case "$stopping" in *"CT $vmid not running"*) migrate_stopped "$@"; return ;; esac
        echo "$stopping"
        return 3
    else
        if "$program" migrate "$vmid" "$target" "$@"; then
            start "$target" && return
            pvesh create "/nodes/$target/$kind/$vmid/migrate" --target "$node" >/dev/null 2>&1
            echo "ERROR: it does not start on $target"
        fi
        start "$node" >/dev/null 2>&1 || echo "ERROR: it does not run any more"
        return 1
    fi
}
exec 9>"${PROVD_ROOT:-}/var/lock/provd-guest-$vmid"
flock 9
said="$({ edit_shares '{/,shared=/!s/$/,shared=1/;}' && migrate "$@"; } 2>&1 9>&-)"
status=$?
edit_shares 's/,shared=1//' 2>/dev/null || status=1 said="$said
ERROR: its bind mounts may still have shared=1"
echo "$said"
exit "$status"
"""

# --- on another node ---------------------------------------------------------------------------

# Exit status 3: the directory has configurations of guests, which only the operator may delete.
# Without lrm_status, HA forgets that the node is in maintenance, and sends it services as soon as it joins.
_TIDY = """\
r="${PROVD_ROOT:-}"
name="$1" keep="$3"
copy="/var/lib/pve-cluster/backup/provd-$name-$2.tar.gz"
nodes="$r/etc/pve/nodes"
keys="$r/etc/pve/priv/authorized_keys"
umask 077
[ -d "$nodes/$name" ] || grep -qs " root@$name\\$" "$keys" || exit 0
if [ ! -e "$r$copy" ]; then
    mkdir -p "$r/var/lib/pve-cluster/backup"
    set -- priv/authorized_keys
    [ -d "$nodes/$name" ] && set -- "nodes/$name" "$@"
    tar -C "$r/etc/pve" -czf "$r$copy.new" "$@" && mv -f "$r$copy.new" "$r$copy" || exit 1
fi
status=0
if [ -d "$nodes/$name" ]; then
    grep -qs '"mode":"maintenance"' "$nodes/$name/lrm_status" || rm -f "$nodes/$name/lrm_status"
    files="$(for d in "$nodes/$name/lxc" "$nodes/$name/qemu-server"; do
        [ ! -e "$d" ] || ls "$d" || exit
    done)" || exit 1
    guests="$(echo "$files" | sed -n 's/\\.conf$//p')"
    if [ -n "$guests" ]; then
        echo "guests" $guests
        status=3
    elif [ -n "$keep" ] && ls "$nodes/$name" | grep -qE '^(host.fw|config|pveproxy-ssl.pem|lrm_status)$'; then
        find "$nodes/$name" -mindepth 1 -maxdepth 1 ! -name host.fw ! -name config ! -name 'pveproxy-ssl.*' \\
            ! -name lrm_status -exec rm -rf {} + || exit 1
    else
        rm -rf "$nodes/$name" || exit 1
    fi
fi
if grep -qs " root@$name\\$" "$keys"; then
    grep -v " root@$name\\$" "$keys" >"$keys.provd-new"
    [ "$?" -le 1 ] && mv -f "$keys.provd-new" "$keys" || exit 1
fi
echo "copy $copy"
exit "$status"
"""

_MAINTENANCE = """\
ha-manager crm-command node-maintenance "$2" "$1"
"""

# Until the master has dropped the service, its node would start it again.
_IGNORE = """\
ha-manager set "$1" --state ignored || exit
for _ in $(seq 30); do
    grep -qsF "\\"$1\\"" "${PROVD_ROOT:-}/etc/pve/ha/manager_status" || break
    sleep 1
done
"""

HAS_STARTED = "running VM without --online"
"""Proxmox VE's refusal for a VM that was planned as stopped. A live migration needs other checks."""
NOT_RESTARTED = "it does not run any more"
"""In the output of `migrate_command`: the guest was shut down, and starts nowhere."""

STILL_RUNS = 3
"""Exit status of `migrate_command`: the guest did not shut down."""

GUESTS_THERE = 3
"""Exit status of `clean_up_command`: everything except the node's directory was removed."""


def disarm_command() -> str:
    """Return the command that prevents the node's HA services and corosync from starting again.

    It stops the HA services, but corosync runs until it is stopped.
    """
    return shell(_KEY + _DISARM)


def arm_command() -> str:
    """Return the command that undoes `disarm_command`, and starts corosync and the HA services again."""
    return shell(FUNCTIONS + _KEY + _ARM)


def stop_corosync_command() -> str:
    return shell("systemctl stop corosync")


def migrate_command(
    guest: Guest,
    target: str,
    *,
    shutdown: float | None,
    storages: Iterable[tuple[str, str]] = (),
    shares: Iterable[str] = (),
) -> str:
    """Return the command for the guest's node that migrates the guest and waits for the end.

    `shutdown`: a running guest may take so many seconds to shut down, and starts again afterwards, if need be
    on its old node. It is never stopped hard. With None, it moves live, or offline if `guest` is stopped.

    `storages`: local storages, each with the one that gets its volumes.

    `shares`: the keys of bind mounts that the target has too. They are marked as shared only meanwhile.
    """
    program = program_of(guest.kind)
    is_live = guest.kind == "qemu" and guest.status != "stopped"
    way = str(round(shutdown)) if shutdown is not None else "live" if is_live else "stopped"
    vmid = str(guest.vmid)
    pairs = ",".join(map(":".join, storages))
    options = ["--target-storage" if guest.kind == "lxc" else "--targetstorage", pairs] if pairs else []
    nodes = _name(guest.node), _name(target)
    return shell(_MIGRATE, program, guest.kind, vmid, *nodes, way, "|".join(shares), *options)


def boot_entry_command(mac: Mac) -> str:
    """Return a command that succeeds if UEFI has this NIC's PXE entry, which `restart_command` selects."""
    return shell(_NETWORK_ENTRY + '[ -n "$entry" ]', "", mac.text.replace(":", ""))


def pxe_once_command(mac: Mac) -> str:
    """Return the command that selects a PXE boot from this NIC for the next start, if UEFI has that entry."""
    return shell(_BOOT_FROM_NETWORK, "", mac.text.replace(":", ""))


def pxe_reboot_command(mac: Mac) -> str:
    """Return the command that reboots the machine after a moment.

    With UEFI, it selects a PXE boot from this NIC.
    """
    return shell(_BOOT_FROM_NETWORK + _RESTART, "reboot", mac.text.replace(":", ""))


def power_off_command() -> str:
    """Return the command that powers the machine off after a moment."""
    return shell(_RESTART, "poweroff")


def clean_up_command(node: str, stamp: str, *, keep_settings: bool = False) -> str:
    """Return the command that backs up and removes a former node's /etc/pve/nodes directory and root's key.

    It prints `copy PATH` and `guests VMID…`. `stamp` is part of the backup's name; an existing one is kept.
    Raises `Invalid`.
    """
    return shell(_TIDY, _name(node), _name(stamp), "keep" if keep_settings else "")


def maintenance_command(node: str, *, on: bool) -> str:
    """Return the command that turns a node's HA maintenance mode on or off (pve-ha-manager 3.6).

    That mode moves all services away from the node.
    """
    return shell(_MAINTENANCE, _name(node), "enable" if on else "disable")


def ignore_command(sid: str) -> str:
    """Return the command that sets an HA service to `ignored`, so that HA neither moves nor restarts it.

    It waits up to 30 s until HA has dropped the service.
    """
    return shell(_IGNORE, sid)


def manage_command(sid: str, *, started: bool) -> str:
    """Return the command that makes HA manage a service again, in the state `started` or `stopped`."""
    return shell('ha-manager set "$1" --state "$2"', sid, "started" if started else "stopped")


def delnode_command(node: str) -> str:
    """Return the command that removes a node from the cluster."""
    return shell('LC_ALL=C pvecm delnode "$1"', _name(node))


def expected_command(votes: int) -> str:
    """Return the command that lowers the expected votes until the next change of corosync.conf.

    It is unsafe while other nodes may be running.
    """
    return shell('LC_ALL=C pvecm expected "$1"', str(votes))


def _name(text: str) -> str:
    """Return `text` if it is valid as a node name. Raises `Invalid` otherwise."""
    if _NAME.fullmatch(text) is None:
        raise Invalid(f"{text[:70]!r} is not the name of a node")
    return text
