"""Shell scripts that make a new host a cluster node, and take that back.

The host gets corosync's key and configuration on standard input, and does the rest with the programs of
Proxmox VE. The join runs detached, so it continues without provd and without the connection.

Values are quoted arguments of constant scripts. PROVD_ROOT is a prefix for the paths, so that the scripts can
run inside a directory; on a real host it is empty.
"""

from base64 import b64encode
from collections.abc import Iterable, Mapping
from importlib import resources
from shlex import quote

from provd.domain.hosts import IPAddress, OperationId
from provd.proxmox.api.client import CorosyncFiles
from provd.proxmox.ssh.shell import shell

# Exit statuses of `progress_command`. Any other: the join has ended.
NOT_STARTED = 3
RUNNING = 0

WAITING_FOR_QUORUM = "waiting for quorum"
JOINED = "joined"

SYNC_SECONDS = 30
"""How long a host that votes may wait for the cluster's /etc/pve before it stops its corosync. No node can
write there during the transfer, so one that hangs would let their HA watchdogs expire."""


# On a node. The key comes last: what a failed command printed is part of the error.
_ADDNODE = """\
LC_ALL=C pvecm addnode "$@" >&2 || exit
r="${PROVD_ROOT:-}"
base64 -w 0 "$r/etc/pve/corosync.conf" && echo && base64 -w 0 "$r/etc/corosync/authkey"
"""

_CHECK = """\
r="${PROVD_ROOT:-}"
for file in /etc/corosync/authkey /etc/pve/corosync.conf; do
    [ ! -e "$r$file" ] || echo "it has $file, so it is in a cluster already"
done
for guest in "$r"/etc/pve/nodes/*/qemu-server/*.conf "$r"/etc/pve/nodes/*/lxc/*.conf; do
    [ ! -e "$guest" ] || echo "it has guest $(basename "$guest" .conf)"
done
for address; do
    ip -o address | grep -qF " $address/" || echo "$address is not one of its addresses"
done
"""

# before-join has the host's own /etc/pve: while it exists, the join can be undone.
# `pvecm updatecerts` copies root's authorized_keys to the whole cluster unless it is a link, and creates
# another certificate authority unless that of the cluster is there.
_JOIN = f"""\
r="$1" db="$1/var/lib/pve-cluster"
fail() {{ echo "$1"; exit 1; }}
IFS= read -r conf && IFS= read -r key || exit
echo "stopping pve-cluster"
systemctl stop pve-cluster corosync
mkdir -m 700 "$db/new" && cp -a "$db"/config.db* "$db/new" && mv "$db/new" "$db/before-join" \\
    || fail "could not save /var/lib/pve-cluster/config.db"
rm -rf "$db"/config.db* "$r/root/.ssh/authorized_keys.org"
ln -sfn "$r/etc/pve/priv/authorized_keys" "$r/root/.ssh/authorized_keys"
echo "$conf" | base64 -d >"$r/etc/corosync/corosync.conf"
(umask 277 && echo "$key" | base64 -d >"$r/etc/corosync/authkey")
systemctl start corosync pve-cluster || fail "corosync did not start, see \\`journalctl -u corosync\\`"
echo "{WAITING_FOR_QUORUM}"
since=
while :; do
    status="$(LC_ALL=C timeout --foreground 5 corosync-quorumtool -s 2>&1)"
    if echo "$status" | grep -q '^Quorate: *Yes'; then
        timeout --foreground -s KILL 5 test -e "$r/etc/pve/pve-root-ca.pem" && break
        since="${{since:-$(date +%s)}}"
    fi
    if [ -n "$since" ] && [ $(($(date +%s) - since)) -ge "$2" ]; then
        systemctl stop corosync
        ! echo "$status" | grep -q '^Nodes: *1$' \\
            || fail "corosync did not connect within $2 s: check its links, and firewalls for UDP 5405-5412"
        fail "corosync connected, but /etc/pve did not arrive within $2 s: check the MTU of its links"
    fi
    systemctl -q is-active corosync || fail "corosync stopped, see \\`journalctl -u corosync\\`"
    sleep 1
done
pvecm updatecerts --force && systemctl reload-or-restart pvedaemon pveproxy && echo "{JOINED}"
"""

