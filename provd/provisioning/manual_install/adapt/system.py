"""The name, clock and SSH keys. Each function can run again, and raises `ProfileFailed`."""

from collections.abc import Awaitable, Callable, Sequence
from importlib.resources import files

from provd.domain.errors import ProfileFailed
from provd.domain.hosts import IPAddress
from provd.domain.provisioning.install_plan import InstallPlan
from provd.domain.text.wording import duration
from provd.host_os.scripts import Run, run_script

TIME = "date +%s"
TOLERATED_SECONDS = 5

_NAME = files(__package__).joinpath("name.sh").read_text()

_IS_SYNCHRONIZED = "timedatectl show --property=NTPSynchronized --value || true"

# Unlike `date`, this also sets the hardware clock. It refuses while a time service runs.
_SET_CLOCK = """\
systemctl stop chrony
timedatectl set-time "@$1"
status=$?
systemctl start chrony
exit "$status"
"""

_ADD_KEYS = """\
keys="$r/root/.ssh/authorized_keys"
for key; do grep -qsF -- "$key" "$keys" || printf '\\n%s\\n' "$key" >>"$keys" || exit; done
"""

_DROP_KEYS = """\
sed -i -e "\\|$1|b" -e '/ provd-operation$/d' "$r/root/.ssh/authorized_keys2"
"""

Clock = Callable[[], Awaitable[int]]
"""Returns the seconds since 1970."""


async def set_name(run: Run, plan: InstallPlan, address: IPAddress) -> str:
    """Also sets the time zone and the name server."""
    server = str(plan.address.dns) if plan.address is not None else ""
    return await run_script(run, _NAME, plan.hostname, plan.domain, str(address), plan.timezone, server)


async def add_keys(run: Run, keys: Sequence[str]) -> None:
    if keys:
        await run_script(run, _ADD_KEYS, *keys)


async def drop_earlier_keys(run: Run, own: str) -> None:
    """An attempt that has failed has left its temporary key. `own` is the body of the present one."""
    await run_script(run, _DROP_KEYS, own)


def parse_time(output: str) -> int:
    """Reads the output of `TIME`."""
    try:
        return int(output)
    except ValueError as exc:
        raise ProfileFailed("`date` did not print the time") from exc


async def set_clock(run: Run, reference: Clock, *, may_go_back: bool) -> str:
    """Returns what it changed. A system that has reached a time server knows best."""
    ahead = await _ahead(run, reference)
    if not ahead or await run_script(run, _IS_SYNCHRONIZED) == "yes":
        return ""
    error = f"{duration(abs(ahead))} {'ahead' if ahead > 0 else 'behind'}"
    if ahead > 0 and not may_go_back:
        raise ProfileFailed(f"it is {error} of provd's, and provd cannot tell which one is right")
    await run_script(run, _SET_CLOCK, str(await reference()))
    if await _ahead(run, reference):
        raise ProfileFailed(f"it was {error}, and is still wrong")
    return f"its clock was {error}"


async def _ahead(run: Run, reference: Clock) -> int:
    """The reference is read before and after, so a slow answer does not count as a wrong clock."""
    before, own, after = await reference(), parse_time(await run_script(run, TIME)), await reference()
    ahead = own - min(max(own, before), after)
    return ahead if abs(ahead) > TOLERATED_SECONDS else 0
