"""The backups of provd in a directory of its machine, such as the mount of a NAS."""

import errno
import filecmp
import os
import re
import shutil
from collections.abc import Callable, Collection
from pathlib import Path

import trio

from provd.admin.self_backup.contents import require_free_space
from provd.admin.self_backup.file_format import is_backup_name, owner_of
from provd.domain.disks.file_systems import is_on_network, mount_of
from provd.domain.errors import StoreError
from provd.proxmox.read.node.services import server_of
from provd.system.files import sync_path
from provd.system.installation import in_docker
from provd.system.small_files import exists
from provd.system.threads import lane

MARKER = ".provd-copies"
"""The file that marks the directory. Without it, the directory is only the empty mount point of a share."""
MOUNTS = Path("/proc/self/mounts")
SECONDS = 900.0
FIRST_SECONDS = 20.0
SILENT = "it does not respond"


async def prepare(directory: Path) -> None:
    """Create the marker file in the backup directory that the owner has named. Raises `StoreError`."""
    await _in_thread(directory, (directory / MARKER).touch, FIRST_SECONDS)


async def list_copies(directory: Path, seconds: float) -> dict[str, int]:
    """Return the size of each backup in the directory, by file name.

    Raises `StoreError`, also after `seconds`.
    """

    def read() -> dict[str, int]:
        _require_mounted(directory)
        return {file.name: file.stat().st_size for file in directory.iterdir() if is_backup_name(file.name)}

    return await _in_thread(directory, read, seconds)


async def fetch_copy(directory: Path, name: str, target: Path) -> None:
    """Copy the backup `name` from the directory to `target`. Raises `StoreError`."""
    draft = trio.Path(target.with_name(name))  # A thread that wakes up late must not write to `target`.
    await _in_thread(directory, lambda: shutil.copyfile(directory / name, draft), SECONDS)
    await draft.replace(target)


async def put_copy(directory: Path, copy: Path, replaced: Collection[str]) -> bool:
    """Copy a backup into the directory, verify it, and delete the `replaced` files.

    Return whether the directory is on another machine. Raises `StoreError`.
    """

    def put() -> bool:
        """Write the backup under a temporary name, compare and rename it, and delete the replaced files.

        Return whether the directory is remote.
        """
        _require_mounted(directory)
        require_free_space(directory, copy.stat().st_size)
        draft = directory / f"provd-{owner_of(copy.name)}.partial"
        try:
            shutil.copyfile(copy, draft)
            with draft.open("rb") as written:
                os.fsync(written.fileno())
                os.posix_fadvise(written.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            if not filecmp.cmp(copy, draft, shallow=False):
                raise StoreError("the backup differs when it is read back")
            draft.replace(directory / copy.name)
        finally:
            draft.unlink(missing_ok=True)
        sync_path(directory)
        for name in replaced:
            (directory / name).unlink(missing_ok=True)
        return is_remote(directory.resolve(), MOUNTS.read_text(errors="replace"))

    return await _in_thread(directory, put, SECONDS)


def is_remote(directory: Path, mounts: str) -> bool:
    """Whether the directory is on a network file system, according to `mounts` (/proc/self/mounts).

    A second disk, or a directory that a container gets from its node, dies with the machine.
    """
    return is_on_network(mount_of(directory, mounts)[2])


async def read_server(directory: Path) -> str:
    """Return the address or name of the directory's file server, or an empty text if it has no single one.

    Raises `StoreError`.
    """

    def read() -> str:
        _require_mounted(directory)
        source, _, _, *options = mount_of(directory.resolve(), MOUNTS.read_text(errors="replace"))
        address = re.search(r"(?:^|,)addr=([^,%]+)", ",".join(options))
        return address[1] if address else server_of(source)

    return await _in_thread(directory, read, FIRST_SECONDS)


def _require_mounted(directory: Path) -> None:
    """Raise `StoreError` if the directory lacks its marker file, as when the share is not mounted."""
    if not exists(directory / MARKER):
        raise StoreError(f"it is not mounted, or its file {MARKER} is gone. Mount it, or name it again")


async def _in_thread[T](directory: Path, work: Callable[[], T], seconds: float) -> T:
    """Run blocking `work` on the directory in a thread, for `seconds` at most. A timeout or `OSError` becomes
    a `StoreError`.

    A share whose server is down can block a thread for ever. A caller with a short limit does not wait for
    it.
    """
    if seconds <= FIRST_SECONDS and lane(directory).is_stuck:
        raise StoreError(SILENT)
    try:
        with trio.fail_after(seconds):
            return await lane(directory).run(work)
    except trio.TooSlowError as exc:
        raise StoreError(SILENT) from exc
    except OSError as exc:
        allow = f"Allow it with `systemctl edit provd`: ReadWritePaths=-{directory} under [Service]"
        advice = [allow] if exc.errno == errno.EROFS else []
        if in_docker() and exc.errno in (errno.EROFS, errno.ENOENT, errno.EACCES):
            advice = ["Mount it into the container, as `provd manual docker` describes"]
        raise StoreError(f"provd cannot write there: {exc.strerror}", advice=advice) from exc
