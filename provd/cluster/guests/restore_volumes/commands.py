"""The commands for the node that has the configuration of the guest. All of them can be repeated."""

from collections.abc import Collection, Iterable
from importlib.resources import files

from provd.cluster.guests.restore_volumes.recipe import Recipe
from provd.proxmox.read.guests import PLACEHOLDER, StoredGuest
from provd.proxmox.ssh.shell import shell

_SCRIPT = PLACEHOLDER + files(__package__).joinpath("restore.sh").read_text()


def restore_command(
    guest: StoredGuest,
    recipe: Recipe,
    *,
    dropped: Collection[str],
    ejected: Iterable[str],
    unused: Iterable[str],
) -> str:
    """Return the command that runs restore.sh, which restores the guest's volumes according to the recipe.

    `dropped` and `ejected` are the keys of the disks to leave out and of the CD drives to empty. `unused` are
    the volumes that the guest lists as unused afterwards.
    """
    taken, moves = (map("=".join, pairs.items()) for pairs in (recipe.taken, recipe.moves))
    kept = [disk.name for disk in guest.disks if disk.storage and disk.key not in {*recipe.taken, *dropped}]
    lists = (sorted(recipe.storages), taken, recipe.spare, moves, dropped, ejected, unused, kept)
    return shell(
        _SCRIPT,
        "restore",
        str(guest.vmid),
        guest.directory,
        guest.checksum,
        *map(" ".join, lists),
        *recipe.words,
    )


def settle_command(vmid: int) -> str:
    """Return the command that waits for a running restore of the guest, and undoes an interrupted one."""
    return shell(_SCRIPT, "settle", str(vmid))


def progress_command(vmid: int) -> str:
    """Return the command that prints the last lines of the log of the guest's restore."""
    return shell(_SCRIPT, "progress", str(vmid))
