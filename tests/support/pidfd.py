"""pidfd_open(2), which the module `os` of portable builds of Python lacks."""

import ctypes

_SYS_PIDFD_OPEN = 434
"""The same number on each architecture of Debian, except MIPS."""
_LIBC = ctypes.CDLL(None, use_errno=True)


def pidfd_open(pid):
    if (descriptor := _LIBC.syscall(_SYS_PIDFD_OPEN, pid, 0)) < 0:
        raise OSError(ctypes.get_errno(), "pidfd_open")
    return descriptor
