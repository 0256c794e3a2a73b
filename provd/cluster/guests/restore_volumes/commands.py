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
    """`dropped` and `ejected` are keys. `unused` are the volumes that it lists as such afterwards."""
    taken, moves = (map("=".join, pairs.items()) for pairs in (recipe.taken, recipe.moves))
    kept = [one.name for one in guest.disks if one.storage and one.key not in {*recipe.taken, *dropped}]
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
    return shell(_SCRIPT, "settle", str(vmid))


def progress_command(vmid: int) -> str:
    return shell(_SCRIPT, "progress", str(vmid))
