"""The images page and its API: import, upload, verify, select and remove images.

Uploads are resumable, similar to tus: each chunk is sent with PATCH and its offset, and GET returns the
expected offset. Long tasks are jobs.
"""

from collections.abc import Sequence
from pathlib import Path
from typing import Annotated, TypedDict

from attrs import frozen
from quart import Blueprint, Response, g, request

from provd.baremetal.images.files import parse_name, parse_sha256
from provd.baremetal.images.installer_mode import installer_of
from provd.baremetal.images.jobs import ImageJob, ImageJobs, JobKind, JobState
from provd.baremetal.images.library import ImageLibrary
from provd.baremetal.images.tools import ToolKind, Tools
from provd.baremetal.images.uploads import LARGEST_CHUNK, Upload, WrongOffset
from provd.baremetal.installer.memory import memory_needed
from provd.store.images import Image
from provd.web.http.endpoints import Accepted, Created, Header, endpoint
from provd.web.http.errors import refusal
from provd.web.json_views import Time, rfc3339
from provd.web.provisioning.selftest import selftest_views
from provd.web.rendering import Pages

OFFSET = "Upload-Offset"
Sha256 = Annotated[str, parse_sha256]
Name = Annotated[str, parse_name]


@frozen(kw_only=True)
class ImportRequest:
    """POST /api/images"""

    path: Path
    sha256: Sha256 | None = None
    name: Name | None = None


@frozen(kw_only=True)
class UploadRequest:
    """POST /api/images/uploads"""

    name: str
    """Of the uploaded file."""
    size: int
    """Bytes."""
    sha256: Sha256 | None = None
    image_name: Name | None = None


@frozen(kw_only=True)
class RetryRequest:
    """POST /api/images/uploads/{id}/import"""

    image_name: Name | None = None


class ImageView(TypedDict):
    id: int
    name: str
    product: str
    release: str
    sha256: str
    size: int
    imported_at: Time
    is_default: bool
    """Rebuilds install it on hosts with its product."""
    memory_needed_mib: int
    proven_by: int | None
    """The last operation that has installed it successfully. null: there is none."""
    refuted_by: int | None
    """The test installation that has found a wrong result. Only a test that passes clears it."""
    live_system_warning: str
    """Why it has no live system, and what that means. Empty if it has one."""


class JobView(TypedDict):
    """A download, an import or a verification."""

    id: int
    kind: JobKind
    subject: str
    """The name of the file or image."""
    started_by: str
    started_at: Time
    state: JobState
    detail: str
    image: str | None
    """The resulting image."""
    tool: str | None
    """The resulting tool, if the file was not an ISO."""
    finished_at: Time | None
    done: int
    """Bytes."""
    total: int
    rate: int
    """Bytes per second."""
    seconds_left: int | None


class UploadView(TypedDict):
    id: str
    name: str
    size: int
    offset: int
    """Where the next chunk starts."""
    sha256: str | None
    image_name: str | None
    started_by: str
    complete: bool
    job_id: int | None
    """The import of the file."""
    largest_chunk: int


class ToolView(TypedDict):
    """A file that hosts can boot once."""

    name: str
    kind: ToolKind
    size: int
    """Bytes."""
    added_at: Time


class ImageList(TypedDict):
    images: Sequence[ImageView]
    tools: Sequence[ToolView]
    problems: Sequence[str]


class JobList(TypedDict):
    jobs: Sequence[JobView]


class UploadList(TypedDict):
    uploads: Sequence[UploadView]


