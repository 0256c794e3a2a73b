"""How a trial ends early."""

from subprocess import CalledProcessError

import httpx

from deploy.lab.vm_guest.packages import CannotFetch
from provd.domain.errors import flatten_errors


class Failed(RuntimeError):
    """The trial cannot go on. The text has the cause."""


EXPECTED = (RuntimeError, OSError, httpx.HTTPError, CalledProcessError, CannotFetch)
"""What provd, the machines and this computer can raise. Anything else is a bug of the lab."""


def cause_of(group: BaseExceptionGroup[Exception]) -> str:
    """Return the text of the first error in the group."""
    error = flatten_errors(group)[0]
    if isinstance(error, httpx.HTTPError):
        return f"provd does not answer: {str(error) or type(error).__name__}"
    if isinstance(error, CalledProcessError):
        return f"`{' '.join(error.cmd)}` has failed: {error.stderr.strip()}"
    return str(error)
