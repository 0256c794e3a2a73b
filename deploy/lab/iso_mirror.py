"""A mirror of Proxmox's ISO directory, with small installer images. The lab serves it at /iso."""

import re
from collections.abc import Mapping
from functools import cache
from hashlib import sha256

from deploy.lab.installer_image import installer_iso

RELEASES = ("9.1", "9.2")

Reply = tuple[int, Mapping[str, str], bytes]
"""Status, headers and body."""


@cache
def files() -> dict[str, bytes]:
    isos = {f"proxmox-ve_{release}-1.iso": installer_iso(release) for release in RELEASES}
    isos["proxmox-ve_9.2-1-arm64.iso"] = installer_iso("9.2", arm64=True)
    sums = "".join(f"{sha256(content).hexdigest()}  {name}\n" for name, content in isos.items())
    return isos | {"SHA256SUMS": sums.encode()}


def reply(content: bytes | None, wanted_range: str) -> Reply:
    """The response to a GET for a file, which may be missing. Knows only ranges that go to the end."""
    if content is None:
        return 404, {}, b"no such file\n"
    if (match := re.fullmatch(r"bytes=([0-9]+)-", wanted_range)) is None:
        return 200, {}, content
    start = int(match[1])
    size = len(content)
    if start >= size:
        return 416, {"content-range": f"bytes */{size}"}, b""
    return 206, {"content-range": f"bytes {start}-{size - 1}/{size}"}, content[start:]
