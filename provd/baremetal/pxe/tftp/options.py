"""Negotiates the TFTP options of a request (RFC 2347).

The OACK contains only options that the client requested, spelled as in the request: strict firmware aborts
otherwise. Unsupported options are left out.
"""

from collections.abc import Callable, Iterable

from attrs import frozen

VALID: dict[str, range] = {
    "blksize": range(8, 65_465),  # RFC 2348
    "timeout": range(1, 256),  # RFC 2349
    "tsize": range(1 << 63),  # RFC 2349
    "windowsize": range(1, 65_536),  # RFC 7440 §3
}
LONGEST_NUMBER = 19


@frozen(kw_only=True)
class Bounds:
    """The largest accepted values."""

    blksize: int = 1468
    """The largest block in bytes, which fits an MTU of 1500. Boot ROMs and VPN links may drop fragments."""
    windowsize: int = 64
    """The largest window in blocks, which fits the default send buffer."""


@frozen(kw_only=True)
class Terms:
    """The negotiated parameters of a transfer. The defaults are TFTP without options."""

    blksize: int = 512
    windowsize: int = 1
    timeout: int | None = None
    """Seconds until the first retransmission, if the client requested it."""
    answer: tuple[tuple[str, str], ...] = ()
    """The content of the OACK. Empty: no OACK, the transfer starts with DATA."""


DEFAULT_TERMS = Terms()
MOST: dict[str, Callable[[Bounds], int]] = {
    "blksize": lambda bounds: bounds.blksize,
    "windowsize": lambda bounds: bounds.windowsize,
}


def negotiate(asked: Iterable[tuple[str, str]], *, size: int | None, bounds: Bounds) -> Terms:
    """Return a transfer's block size, window, timeout and OACK: the valid requested options, bounded.

    `size` is that of the file, or None if the size on the wire is unknown (netascii).
    """
    granted: dict[str, int] = {}
    answer = []
    for spelled, text in asked:
        name = spelled.lower()
        value = _number(text)
        if name in granted or value not in VALID.get(name, ()):
            continue
        if name == "tsize":
            if size is None:
                continue
            value = size
        granted[name] = min(value, MOST[name](bounds)) if name in MOST else value
        answer.append((spelled, str(granted[name])))
    return Terms(
        blksize=granted.get("blksize", DEFAULT_TERMS.blksize),
        windowsize=granted.get("windowsize", DEFAULT_TERMS.windowsize),
        timeout=granted.get("timeout"),
        answer=tuple(answer),
    )


def _number(text: str) -> int:
    """Parse a decimal number, or return -1 if the text is not one."""
    return int(text) if text.isascii() and text.isdigit() and len(text) <= LONGEST_NUMBER else -1
