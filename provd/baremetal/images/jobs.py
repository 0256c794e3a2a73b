"""Runs downloads, imports and checks of images in the background.

Jobs are kept in memory and stop with the daemon. At the next start, downloads continue and complete uploads
are imported again. An import from a path resumes when it is started again.
"""

import logging
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager, suppress
from datetime import datetime, timedelta
from enum import StrEnum
from itertools import count
from pathlib import Path

import trio
from attrs import define, field

from provd.baremetal.images.fetch import Fetcher, ImageSource
from provd.baremetal.images.files import parse_name, parse_sha256
from provd.baremetal.images.import_progress import ImportProgress
from provd.baremetal.images.library import ImageLibrary
from provd.baremetal.images.tools import Tool
from provd.baremetal.images.uploads import Upload, Uploads
from provd.config.provisioning import Config
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import BadImage, Conflict, Invalid, NotFound, ProvdError
from provd.operations.supervisor import reporting_errors
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.host_changes import AppState
from provd.store.images import Image

log = logging.getLogger("provd.images")

KEPT = 20
"""Finished jobs to keep in the list."""
MOST = 16
"""The most jobs that may run at the same time."""
CLEAN_UP = BackgroundJob(
    name="images",
    done="cleaned up its image directory",
    every=timedelta(days=1),
    overdue_after=timedelta(days=2),
)
FINISH_SECONDS = 20.0
"""The time limit for reporting the end of a job and cleaning up after it."""


Afterwards = Callable[[Exception | None], Awaitable[None]]
"""Called with the error, or None if the job succeeded."""


class JobKind(StrEnum):
    IMPORT = "import"
    VERIFY = "verify"
    DOWNLOAD = "download"


class JobState(StrEnum):
    RUNNING = "running"
    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"


@define(eq=False, kw_only=True)
class ImageJob:
    """A download, import or check of an image, running or finished."""

    id: int
    kind: JobKind
    subject: str
    """The name of the file or image."""
    started_by: str
    started_at: datetime
    state: JobState = JobState.RUNNING
    detail: str = ""
    """Why it failed, or who cancelled it."""
    image: str | None = None
    """The resulting image."""
    tool: str | None = None
    """The resulting tool, if the file was not an ISO."""
    finished_at: datetime | None = None
    progress: ImportProgress = field(factory=ImportProgress)
    scope: trio.CancelScope = field(factory=trio.CancelScope, repr=False)
    over: trio.Event = field(factory=trio.Event, repr=False)
    cancelled_by: str = ""


