"""Builds the response for an image file: status, headers, and the requested bytes.

This module has no I/O. `image_server.py` checks the access and sends the bytes.
"""

import re
from collections.abc import Sequence
from http import HTTPStatus

import h11
from attrs import frozen

from provd.baremetal.images.composite_file import Extent, Part
from provd.baremetal.images.installer_access import Served

TARGET = re.compile(rb"(?:https?://[^/?#]+)?/([0-9A-Za-z-]{1,100})/([0-9A-Za-z.-]{1,100})", re.IGNORECASE)
"""Servers must accept absolute URLs, although only proxies send them (RFC 9112 §3.2.2)."""
RANGE = re.compile(rb"bytes=[ \t]*(?:([0-9]{1,100})-([0-9]{0,100})|-([0-9]{1,100}))[ \t]*", re.IGNORECASE)
PRIVATE, SHARED = "no-store", "public, max-age=2592000"
"""Values of Cache-Control, for an HTTP cache at server.image_url."""
ENTITY_TAG = re.compile(rb'(W/)?("[\x21\x23-\x7e\x80-\xff]*")')


@frozen(kw_only=True)
class Reply:
    status: HTTPStatus
    headers: Sequence[tuple[str, str]] = ()
    length: int | None = 0
    """The value of Content-Length; None for a 304, which has no content."""
    content: "Content | None" = None
    last: bool = False
    """Close the connection afterwards."""


@frozen
class Content:
    """The bytes from `start` to `stop` (exclusive)."""

    served: Served
    start: int
    stop: int

    def parts(self) -> tuple[Part, ...]:
        return self.served.file.slice(self.start, self.stop)

    @property
    def headers(self) -> list[tuple[str, str]]:
        # Bytes from files are the same for all operations. Generated ones can have the operation's token.
        shared = not self.served.file.private and all(isinstance(part, Extent) for part in self.parts())
        return [
            ("ETag", self.served.file.etag),
            ("Cache-Control", SHARED if shared else PRIVATE),
            ("Accept-Ranges", "bytes"),
            ("Content-Type", "application/octet-stream"),
        ]


def refusal(status: int, *headers: tuple[str, str]) -> Reply:
    return Reply(status=HTTPStatus(status), headers=headers, last=True)


def parse_target(target: bytes) -> tuple[str, str] | None:
    """Token and file name in a request target; None for other targets."""
    match = TARGET.fullmatch(target)
    return (match[1].decode(), match[2].decode()) if match is not None else None


def reply_to(request: h11.Request, served: Served) -> Reply:
    """The response to a GET or HEAD of an existing file, as in RFC 9110 §13.2.2."""
    size, etag = served.file.size, served.file.etag
    validator = [("ETag", etag), ("Cache-Control", PRIVATE)]
    if_match = values(request, b"if-match")
    if if_match and not lists(if_match, etag, weak=False):
        return Reply(status=HTTPStatus.PRECONDITION_FAILED, headers=validator)
    if lists(values(request, b"if-none-match"), etag, weak=True):
        return Reply(status=HTTPStatus.NOT_MODIFIED, headers=validator, length=None)

    if request.method == b"HEAD":  # Range is defined for GET only (RFC 9110 §14.2)
        return Reply(status=HTTPStatus.OK, headers=Content(served, 0, size).headers, length=size)
    part = None
    if is_of_this_file(values(request, b"if-range"), etag):
        part = byte_range(values(request, b"range"), size)
    if part == ():
        headers = [*validator, ("Content-Range", f"bytes */{size}")]
        return Reply(status=HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE, headers=headers)
    start, stop = part or (0, size)
    content = Content(served, start, stop)
    headers = content.headers
    if part:
        headers.append(("Content-Range", f"bytes {start}-{stop - 1}/{size}"))
    return Reply(
        status=HTTPStatus.PARTIAL_CONTENT if part else HTTPStatus.OK,
        headers=headers,
        length=stop - start,
        content=content,
    )


def byte_range(lines: Sequence[bytes], size: int) -> tuple[int, int] | tuple[()] | None:
    """Start and stop of a single range (RFC 9110 §14.1.2); () if it is outside the file.

    None for several or invalid ranges: then the response is the whole file (§14.2).
    """
    match = RANGE.fullmatch(lines[0]) if len(lines) == 1 else None
    if match is None:
        return None
    if match[3]:
        start, stop = max(size - int(match[3]), 0), size
    else:
        start, stop = int(match[1]), int(match[2]) + 1 if match[2] else size
        if match[2] and stop <= start:
            return None
    return (start, min(stop, size)) if start < min(stop, size) else ()


def is_of_this_file(if_range: Sequence[bytes], etag: str) -> bool:
    """Whether the client's partial file is of this version (RFC 9110 §13.1.5). Dates never match."""
    return not if_range or list(if_range) == [etag.encode()]


def lists(lines: Sequence[bytes], etag: str, *, weak: bool) -> bool:
    """Whether a list of entity tags contains this one (RFC 9110 §8.8.3.2), or is `*`."""
    text = b",".join(lines).strip()
    return text == b"*" or any(
        tag == etag.encode() and (weak or not prefix) for prefix, tag in ENTITY_TAG.findall(text)
    )


def values(request: h11.Request, name: bytes) -> list[bytes]:
    return [value for key, value in request.headers if key == name]
