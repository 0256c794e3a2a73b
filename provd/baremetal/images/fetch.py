"""Downloads a file with a known SHA-256 from a web server, and continues after interruptions.

    .fetched/SHA256/data           as much as has arrived
    .fetched/SHA256/source.json    while the download is wanted: provd continues it after a restart

The checksum names the directory, so another URL of the same file continues it, too.
"""

import json
import logging
import re
from collections.abc import AsyncIterator, Callable
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from hashlib import sha256
from pathlib import Path
from urllib.parse import unquote, urlsplit

import trio
from attrs import asdict, frozen

from provd.baremetal.images.disk import age, explain, require_free_space
from provd.baremetal.images.files import KEPT_SECONDS, PIECE, move_to_trash
from provd.baremetal.images.import_progress import ImportProgress
from provd.baremetal.images.installer_files import LARGEST_ISO
from provd.config.fields import web_url
from provd.domain.errors import BadImage, DownloadFailed, Invalid
from provd.domain.text.untrusted_json import one_line
from provd.system.http.http_client import (
    URL,
    AsyncClient,
    HTTPError,
    InvalidURL,
    Response,
    describe_failure,
    open_client,
)
from provd.system.http.reply_limit import UNLIMITED, until_ended

log = logging.getLogger("provd.images")


MOST_REDIRECTS = 5
PAUSES = (0, 1, 2, 5, 10, 20)
"""Seconds before each further attempt. An attempt that gets further than all before starts the list again."""
RETRY_STATUSES = (408, 429, 500, 502, 503, 504)
"""Statuses after which another attempt may succeed."""


@frozen(kw_only=True)
class ImageSource:
    """A file to download and import, with its expected checksum."""

    url: str
    sha256: str
    name: str | None
    """The name of the new image. None selects the default name."""
    make_default: bool
    by: str

    @property
    def file_name(self) -> str:
        """The last segment of the URL's path, safe to show, or `download` if there is none."""
        return one_line(unquote(urlsplit(self.url).path.rpartition("/")[2]), 100) or "download"


class _Interrupted(Exception):
    """A download failed in such a way that another attempt may succeed."""


def parse_url(text: str) -> str:
    """Return `text` if it is an HTTP or HTTPS URL, which may have a query. Raises `Invalid` otherwise.

    The error does not show the URL, because it may contain a password.
    """
    try:
        parts = urlsplit(str(URL(text)))
        web_url(f"{parts.scheme}://{parts.netloc}")
    except (InvalidURL, Invalid, ValueError) as exc:
        raise Invalid("must be an http or https URL without a user name") from exc
    return text


def redacted_url(url: str) -> str:
    """Return the URL for messages: shortened, and without fragment and query, which may contain a token."""
    return one_line(re.split("[?#]", url)[0], 200)


@asynccontextmanager
async def request(client: AsyncClient, url: str, start: int = 0) -> AsyncIterator[Response]:
    """Send a GET request from byte `start` on, and yield the streamed response.

    Follows redirects, but not from HTTPS to HTTP. Raises `DownloadFailed` for a bad redirect.
    """
    headers = {"Accept-Encoding": "identity"} | ({"Range": f"bytes={start}-"} if start else {})
    wanted = client.build_request("GET", url, headers=headers, extensions=UNLIMITED)
    for _ in range(MOST_REDIRECTS + 1):
        try:
            response = await client.send(wanted, stream=True)
        except InvalidURL as exc:
            raise DownloadFailed(f"{redacted_url(url)} redirects to an invalid URL") from exc
        try:
            if response.next_request is None:
                yield response
                return
        finally:
            with trio.move_on_after(1, shield=True):
                await response.aclose()
        if response.next_request.url.scheme not in ("https", wanted.url.scheme):
            raise DownloadFailed(f"{redacted_url(url)} redirects to a connection without encryption")
        wanted = response.next_request
    raise DownloadFailed(f"{redacted_url(url)} redirects more than {MOST_REDIRECTS} times")


def body_of(response: Response) -> AbstractAsyncContextManager[AsyncIterator[bytes]]:
    """Yield an iterator over the raw pieces of the response body. The caller may stop before the end."""
    return until_ended(response.aiter_raw())


class Fetcher:
    """Downloads files into `.fetched`. The caller runs at most one download of each checksum."""

    def __init__(self, images_dir: Path) -> None:
        self._images_dir = images_dir
        self._directory = images_dir / ".fetched"

    async def fetch(self, source: ImageSource, progress: ImportProgress) -> Path:
        """Download a file or continue its download, verify its SHA-256, and return its path.

        Raises `DownloadFailed`, `BadImage` for another checksum, or `Refused`.
        """
        file = self._directory / source.sha256 / "data"
        resumed = await _in_thread(lambda: self._begin(source, file)) > 0
        digest = await _download(source.url, file, progress)
        if digest != source.sha256 and resumed:
            # A power failure may have damaged the first part, or it came from a wrong URL.
            log.warning("%s is damaged after an interruption; downloading all of it again", source.file_name)
            await _in_thread(lambda: file.write_bytes(b""))
            digest = await _download(source.url, file, progress)
        if digest != source.sha256:
            raise BadImage(
                f"the SHA-256 of {source.file_name} is {digest}, but {source.sha256} was expected. "
                "Nothing was imported. Check the URL and the checksum, or use another mirror"
            )
        return file

    async def stop(self, source: ImageSource, *, keep_data: bool) -> None:
        """Keep this download from continuing at provd's next start. Deletes its data unless `keep_data`.

        Kept data is deleted after a day.
        """
        directory = self._directory / source.sha256
        if keep_data:
            await _in_thread(lambda: (directory / "source.json").unlink(missing_ok=True))
        else:
            await _in_thread(lambda: move_to_trash(directory, self._images_dir))

    async def unfinished(self) -> list[ImageSource]:
        """Return the downloads that were running when provd stopped."""

        def read() -> list[ImageSource]:
            sources = []
            for file in sorted(self._directory.glob("*/source.json")):
                with suppress(ValueError, TypeError):
                    sources.append(ImageSource(**json.loads(file.read_bytes())))
            return sources

        return await _in_thread(read)

    async def clean_up(self) -> None:
        """Delete the downloads that were last written more than a day ago."""

        def delete_old() -> None:
            for directory in self._directory.glob("*"):
                with suppress(FileNotFoundError):
                    if age(directory) > KEPT_SECONDS:
                        move_to_trash(directory, self._images_dir)

        await _in_thread(delete_old)

    def _begin(self, source: ImageSource, file: Path) -> int:
        """Create the data file and save the download's source. Returns the number of bytes already there."""
        file.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        file.with_name("source.json").write_text(json.dumps(asdict(source)))
        file.touch()
        return file.stat().st_size


