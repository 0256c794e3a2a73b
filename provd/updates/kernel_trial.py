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
"""How many lines of the journal of a failed boot are kept."""


class TrialState(StrEnum):
    """How far the trial of a new kernel has come on a node."""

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
    """What a node reports about the trial of a new kernel."""

    state: TrialState = TrialState.NONE
    new_kernel: str = ""
    old_kernel: str = ""
    reset_helps: bool = False
    """Whether a reset of the hanging node starts the old kernel."""
    journal: tuple[str, ...] = ()
    """After a fallback, its reason and the last errors of the failed boot."""

    @property
    def is_unprotected(self) -> bool:
        """Whether the node will boot a new kernel without a fallback to the old one.

        `arm` finds none if the running kernel is removed, or if the boot loader ignores a pin.
        """
        return self.state is TrialState.NONE and self.new_kernel not in ("", self.old_kernel)


async def arm(run: Run, peers: Sequence[str], unpin_for: str = "") -> Trial:
    """Set the node up to try its new kernel once at the next boot, and return the state of that trial.

    It ends an earlier trial. `peers` are the addresses of the other nodes, with which the node tests its
    network. The kernel `unpin_for` is tried in spite of a pin, and the pin ends if it passes. Raises
    `ClusterFailed`.
    """
    return await _run_script(
        run, "arm", unpin_for, *filter(_is_address, peers), stdin=f'{SCRIPT}main "$@"\n'.encode()
    )


async def read_trial(run: Run) -> Trial:
    """Read the state of the kernel trial from the node. Raises `ClusterFailed`."""
    return await _run_script(run, "report")


async def end(run: Run) -> None:
    """End the kernel trial on the node, and remove what `arm` has installed.

    A kernel on trial passes, and the pin of a fallback stays. Raises `ClusterFailed`.
    """
    await _run_script(run, "end")


def _is_address(text: str) -> bool:
    """Whether the text is an IP address. A node without a network cannot resolve a name."""
    try:
        ip_address(text)
    except ValueError:
        return False
    return True


async def _run_script(run: Run, *words: str, stdin: bytes = b"") -> Trial:
    """Run kernel_trial.sh on the node with these arguments, and parse the state that it prints.

    Raises `ClusterFailed`, also for an unknown state.
    """
    facts = named_facts(await run(shell(f'{SCRIPT}main "$@"', *words), stdin))
    state = "".join(facts["state"])
    if state not in set(TrialState):
        raise ClusterFailed(f"the trial of its kernel has the unknown state '{one_line(state)}'")
    return Trial(
        state=TrialState(state),
        new_kernel=one_line("".join(facts["new"])),
        old_kernel=one_line("".join(facts["old"])),
        reset_helps=bool(facts["reset_helps"]),
        journal=tuple(one_line(line, 300) for line in facts["journal"][:MOST_LINES]),
    )
