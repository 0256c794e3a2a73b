"""The image directory: imports, checks and deletes images atomically.

    NAME/{vmlinuz, initrd.img, proxmox.iso}    a complete image
    NAME/{shimx64.efi, grubx64.efi, drivers-3.img}   if the ISO has them
    NAME/no-drivers.txt                        otherwise, why it has no drivers
    .import-NAME/                              a running or interrupted import
    .trash-…/                                  being deleted
    tools/                                     files of `tools.py`

All functions block: call them in a worker thread. `Tick` is called for each piece and may raise to stop the
work; a later import reuses the copied data. An import holds a lock on its directory, so several processes can
work at the same time. The kernel releases the lock when a process ends.
"""

import logging
import os
import re
import secrets
import shutil
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from hashlib import sha256
from pathlib import Path
from typing import BinaryIO

from attrs import frozen

from provd.baremetal.images import iso
from provd.baremetal.images.disk import age, locked, open_source, require_free_space, sync
from provd.baremetal.images.drivers import (
    DRIVERS,
    KERNEL_HEADER,
    NO_DRIVERS,
    kernel_version,
    why_no_drivers,
    write_drivers,
)
from provd.baremetal.images.installer_files import INITRD, ISO, KERNEL, LARGEST_ISO, FileStat, find
from provd.baremetal.images.iso import ProxmoxIso, patched
from provd.baremetal.images.iso9660 import IsoEntry, IsoVolume
from provd.baremetal.images.signed_loaders import signed_loaders
from provd.domain.errors import BadImage, Conflict, Invalid, NotFound
from provd.store.images import Image
from provd.system.files import sync_path
from provd.system.small_files import exists

log = logging.getLogger("provd.images")

Tick = Callable[[int, int], None]
"""Called with bytes done and total bytes."""

PIECE = 1 << 20
SYNC_BYTES = 64 << 20
"""Sync after this many bytes, so that the reported progress is correct on slow disks."""
KEPT_SECONDS = 24 * 3600.0
"""How long an interrupted import can be resumed."""
LOCK_WAIT_SECONDS = 0.2
"""How long to wait for the lock of an import. It tolerates other processes that only check the lock."""

IMPORT_AGAIN = "Download or import the same ISO again: on the page Images, or with `provd image`."

IMPORT = ".import-"
TRASH = ".trash-"
TOOLS = "tools"
RESERVED = frozenset({"jobs", "uploads", TOOLS})
"""Names that no image may have, because they are path segments of the API."""
NAME = re.compile(r"[0-9A-Za-z][0-9A-Za-z.+~_-]{0,63}")


@frozen(kw_only=True)
class Prepared:
    """The result of `ImageFiles.prepare`."""

    iso: ProxmoxIso
    sha256: str
    prepared_sha256: str


def parse_name(text: str) -> str:
    """Return `text` if it is a valid name for an image. Raises `Invalid` if it is malformed or reserved."""
    if text in RESERVED:
        raise Invalid(f"the image name {text} is reserved")
    if not NAME.fullmatch(text):
        raise Invalid(
            f"invalid name {text[:60]!r}. Use letters, digits and .+~_-; start with a letter or digit"
        )
    return text


def parse_sha256(text: str) -> str:
    """Return a SHA-256 in lower case. Raises `Invalid` unless it has 64 hexadecimal digits."""
    if not re.fullmatch(r"[0-9A-Fa-f]{64}", text):
        raise Invalid("a SHA-256 has 64 hexadecimal digits")
    return text.lower()