async def _download(url: str, file: Path, progress: ImportProgress) -> str:
    """Download what is missing of `file`, with retries, and return the SHA-256 of the whole file.

    Raises `DownloadFailed` if nothing ever arrives, or if repeated attempts make no progress.
    """
    present = await _in_thread(lambda: file.stat().st_size)
    pauses = iter(PAUSES)
    furthest = present
    while True:
        try:
            async with open_client() as client:
                await _append(client, url, file, progress)
            return await _in_thread(lambda: _digest(file))
        except (HTTPError, _Interrupted) as exc:
            problem = describe_failure(exc)
        if progress.done > furthest:
            pauses = iter(PAUSES)
            furthest = progress.done
        # If nothing has ever arrived, the URL is more likely wrong than the network down.
        if not (progress.total or present) or (pause := next(pauses, None)) is None:
            advice = ["Start the download again to continue it"] if furthest else []
            raise DownloadFailed(f"cannot download {redacted_url(url)}: {problem}", advice=advice)
        log.info(
            "the download of %s was interrupted (%s); continuing in %d s", redacted_url(url), problem, pause
        )
        await trio.sleep(pause)


async def _append(client: AsyncClient, url: str, file: Path, progress: ImportProgress) -> None:
    """Make one attempt to download the rest of `file`, and save what arrives.

    Raises `_Interrupted` if only a part arrived, `BadImage` above 4 GiB, and `Refused` if the disk is too
    full.
    """
    present = await _in_thread(lambda: file.stat().st_size)
    async with request(client, url, present) as response, body_of(response) as pieces:
        if response.status_code == 416 and present:
            return  # Nothing follows. The checksum shows whether the file is complete.
        done, total = _offset_and_size(response, url, present)
        if total > LARGEST_ISO:
            raise BadImage(f"{redacted_url(url)} has {total} bytes, the limit is 4 GiB")
        await _in_thread(lambda: require_free_space(file.parent, total - present))
        progress.at(done, total)
        piece = bytearray()

        def write() -> None:
            with file.open("r+b") as target:
                target.seek(done)
                target.write(piece)
                target.truncate()

        async def save() -> None:
            nonlocal done
            if done + len(piece) > LARGEST_ISO:
                raise BadImage(f"{redacted_url(url)} is larger than the limit of 4 GiB")
            await _in_thread(write)
            done += len(piece)
            piece.clear()
            progress.at(done, max(total, done))

        problem = ""
        try:
            async for data in pieces:
                piece += data
                if len(piece) >= PIECE:
                    await save()
        except HTTPError as exc:
            problem = describe_failure(exc)
        await save()
        if problem or done < total:
            raise _Interrupted(problem or "the server sent only a part")


def _offset_and_size(response: Response, url: str, present: int) -> tuple[int, int]:
    """Return the offset in the file at which the response body starts, and the size of the whole file.

    The size is 0 if the server does not say. Raises `_Interrupted` for a temporary error status, and
    `DownloadFailed` for any other error or a wrong range.
    """
    status = f"the server answered {response.status_code}"
    if response.status_code in RETRY_STATUSES:
        raise _Interrupted(status)
    if response.status_code == 200:  # also from a server that ignores `Range`
        return 0, int(response.headers.get("Content-Length", 0))
    if response.status_code != 206:
        raise DownloadFailed(f"cannot download {redacted_url(url)}: {status}")
    part = re.fullmatch(
        r"bytes ([0-9]{1,18})-[0-9]+/([0-9]{1,18}|\*)", response.headers.get("Content-Range", "")
    )
    if part is None or int(part[1]) > present:
        raise DownloadFailed(
            f"cannot download {redacted_url(url)}: the server sent another part than requested"
        )
    return int(part[1]), int(part[2].replace("*", "0"))


def _digest(file: Path) -> str:
    """Return the SHA-256 of a file in hexadecimal. Call it in a worker thread; it can be cancelled."""
    digest = sha256()
    with file.open("rb") as content:
        while piece := content.read(PIECE):
            trio.from_thread.check_cancelled()
            digest.update(piece)
    return digest.hexdigest()


async def _in_thread[T](work: Callable[[], T]) -> T:
    """Run `work` in a worker thread, and convert an `OSError` to `Refused`."""
    try:
        return await trio.to_thread.run_sync(work)
    except OSError as exc:
        raise explain(exc) from exc
