"""Reads which pools and RAIDs of a node have lost a disk."""

from importlib.resources import files

import trio

from provd.cluster.changes import ClusterAdmin
from provd.cluster.ssh.shell import shell
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.text.untrusted_json import one_line
from provd.system.ssh import Completed

READ_SECONDS = 30.0
COMMAND = shell(files(__package__).joinpath("pools.sh").read_text())

_NOUNS = {"zfs": "the ZFS pool", "md": "the RAID", "btrfs": "the btrfs file system"}


async def read_degraded(admin: ClusterAdmin, node: str) -> tuple[str, ...] | str:
    """Returns the reason if they cannot be read."""
    with trio.move_on_after(READ_SECONDS):
        try:
            async with admin.open_node(node) as session:
                return parse_degraded(await session.run(COMMAND))
        except (ClusterFailed, SshFailed) as exc:
            return str(exc)
    return f"no response within {READ_SECONDS:.0f} s"


def parse_degraded(done: Completed) -> tuple[str, ...]:
    """Raises `ClusterFailed` for an incomplete reply. A login script can print other lines."""
    lines = done.stdout.splitlines()
    if done.exit_status != 0 or "end" not in lines:
        raise ClusterFailed(one_line(done.stderr.strip()) or "the reply is incomplete")
    rows = (row for line in lines if len(row := line.split(" ", 2)) == 3 and row[0] in _NOUNS)
    found = (
        one_line(f"{_NOUNS[kind]} {name} is {state.lower() or 'in an unknown state'}")
        for kind, state, name in rows
    )
    return tuple(dict.fromkeys(found))
