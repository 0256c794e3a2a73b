"""Moves the configuration of a guest to another node without its disks, and back after a failed restore.

A guest that moves for a restore is locked until that has succeeded, because the names of its volumes can mean
other data on its target. Its old configuration lies beside it, so the cluster tells what is left to do.
"""

import re
from collections.abc import Iterable, Sequence
from importlib.resources import files

from attrs import frozen

from provd.cluster.guests.restore_volumes import commands as restore_commands
from provd.proxmox.read.guest_config import GuestConfig
from provd.proxmox.read.guests import PLACEHOLDER, Run, StoredGuest, output_of
from provd.proxmox.ssh.shell import shell

_TAKE_OVER = files(__package__).joinpath("take_over.sh").read_text()
_SET_LINES = files(__package__).joinpath("set_lines.sh").read_text()
_TAKE_BACK = PLACEHOLDER + files(__package__).joinpath("take_back.sh").read_text()
_UNFINISHED = PLACEHOLDER + files(__package__).joinpath("unfinished_moves.sh").read_text()
# Nothing is printed before the end, because a program that writes to a closed connection dies.
_BOTH = 'said="$(sh -c "$1" && sh -c "$2")" && echo "$said"'

STALE_LOCKS = frozenset(
    {"backup", "clone", "fstrim", "migrate", "mounted", "snapshot", "snapshot-delete", "suspending"}
)
"""The locks whose tasks die with the node, and leave the disks usable.

`suspended` is not among them, because a start resumes such a guest.
"""


@frozen
class UnfinishedMove:
    """A guest whose configuration has moved to `target` for a restore, and has not been cleaned up after."""

    guest: StoredGuest
    """The guest as it was on the node that has died."""
    target: str
    has_ended: bool = False
    """Whether its present configuration is valid or was deleted, so that only the old one is left to remove.
    """


def take_over_command(
    guest: StoredGuest, dropped: Iterable[str], *, is_dead: bool = False, home: str = ""
) -> str:
    """Return the command with which a node takes over a guest's configuration, without the `dropped` keys.

    `is_dead` says that the guest's present node is dead. With `home`, the guest moves for a restore, and is
    locked.
    """
    is_stale = is_dead and guest.config.settings.get("lock") in STALE_LOCKS
    if home:
        lock = "create"
        suffix = f"rescued-from-{home}"
    else:
        lock = "remove" if is_stale else "keep"
        suffix = "before-replica"
    return shell(
        _TAKE_OVER,
        guest.directory,
        str(guest.vmid),
        guest.node,
        guest.checksum,
        guest.node if is_dead else "",
        lock,
        suffix,
        "\n".join(value for _, value in guest.config.portable_mounts),
        *dropped,
    )


def take_back_command(move: UnfinishedMove) -> str:
    """Return the command that moves an unrestored guest's configuration back to its old node.

    Any node can run it if the target is offline. It prints `returned` if the guest went back.
    """
    return shell(_TAKE_BACK, move.guest.directory, str(move.guest.vmid), move.target, move.guest.node)


def settle_command(move: UnfinishedMove) -> str:
    """Return the command for the target that ends a restore, and moves the guest back if that has failed.

    It first waits for the restore, or frees what an interrupted one has made.
    """
    return shell(_BOTH, restore_commands.settle_command(move.guest.vmid), take_back_command(move))


async def read_unfinished(run: Run, node: str) -> Sequence[UnfinishedMove]:
    """Return the unfinished moves of the guests that have left `node` for a restore.

    Raises `ClusterFailed`.
    """
    output = await output_of(run, shell(_UNFINISHED, node))
    rows = re.findall(r"(?m)^([^/\n]+)/([\w-]+)/([0-9]{1,9})\.conf (open|ended) (.*)$", output)
    return [
        UnfinishedMove(
            StoredGuest(
                vmid=int(vmid),
                kind="lxc" if directory == "lxc" else "qemu",
                node=node,
                config=GuestConfig.parse(text),
                checksum="",
            ),
            target,
            state == "ended",
        )
        for target, directory, vmid, state, text in rows
    ]


def set_lines_command(guest: StoredGuest, lines: Iterable[tuple[str, str]]) -> str:
    """Return the command that gives these keys of a guest other values, from any node with quorum."""
    text = "\n".join(f"{key}: {value}" for key, value in lines)
    return shell(_SET_LINES, guest.file_on(guest.node), guest.checksum, text)