_START = f"""\
r="${{PROVD_ROOT:-}}" d="${{PROVD_ROOT:-}}/run/$1"
IFS= read -r conf && IFS= read -r key && mkdir "$d" || exit
cd /
printf '%s\\n' "$conf" "$key" | setsid sh -c {quote(_JOIN)} provd-join "$r" "$2" >"$d/log" 2>&1 &
echo $! >"$d/pid"
"""

_PROGRESS = f"""\
d="${{PROVD_ROOT:-}}/run/$1"
[ -d "$d" ] || exit {NOT_STARTED}
kill -0 "$(cat "$d/pid")" 2>/dev/null
status=$?
tail -n 1 "$d/log"
exit "$status"
"""

_UNDO = """\
r="${PROVD_ROOT:-}" db="${PROVD_ROOT:-}/var/lib/pve-cluster"
for pid in "$r"/run/provd-join-*/pid; do
    [ ! -e "$pid" ] || kill -s KILL -- "-$(cat "$pid")" 2>/dev/null
done
if [ -d "$db/before-join" ]; then
    systemctl stop pve-cluster corosync
    rm -rf "$r/etc/corosync/authkey" "$r/etc/corosync/corosync.conf" "$r"/var/lib/corosync/* "$db"/config.db*
    cp -a "$db"/before-join/* "$db" || exit
    echo undone
fi
systemctl start pve-cluster && rm -rf "$db/new" "$db/before-join" "$r"/run/provd-join-*
"""

# Proxmox VE never removes a key from the cluster: after a rebuild the old disk would still open every node.
_FINISH = """\
r="${PROVD_ROOT:-}"
keys="$r/etc/pve/priv/authorized_keys"
rm -rf "$r/var/lib/pve-cluster/before-join"
own="$(cut -d ' ' -f 2 "$r/root/.ssh/id_rsa.pub" 2>/dev/null)"
[ -n "$own" ] && grep " root@$1\\$" "$keys" 2>/dev/null | grep -qvF -- "$own" || exit 0
umask 077
awk -v end=" root@$1" -v own="$own" \\
    'substr($0, length($0) - length(end) + 1) != end || index($0, own)' "$keys" >"$keys.provd-new" \\
    && [ -s "$keys.provd-new" ] && mv -f "$keys.provd-new" "$keys"
"""

_CHANGE_VOTES = resources.files(__package__).joinpath("votes.sh").read_text()


def addnode_command(hostname: str, options: Mapping[str, str]) -> str:
    """Return the command with which a node adds the host to the cluster.

    It prints corosync.conf and the key in base64.
    """
    return shell(
        _ADDNODE, hostname, *(word for name, value in options.items() for word in (f"--{name}", value))
    )


def name_command() -> str:
    """Return the command that prints the host's name without its domain."""
    return shell('cut -d . -f 1 "${PROVD_ROOT:-}/etc/hostname"')


def check_command(addresses: Iterable[IPAddress]) -> str:
    """Return the command that prints what prevents the host from joining, one reason per line.

    `addresses` are those of its links.
    """
    return shell(_CHECK, *map(str, addresses))


def start_command(operation_id: OperationId, sync_seconds: int = SYNC_SECONDS) -> str:
    """Return the command that starts the join in the background, and exits with 0 if it runs.

    It needs `start_input` on standard input.
    """
    return shell(_START, _directory(operation_id), str(sync_seconds))


def start_input(files: CorosyncFiles) -> bytes:
    """Return the standard input for `start_command`: corosync.conf and the key, each as a line of base64."""
    return b"%s\n%s\n" % (b64encode(files.conf), b64encode(files.authkey))


def progress_command(operation_id: OperationId) -> str:
    """Return the command that prints the last line of the join's log.

    Its exit status says whether the join runs.
    """
    return shell(_PROGRESS, _directory(operation_id))


def undo_command() -> str:
    """Return the command that stops every join and restores the host's own /etc/pve.

    It prints `undone` if that was necessary.
    """
    return shell(_UNDO)


def finish_command(hostname: str) -> str:
    """Return the new node's command that finalizes the join and removes its former installation's key."""
    return shell(_FINISH, hostname)


def change_votes_command(hostname: str, *, old: int, new: int) -> str:
    """Return the command that changes a node's votes if it still has the `old` ones, and prints them.

    It runs on a node of the cluster.
    """
    return shell(_CHANGE_VOTES, hostname, str(old), str(new))


def _directory(operation_id: OperationId) -> str:
    """Return the name of the directory in /run that has the log and the process ID of an operation's join."""
    return f"provd-join-{operation_id}"
