"""Serves a piece of an image, to test its download without offering an installer."""

import secrets
from collections.abc import AsyncIterator, Sequence
from contextlib import asynccontextmanager
from hashlib import sha256

from attrs import field, frozen

from provd.baremetal.images.composite_file import CompositeFile, Extent
from provd.baremetal.images.files import ImageFiles
from provd.baremetal.images.installer_access import Served
from provd.baremetal.images.installer_files import etag
from provd.domain.errors import BadImage
from provd.domain.hosts import HostId
from provd.store.images import Image
from provd.system.threads import lane

NAME = "sample"
PIECE = 64 << 10
"""The number of bytes that a sample takes from the end of each file."""


@frozen
class Sample:
    """The URL of a test download, and its expected checksum."""

    url: str
    sha256: str = ""
    """The expected SHA-256. Empty if any content will do."""


@frozen(eq=False)
class ImageSamples:
    image_url: str
    files: ImageFiles
    _offered: dict[str, Served] = field(init=False, factory=dict)

    @asynccontextmanager
    async def offer(self, image: Image, host_id: HostId) -> AsyncIterator[Sample]:
        """Serve the last bytes of an image's files at a temporary URL, and yield that URL and their SHA-256.

        The URL works until the block ends. Raises `BadImage`.
        """
        found = self.files.find(image)
        parts = tuple(file.whole.cut(max(0, file.size - PIECE), file.size) for file in found)
        digest = await lane(_digest).run(lambda: _digest(parts))
        # An HTTP cache selects the content by the last 16 digits, so it has to ask provd.
        token = f"{NAME}-{secrets.token_hex(8)}"
        file = CompositeFile(parts, etag(NAME, *found))
        self._offered[token] = Served(name=NAME, file=file, host_id=host_id, operation_id=None)
        try:
            yield Sample(f"{self.image_url}/{token}/{NAME}", digest)
        finally:
            del self._offered[token]

    def find(self, token: str, name: str) -> Served | None:
        """Return the sample that is offered under this token and name, or None."""
        return self._offered.get(token) if name == NAME else None


def _digest(parts: Sequence[Extent]) -> str:
    """Return the SHA-256 of the concatenated extents. Raises `BadImage` if a file cannot be read."""
    digest = sha256()
    for part in parts:
        try:
            with part.path.open("rb") as file:
                file.seek(part.offset)
                digest.update(file.read(part.length))
        except OSError as exc:
            raise BadImage(f"cannot read {part.path}: {exc.strerror}") from exc
    return digest.hexdigest()
