"""Removes old kernels. dpkg runs detached on the node, as apt does for an update."""

from collections.abc import Sequence
from importlib.resources import files

from provd.domain.errors import ClusterFailed
from provd.domain.updates.kernels import Kernel
from provd.host_os.apt import commands
from provd.host_os.apt.replies import parse_log
from provd.host_os.scripts import Run

_SCRIPT = commands.HEAD + files(__package__).joinpath("remove.sh").read_text()

FINISH_REMOVAL = "If `dpkg --audit` lists an old kernel, correct the cause and run `dpkg --purge PACKAGE`"
LAST_LINES = 6


async def begin(run: Run, name: str, running: str, kernels: Sequence[Kernel]) -> None:
    """Start to purge the packages of `kernels` on a node, as the background run `name`.

    `running` is the release of the running kernel. It does nothing if that run has begun. Raises
    `ClusterFailed`.
    """
    done = await run(
        commands.detach_command(name, _SCRIPT, running, *(" ".join(kernel.packages) for kernel in kernels))
    )
    if done.exit_status != 0:
        raise ClusterFailed(f"dpkg could not be started: {done.last_lines}")


async def wait(run: Run, name: str) -> bool:
    """Wait until the kernel removal `name` has succeeded and return True, or False if it has not begun.

    Raises `ClusterFailed`, also if dpkg has failed.
    """
    lines: list[str] = []
    while (done := await run(commands.log_command(name, len(lines)))).exit_status != commands.NOT_STARTED:
        log = parse_log(done)
        lines += log.lines
        if log.state == "0":
            return True
        if log.state != "running" and not log.lines:
            raise ClusterFailed(" ".join([*filter(None, lines)][-LAST_LINES:]) or "dpkg was interrupted")
    return False