class ImageFiles:
    """The files of all images below one directory."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory

    def of(self, name: str) -> Path:
        """Return the directory of the image `name`, which need not exist. Raises `Invalid` for a bad name."""
        return self.directory / parse_name(name)

    # --- import ---

    @contextmanager
    def partial(self, name: str) -> Iterator[Path]:
        """Create and lock the import directory for an image.

        Raises `Conflict` if another import is using it.
        """
        path = self.directory / f"{IMPORT}{parse_name(name)}"
        path.mkdir(mode=0o700, parents=True, exist_ok=True)
        with locked(path, wait_seconds=LOCK_WAIT_SECONDS) as free:
            # Another import may have renamed it before we locked it.
            if not free or not exists(path):
                raise Conflict(f"{name} is already being imported")
            yield path

    def prepare(
        self, source: Path, partial: Path, expected: str | None, tick: Tick, *, move: bool = False
    ) -> Prepared:
        """Create the three files of an image in `partial` from the ISO `source`, and sync them.

        `move` moves the ISO into the image; it must be on the same file system. Data from an interrupted
        import is reused. Raises `BadImage` if the ISO cannot be installed or has another SHA-256 than
        `expected`, `Refused` if there is not enough free space.
        """
        with open_source(source) as file:
            found = iso.inspect(file)
            if found.prepared_size > LARGEST_ISO:
                raise BadImage(f"{source} is too large: {found.size} bytes, the limit is 4 GiB")
            target = partial / ISO
            present = 0 if move or not exists(target) else target.stat().st_size
            reused = found.size if move else min(present, found.prepared_size)
            written = found.prepared_size - reused
            require_free_space(partial, written + found.kernel.size + found.initrd.size)
            volume = IsoVolume(file)
            extract(volume, found.kernel, partial / KERNEL)
            extract(volume, found.initrd, partial / INITRD)
            for name, content in signed_loaders(volume).items():
                (partial / name).write_bytes(content)
            if move:
                digest, prepared_digest = _checksums(file, found, tick)
            else:
                with target.open("r+b" if present else "w+b") as copy:
                    digest, prepared_digest = _copy(file, copy, found, tick)
        if expected is not None and digest != expected:
            raise BadImage(
                f"the SHA-256 of {source.name} is {digest}, but {expected} was expected. "
                "The file is damaged or a different one. Download it again"
            )

        def check() -> None:
            tick(found.prepared_size, found.prepared_size)

        # Before the ISO is moved, which would be lost after an error.
        self.add_drivers(partial, source if move else target, check)
        if move:
            os.rename(source, target)
            with target.open("r+b") as moved:
                for patch in found.patches:
                    moved.seek(patch.offset)
                    moved.write(patch.data)
                sync(moved)
        with target.open("rb") as image:
            if iso.mode_file_offset(image) != found.mode_offset:
                raise BadImage(f"{source} changed during the import. Start the import again")
        sync_path(partial)
        return Prepared(iso=found, sha256=digest, prepared_sha256=prepared_digest)

    def add_drivers(self, directory: Path, source: Path, check: Callable[[], None]) -> None:
        """Create the drivers for the live system from the ISO `source`, or record why it has none.

        `check` is called often, and can raise an exception to stop.
        """
        draft = directory / f".{DRIVERS}"
        try:
            with source.open("rb") as image, draft.open("wb") as target:
                with (directory / KERNEL).open("rb") as whole:
                    kernel = whole.read(KERNEL_HEADER)
                if not write_drivers(image, IsoVolume(image), kernel, target, check):
                    raise BadImage(
                        "the ISO has no package with the drivers of its kernel"
                        if kernel_version(kernel)
                        else "its kernel is not for x86-64"
                    )
                sync(target)
            draft.rename(directory / DRIVERS)
            for outdated in {*directory.glob("*drivers*")} - {directory / DRIVERS}:
                outdated.unlink()
        except BadImage as exc:
            log.warning("%s has no drivers for the live system: %s", directory.name, exc)
            (directory / NO_DRIVERS).write_text(str(exc))
        finally:
            draft.unlink(missing_ok=True)

    def live_system_warning(self, name: str) -> str:
        """Return sentences on why the image has no live system, and what that means. Empty if it has one."""
        if not (reason := why_no_drivers(self.of(name))):
            return ""
        return (
            f"{name} has no live system, because {reason}. It can install a host whose disk you name by its "
            "serial number, but it cannot inspect, test or erase a machine."
        )

    def publish(self, partial: Path, name: str) -> None:
        """Rename the import directory `partial` to the final directory of the image `name`.

        The caller makes sure that no intact image has this name. An existing directory without a database row
        is left over from a power failure and is replaced.
        """
        final = self.of(name)
        if exists(final):
            with locked(final) as free:
                if not free:
                    raise Conflict(f"{name} is already being imported")
                self.discard(final)
        os.rename(partial, final)
        sync_path(self.directory)

    def unpublish(self, partial: Path, name: str) -> None:
        """Undo `publish`: rename the image's directory back to the import directory `partial`."""
        os.rename(self.of(name), partial)

    # --- delete ---

    def discard(self, path: Path) -> None:
        """Rename a directory to the trash, then delete it."""
        move_to_trash(path, self.directory)

    def clean_up(self) -> None:
        """Delete the trash and imports that were not resumed in time."""
        for path in self._hidden(TRASH):
            shutil.rmtree(path, ignore_errors=True)
        for path in self._hidden(IMPORT):
            with suppress(FileNotFoundError), locked(path) as free:
                if free and age(path) > KEPT_SECONDS:
                    self.discard(path)

    # --- verify and list ---

    def find(self, image: Image) -> Sequence[FileStat]:
        """Return path, size and time of the image's kernel, initrd and ISO, without reading them.

        Raises `BadImage` if one is missing or empty, or the ISO is truncated.
        """
        kernel, initrd, disc = (find(self.of(image.name) / name) for name in (KERNEL, INITRD, ISO))
        if disc.size < image.size:
            raise BadImage(f"{disc.path} is truncated")
        return kernel, initrd, disc

    def problem(self, image: Image) -> str:
        """Return a sentence on which file of the image is missing or truncated. Empty if none is."""
        try:
            self.find(image)
        except BadImage as exc:
            return f"The image {image.name} is incomplete: {exc}."
        return ""

    def verify(self, name: str, prepared_sha256: str, mode_offset: int, tick: Tick) -> None:
        """Compare the whole image with its checksum. Raises `BadImage` for the first difference."""
        directory = self.of(name)
        again = "Import the image again and check the disk"
        try:
            with open_source(directory / ISO) as file:
                total = os.fstat(file.fileno()).st_size
                digest = sha256()
                done = 0
                while piece := file.read(PIECE):
                    digest.update(piece)
                    done += len(piece)
                    tick(done, total)
                if digest.hexdigest() != prepared_sha256:
                    raise BadImage(f"{directory / ISO} is damaged. {again}")
                if iso.mode_file_offset(file) != mode_offset:
                    raise BadImage(f"{directory / ISO} has its mode file at another offset. {again}")
                volume = IsoVolume(file)
                for path, copy in ((iso.KERNEL, KERNEL), (iso.INITRD, INITRD)):
                    entry = volume.find(path)
                    if entry is None or not _has_same_content(volume, entry, directory / copy):
                        raise BadImage(f"{directory / copy} is damaged: it differs from the ISO. {again}")
        except (FileNotFoundError, NotFound) as exc:
            raise BadImage(f"{directory} is incomplete. {again}") from exc

    def names(self) -> set[str]:
        """Return the names of the image directories on disk."""
        if not exists(self.directory):
            return set()
        names = {path.name for path in self.directory.iterdir() if path.is_dir()}
        return {name for name in names - RESERVED if NAME.fullmatch(name)}

    def interrupted(self) -> dict[str, int]:
        """Return the bytes copied so far by each interrupted import, by image name."""
        copied = {}
        for path in self._hidden(IMPORT):
            # It may be finished or deleted in the meantime.
            with suppress(FileNotFoundError), locked(path) as free:
                if free:
                    file = path / ISO
                    copied[path.name.removeprefix(IMPORT)] = file.stat().st_size if exists(file) else 0
        return copied

    def _hidden(self, prefix: str) -> list[Path]:
        """Return the sorted entries of the image directory whose names start with `prefix`."""
        if not exists(self.directory):
            return []
        return [path for path in sorted(self.directory.iterdir()) if path.name.startswith(prefix)]


