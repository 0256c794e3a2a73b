"""Tries a new kernel once. A unit on the node returns to the old one if the new one has no network."""

from collections.abc import Sequence
from enum import StrEnum
from importlib.resources import files
from ipaddress import ip_address

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.host_os.apt.replies import named_facts
from provd.host_os.restore.kernel.drivers import LOADER
from provd.host_os.scripts import Run
from provd.proxmox.ssh.shell import shell

SCRIPT = 'r="${PROVD_ROOT:-}"\n' + LOADER + files(__package__).joinpath("kernel_trial.sh").read_text()
MOST_LINES = 10


class State(StrEnum):
    NONE = "none"
    ARMED = "armed"
    """The next boot tries the new kernel."""
    TRYING = "trying"
    """The new kernel runs, and the old one is still pinned."""
    PASSED = "passed"
    FELL_BACK = "fell_back"
    """The old kernel runs again, and stays pinned."""


@frozen(kw_only=True)
class Trial:
    state: State = State.NONE
    new_kernel: str = ""
    old_kernel: str = ""
    reset_helps: bool = False
    """A reset of the hanging node starts the old kernel."""
    journal: tuple[str, ...] = ()
    """After a fallback: why, and the last errors of the failed boot."""

    @property
    def is_unprotected(self) -> bool:
        """`arm` has found no way back: the running kernel is removed, or the boot loader ignores a pin."""
        return self.state is State.NONE and self.new_kernel not in ("", self.old_kernel)


async def arm(run: Run, peers: Sequence[str], unpin_for: str = "") -> Trial:
    """Prepare a restart. `peers` are the addresses of the other nodes. It ends an earlier trial.

    The kernel `unpin_for` is tried in spite of a pin, and ends that if it passes. Raises `ClusterFailed`.
    """
    return await _call(
        run, "arm", unpin_for, *filter(_is_address, peers), stdin=f'{SCRIPT}main "$@"\n'.encode()
    )


async def read_trial(run: Run) -> Trial:
    """Raises `ClusterFailed`."""
    return await _call(run, "report")


async def end(run: Run) -> None:
    """Remove what `arm` has installed. A kernel on trial passes, and the pin of a fallback stays.

    Raises `ClusterFailed`.
    """
    await _call(run, "end")


def _is_address(text: str) -> bool:
    """A node without a network cannot resolve a name."""
    try:
        ip_address(text)
    except ValueError:
        return False
    return True


async def _call(run: Run, *words: str, stdin: bytes = b"") -> Trial:
    found = named_facts(await run(shell(f'{SCRIPT}main "$@"', *words), stdin))
    state = "".join(found["state"])
    if state not in set(State):
        raise ClusterFailed(f"the trial of its kernel has the unknown state '{one_line(state)}'")
    return Trial(
        state=State(state),
        new_kernel=one_line("".join(found["new"])),
        old_kernel=one_line("".join(found["old"])),
        reset_helps=bool(found["reset_helps"]),
        journal=tuple(one_line(line, 300) for line in found["journal"][:MOST_LINES]),
    )
