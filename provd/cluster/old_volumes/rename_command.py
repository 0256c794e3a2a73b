"""Gives an old volume another name on its storage."""

from importlib.resources import files

from provd.domain.recovery.old_volume_names import file_of, stem
from provd.proxmox.ssh.shell import shell

_RENAME = files(__package__).joinpath("rename_command.sh").read_text()


def rename_command(vmid: int, old: str, new: str) -> str:
    """Return the command that renames a volume which no guest uses. It fails if the new name is taken."""
    return shell(_RENAME, str(vmid), old, file_of(new), stem(old), stem(new))
