"""Archives like those that hosts send."""

import io
import tarfile
from collections.abc import Mapping


def archive_of(files: Mapping[str, str]) -> bytes:
    """A tar.gz file."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w:gz") as tar:
        for name, text in files.items():
            member = tarfile.TarInfo(name)
            member.size = len(text)
            tar.addfile(member, io.BytesIO(text.encode()))
    return buffer.getvalue()