class ImageJobs:
    """The library, the uploads and their jobs, for the web interface."""

    def __init__(self, library: ImageLibrary, uploads: Uploads, nursery: trio.Nursery) -> None:
        self.library = library
        self.uploads = uploads
        self._fetcher = Fetcher(library.directory)
        self._nursery = nursery
        self._downloads: dict[str, ImageJob] = {}
        """The jobs that download a file, by its SHA-256."""
        self._jobs: dict[int, ImageJob] = {}
        self._ids = count(1)

    def everything(self) -> Sequence[ImageJob]:
        """Return the running and the recently finished jobs, newest first."""
        return tuple(self._jobs.values())[::-1]

    def get(self, job_id: int) -> ImageJob:
        """Return the job with this id. Raises `NotFound`."""
        if job_id not in self._jobs:
            raise NotFound(f"job {job_id} not found. Jobs are not kept after a restart of provd")
        return self._jobs[job_id]

    def dismiss(self, job: ImageJob) -> None:
        """Take a finished job off the list. Raises `Conflict` if it runs."""
        if job.state is JobState.RUNNING:
            raise Conflict(f"job {job.id} is running. Cancel it first")
        del self._jobs[job.id]

    def start_import(
        self, path: Path, *, by: str, sha256: str | None = None, name: str | None = None
    ) -> ImageJob:
        """Start a job that imports an ISO or tool from an absolute path on provd's machine.

        Raises `Invalid`.
        """
        if not path.is_absolute():
            raise Invalid("the path must be absolute", "path")
        if sha256:
            sha256 = parse_sha256(sha256)
        if name:
            name = parse_name(name)

        async def work(progress: ImportProgress) -> Image | Tool:
            return await self.library.import_file(
                path, path.name, by=by, sha256=sha256, name=name, progress=progress
            )

        return self._start(JobKind.IMPORT, path.name, by, work, no_clean_up)

    def start_download(self, source: ImageSource) -> ImageJob:
        """Start a job that downloads and imports a file, unless the library has it already.

        If a job is already downloading the same file, returns that job.
        """
        self._downloads = {key: job for key, job in self._downloads.items() if not job.over.is_set()}
        if source.sha256 in self._downloads:
            return self._downloads[source.sha256]
        imported = False

        async def work(progress: ImportProgress) -> Image | Tool:
            nonlocal imported
            found = self.library.intact(source.sha256, source.name) or await self.library.import_file(
                await self._fetcher.fetch(source, progress),
                source.file_name,
                by=source.by,
                sha256=source.sha256,
                name=source.name,
                move=True,
                progress=ImportProgress(),
            )
            imported = True
            if source.make_default and isinstance(found, Image):
                await self.library.set_default(found.name, source.by)
            return found

        async def afterwards(error: Exception | None) -> None:
            await self._fetcher.stop(source, keep_data=not imported and not isinstance(error, BadImage))

        job = self._start(JobKind.DOWNLOAD, source.file_name, source.by, work, afterwards)
        self._downloads[source.sha256] = job
        return job

    def start_verify(self, name: str, by: str) -> ImageJob:
        """Start a job that verifies the files of the image `name`. Raises `NotFound`."""
        self.library.named(name)

        async def work(progress: ImportProgress) -> Image:
            return await self.library.verify(name, by, progress)

        return self._start(JobKind.VERIFY, name, by, work, no_clean_up)

    async def append(self, upload: Upload, offset: int, data: bytes) -> Upload:
        """Write a chunk of an upload, like `Uploads.append`. The last chunk starts the import."""
        await self.uploads.append(upload, offset, data)
        if upload.complete and upload.job_id is None:
            self._start_upload(upload)
        return upload

    def import_upload(self, upload: Upload, name: str | None) -> ImageJob:
        """Start a job that retries the import of a complete upload, optionally with another name.

        Raises `Conflict` if the file is still being uploaded or imported.
        """
        job = self._jobs.get(upload.job_id or 0)
        if not upload.complete or (job is not None and job.state is JobState.RUNNING):
            raise Conflict(f"{upload.file_name} is still being uploaded or imported")
        if name:
            upload.image_name = parse_name(name)
        return self._start_upload(upload)

    async def cancel_upload(self, upload: Upload, by: str) -> None:
        """Delete an upload and cancel its import."""
        job = self._jobs.get(upload.job_id or 0)
        if job is not None and job.state is JobState.RUNNING:
            await self.cancel(job, by)
        await self.uploads.discard(upload)

    async def cancel(self, job: ImageJob, by: str) -> None:
        """Cancel the job and wait for its end. Raises `Conflict` if it has already finished."""
        if job.state is not JobState.RUNNING:
            raise Conflict(f"job {job.id} has already finished: {job.state}")
        job.cancelled_by = by
        job.scope.cancel(reason=f"cancelled by {by}")
        await job.over.wait()

    def resume(self, downloads: Sequence[ImageSource] = ()) -> None:
        """Import the complete uploads and continue `downloads`, after a restart of provd."""
        for upload in self.uploads.everything():
            if upload.complete:
                self._start_upload(upload)
        with suppress(Conflict):
            for source in downloads:
                self.start_download(source)

    # --- inside ---

    def _start_upload(self, upload: Upload) -> ImageJob:
        """Start a job that imports a complete upload, and deletes it unless the user can fix a failure."""

        async def work(progress: ImportProgress) -> Image | Tool:
            return await self.library.import_file(
                self.uploads.file(upload),
                upload.file_name,
                by=upload.by,
                sha256=upload.sha256,
                name=upload.image_name,
                move=True,
                progress=progress,
            )

        async def afterwards(error: Exception | None) -> None:
            # Keep the upload if the user can fix the problem, such as a full disk or a name conflict.
            if error is None or isinstance(error, BadImage | NotFound):
                await self.uploads.discard(upload)

        job = self._start(JobKind.IMPORT, upload.file_name, upload.by, work, afterwards)
        upload.job_id = job.id
        return job

    def _start(
        self,
        kind: JobKind,
        subject: str,
        by: str,
        work: Callable[[ImportProgress], Awaitable[Image | Tool]],
        afterwards: Afterwards,
    ) -> ImageJob:
        """Create a job and run `work`, then `afterwards`, in the background. Drops old finished jobs.

        Raises `Conflict` if too many jobs are running.
        """
        running = [job for job in self._jobs.values() if job.state is JobState.RUNNING]
        if len(running) >= MOST:
            raise Conflict(
                f"{MOST} downloads, imports and checks are already running. Wait until one finishes"
            )
        finished = [job for job in self._jobs.values() if job.state is not JobState.RUNNING]
        for old in finished[: max(0, len(finished) - KEPT)]:
            del self._jobs[old.id]
        job = ImageJob(id=next(self._ids), kind=kind, subject=subject, started_by=by, started_at=now())
        self._jobs[job.id] = job
        self._nursery.start_soon(self._run, job, work, afterwards, name=f"{kind} {subject}")
        return job

    async def _run(
        self,
        job: ImageJob,
        work: Callable[[ImportProgress], Awaitable[Image | Tool]],
        afterwards: Afterwards,
    ) -> None:
        """Run a job's work, log a failure or cancellation, call `afterwards`, and record the outcome."""
        state = JobState.CANCELLED
        detail = "provd stopped"
        error: Exception | None = None
        try:
            try:
                with job.scope:
                    match await work(job.progress):
                        case Tool(name=name):
                            job.tool = name
                        case image:
                            job.image = image.name
                    state = JobState.DONE
                    detail = ""
                if job.scope.cancelled_caught:
                    detail = f"cancelled by {job.cancelled_by}"
            except ProvdError as exc:
                detail = str(exc)
                state = JobState.FAILED
                error = exc
            except Exception as exc:
                log.exception("job %d failed because of a bug", job.id)
                detail = f"internal error ({type(exc).__name__})"
                state = JobState.FAILED
                error = exc
            with (
                reporting_errors(self.library.app_state, "the clean-up after an image job"),
                trio.move_on_after(FINISH_SECONDS, shield=True),
            ):
                await self._report(job, state, detail)
                await afterwards(error)
        finally:
            job.state = state
            job.detail = detail
            job.finished_at = now()
            job.over.set()

    async def _report(self, job: ImageJob, state: JobState, detail: str) -> None:
        """Report a failure or cancellation. The library reports successes itself."""
        if state is JobState.DONE:
            return
        await self.library.app_state.note(
            NewActivity(
                event=Event(f"image.{job.kind}_{state}"),
                message=f"{job.kind} of {job.subject} {state}: {detail}",
                level=Level.WARNING if state is JobState.CANCELLED else Level.ERROR,
            )
        )


async def no_clean_up(_: Exception | None) -> None:
    """Do nothing: the `afterwards` callback of a job that needs no clean-up."""


@asynccontextmanager
async def open_image_jobs(config: Config, app_state: AppState) -> AsyncIterator[ImageJobs]:
    """Open the library and run its jobs. Closing cancels them."""
    library = ImageLibrary(config, app_state)
    uploads = Uploads(library.directory)
    await library.clean_up()
    await uploads.load()
    fetcher = Fetcher(library.directory)
    await fetcher.clean_up()
    for problem in library.problems():
        log.warning("%s", problem)
    unfinished = await fetcher.unfinished()
    async with trio.open_nursery() as nursery:
        jobs = ImageJobs(library, uploads, nursery)
        jobs.resume(unfinished)
        # The start has just cleaned up, and the first import should not have to wait.
        app_state.background_jobs.add(
            ScheduledJob(CLEAN_UP, lambda _: _clean_up(library, fetcher), pause=600)
        )
        yield jobs
        nursery.cancel_scope.cancel(reason="provd stops")


async def _clean_up(library: ImageLibrary, fetcher: Fetcher) -> None:
    """Delete the trash, and imports and downloads that were not resumed within a day."""
    await library.clean_up()
    await fetcher.clean_up()
