"""Gives the new system the packages of the old one, with their versions, holds and marks."""

from collections.abc import Mapping, Sequence
from importlib.resources import files

from provd.domain.errors import ProfileFailed
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.config_backup.storage.tar import encode
from provd.host_os.restore.apt.packages import (
    PINNED_KERNEL,
    InstalledPackage,
    PackageOffer,
    PackageOutcome,
    installed,
    offers,
)
from provd.host_os.restore.kernel import drivers
from provd.host_os.restore.plan import RestorePlan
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


async def restore(run: Run, plan: RestorePlan, new: SystemFiles) -> Sequence[str]:
    """Install the old packages that the new system lacks, and restore their marks, holds and the kernel pin.

    Returns what it changed. If a promised package fails, it does the rest, and then raises `ProfileFailed`.
    """
    chosen = plan.packages(new.release)
    present = installed(new)
    promised = chosen.unmet(present, PackageOutcome.CARRIED)
    wanted = [*promised, *chosen.unmet(present, PackageOutcome.IF_OFFERED)]
    failed, problem = await _install(run, plan, new, wanted) if wanted else (set(), "")
    done = [package for package in wanted if package.name not in failed]
    marks = chosen.marks(
        {**present, **{package.name: InstalledPackage(name=package.name, is_manual=True) for package in done}}
    )
    for command, names in marks.items():
        if names:
            await run_script(run, 'apt-mark "$@" >&2', command, *names)
    if causes := [
        f"the package {package.name}"
        for package in done
        if any(word in package.name for word in _RESTART_FOR)
    ]:
        await run_script(run, 'restart_wanted "$@"', *causes)
    changes = [*(package.name for package in done), *(f"the hold of {name}" for name in marks["hold"])]
    missing = [package.name for package in promised if package.name in failed]
    kernel = plan.pinned_kernel(new.release)
    is_pinned = new.lines(PINNED_KERNEL) == [kernel] == new.lines("provd/kernel")
    if kernel and not is_pinned and not any(kernel in name for name in missing):
        await drivers.pin(run, kernel)
        if new.lines("provd/kernel") != [kernel]:
            await run_script(run, 'restart_wanted "$1"', f"the kernel {kernel}")
        changes.append(f"the pin of the kernel {kernel}")
    if missing:
        raise ProfileFailed(f"not installed: {shown(missing)}. {problem}")
    return changes


async def _install(
    run: Run, plan: RestorePlan, new: SystemFiles, wanted: Sequence[InstalledPackage]
) -> tuple[set[str], str]:
    """Install the `wanted` packages, and return the names of those that failed, and why.

    A package that fails in its old version is tried in any version, unless the owner has fixed its version.
    """
    chosen = plan.packages(new.release)
    facts = SystemFiles(await transfer.read_facts(run, _OFFERS, *(package.name for package in wanted)))
    offered = offers(facts.read("provd/offers"))
    requests = {
        package.name: _request(package, offered.get(package.name, {}), exact=chosen.is_exact)
        for package in wanted
    }
    failed = {name for name, request in requests.items() if not request}
    problems = [line[3:] for line in facts.lines("provd/update") if line.startswith("E: ")][:1]
    problems += ["No source offers the version that is held"] if failed else []
    option = "--no-install-recommends" if chosen.is_exact else "--install-recommends"
    needed = encode("\n".join({"proxmox-ve", *chosen.every}))
    # An old version may not fit the libraries of the new system.
    free = {package.name for package in wanted if not package.is_fixed and "=" in requests[package.name]}
    names = list(filter(None, requests.values()))
    while names:
        done = await run(shell(_INSTALL, option, *names), needed)
        if done.exit_status != 0:
            raise ProfileFailed(cause(done))
        missing = set(done.stdout.split())
        names = sorted(missing & free)
        failed = failed | (missing - free)
        free = set()
        problems += [cause(done)] if missing.difference(names) else []
    return failed, ". ".join(problems)


def _request(package: InstalledPackage, offered: Mapping[str, PackageOffer], *, exact: bool) -> str:
    """Return the argument for `apt-get install`: `NAME=VERSION` if `exact` and that is offered, else `NAME`.

    With `exact`, a held package whose version is not offered gives an empty text: it must not be installed.
    """
    if exact and package.version in offered:
        return f"{package.name}={package.version}"
    return "" if exact and package.is_held else package.name
