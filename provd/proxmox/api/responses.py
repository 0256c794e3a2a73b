"""Reads responses of the Proxmox VE API.

Unknown keys are ignored, because nodes can be newer than provd. A missing key or a wrong type is an
error. Only the status code says what failed: the messages differ between releases and are only quoted.

`asked` is the node and the path of the request, for messages.
"""

import re
from collections.abc import Mapping
from contextlib import suppress
from typing import Any

from provd.domain.errors import ClusterFailed, Invalid
from provd.domain.text import input_parser
from provd.domain.text.input_parser import InputErrors
from provd.system.http.http_client import Response

MEANINGS = {
    401: "the login has expired or is no longer valid",
    403: "the login has no permission for this",
    501: "this release of Proxmox VE does not support it",
    595: "it cannot reach the node in question, or its own pvedaemon",
    596: "the node in question is too slow, or has a new certificate that the others accept within a minute",
    599: "the node in question does not answer",
}
"""What each HTTP status means.

From 595 on they are pveproxy's own, for a request that it forwarded (pve-http-server).
"""


class NodeRefused(ClusterFailed):
    """A node answered with an error status."""

    def __init__(self, message: str, status: int) -> None:
        super().__init__(message)
        self.status = status


def parse_line(value: object, _: object) -> str:
    """Decode one line of text, and escape what is not printable.

    Proxmox VE sends each byte of a configuration file as one character. An editor writes UTF-8 there, and the
    API writes Latin-1.
    """
    if not isinstance(value, str) or re.search(r"[\n\ud800-\udfff]", value):
        raise Invalid("must be one line of text")
    text = value
    with suppress(UnicodeError):
        text = value.encode("latin-1").decode()
    if text.isprintable():
        return text
    return "".join(char if char.isprintable() else char.encode("unicode_escape").decode() for char in text)


def parse_number(value: object, _: object) -> int:
    """Parse a whole number, also from a text of digits.

    Perl does not distinguish 7 from "7", and values from corosync.conf are always text.
    """
    if isinstance(value, str) and value.isascii() and value.isdigit() and len(value) < 20:
        return int(value)
    return input_parser.whole_number(value)


def parse_flag(value: object, _: object) -> bool:
    """Parse 0 or 1, as a number or as text, into a bool. The empty text is Perl's own false."""
    if value not in (0, 1, "", "0", "1") or isinstance(value, float):
        raise Invalid("must be 0 or 1")
    return value in (1, "1")


PARSER = input_parser.new_parser(strict=False)
PARSER.register_structure_hook(str, parse_line)
PARSER.register_structure_hook(int, parse_number)
PARSER.register_structure_hook(bool, parse_flag)


def read_response(response: Response, asked: str) -> Any:
    """Return the `data` of a successful response. Raises `ClusterFailed` with the node's message."""
    try:
        document = response.json()
    except ValueError, RecursionError:
        document = None
    envelope = document if isinstance(document, dict) else {}
    if response.status_code != 200:
        meaning = MEANINGS.get(response.status_code)
        message = f"{asked} answered {error_text(response, envelope)}" + (f": {meaning}" if meaning else "")
        raise NodeRefused(message, response.status_code)
    if "data" not in envelope:
        raise unexpected(asked, "no JSON object with data")
    return envelope["data"]


def error_text(response: Response, envelope: dict[str, Any]) -> str:
    """Return one line with the status, the reason and the parameter errors of a failed request.

    The reason is in the body since libpve-http-server-perl 5.2 (2025), and before that only in the status
    line.
    """
    message = envelope.get("message")
    errors = envelope.get("errors")
    words = [str(response.status_code), message if isinstance(message, str) else response.reason_phrase]
    if isinstance(errors, dict):
        words += [f"({name}: {why})" for name, why in errors.items()]
    return clip(" ".join(words))


def rows(data: object, asked: str) -> list[dict[str, Any]]:
    """Return `data` if it is a list of JSON objects. Raises `ClusterFailed` otherwise."""
    if not isinstance(data, list) or not all(isinstance(row, dict) for row in data):
        raise unexpected(asked, "no list of objects")
    return data


def parse[T](shape: type[T], value: object, asked: str) -> T:
    """Convert a value from an API response to `shape`. Raises `ClusterFailed` if it does not fit."""
    try:
        return input_parser.parse(shape, value, PARSER)
    except InputErrors as exc:
        raise unexpected(asked, str(exc)) from exc


def parse_rows[T](shape: type[T], data: object, asked: str) -> list[T]:
    """Convert a list of JSON objects to `shape`. Raises `ClusterFailed` if any of them is invalid."""
    return [parse(shape, row, asked) for row in rows(data, asked)]


def with_underscores(row: Mapping[str, object]) -> Mapping[str, object]:
    """Return the row with underscores for the hyphens in its keys, and without null values."""
    return {key.replace("-", "_"): value for key, value in row.items() if value is not None}


def unexpected(asked: str, what: str) -> ClusterFailed:
    """Return the error for a malformed response to the request `asked`. `what` says what is wrong with it."""
    return ClusterFailed(f"{asked} sent an unexpected response: {clip(what)}")


def clip(text: str) -> str:
    """Return the text as one printable line of at most 300 characters."""
    return " ".join("".join(c if c.isprintable() else " " for c in text[:1000]).split())[:300]
