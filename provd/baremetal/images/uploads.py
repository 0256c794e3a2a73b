"""Resumable uploads of ISOs and tools over HTTP, in chunks.

    .uploads/ID/{upload.json, data}    incomplete
    .uploads/ID/{upload.json, iso}     complete

An upload survives lost connections and restarts of browser and daemon. After a restart it resumes at the last
synced offset. A file that is neither an ISO image nor a tool is rejected after its first bytes.
"""

import json
import os
import secrets
from collections.abc import Callable, Sequence
from pathlib import Path

import trio
from attrs import define, field

from provd.baremetal.images.disk import age, explain, require_free_space, sync
from provd.baremetal.images.files import move_to_trash, parse_name, parse_sha256
from provd.baremetal.images.installer_files import LARGEST_ISO
from provd.baremetal.images.tools import identify, identify_file
from provd.domain.errors import BadImage, Conflict, Invalid, NotFound
from provd.domain.text.untrusted_json import one_line
from provd.system.files import sync_path
from provd.system.small_files import exists

LARGEST_CHUNK = 1 << 20
"""Bytes per request: the server's limit for all bodies, because it reads them before authentication. Chunks
of 8 MiB were not measurably faster."""
SYNC_BYTES = 16 << 20
MOST = 8
"""The most uploads that may exist at the same time."""
KEPT_SECONDS = 24 * 3600.0

SIGNATURE_AT = 16 * 2048 + 1
SIGNATURE = b"CD001"


class WrongOffset(Conflict):
    """A chunk has the wrong offset. `offset` is the expected one."""

    def __init__(self, offset: int) -> None:
        super().__init__(f"the next chunk must start at byte {offset}")
        self.offset = offset


@define(eq=False, kw_only=True)
class Upload:
    """A file that is being uploaded, or waits for its import. `offset` is the number of bytes received."""

    id: str
    file_name: str
    size: int
    offset: int
    sha256: str | None
    image_name: str | None
    by: str
    job_id: int | None = None
    """The import job, after the upload is complete."""
    lock: trio.Lock = field(factory=trio.Lock, repr=False)

    @property
    def complete(self) -> bool:
        return self.offset == self.size


