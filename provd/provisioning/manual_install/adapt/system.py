"""Sets a system's name and SSH keys. Each function can run again, and raises `ProfileFailed`."""

from collections.abc import Sequence
from importlib.resources import files

from provd.domain.hosts import IPAddress
from provd.domain.provisioning.install_plan import InstallPlan
from provd.host_os.scripts import Run, run_script

_NAME = files(__package__).joinpath("name.sh").read_text()

_ADD_KEYS = """\
keys="$r/root/.ssh/authorized_keys"
for key; do grep -qsF -- "$key" "$keys" || printf '\\n%s\\n' "$key" >>"$keys" || exit; done
"""

_DROP_KEYS = """\
sed -i -e "\\|$1|b" -e '/ provd-operation$/d' "$r/root/.ssh/authorized_keys2"
"""


async def set_name(run: Run, plan: InstallPlan, address: IPAddress) -> str:
    """Set the system's host name, domain, time zone and DNS server, and return the script's output."""
    server = str(plan.address.dns) if plan.address is not None else ""
    return await run_script(run, _NAME, plan.hostname, plan.domain, str(address), plan.timezone, server)


async def add_keys(run: Run, keys: Sequence[str]) -> None:
    """Append the keys that are missing to root's `authorized_keys`."""
    if keys:
        await run_script(run, _ADD_KEYS, *keys)


async def drop_earlier_keys(run: Run, own: str) -> None:
    """Remove the temporary SSH keys that failed attempts have left.

    `own` is the body of the key that stays.
    """
    await run_script(run, _DROP_KEYS, own)
