"""Names for the files that lie beneath mount points. Their own paths belong to what is mounted there."""

from collections.abc import Iterable, Mapping, Sequence

from provd.host_os.config_backup.saved_system import Settings

_TOP, _MARK = "run/provd-hidden/", ".hidden/"
"""uncover.sh mounts them there."""


def sizes(system: Settings) -> Mapping[str, int]:
    """By their paths in the archive: a tree for each mount point, and each large file apart from it."""
    rows = ((name.partition("//"), size) for name, size in system.sizes("covered").items())
    return {f"{_TOP}{target}{_MARK}{file}": size for (target, _, file), size in rows}


def on_disk(path: str) -> str:
    """Any other path stays as it is."""
    return path.removeprefix(_TOP).replace(_MARK, "/", 1) if path.startswith(_TOP) else path


def mount_points(paths: Iterable[str]) -> Sequence[str]:
    """Those that hide one of these paths of an archive."""
    return sorted({one.removeprefix(_TOP).partition(_MARK)[0] for one in paths if one.startswith(_TOP)})
