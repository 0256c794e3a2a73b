"""The image library: import, check, select and remove installer images.

An image has a directory and a database row. An import first renames the directory, then adds the row, with
the directory locked; a removal does the reverse. So every listed image is complete. A power failure can
leave an unlisted directory, which is reported.

Files are read and written in worker threads. A cancellation stops them after the current piece, and the next
import reuses the copied data.
"""

from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

import trio

from provd.baremetal.images import iso
from provd.baremetal.images.disk import explain, open_source
from provd.baremetal.images.drivers import DRIVERS
from provd.baremetal.images.files import ImageFiles, Tick, parse_name, parse_sha256
from provd.baremetal.images.import_progress import ImportProgress
from provd.baremetal.images.installer_files import ISO
from provd.baremetal.images.tools import Tool, Tools, identify_file
from provd.config.provisioning import Config
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.errors import BadImage, Conflict, Invalid
from provd.domain.provisioning.products import Product
from provd.domain.text.wording import size
from provd.store import images
from provd.store.baremetal import boot_once
from provd.store.database import now
from provd.store.host_changes import AppState, Change
from provd.store.images import Image, NewImage
from provd.system.small_files import exists

BUSY_THREADS = 2
"""Concurrent imports and checks. More would only compete for the disk."""


class ImageLibrary:
    def __init__(self, config: Config, app_state: AppState) -> None:
        self.directory = config.paths.images_dir
        self.app_state = app_state
        self.files = ImageFiles(self.directory)
        self.tools = Tools(self.directory)
        self._threads = trio.CapacityLimiter(BUSY_THREADS)

    # --- reading ---

    def everything(self) -> Sequence[Image]:
        """Return all images in the database."""
        return self.app_state.store.read(images.everything)

    def named(self, name: str) -> Image:
        """Return the image with this name. Raises `NotFound`."""
        return self.app_state.store.read(lambda db: images.named(db, name))

    def default(self) -> Image | None:
        """Return the default image for new installations, or None."""
        return self.app_state.store.read(images.default)

    def intact(self, sha256: str, name: str | None) -> Image | None:
        """Return an image from the ISO with this checksum that has all its files, or None.

        If `name` is given, the image must have that name.
        """
        same = (image for image in self.everything() if image.sha256 == sha256 and name in (None, image.name))
        return next((image for image in same if not self.files.problem(image)), None)

    def problems(self) -> Sequence[str]:
        """Return one sentence for each missing image directory, unlisted directory and interrupted import."""
        listed = {image.name for image in self.everything()}
        on_disk = self.files.names()
        return [
            *(
                f"{self.directory / name} is missing. Import its ISO again, or remove the image {name}"
                for name in sorted(listed - on_disk)
            ),
            *(
                f"{self.directory / name} is not a listed image. Import it again or delete the directory"
                for name in sorted(on_disk - listed)
            ),
            *(
                f"the import of {name} was interrupted after {size >> 20} MiB. Start it again to resume. "
                "The partial copy is deleted after a day"
                for name, size in self.files.interrupted().items()
            ),
        ]

    # --- changing ---

    async def import_iso(
        self,
        source: Path,
        *,
        by: str,
        sha256: str | None = None,
        name: str | None = None,
        make_default: bool = False,
        move: bool = False,
        progress: ImportProgress | None = None,
    ) -> Image:
        """Import the ISO at an absolute path. `move` moves the file instead of copying it.

        The ISO of a listed image whose files are missing or damaged restores them.

        Raises `BadImage` if it is not a Proxmox ISO or has the wrong SHA-256, `Conflict` if the name is in
        use, and `Refused` for other problems with the file or disk.
        """
        if not source.is_absolute():
            raise Invalid(f"the path {str(source)[:200]} must be absolute", "path")
        expected = parse_sha256(sha256) if sha256 else None
        wanted = parse_name(name) if name else None
        tick = progress_callback(progress)

        def work() -> Image:
            with open_source(source) as file:
                found = iso.inspect(file)
            known = trio.from_thread.run_sync(self.everything)
            alike = [image for image in known if (image.release, image.size) == (found.release, found.size)]
            lost = (
                image.name for image in alike if image.product == found.product and self.files.problem(image)
            )
            final = parse_name(wanted or next(lost, found.name))
            former = next((image for image in known if image.name == final), None)
            # The name is checked before gigabytes are copied.
            if former is not None and (former not in alike or self._is_intact(former)):
                raise Conflict(f"the image {final} already exists. Remove it first or use another name")
            with self.files.partial(final) as partial:
                try:
                    prepared = self.files.prepare(source, partial, expected, tick, move=move)
                    if former is not None and prepared.sha256 != former.sha256:
                        raise BadImage(
                            f"the image {final} is from another ISO, with the SHA-256 {former.sha256}. "
                            "Import that one, or use another name"
                        )
                except BaseException as exc:
                    if move or isinstance(exc, BadImage):
                        # The partial copy cannot be reused.
                        self.files.discard(partial)
                    raise
                new = NewImage(
                    name=final,
                    product=prepared.iso.product,
                    release=prepared.iso.release,
                    sha256=prepared.sha256,
                    size=prepared.iso.size,
                    mode_offset=prepared.iso.mode_offset,
                    prepared_sha256=prepared.prepared_sha256,
                )
                self.files.publish(partial, final)
                try:
                    return trio.from_thread.run(self._register, new, former, make_default, by)
                except BaseException:
                    self.files.unpublish(partial, final)
                    raise

        return await self._in_thread(work)

    async def import_file(
        self,
        source: Path,
        file_name: str,
        *,
        by: str,
        sha256: str | None,
        name: str | None,
        move: bool = False,
        progress: ImportProgress,
    ) -> Image | Tool:
        """Import an ISO like `import_iso`, or a tool under its file name."""
        if await self._in_thread(lambda: identify_file(source)) is None:
            return await self.import_iso(
                source, by=by, sha256=sha256, name=name, move=move, progress=progress
            )
        final = parse_name(name or file_name)
        expected = parse_sha256(sha256) if sha256 else None
        tool = await self._in_thread(
            lambda: self.tools.add(source, final, expected, progress_callback(progress))
        )
        await self.app_state.note(
            NewActivity(
                event=Event.IMAGE_IMPORTED, message=f"{by} imported the tool {final} ({size(tool.size)})"
            )
        )
        return tool

    async def remove_tool(self, name: str, by: str) -> None:
        """Delete a tool, and log who did. Raises `Conflict` if a host is set to boot it, and `NotFound`."""
        for boot in self.app_state.store.read(boot_once.everything):
            if name in (boot.program, boot.initrd) and boot.is_offered(now()):
                host = self.app_state.host(boot.host_id)
                raise Conflict(f"{host.hostname} boots {name} at its next PXE boot. Cancel that first")
        await self._in_thread(lambda: self.tools.remove(name))
        await self.app_state.note(
            NewActivity(event=Event.IMAGE_REMOVED, message=f"{by} removed the tool {name}")
        )

    async def verify(self, name: str, by: str, progress: ImportProgress | None = None) -> Image:
        """Check all files of an image. Raises `BadImage` if they have changed since the import."""
        image = self.named(name)
        tick = progress_callback(progress)

        def work() -> None:
            self.files.verify(image.name, image.prepared_sha256, image.mode_offset, tick)

        await self._in_thread(work)
        await self.app_state.note(
            NewActivity(event=Event.IMAGE_VERIFIED, message=f"{name} verified by {by}: no damage found")
        )
        return image

    async def set_default(self, name: str, by: str) -> Image:
        """Set the default image for new installations. Raises `NotFound`."""

        def choose(change: Change) -> Image:
            image = images.named(change.db, name)
            if not image.is_default:
                images.set_default(change.db, image.id)
                change.note(
                    NewActivity(event=Event.IMAGE_DEFAULT, message=f"{by} set {name} as the default image")
                )
            return images.get(change.db, image.id)

        return await self.app_state.change(choose)

    async def remove(self, name: str, by: str) -> None:
        """Delete an image from the database and the disk.

        Raises `Conflict` while an operation uses it, and `NotFound`.
        """

        def forget(change: Change) -> None:
            images.remove(change.db, images.named(change.db, name).id)
            change.note(NewActivity(event=Event.IMAGE_REMOVED, message=f"{by} removed the image {name}"))

        await self.app_state.change(forget)
        await self._in_thread(lambda: self.files.discard(self.files.of(name)))

    async def clean_up(self) -> None:
        """Delete the files that remain of removals, and of imports that were interrupted over a day ago."""
        await self._in_thread(self.files.clean_up)
        await self._in_thread(self.tools.clean_up)

    async def add_missing_drivers(self) -> None:
        """Create the live system's drivers for each image that lacks them, as those of an older provd do."""
        for image in self.everything():
            directory = self.files.of(image.name)
            if exists(directory) and not exists(directory / DRIVERS):
                await self._in_thread(
                    partial(
                        self.files.add_drivers, directory, directory / ISO, trio.from_thread.check_cancelled
                    )
                )

    # --- inside ---

    async def _register(self, new: NewImage, former: Image | None, make_default: bool, by: str) -> Image:
        """Save an imported image in the database, as a new row or in that of `former`, and log the import."""

        def enter(change: Change) -> None:
            image = (
                images.set_files(change.db, former.id, new)
                if former
                else images.add(change.db, new, change.at)
            )
            if make_default:
                images.set_default(change.db, image.id)
            image = images.get(change.db, image.id)
            about = f"{Product(image.product).label} {image.release}, {image.size >> 20} MiB"
            message = f"{by} imported {image.name} ({about})"
            message += ", now the default image" if image.is_default else ""
            lack = self.files.live_system_warning(image.name)
            change.note(
                NewActivity(
                    event=Event.IMAGE_IMPORTED,
                    message=f"{message}. {lack}" if lack else message,
                    level=Level.WARNING if lack else Level.INFO,
                )
            )

        # A stop of provd cannot prevent this: an upload, which was moved into the image, would be lost.
        with trio.CancelScope(shield=True):
            await self.app_state.change(enter)
        return self.named(new.name)

    def _is_intact(self, image: Image) -> bool:
        """Whether all files of the image pass the full checksum verification. Call it in a worker thread."""
        try:
            self.files.verify(image.name, image.prepared_sha256, image.mode_offset, progress_callback(None))
        except BadImage:
            return False
        return True

    async def _in_thread[T](self, work: Callable[[], T]) -> T:
        """Run `work` in one of the library's worker threads, and convert an `OSError` to `Refused`."""
        try:
            return await trio.to_thread.run_sync(work, limiter=self._threads)
        except OSError as exc:
            raise explain(exc) from exc


def progress_callback(progress: ImportProgress | None) -> Tick:
    """Return a callback for a worker thread that updates `progress`, and raises if its task was cancelled."""

    def tick(done: int, total: int) -> None:
        trio.from_thread.check_cancelled()
        if progress is not None:
            progress.at(done, total)

    return tick