class Uploads:
    """All uploads, in memory and on disk. Call `load` once before anything else."""

    def __init__(self, images_dir: Path) -> None:
        self._images_dir = images_dir
        self._directory = images_dir / ".uploads"
        self._known: dict[str, Upload] = {}
        self._threads = trio.CapacityLimiter(4)

    def everything(self) -> Sequence[Upload]:
        return tuple(self._known.values())

    def get(self, upload_id: str) -> Upload:
        """Return the upload with this id. Raises `NotFound`."""
        if upload_id not in self._known:
            raise NotFound("upload not found. It was cancelled, or expired after a day without data")
        return self._known[upload_id]

    def file(self, upload: Upload) -> Path:
        """Return the path of the file of a complete upload."""
        return self._directory / upload.id / "iso"

    async def create(
        self, file_name: str, size: int, *, sha256: str | None, image_name: str | None, by: str
    ) -> Upload:
        """Begin a new, empty upload of `size` bytes.

        Raises `Invalid`, or `Refused` if there are too many uploads or not enough free space.
        """
        if not 0 < size <= LARGEST_ISO:
            raise Invalid("the size must be between 1 byte and 4 GiB", "size")
        if len(self._known) >= MOST:
            raise Conflict(f"there are already {MOST} uploads. Cancel one of them first")
        upload = Upload(
            id=secrets.token_hex(8),
            file_name=one_line(file_name, 100),
            size=size,
            offset=0,
            sha256=parse_sha256(sha256) if sha256 else None,
            image_name=parse_name(image_name) if image_name else None,
            by=by,
        )
        await self._in_thread(lambda: self._create_directory(upload))
        self._known[upload.id] = upload
        return upload

    async def append(self, upload: Upload, offset: int, data: bytes) -> Upload:
        """Write a chunk. Raises `WrongOffset`, `Invalid` beyond the announced size, or `BadImage`.

        Concurrent chunks of one upload are written one after the other.
        """
        async with upload.lock:
            self.get(upload.id)
            if offset != upload.offset or upload.complete:
                raise WrongOffset(upload.offset)
            if offset + len(data) > upload.size:
                raise Invalid(f"the chunk exceeds the upload size of {upload.size} bytes", "size")
            end = SIGNATURE_AT + len(SIGNATURE)
            seen = data[SIGNATURE_AT - offset : end - offset] if offset <= SIGNATURE_AT else b""
            if len(seen) == len(SIGNATURE) and seen != SIGNATURE:
                data_file = self._directory / upload.id / "data"
                if (identify(data) if offset == 0 else identify_file(data_file)) is None:
                    raise BadImage(
                        f"{upload.file_name} is not an ISO image, a kernel, an initrd or an EFI program"
                    )
            await self._in_thread(lambda: self._write(upload, offset, data))
            upload.offset += len(data)
        return upload

    async def discard(self, upload: Upload) -> None:
        """Delete an upload, complete or not."""
        async with upload.lock:
            self._known.pop(upload.id, None)
            await self._in_thread(lambda: move_to_trash(self._directory / upload.id, self._images_dir))

    async def load(self) -> None:
        """Load the uploads from disk and delete expired ones."""
        uploads = await self._in_thread(self._load)
        self._known.update((upload.id, upload) for upload in uploads)

    async def _in_thread[T](self, work: Callable[[], T]) -> T:
        """Run `work` in a worker thread, and convert an `OSError` to `Refused`."""
        try:
            return await trio.to_thread.run_sync(work, limiter=self._threads)
        except OSError as exc:
            raise explain(exc) from exc

    # --- in worker threads ---

    def _create_directory(self, upload: Upload) -> None:
        """Create the directory of a new upload, with an empty data file and its metadata.

        First deletes expired directories of unknown uploads, and checks the free space.
        """
        self._directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        for path in self._directory.iterdir():
            if path.name not in self._known and age(path) > KEPT_SECONDS:
                move_to_trash(path, self._images_dir)
        require_free_space(self._directory, upload.size)
        directory = self._directory / upload.id
        directory.mkdir(mode=0o700)
        (directory / "data").touch()
        with (directory / "upload.json").open("wb") as file:
            file.write(
                json.dumps(
                    {
                        "file_name": upload.file_name,
                        "size": upload.size,
                        "sha256": upload.sha256,
                        "image_name": upload.image_name,
                        "by": upload.by,
                    }
                ).encode()
            )
            sync(file)
        sync_path(directory)

    def _write(self, upload: Upload, offset: int, data: bytes) -> None:
        """Write a chunk at `offset`, and sync regularly. After the last chunk, rename the file to `iso`."""
        directory = self._directory / upload.id
        with (directory / "data").open("r+b") as file:
            # Not appended: a failed attempt may have left partial data.
            file.seek(offset)
            file.write(data)
            end = offset + len(data)
            if end // SYNC_BYTES > offset // SYNC_BYTES or end == upload.size:
                sync(file)
        if end == upload.size:
            os.truncate(directory / "data", end)
            os.rename(directory / "data", directory / "iso")
            sync_path(directory)

    def _load(self) -> list[Upload]:
        """Return the uploads on disk, and delete those that are expired or invalid."""
        if not exists(self._directory):
            return []
        uploads = []
        for directory in sorted(self._directory.iterdir()):
            upload = None if age(directory) > KEPT_SECONDS else _read(directory)
            if upload is None:
                move_to_trash(directory, self._images_dir)
            else:
                uploads.append(upload)
        return uploads


def _read(directory: Path) -> Upload | None:
    """Read an upload from its directory, or return None if its files are invalid or missing.

    The data of an unfinished upload is truncated to the last synced offset.
    """
    try:
        metadata = json.loads((directory / "upload.json").read_bytes())
        if exists(directory / "iso"):
            offset = (directory / "iso").stat().st_size
        else:
            # After a power failure, data since the last sync may be lost although the file size is kept.
            offset = (directory / "data").stat().st_size // SYNC_BYTES * SYNC_BYTES
            os.truncate(directory / "data", offset)
        return Upload(id=directory.name, offset=offset, **metadata)
    except OSError, ValueError, TypeError:
        return None
