"""The image library on a real disk: atomic imports, resuming, checks and jobs."""

import os
import signal
import sys
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from hashlib import sha256
from pathlib import Path
from typing import Any, NoReturn

import pytest
import trio
from attrs import define

from package.baremetal.images.iso_maker import INITRD, KERNEL, make_iso
from provd.baremetal.images import disk, files
from provd.baremetal.images.disk import locked
from provd.baremetal.images.files import KEPT_SECONDS
from provd.baremetal.images.import_progress import ImportProgress
from provd.baremetal.images.iso import PLACEHOLDER, mode_file_offset
from provd.baremetal.images.jobs import ImageJob, ImageJobs, JobState, open_image_jobs
from provd.baremetal.images.library import ImageLibrary
from provd.baremetal.images.uploads import LARGEST_CHUNK, SYNC_BYTES, WrongOffset
from provd.config.provisioning import Config, load_config
from provd.domain.errors import BadImage, Conflict, Invalid, NotFound, ProvdError, Refused
from provd.store import activity
from provd.store.change_signal import ChangeSignal
from provd.store.database import now, open_store
from provd.store.host_changes import AppState
from provd.store.images import NewImage, add
from support.timeouts import TIMEOUT

EXAMPLES = Path(__file__).parents[4] / "deploy" / "examples"
NAME = "proxmox-ve_9.2-1"


def config_in(folder: Path) -> Config:
    return load_config(EXAMPLES / "provisioning.yaml", {"STATE_DIRECTORY": str(folder / "state")})


@asynccontextmanager
async def open_jobs(folder: Path) -> AsyncIterator[ImageJobs]:
    config = config_in(folder)
    with open_store(config.paths.state_dir / "provd.db") as store:
        async with open_image_jobs(config, AppState(store, ChangeSignal())) as jobs:
            yield jobs


@pytest.fixture
async def jobs(tmp_path: Path) -> AsyncIterator[ImageJobs]:
    async with open_jobs(tmp_path) as jobs:
        yield jobs


@pytest.fixture
def library(jobs: ImageJobs) -> ImageLibrary:
    return jobs.library


