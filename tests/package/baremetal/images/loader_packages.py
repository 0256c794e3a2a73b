"""Debian packages with signed boot loaders."""

import io
import tarfile


def package(path: str, content: bytes, compression: str = "xz") -> bytes:
    """A Debian package with one file."""
    return package_of({path: content}, compression)


def package_of(contents: dict[str, bytes | str], compression: str = "xz") -> bytes:
    """A text is the target of a symbolic link."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode=f"w:{compression}") as files:
        for path, content in contents.items():
            entry = tarfile.TarInfo(path)
            if isinstance(content, str):
                entry.type = tarfile.SYMTYPE
                entry.linkname = content
                files.addfile(entry)
            else:
                entry.size = len(content)
                files.addfile(entry, io.BytesIO(content))
    parts = {
        "debian-binary": b"2.0\n",
        "control.tar.xz": b"odd",
        f"data.tar.{compression}": archive.getvalue(),
    }
    return b"!<arch>\n" + b"".join(
        f"{name:16}{0:<12}{0:<6}{0:<6}{100644:<8}{len(data):<10}`\n".encode() + data + b"\n" * (len(data) % 2)
        for name, data in parts.items()
    )
