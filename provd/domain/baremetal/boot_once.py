"""A program that a host boots once from the network, instead of its local disk."""

import re
from datetime import datetime, timedelta

from attrs import frozen

from provd.domain.errors import Invalid
from provd.domain.hosts import CLOCK_TOLERANCE, HostId

FILES_FOR = timedelta(hours=1)
"""How long a machine can download the files after it got its boot script."""
LONGEST_MINUTES = 24 * 60

# iPXE has no quoting. `$`, `#`, `|`, `&` and `;` are special there.
_ARGUMENTS = re.compile(r"""[A-Za-z0-9 _.,:=/+@%~!*?^"'()\[\]{}<>-]{0,1000}""")


def parse_arguments(text: str) -> str:
    """Return the boot arguments if they are safe in an iPXE script, or raise `Invalid`."""
    if _ARGUMENTS.fullmatch(text) is None:
        raise Invalid("can have at most 1000 ASCII characters, and none of $ # | & ; ` \\", "arguments")
    return text


@frozen(kw_only=True)
class BootOnce:
    host_id: HostId
    program: str
    """The name of a tool: a kernel or an EFI program."""
    initrd: str | None
    arguments: str
    set_by: str
    set_at: datetime
    until: datetime
    started_at: datetime | None = None
    """When the machine got its boot script. It gets only one."""

    def is_offered(self, at: datetime) -> bool:
        """Whether the machine gets this program at `at`: it has not booted it, and the offer has not expired.

        A clock that is behind `set_at` is wrong, so the time may be over.
        """
        return self.started_at is None and self.set_at - CLOCK_TOLERANCE <= at < self.until

    def serves_files(self, at: datetime) -> bool:
        """Whether the machine may download the program's files: for `FILES_FOR` after its boot script."""
        return self.started_at is not None and (
            self.started_at - CLOCK_TOLERANCE <= at < self.started_at + FILES_FOR
        )