@pytest.fixture(scope="session")
def iso(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """It is copied in about eight pieces."""
    more = {"/pve-base.squashfs": bytes(range(256)) * 32_000}
    return make_iso(tmp_path_factory.mktemp("iso") / "proxmox-ve_9.2-1.iso", more=more)


def told(library: ImageLibrary) -> list[str]:
    return [line.event for line in library.app_state.store.read(lambda db: activity.latest(db, 100))][::-1]


def hidden(library: ImageLibrary) -> list[str]:
    return sorted(path.name for path in library.directory.glob(".*") if path.name != ".uploads")


def there(library: ImageLibrary, name: str = NAME) -> set[str]:
    return {path.name for path in (library.directory / name).iterdir()}


@define(eq=False)
class StopAt(ImportProgress):
    """Runs a callback when that many bytes were copied."""

    bytes_: int = 0
    act: Callable[[], object] = lambda: None

    def at(self, done: int, total: int, seconds: float | None = None) -> None:
        super().at(done, total, seconds)
        if done >= self.bytes_:
            self.act()


async def over(job: ImageJob) -> ImageJob:
    with trio.fail_after(TIMEOUT):
        await job.over.wait()
    return job


# --- importing -----------------------------------------------------------------------------------


async def test_a_complete_import(library: ImageLibrary, iso: Path) -> None:
    """Creates three files, a row with the published SHA-256, one activity row, and no leftovers."""
    progress = ImportProgress()
    digest = sha256(iso.read_bytes()).hexdigest()
    image = await library.import_iso(iso, by="anna", sha256=digest.upper(), progress=progress)
    assert image.name == NAME
    assert image.release == "9.2-1"
    assert image.sha256 == digest
    assert image.size == iso.stat().st_size
    assert image.is_default
    assert library.everything() == [image]
    assert there(library) == {"vmlinuz", "initrd.img", "proxmox.iso", "no-drivers.txt"}
    directory = library.directory / NAME
    assert (directory / "vmlinuz").read_bytes() == KERNEL
    assert (directory / "initrd.img").read_bytes() == INITRD
    content = (directory / "proxmox.iso").read_bytes()
    assert content[image.mode_offset : image.mode_offset + 2048] == PLACEHOLDER
    with (directory / "proxmox.iso").open("rb") as file:
        assert mode_file_offset(file) == image.mode_offset
    assert progress.done == progress.total == len(content)
    assert told(library) == ["image.imported"]
    assert hidden(library) == []
    assert library.problems() == []
    assert (await library.verify(NAME, "anna")) == image


async def test_rejects_a_wrong_sha256(library: ImageLibrary, iso: Path) -> None:
    """The error has both checksums. No files are left over."""
    with pytest.raises(BadImage, match=f"{'0' * 64} was expected"):
        await library.import_iso(iso, by="anna", sha256="0" * 64)
    assert library.everything() == []
    assert hidden(library) == []
    assert library.files.names() == set()


@pytest.mark.parametrize(
    ("make", "error", "words"),
    [
        (lambda tmp: tmp / "missing.iso", NotFound, "file not found"),
        (lambda tmp: tmp, Refused, "not a regular file"),
        (lambda tmp: os.mkfifo(tmp / "pipe") or tmp / "pipe", Refused, "not a regular file"),
        (lambda tmp: Path("relative.iso"), Invalid, "must be absolute"),
        (lambda tmp: (tmp / "t").write_text("text") and tmp / "t", BadImage, "not an ISO"),
        (lambda tmp: make_iso(tmp / "b.iso", product="pbs", release="3.3"), BadImage, "Backup Server"),
    ],
    ids=["missing", "directory", "pipe", "relative", "text", "other product"],
)
async def test_rejects_invalid_files(
    library: ImageLibrary, tmp_path: Path, make: Callable[[Path], Path], error: type[ProvdError], words: str
) -> None:
    """With the reason, and without leftovers."""
    with pytest.raises(error, match=words):
        await library.import_iso(make(tmp_path), by="anna")
    assert hidden(library) == []


async def test_rejects_an_import_without_enough_free_space(
    library: ImageLibrary, iso: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Before anything is copied."""
    monkeypatch.setattr(disk, "SPARE_BYTES", 1 << 60)
    copied = ImportProgress()
    with pytest.raises(Refused, match="not enough free space"):
        await library.import_iso(iso, by="anna", progress=copied)
    assert copied.total == 0


async def test_rejects_a_name_that_is_in_use(library: ImageLibrary, iso: Path) -> None:
    """Before anything is copied. Another name works."""
    await library.import_iso(iso, by="anna")
    copied = ImportProgress()
    with pytest.raises(Conflict, match=r"image proxmox-ve_9\.2-1 already exists"):
        await library.import_iso(iso, by="anna", progress=copied)
    assert copied.total == 0
    other = await library.import_iso(iso, by="anna", name="second", make_default=True)
    assert other.is_default
    assert [image.name for image in library.everything() if image.is_default] == ["second"]


@pytest.mark.parametrize("name", ["", ".", "..", ".hidden", "a/b", "a b", "x" * 65, "jobs", "uploads", "ä"])
async def test_rejects_invalid_names(library: ImageLibrary, iso: Path, name: str) -> None:
    """Hidden files, other directories and path segments of the API."""
    if name:
        with pytest.raises(Invalid):
            await library.import_iso(iso, by="anna", name=name)
    with pytest.raises(Invalid):
        library.files.of(name)


# --- interrupted ---------------------------------------------------------------------------------


async def test_a_cancelled_import_can_be_resumed(library: ImageLibrary, iso: Path) -> None:
    """It lists no image, and the next import reuses the partial copy."""
    with trio.CancelScope() as scope:
        stop = StopAt(bytes_=3 << 20, act=lambda: trio.from_thread.run_sync(scope.cancel))
        await library.import_iso(iso, by="anna", progress=stop)
    assert scope.cancelled_caught
    assert library.everything() == []
    partial = library.directory / f".import-{NAME}" / "proxmox.iso"
    assert 3 << 20 <= partial.stat().st_size < iso.stat().st_size
    assert "was interrupted" in library.problems()[0]
    inode = partial.stat().st_ino
    image = await library.import_iso(iso, by="anna")
    assert (library.directory / NAME / "proxmox.iso").stat().st_ino == inode
    await library.verify(image.name, "anna")
    assert image.sha256 == sha256(iso.read_bytes()).hexdigest()
    assert library.problems() == []


async def test_repairs_a_damaged_partial_copy(library: ImageLibrary, iso: Path) -> None:
    """If it is longer, shorter or different: each piece is compared."""
    partial = library.directory / f".import-{NAME}"
    for junk in (b"junk" * 1_000_000, b"", bytes(20 << 20)):
        partial.mkdir(parents=True)
        (partial / "proxmox.iso").write_bytes(junk)
        image = await library.import_iso(iso, by="anna")
        await library.verify(image.name, "anna")
        await library.remove(image.name, "anna")


KILLED = """
import os, signal, sys, trio
from pathlib import Path
from provd.config.provisioning import load_config
from provd.store.change_signal import ChangeSignal
from provd.store.host_changes import AppState
from provd.baremetal.images.library import ImageLibrary
from provd.baremetal.images.import_progress import ImportProgress
from provd.store.database import open_store

class Die(ImportProgress):
    def at(self, done, total, seconds=None):
        if done > 4 << 20:
            os.kill(os.getpid(), signal.SIGKILL)

config = load_config(Path(sys.argv[1]), {"STATE_DIRECTORY": sys.argv[2]})
with open_store(config.paths.state_dir / "provd.db") as store:
    library = ImageLibrary(config, AppState(store, ChangeSignal()))
    async def go():
        await library.import_iso(Path(sys.argv[3]), by="x", progress=Die())
    trio.run(go)
"""


async def test_an_import_can_be_resumed_after_kill_9(tmp_path: Path, iso: Path) -> None:
    """No image is listed, the lock is released, and the next import succeeds."""
    arguments = [EXAMPLES / "provisioning.yaml", tmp_path / "state", iso]
    ended = await trio.run_process(
        [sys.executable, "-c", KILLED, *map(str, arguments)], check=False, cwd=Path(__file__).parents[4]
    )
    assert ended.returncode == -signal.SIGKILL
    async with open_jobs(tmp_path) as jobs:
        assert jobs.library.everything() == []
        assert "was interrupted after" in jobs.library.problems()[0]
        image = await jobs.library.import_iso(iso, by="anna")
        await jobs.library.verify(image.name, "anna")


async def test_reports_and_replaces_an_unlisted_directory(library: ImageLibrary, iso: Path) -> None:
    """A power failure between renaming the directory and writing the row leaves one."""
    directory = library.directory / NAME
    directory.mkdir(parents=True)
    (directory / "proxmox.iso").write_bytes(b"half")
    assert library.problems() == [
        f"{directory} is not a listed image. Import it again or delete the directory"
    ]
    await library.import_iso(iso, by="anna")
    assert there(library) == {"vmlinuz", "initrd.img", "proxmox.iso", "no-drivers.txt"}
    assert library.problems() == []


async def test_undoes_the_import_if_the_name_was_taken_in_the_meantime(
    library: ImageLibrary, iso: Path
) -> None:
    """The image of the other import stays."""
    new = NewImage(
        name=NAME,
        product="pve",
        release="9.2-1",
        sha256="a" * 64,
        size=1,
        mode_offset=0,
        prepared_sha256="b" * 64,
    )
    entered: list[object] = []

    def enter() -> None:
        if not entered:
            entered.append(
                trio.from_thread.run(library.app_state.store.write, lambda db: add(db, new, now()))
            )

    with pytest.raises(Conflict):
        await library.import_iso(iso, by="anna", progress=StopAt(bytes_=1, act=enter))
    assert library.files.names() == set()
    assert library.named(NAME).sha256 == "a" * 64


async def test_reports_an_image_without_directory(library: ImageLibrary, iso: Path) -> None:
    """It can be removed."""
    await library.import_iso(iso, by="anna")
    os.rename(library.directory / NAME, library.directory.parent / "gone")
    assert library.problems() == [
        f"{library.directory / NAME} is missing. Import its ISO again, or remove the image {NAME}"
    ]
    with pytest.raises(BadImage, match="incomplete"):
        await library.verify(NAME, "anna")
    await library.remove(NAME, "anna")
    assert library.problems() == []


async def test_rejects_two_imports_of_the_same_name(library: ImageLibrary, iso: Path) -> None:
    """The import is locked until its row is written, also against other processes."""
    partial = library.directory / f".import-{NAME}"
    partial.mkdir(parents=True)
    with locked(partial) as free:
        assert free
        with pytest.raises(Conflict, match="already being imported"):
            await library.import_iso(iso, by="anna")
        assert library.problems() == []
    final = library.directory / NAME
    final.mkdir()
    with locked(final), pytest.raises(Conflict, match="already being imported"):
        await library.import_iso(iso, by="anna")


async def test_cleans_up_trash_and_old_imports(library: ImageLibrary) -> None:
    """Trash immediately, interrupted imports after a day, running ones never."""
    old, fresh, busy = (library.directory / f".import-{name}" for name in ("old", "fresh", "busy"))
    for path in (old, fresh, busy, library.directory / ".trash-1"):
        path.mkdir(parents=True)
        (path / "proxmox.iso").touch()
    long_ago = fresh.stat().st_mtime - KEPT_SECONDS - 60
    for path in (old, busy):
        os.utime(path / "proxmox.iso", (long_ago, long_ago))
        os.utime(path, (long_ago, long_ago))
    with locked(busy):
        await library.clean_up()
    assert hidden(library) == [".import-busy", ".import-fresh"]


# --- checking, choosing, removing -----------------------------------------------------------------


@pytest.mark.parametrize("name", ["vmlinuz", "initrd.img", "proxmox.iso"])
@pytest.mark.parametrize("damage", ["a bit", "a byte more", "gone"])
async def test_verify_finds_any_difference(library: ImageLibrary, iso: Path, name: str, damage: str) -> None:
    """In each of the three files. The error names the file."""
    await library.import_iso(iso, by="anna")
    file = library.directory / NAME / name
    content = bytearray(file.read_bytes())
    if damage == "a bit":
        content[len(content) // 2] ^= 1
    if damage == "a byte more":
        content += b"\0"
    if damage == "gone":
        file.unlink()
    else:
        file.write_bytes(content)
    with pytest.raises(BadImage, match=f"{name} is damaged|incomplete"):
        await library.verify(NAME, "anna")


async def test_sets_the_default_and_removes_images(library: ImageLibrary, iso: Path) -> None:
    """With one activity row each. Removing deletes the files."""
    await library.import_iso(iso, by="anna")
    await library.import_iso(iso, by="anna", name="second")
    assert (await library.set_default("second", "bert")).is_default
    await library.set_default("second", "bert")
    await library.remove(NAME, "bert")
    assert not (library.directory / NAME).exists()
    assert hidden(library) == []
    assert told(library) == ["image.imported", "image.imported", "image.default", "image.removed"]
    default = library.default()
    assert default is not None
    assert default.name == "second"
    for missing in (library.remove, library.set_default, library.verify):
        with pytest.raises(NotFound):
            await missing(NAME, "bert")


# --- in the background ----------------------------------------------------------------------------


async def test_jobs_import_and_verify_an_image(jobs: ImageJobs, iso: Path) -> None:
    """Both end with the image and full progress."""
    job = await over(jobs.start_import(iso, by="anna"))
    assert job.state == JobState.DONE
    assert job.image == NAME
    assert job.detail == ""
    assert job.progress.done == job.progress.total > 0
    job = await over(jobs.start_verify(NAME, "anna"))
    assert job.state == JobState.DONE
    assert job.image == NAME
    assert [job.id for job in jobs.everything()] == [2, 1]


async def test_a_failed_job_has_the_reason(jobs: ImageJobs, tmp_path: Path) -> None:
    """In the job and in the activity log."""
    job = await over(jobs.start_import(tmp_path / "nothing.iso", by="anna"))
    assert job.state is JobState.FAILED
    assert "file not found" in job.detail
    assert told(jobs.library) == ["image.import_failed"]
    with pytest.raises(Conflict, match="already finished: failed"):
        await jobs.cancel(job, "anna")


async def test_a_job_is_cancelled(jobs: ImageJobs, iso: Path) -> None:
    """When `cancel` returns, the job has ended and there is no image."""
    job = jobs.start_import(iso, by="anna")
    await jobs.cancel(job, "bert")
    assert job.state == JobState.CANCELLED
    assert job.detail == "cancelled by bert"
    assert jobs.library.everything() == []
    assert told(jobs.library) == ["image.import_cancelled"]


# --- uploads ----------------------------------------------------------------------------------------


async def upload_all(jobs: ImageJobs, content: bytes, **more: str | None) -> ImageJob:
    about: dict[str, str | None] = {"sha256": None, "image_name": None} | more
    upload = await jobs.uploads.create("a.iso", len(content), by="anna", **about)  # type: ignore[arg-type]
    for start in range(0, len(content), LARGEST_CHUNK):
        await jobs.append(upload, start, content[start : start + LARGEST_CHUNK])
    assert upload.job_id is not None
    return await over(jobs.get(upload.job_id))


async def test_an_upload_becomes_an_image(jobs: ImageJobs, iso: Path) -> None:
    """Without a second copy, and without leftovers."""
    content = iso.read_bytes()
    job = await upload_all(jobs, content, sha256=sha256(content).hexdigest())
    assert job.state == JobState.DONE, job.detail
    assert job.image == NAME, job.detail
    await jobs.library.verify(NAME, "anna")
    assert jobs.library.named(NAME).sha256 == sha256(content).hexdigest()
    assert jobs.uploads.everything() == ()
    assert list((jobs.library.directory / ".uploads").iterdir()) == []
    assert hidden(jobs.library) == []


async def test_rejects_chunks_with_a_wrong_offset(jobs: ImageJobs, iso: Path) -> None:
    """The error has the expected offset. The upload does not change."""
    content = iso.read_bytes()
    upload = await jobs.uploads.create("a.iso", len(content), sha256=None, image_name=None, by="anna")
    await jobs.append(upload, 0, content[:1000])
    for offset in (0, 999, 1001, len(content), 1 << 60):
        with pytest.raises(WrongOffset) as refused:
            await jobs.append(upload, offset, b"x")
        assert refused.value.offset == 1000
    with pytest.raises(Invalid, match="exceeds the upload size"):
        await jobs.append(upload, 1000, content)
    assert upload.offset == 1000


async def test_rejects_other_files_with_the_first_chunk(jobs: ImageJobs) -> None:
    """A video is rejected before it is uploaded completely."""
    upload = await jobs.uploads.create("film.mkv", 10 << 20, sha256=None, image_name=None, by="anna")
    with pytest.raises(BadImage, match=r"film\.mkv is not an ISO"):
        await jobs.append(upload, 0, bytes(LARGEST_CHUNK))
    assert upload.offset == 0


async def test_an_upload_resumes_after_a_restart(tmp_path: Path, iso: Path) -> None:
    """At the last synced offset. A complete upload is imported at the next start."""
    content = iso.read_bytes() + bytes(SYNC_BYTES)
    async with open_jobs(tmp_path) as jobs:
        upload = await jobs.uploads.create("a.iso", len(content), sha256=None, image_name=None, by="anna")
        sent = SYNC_BYTES + LARGEST_CHUNK
        for start in range(0, sent, LARGEST_CHUNK):
            await jobs.append(upload, start, content[start : start + LARGEST_CHUNK])
    async with open_jobs(tmp_path) as jobs:
        (again,) = jobs.uploads.everything()
        assert again.id == upload.id
        assert again.offset == SYNC_BYTES
        assert again.size == len(content)
        for start in range(SYNC_BYTES, len(content), LARGEST_CHUNK):
            await jobs.uploads.append(again, start, content[start : start + LARGEST_CHUNK])
    async with open_jobs(tmp_path) as jobs:
        (job,) = jobs.everything()
        assert (await over(job)).state is JobState.DONE, job.detail
        assert jobs.library.named(NAME).sha256 == sha256(content).hexdigest()


async def test_a_failed_upload_import_can_be_retried(jobs: ImageJobs, iso: Path) -> None:
    """With another name if the name is in use. A damaged upload is deleted."""
    await jobs.library.import_iso(iso, by="anna")
    job = await upload_all(jobs, iso.read_bytes())
    assert job.state == JobState.FAILED
    assert "already" in job.detail
    (upload,) = jobs.uploads.everything()
    job = await over(jobs.import_upload(upload, "second"))
    assert job.state == JobState.DONE, job.detail
    assert job.image == "second", job.detail
    job = await upload_all(jobs, iso.read_bytes(), image_name="third", sha256="0" * 64)
    assert job.state is JobState.FAILED
    assert jobs.uploads.everything() == ()
    assert hidden(jobs.library) == []


async def test_a_complete_upload_survives_a_restart_during_its_import(
    tmp_path: Path, iso: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The shutdown does not wait for the import and reports no failure. The next start imports it."""
    began = threading.Event()

    def never_ends(*arguments: Any) -> NoReturn:
        began.set()
        while True:
            arguments[-1]()

    with monkeypatch.context() as slow:
        slow.setattr(files, "write_drivers", never_ends)
        async with open_jobs(tmp_path) as jobs, trio.open_nursery() as nursery:
            nursery.start_soon(upload_all, jobs, iso.read_bytes())
            await trio.to_thread.run_sync(began.wait)
            nursery.cancel_scope.cancel()
    async with open_jobs(tmp_path) as jobs:
        [job] = jobs.everything()
        assert (await over(job)).state is JobState.DONE
        assert told(jobs.library) == ["image.imported"]


async def test_a_complete_upload_survives_a_restart_at_the_end_of_its_import(
    tmp_path: Path, iso: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Its file was moved into the image already."""
    began = threading.Event()
    publish = files.ImageFiles.publish

    def publish_late(*arguments: Any) -> None:
        began.set()
        with suppress(trio.Cancelled):
            while True:
                trio.from_thread.check_cancelled()
        publish(*arguments)

    monkeypatch.setattr(files.ImageFiles, "publish", publish_late)
    async with open_jobs(tmp_path) as jobs, trio.open_nursery() as nursery:
        nursery.start_soon(upload_all, jobs, iso.read_bytes())
        await trio.to_thread.run_sync(began.wait)
        nursery.cancel_scope.cancel()
    async with open_jobs(tmp_path) as jobs:
        assert len(jobs.library.everything()) == 1


async def test_cancels_an_upload(jobs: ImageJobs, iso: Path) -> None:
    """It is deleted, and further chunks are rejected."""
    upload = await jobs.uploads.create("a.iso", 10_000, sha256=None, image_name=None, by="anna")
    await jobs.append(upload, 0, b"x" * 100)
    await jobs.cancel_upload(upload, "anna")
    assert list((jobs.library.directory / ".uploads").iterdir()) == []
    with pytest.raises(NotFound):
        await jobs.append(upload, 100, b"x")


async def test_limits_size_and_number_of_uploads(jobs: ImageJobs) -> None:
    """With an error for each."""
    for size in (0, -1, 1 << 32):
        with pytest.raises(Invalid):
            await jobs.uploads.create("a.iso", size, sha256=None, image_name=None, by="anna")
    for _ in range(8):
        await jobs.uploads.create("a.iso", 1, sha256=None, image_name=None, by="anna")
    with pytest.raises(Conflict, match="already 8 uploads"):
        await jobs.uploads.create("a.iso", 1, sha256=None, image_name=None, by="anna")


# --- how far ----------------------------------------------------------------------------------------


def test_rate_and_time_left() -> None:
    """A steady rate is exact, a change shows within seconds, and there is none before the first data."""
    progress = ImportProgress()
    assert progress.seconds_left is None
    for second in range(11):
        progress.at(second * 100, 2000, float(second))
    assert progress.rate == pytest.approx(100)
    assert progress.seconds_left == pytest.approx(10)
    for second in range(11, 21):
        progress.at(1000 + (second - 10) * 10, 2000, float(second))
    assert progress.rate == pytest.approx(10, rel=0.4)


@pytest.mark.parametrize("name", [NAME, "own-name"])
async def test_the_same_iso_restores_missing_files(library, iso, name):
    image = await library.import_iso(iso, by="anna", name=name)
    library.files.discard(library.files.of(name))
    assert await library.import_iso(iso, by="anna") == image
    assert await library.verify(name, "anna") == image


async def test_only_the_same_iso_repairs_a_damaged_image(library, iso, tmp_path):
    image = await library.import_iso(iso, by="anna")
    (library.files.of(NAME) / "vmlinuz").write_bytes(b"damaged")
    other = tmp_path / "other.iso"
    other.write_bytes(iso.read_bytes().replace(bytes(range(256)) * 1000, bytes(256_000), 1))
    with pytest.raises(BadImage, match=f"another ISO, with the SHA-256 {image.sha256}"):
        await library.import_iso(other, by="anna")
    await library.import_iso(iso, by="anna")
    assert await library.verify(NAME, "anna") == image
