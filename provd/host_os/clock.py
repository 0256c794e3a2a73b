"""Sets the clock of a new system that has not reached a time server."""

from collections.abc import Awaitable, Callable

from provd.domain.errors import ProfileFailed
from provd.domain.text.wording import duration
from provd.host_os.scripts import Run, run_script

TIME = "date +%s"
TOLERATED_SECONDS = 5

_IS_SYNCHRONIZED = "timedatectl show --property=NTPSynchronized --value || true"

# Unlike `date`, this also sets the hardware clock. It refuses while a time service runs.
_SET_CLOCK = """\
systemctl stop chrony
timedatectl set-time "@$1"
status=$?
systemctl start chrony
exit "$status"
"""

# A graph of Proxmox VE takes no value that is older than its last one. pmxcfs creates the files again.
_RESET_GRAPHS = """\
[ -d "$r/var/lib/rrdcached/db" ] || exit 0
systemctl stop rrdcached
find "$r/var/lib/rrdcached" -type f -delete
systemctl start rrdcached
"""
LONGEST_GAP_SECONDS = 3600
"""How long the graphs may stay empty after the clock has gone back."""

Clock = Callable[[], Awaitable[int]]
"""A function that returns the time in seconds since 1970."""


def parse_time(output: str) -> int:
    """Parse the output of `TIME` as seconds since 1970. Raises `ProfileFailed` if it is not a number."""
    try:
        return int(output)
    except ValueError as exc:
        raise ProfileFailed("`date` did not print the time") from exc


async def set_clock(run: Run, reference: Clock, *, may_go_back: bool) -> str:
    """Set the system's clock to `reference`, and return how wrong it was, or "" if it is unchanged.

    A system that has reached a time server is left alone. One that was far ahead loses its graphs, which
    would take no new values. Raises `ProfileFailed` if the clock is ahead and may not go back, or if it is
    still wrong afterwards.
    """
    ahead = await seconds_ahead(run, reference)
    if not ahead or await run_script(run, _IS_SYNCHRONIZED) == "yes":
        return ""
    error = f"{duration(abs(ahead))} {'ahead' if ahead > 0 else 'behind'}"
    if ahead > 0 and not may_go_back:
        raise ProfileFailed(f"it is {error} of provd's, and provd cannot tell which one is right")
    await run_script(run, _SET_CLOCK, str(await reference()))
    if await seconds_ahead(run, reference):
        raise ProfileFailed(f"it was {error}, and is still wrong")
    if ahead <= LONGEST_GAP_SECONDS:
        return f"its clock was {error}"
    try:
        await run_script(run, _RESET_GRAPHS)
    except ProfileFailed as exc:
        return f"its clock was {error}. If its graphs stay empty, see `systemctl status rrdcached`: {exc}"
    return f"its clock was {error}, so its graphs begin again"


async def seconds_ahead(run: Run, reference: Clock) -> int:
    """Return how many seconds the system's clock is ahead of `reference`: negative if behind, 0 if tolerable.

    The reference is read before and after, so a slow answer does not count as a wrong clock.
    """
    before = await reference()
    own = parse_time(await run_script(run, TIME))
    after = await reference()
    nearest_reference = min(max(own, before), after)
    ahead = own - nearest_reference
    return ahead if abs(ahead) > TOLERATED_SECONDS else 0
