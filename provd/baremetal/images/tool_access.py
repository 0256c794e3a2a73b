"""Decides which machine may download the files that it boots once.

Each boot has its own secret URL, which is given out only in the boot script and works for an hour.
"""

import hmac

from attrs import frozen

from provd.baremetal.images.composite_file import CompositeFile
from provd.baremetal.images.installer_access import InstallerAccess, Served
from provd.baremetal.images.installer_files import etag, find
from provd.baremetal.images.samples import ImageSamples
from provd.baremetal.images.tools import Tools
from provd.domain.baremetal.boot_once import BootOnce
from provd.domain.hosts import HostId
from provd.store.baremetal import boot_once
from provd.store.database import Store, now, timestamp
from provd.system.keys import Seal

PREFIX = "tool"


@frozen(eq=False)
class ToolAccess:
    """Gives each one-time boot of a tool a secret URL, and resolves requests for its files."""

    image_url: str
    tools: Tools
    store: Store
    seal: Seal

    def base_url(self, boot: BootOnce) -> str:
        """Return the secret URL below which a host downloads the program and initrd of this one-time boot."""
        return f"{self.image_url}/{self._token(boot)}"

    def find(self, token: str, name: str) -> Served | None:
        """Return the program or initrd of a one-time boot, or None if the token is invalid or has expired.

        `name` is `program` or `initrd`. Raises `BadImage` if the file is missing.
        """
        prefix, _, rest = token.partition("-")
        digits = rest.partition("-")[0]
        if prefix != PREFIX or not (digits.isascii() and digits.isdecimal() and len(digits) <= 18):
            return None
        boot = self.store.read(lambda db: boot_once.find(db, HostId(int(digits))))
        if boot is None or not boot.serves_files(now()):
            return None
        if not hmac.compare_digest(token.encode(errors="replace"), self._token(boot).encode()):
            return None
        tool = {"program": boot.program, "initrd": boot.initrd}.get(name)
        if tool is None:
            return None
        file = find(self.tools.path(tool))
        whole = CompositeFile((file.whole,), etag(tool, file))
        return Served(name=name, file=whole, host_id=boot.host_id, operation_id=None)

    def _token(self, boot: BootOnce) -> str:
        """Return the URL token of a one-time boot: the host's id and a secret derived from its time."""
        secret = self.seal.token(f"hosts/{boot.host_id}/boot-once/{timestamp(boot.set_at)}").reveal()
        # An HTTP cache selects the content by the last 16 digits (deploy/examples/image-cache.conf).
        return f"{PREFIX}-{boot.host_id}-{secret[:16]}-{secret[16:]}"


@frozen(eq=False)
class ServedFiles:
    """All files that machines download: installers, their samples, and tools."""

    installer_access: InstallerAccess
    tool_access: ToolAccess
    samples: ImageSamples

    def find(self, token: str, name: str) -> Served | None:
        """Return the sample, tool or installer file that the token gives access to, or None."""
        return (
            self.samples.find(token, name)
            or self.tool_access.find(token, name)
            or self.installer_access.find(token, name)
        )