def blueprint(jobs: ImageJobs, pages: Pages) -> Blueprint:
    """Return the routes of the images page, and of the API for images, tools, their jobs and uploads."""
    images = Blueprint("images", __name__)
    library = jobs.library
    uploads = jobs.uploads

    # --- images ---

    @images.get("/api/images")
    @endpoint
    async def list_images() -> ImageList:
        """List installer images and tools."""
        return {
            "images": all_images(jobs),
            "tools": all_tools(library.tools),
            "problems": list(library.problems()),
        }

    @images.post("/api/images")
    @endpoint
    async def import_image(body: ImportRequest) -> Accepted[JobView]:
        """Import an ISO file or a tool from provd's machine."""
        return accepted_job(jobs.start_import(body.path, by=g.actor, sha256=body.sha256, name=body.name))

    @images.get("/api/images/<name>")
    @endpoint
    async def show_image(name: str) -> ImageView:
        """Show an image."""
        return image_view(library, library.named(name))

    @images.delete("/api/images/<name>")
    @endpoint
    async def remove_image(name: str) -> None:
        """Remove an image."""
        await library.remove(name, g.actor)

    @images.delete("/api/images/tools/<name>")
    @endpoint
    async def remove_tool(name: str) -> None:
        """Remove a tool."""
        await library.remove_tool(name, g.actor)

    @images.post("/api/images/<name>/default")
    @endpoint
    async def set_default_image(name: str) -> ImageView:
        """Make an image the default for its product."""
        return image_view(library, await library.set_default(name, g.actor))

    @images.post("/api/images/<name>/verify")
    @endpoint
    async def verify_image(name: str) -> Accepted[JobView]:
        """Compare the files of an image with their checksums."""
        return accepted_job(jobs.start_verify(name, g.actor))

    # --- jobs ---

    @images.get("/api/images/jobs")
    @endpoint
    async def list_image_jobs() -> JobList:
        """List downloads, imports and verifications."""
        return {"jobs": [job_view(job) for job in jobs.everything()]}

    @images.get("/api/images/jobs/<id:job_id>")
    @endpoint
    async def show_image_job(job_id: int) -> JobView:
        """Show a download, an import or a verification."""
        return job_view(jobs.get(job_id))

    @images.delete("/api/images/jobs/<id:job_id>")
    @endpoint
    async def dismiss_image_job(job_id: int) -> None:
        """Take a finished job off the list."""
        jobs.dismiss(jobs.get(job_id))

    @images.post("/api/images/jobs/<id:job_id>/cancel")
    @endpoint
    async def cancel_image_job(job_id: int) -> JobView:
        """Cancel a download, an import or a verification."""
        job = jobs.get(job_id)
        await jobs.cancel(job, g.actor)
        return job_view(job)

    # --- uploads ---

    @images.get("/api/images/uploads")
    @endpoint
    async def list_uploads() -> UploadList:
        """List unfinished uploads."""
        return {"uploads": all_uploads(jobs)}

    @images.post("/api/images/uploads")
    @endpoint
    async def begin_upload(body: UploadRequest) -> Created[UploadView]:
        """Start an upload of an ISO file or a tool.

        Send the file in chunks with `PATCH`. It is imported after the last one.
        """
        upload = await uploads.create(
            body.name, body.size, sha256=body.sha256, image_name=body.image_name, by=g.actor
        )
        return Created(upload_view(upload), f"/api/images/uploads/{upload.id}")

    @images.get("/api/images/uploads/<upload_id>")
    @endpoint
    async def show_upload(upload_id: str) -> UploadView:
        """Show an upload.

        Its `offset` says where to continue.
        """
        return upload_view(uploads.get(upload_id))

    @images.patch("/api/images/uploads/<upload_id>")
    @endpoint
    async def append_chunk(
        upload_id: str, body: bytes, *, offset: Annotated[int, Header(OFFSET), "Where the chunk starts."]
    ) -> UploadView:
        """Send the next chunk of a file."""
        return upload_view(await jobs.append(uploads.get(upload_id), offset, body))

    @images.delete("/api/images/uploads/<upload_id>")
    @endpoint
    async def cancel_upload(upload_id: str) -> None:
        """Cancel an upload."""
        await jobs.cancel_upload(uploads.get(upload_id), g.actor)

    @images.post("/api/images/uploads/<upload_id>/import")
    @endpoint
    async def import_upload(upload_id: str, body: RetryRequest) -> Accepted[JobView]:
        """Retry the import of an uploaded file."""
        return accepted_job(jobs.import_upload(uploads.get(upload_id), body.image_name))

    @images.errorhandler(WrongOffset)
    async def wrong_offset(error: WrongOffset) -> Response:
        """Respond with 409 and the offset at which the upload has to continue."""
        return refusal(409, str(error), offset=error.offset)

    # --- the page ---

    @images.get("/images")
    async def show_page() -> Response:
        page = pages.open("images.html")
        return page.draw(
            images=all_images(jobs),
            tools=all_tools(library.tools),
            problems=library.problems(),
            jobs=[job_view(job) for job in jobs.everything()],
            uploads=all_uploads(jobs),
            directory=library.directory,
            selftests=pages.store.read(selftest_views),
            like=request.args.get("like"),
        )

    return images


# --- views ------------------------------------------------------------------------------------------


def all_images(jobs: ImageJobs) -> list[ImageView]:
    """Return the imported installer images as JSON."""
    return [image_view(jobs.library, image) for image in jobs.library.everything()]


def all_tools(tools: Tools) -> list[ToolView]:
    """Return the tools that hosts can boot once, as JSON."""
    return [
        {"name": tool.name, "kind": tool.kind, "size": tool.size, "added_at": rfc3339(tool.added_at)}
        for tool in tools.everything()
    ]


def all_uploads(jobs: ImageJobs) -> list[UploadView]:
    """Return the unfinished uploads as JSON."""
    return [upload_view(upload) for upload in jobs.uploads.everything()]


def image_view(library: ImageLibrary, image: Image) -> ImageView:
    """Return an installer image as JSON, with the memory that a machine needs to boot it."""
    return {
        "id": image.id,
        "name": image.name,
        "product": image.product,
        "release": image.release,
        "sha256": image.sha256,
        "size": image.size,
        "imported_at": rfc3339(image.imported_at),
        "is_default": image.is_default,
        "memory_needed_mib": memory_needed(installer_of(image)),
        "proven_by": image.proven_by,
        "refuted_by": image.refuted_by,
        "live_system_warning": library.files.live_system_warning(image.name),
    }


def job_view(job: ImageJob) -> JobView:
    """Return an image download, import or verification as JSON, with its progress."""
    running = job.state is JobState.RUNNING
    seconds_left = job.progress.seconds_left
    return {
        "id": job.id,
        "kind": job.kind,
        "subject": job.subject,
        "started_by": job.started_by,
        "started_at": rfc3339(job.started_at),
        "state": job.state,
        "detail": job.detail,
        "image": job.image,
        "tool": job.tool,
        "finished_at": rfc3339(job.finished_at) if job.finished_at else None,
        "done": job.progress.done,
        "total": job.progress.total,
        "rate": round(job.progress.rate) if running else 0,
        "seconds_left": round(seconds_left) if running and seconds_left is not None else None,
    }


def upload_view(upload: Upload) -> UploadView:
    return {
        "id": upload.id,
        "name": upload.file_name,
        "size": upload.size,
        "offset": upload.offset,
        "sha256": upload.sha256,
        "image_name": upload.image_name,
        "started_by": upload.by,
        "complete": upload.complete,
        "job_id": upload.job_id,
        "largest_chunk": LARGEST_CHUNK,
    }


def accepted_job(job: ImageJob) -> Accepted[JobView]:
    """Return the 202 result for an image job that has just started, with the job's URL as its location."""
    return Accepted(job_view(job), f"/api/images/jobs/{job.id}")
