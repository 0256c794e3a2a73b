"""Reads which pools and RAIDs of a node have lost a disk."""

from importlib.resources import files

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.proxmox.read.node.roles import FUNCTIONS
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

COMMAND = shell(
    FUNCTIONS + "".join((files(__package__) / script).read_text() for script in ("qdevice.sh", "pools.sh"))
)
"""The command that prints the state of the pools.

It also prints the vote of the QDevice, which saves a login.
"""

_NOUNS = {"zfs": "the ZFS pool", "md": "the RAID", "btrfs": "the btrfs file system"}


def has_any(done: Completed) -> bool:
    """Whether the output of `COMMAND` says that the node has a pool or RAID."""
    return "pool" in done.stdout.splitlines()


def parse_degraded(done: Completed) -> tuple[str, ...]:
    """Return a description of each degraded pool or RAID in the output of `COMMAND`.

    Raises `ClusterFailed` for an incomplete reply. A login script can print other lines.
    """
    lines = done.stdout.splitlines()
    if done.exit_status != 0 or "end" not in lines:
        raise ClusterFailed(one_line(done.stderr.strip()) or "the reply is incomplete")
    rows = (row for line in lines if len(row := line.split(" ", 2)) == 3 and row[0] in _NOUNS)
    degraded = (
        one_line(f"{_NOUNS[kind]} {name} is {state.lower() or 'in an unknown state'}")
        for kind, state, name in rows
    )
    return tuple(dict.fromkeys(degraded))