def move_to_trash(path: Path, images: Path) -> None:
    """Rename a directory to the trash in the image directory, then delete it."""
    trash = images / f"{TRASH}{secrets.token_hex(8)}"
    try:
        os.rename(path, trash)
    except FileNotFoundError:
        return
    shutil.rmtree(trash, ignore_errors=True)


# --- bytes ------------------------------------------------------------------------------------------


def _copy(source: BinaryIO, target: BinaryIO, found: ProxmoxIso, tick: Tick) -> tuple[str, str]:
    """Copy an ISO and apply its patches in one pass. Returns the SHA-256 of source and target.

    Existing data in the target is compared and only rewritten if it differs. So an interrupted import resumes
    correctly, even if a file has changed.
    """
    original = sha256()
    prepared = sha256()
    present = os.fstat(target.fileno()).st_size
    unsynced = 0
    for at, piece in _pieces(source, found):
        original.update(piece[: max(0, found.size - at)])
        changed = patched(at, piece, found.patches)
        prepared.update(changed)
        target.seek(at)
        if at >= present or target.read(len(changed)) != changed:
            target.seek(at)
            target.write(changed)
            unsynced += len(changed)
        if unsynced >= SYNC_BYTES:
            sync(target)
            unsynced = 0
        tick(at + len(piece), found.prepared_size)
    target.truncate(found.prepared_size)
    sync(target)
    return original.hexdigest(), prepared.hexdigest()


def _checksums(source: BinaryIO, found: ProxmoxIso, tick: Tick) -> tuple[str, str]:
    """Return the SHA-256 of an ISO as it is, and as it would be with its patches. Writes nothing."""
    original = sha256()
    prepared = sha256()
    for at, piece in _pieces(source, found):
        original.update(piece[: max(0, found.size - at)])
        prepared.update(patched(at, piece, found.patches))
        tick(at + len(piece), found.prepared_size)
    return original.hexdigest(), prepared.hexdigest()


def _pieces(source: BinaryIO, found: ProxmoxIso) -> Iterator[tuple[int, bytes]]:
    """Yield (offset, bytes) for each piece of the ISO, padded with zeros to the prepared size."""
    source.seek(0)
    for at in range(0, found.prepared_size, PIECE):
        length = min(PIECE, found.prepared_size - at)
        piece = source.read(min(length, max(0, found.size - at)))
        if len(piece) < min(length, found.size - at):
            raise BadImage("the file was truncated during the import")
        yield at, piece.ljust(length, b"\0")


def extract(volume: IsoVolume, entry: IsoEntry, path: Path) -> None:
    """Copy a file from the ISO to `path`, and force it to disk."""
    with path.open("wb") as file:
        for piece in volume.pieces(entry):
            file.write(piece)
        sync(file)


def _has_same_content(volume: IsoVolume, entry: IsoEntry, path: Path) -> bool:
    with path.open("rb") as file:
        return all(file.read(len(piece)) == piece for piece in volume.pieces(entry)) and not file.read(1)
