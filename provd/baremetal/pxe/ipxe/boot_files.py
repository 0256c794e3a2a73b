"""The files that firmware and iPXE may download by TFTP or HTTP.

Names are looked up in a table built at startup. They are never used as a path, so path traversal is
impossible.
"""

import logging
from collections.abc import Callable, Mapping
from contextlib import suppress
from enum import StrEnum

from attrs import frozen

from provd.baremetal.pxe.grub.scripts import start_script
from provd.baremetal.pxe.ipxe.loaders import Loader, Loaders
from provd.baremetal.pxe.ipxe.scripts import autoexec_script
from provd.domain.baremetal.architectures import Architecture
from provd.domain.baremetal.boot_loaders import GRUB, SHIM
from provd.domain.baremetal.machine_contacts import Hop
from provd.domain.errors import Invalid

log = logging.getLogger("provd.netboot")

AUTOEXEC = "autoexec.ipxe"
GRUB_CONFIG = "grub/grub.cfg"
"""The path at which Debian's network GRUB reads its script, from the server that it came from."""


class ContentType(StrEnum):
    EFI = "application/efi"
    """UEFI HTTP boot recognizes a program by this type or the suffix .efi."""
    SCRIPT = "text/plain; charset=utf-8"
    OTHER = "application/octet-stream"


@frozen(kw_only=True)
class BootFile:
    content: bytes
    content_type: ContentType
    hop: Hop
    """The boot step that a download of this file shows."""
    loader: str = ""
    """The name of the boot loader. Empty for a script."""


class BootFiles:
    """The boot loaders and start scripts by name.

    `autoexec` builds autoexec.ipxe for the client's base URL.
    """

    def __init__(self, loaders: Loaders, autoexec: Callable[[str], str] = autoexec_script) -> None:
        self._autoexec = autoexec
        self.use(loaders)

    def use(self, loaders: Loaders) -> None:
        """Serve these loaders from now on."""
        self._builds = _table(loaders)
        self._ipxe = loaders.usual.get(Architecture.X64)
        # The iPXE of Debian 13 reads it from the root of the TFTP server; iPXE 2.0.0, and any iPXE started by
        # HTTP, from the directory of the running build.
        folders = {name.rpartition("/")[0] for name in self._builds}
        self._scripts = {AUTOEXEC, *(f"{folder}/{AUTOEXEC}" for folder in folders if folder)}

    def find(self, name: str, *, base_url: str) -> BootFile | None:
        """Return the boot loader or start script `name` for a client that uses `base_url`, or None.

        Some firmware sends backslashes or a leading slash.
        """
        name = name.replace("\\", "/").removeprefix("/")
        if name in self._scripts:
            script = self._autoexec(base_url).encode("ascii")
            return BootFile(content=script, content_type=ContentType.SCRIPT, hop=Hop.IPXE)
        if name == GRUB_CONFIG and self._ipxe is not None:
            with suppress(Invalid):  # GRUB has no HTTPS
                script = start_script(base_url, self._ipxe.name).encode("ascii")
                return BootFile(content=script, content_type=ContentType.SCRIPT, hop=Hop.SHIM)
        if (loader := self._builds.get(name)) is None:
            return None
        try:
            return _file_of(loader)
        except OSError as exc:
            log.warning("%s cannot be read: %s", loader.path, exc.strerror)
            return None

    def read(self, name: str, *, base_url: str) -> bytes | None:
        """Return the content of the boot loader or start script `name`, or None if there is no such file."""
        file = self.find(name, base_url=base_url)
        return file.content if file is not None else None

    def at(self, base_url: str) -> ServedBootFiles:
        """Return a view of these files for a server whose clients all reach provd at `base_url`."""
        return ServedBootFiles(self, base_url)


@frozen
class ServedBootFiles:
    """The boot files with a fixed base URL, as the TFTP server reads them."""

    files: BootFiles
    base_url: str

    def read(self, name: str) -> bytes | None:
        """Return the content of the boot loader or start script `name`, or None if there is no such file."""
        return self.files.read(name, base_url=self.base_url)


def _table(loaders: Loaders) -> Mapping[str, Loader]:
    """Return the boot loaders by the names that clients request. BIOS builds are also listed as NAME.0."""
    # Some PXE ROMs append ".0" to every name.
    bios = {
        f"{name}.0": loader
        for name, loader in loaders.by_name.items()
        if loader.architecture is Architecture.BIOS
    }
    return {**loaders.by_name, **bios}


def _file_of(loader: Loader) -> BootFile:
    """Return a boot loader's content, content type and boot step. Raises `OSError` if it cannot be read."""
    is_bios = loader.architecture is Architecture.BIOS
    return BootFile(
        content=loader.content,
        content_type=ContentType.OTHER if is_bios else ContentType.EFI,
        hop=Hop.SHIM if loader.name in (SHIM, GRUB) else Hop.LOADER,
        loader=loader.name,
    )
