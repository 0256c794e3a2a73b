"""Connects a node to the QDevice of its cluster.

The QDevice stays in corosync.conf while a node is away, so the others keep its vote. All nodes have the same
client certificate (pve-cluster 9.1, `pvecm qdevice setup`), so a new system gets a copy, and nobody has to
log in to the QDevice's server.
"""

from collections.abc import Awaitable, Callable

import trio

from provd.domain.errors import ProfileFailed
from provd.host_os.scripts import Run, run_script
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell

VOTE_SECONDS = 90.0
"""How long to wait for the vote. corosync-qdevice tries to connect again after up to 30 s."""
POLL_SECONDS = 1.0

_STATE = """\
[ -r "$r/etc/pve/corosync.conf" ] || { echo "/etc/pve/corosync.conf cannot be read" >&2; exit 1; }
if ! has_qdevice; then echo none
elif voters | grep -qF '(local)'; then echo votes
elif [ -d "$r/etc/corosync/qdevice/net/nssdb" ]; then echo silent
else echo new
fi
"""

# A QDevice without TLS has no certificates.
_EXPORT = """\
cd "${PROVD_ROOT:-}/etc/corosync/qdevice/net" 2>/dev/null && [ -d nssdb ] || exit 0
tar -czf - nssdb | base64
"""

_IMPORT = """\
umask 077
new="$r/etc/corosync/qdevice/net/provd-new"
rm -rf "$new" && mkdir -p "$new" && base64 -d | tar -C "$new" -xzpf - || exit
[ -d "$new/../nssdb" ] || mv "$new/nssdb" "$new/.." || exit
rm -rf "$new"
"""

# The package is Debian's, so a repository of Proxmox that needs a subscription may fail.
_START = """\
if [ "$(dpkg-query -W -f '${db:Status-Status}' corosync-qdevice 2>/dev/null)" != installed ]; then
    apt update
    apt install corosync-qdevice || exit
fi
systemctl reset-failed corosync-qdevice 2>/dev/null
systemctl -q enable corosync-qdevice && systemctl start corosync-qdevice && exit
echo "corosync-qdevice did not start" >&2
exit 1
"""

NO_QDEVICE = "none"


def export_command() -> str:
    """Return the shell command that prints a node's QDevice certificates and key, as a base64 tarball."""
    return shell(_EXPORT)


async def is_configured(run: Run) -> bool:
    """Whether the host's corosync.conf has a QDevice. Raises `ProfileFailed`."""
    return await _state(run) != NO_QDEVICE


async def connect(run: Run, export: Callable[[], Awaitable[str]]) -> str:
    """Give the host the QDevice's certificates, start corosync-qdevice, and wait until it gets the vote.

    `export` returns the output of `export_command` on another node. Returns a summary, also if the cluster
    has no QDevice. Raises `ProfileFailed`.
    """
    state = await _state(run)
    if state == NO_QDEVICE:
        return "the cluster has none"
    if state == "new" and (certificates := await export()):
        await run_script(run, _IMPORT, stdin=certificates.encode())
    if state != "votes":
        await run_script(run, _START)
    with trio.move_on_after(VOTE_SECONDS):
        while True:
            if await _state(run) == "votes":
                return "the host gets its vote"
            await trio.sleep(POLL_SECONDS)
    raise ProfileFailed("corosync-qdevice runs, but the host does not get its vote")


async def _state(run: Run) -> str:
    """Return the host's QDevice state: `none`, `votes`, `silent` or `new`.

    `none`: the cluster has no QDevice. `silent`: the host has the certificates, but no vote. `new`: it has
    neither.
    """
    return await run_script(run, FUNCTIONS + _STATE)
