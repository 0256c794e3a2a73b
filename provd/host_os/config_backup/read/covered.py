"""Names the files that a mount hides. Their own paths belong to what is mounted there."""

from collections.abc import Iterable, Mapping, Sequence

from provd.host_os.config_backup.saved_system import SystemFiles

# The parts of a hidden file's path in an archive. uncover.sh mounts the hidden directories there.
_TOP = "run/provd-hidden/"
_MARK = ".hidden/"


def sizes(system: SystemFiles) -> Mapping[str, int]:
    """Return the sizes of the data that mounts hide, by its path in an archive.

    There is one directory for each mount point, and each large file is listed apart from it.
    """
    rows = ((name.partition("//"), size) for name, size in system.sizes("covered").items())
    return {f"{_TOP}{target}{_MARK}{file}": size for (target, _, file), size in rows}


def on_disk(path: str) -> str:
    """Turn the archive path of a file that a mount hides into its real path. Other paths stay as they are."""
    return path.removeprefix(_TOP).replace(_MARK, "/", 1) if path.startswith(_TOP) else path


def mount_points(paths: Iterable[str]) -> Sequence[str]:
    """Return the mount points that hide any of these archive paths, sorted."""
    return sorted({path.removeprefix(_TOP).partition(_MARK)[0] for path in paths if path.startswith(_TOP)})
