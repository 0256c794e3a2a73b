"""Whether NTP synchronizes the system clock: adjtimex(2), read only."""

import ctypes
import errno
import os
import sys
from pathlib import Path

from provd.domain.checks import Check, ok, unknown, warning
from provd.system.small_files import exists

TIMESYNCD = Path("/run/systemd/timesync/synchronized")
"""systemd-timesyncd touches it after it has set the clock (systemd-timesyncd.service(8))."""

TIMEX_SIZE = 256
"""The size of the buffer for struct timex, which has 208 bytes where a long has eight."""
STATUS_AT = 40
"""The offset of `status` in struct timex: after `modes`, padded, and four longs."""
STA_UNSYNC = 0x40

SET_CLOCK = "Run `timedatectl set-ntp true`, or `apt install chrony`. For a container, do that on its host."


def check_clock() -> Check:
    """Check whether NTP synchronizes the system clock. The result is unknown if the kernel does not tell."""
    try:
        synchronized = exists(TIMESYNCD) or not status() & STA_UNSYNC
    except OSError as exc:
        return unknown("clock", f"provd cannot see whether NTP synchronizes the clock: {exc.strerror}.")
    if synchronized:
        return ok("clock", "NTP synchronizes the clock of this machine.")
    return warning(
        "clock",
        "NTP does not synchronize the clock of this machine.",
        advice=f"{SET_CLOCK} Certificates and join tickets need the correct time.",
    )


def status() -> int:
    """Return the kernel's clock status (STA_ bits).

    Raises `OSError`, for example if a container forbids the call.
    """
    if sys.maxsize < 2**32:
        raise OSError(errno.ENOSYS, "struct timex is known for 64-bit machines only")
    libc = ctypes.CDLL(None, use_errno=True)
    timex = ctypes.create_string_buffer(TIMEX_SIZE)
    if libc.adjtimex(timex) < 0:
        number = ctypes.get_errno()
        raise OSError(number, os.strerror(number))
    return int.from_bytes(timex.raw[STATUS_AT : STATUS_AT + 4], sys.byteorder)
