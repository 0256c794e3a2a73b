"""Gives the new system the packages of the old one, with their versions, holds and marks."""

from collections.abc import Mapping, Sequence
from importlib.resources import files

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.config_backup.tar import encode
from provd.host_os.restore.apt.packages import PINNED_KERNEL, Course, Offer, Package, installed, offers
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.plan import Plan
from provd.host_os.restore.preview import shown
from provd.host_os.scripts import HELPERS, Run, cause, run_script
from provd.proxmox.ssh.shell import shell

_INSTALL = HELPERS + files(__package__).joinpath("install.sh").read_text()

# One source that fails must not cost the packages of the others.
_OFFERS = f"""\
{HELPERS}apt update 2>"$d/update"
apt-cache policy "$@" >"$d/offers"
"""

# A new kernel, driver or microcode takes effect at the next start.
_RESTART_FOR = ("-kernel-", "-dkms", "-microcode", "firmware")


async def restore(run: Run, plan: Plan, new: Settings) -> Sequence[str]:
    """Returns what it changed. Raises `ProfileFailed` after it has done what it could."""
    chosen, present = plan.packages(new.release), installed(new)
    promised = chosen.unmet(present, Course.CARRIED)
    wanted = [*promised, *chosen.unmet(present, Course.IF_OFFERED)]
    failed, problem = await _install(run, plan, new, wanted) if wanted else (set(), "")
    done = [one for one in wanted if one.name not in failed]
    marks = chosen.marks({**present, **{one.name: Package(name=one.name, is_manual=True) for one in done}})
    for command, names in marks.items():
        if names:
            await run_script(run, 'apt-mark "$@" >&2', command, *names)
    if any(word in one.name for one in done for word in _RESTART_FOR):
        await run_script(run, "restart_wanted")
    changes = [*(one.name for one in done), *(f"the hold of {name}" for name in marks["hold"])]
    missing = [one.name for one in promised if one.name in failed]
    kernel = plan.pinned_kernel(new.release)
    is_pinned = new.lines(PINNED_KERNEL) == [kernel] == new.lines("provd/kernel")
    if kernel and not is_pinned and not any(kernel in name for name in missing):
        await drivers.pin(run, kernel)
        if new.lines("provd/kernel") != [kernel]:
            await run_script(run, "restart_wanted")
        changes.append(f"the pin of the kernel {kernel}")
    if missing:
        raise ProfileFailed(f"not installed: {shown(missing)}. {problem}")
    return changes


async def _install(run: Run, plan: Plan, new: Settings, wanted: Sequence[Package]) -> tuple[set[str], str]:
    """Returns the names of those that failed, and why."""
    chosen = plan.packages(new.release)
    found = Settings(await transfer.read_facts(run, _OFFERS, *(one.name for one in wanted)))
    offered = offers(found.read("provd/offers"))
    requests = {one.name: _request(one, offered.get(one.name, {}), exact=chosen.is_exact) for one in wanted}
    failed = {name for name, request in requests.items() if not request}
    problems = [line[3:] for line in found.lines("provd/update") if line.startswith("E: ")][:1]
    problems += ["No source offers the version that is held"] if failed else []
    option = "--no-install-recommends" if chosen.is_exact else "--install-recommends"
    needed = encode("\n".join({"proxmox-ve", *chosen.every}))
    # An old version may not fit the libraries of the new system.
    free = {one.name for one in wanted if not one.is_fixed and "=" in requests[one.name]}
    names = list(filter(None, requests.values()))
    while names:
        done = await run(shell(_INSTALL, option, *names), needed)
        if done.exit_status != 0:
            raise ProfileFailed(cause(done))
        left = set(done.stdout.split())
        names = sorted(left & free)
        failed, free = failed | (left - free), set()
        problems += [cause(done)] if left.difference(names) else []
    return failed, ". ".join(problems)


def _request(package: Package, offered: Mapping[str, Offer], *, exact: bool) -> str:
    """Empty: it must not be installed in another version."""
    if exact and package.version in offered:
        return f"{package.name}={package.version}"
    return "" if exact and package.is_held else package.name
