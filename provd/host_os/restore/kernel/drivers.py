"""The drivers that a system has besides those of its kernel, and the blacklists that make room for them."""

import re
from collections.abc import Collection, Iterable, Sequence
from importlib.resources import files

from attrs import frozen

from provd.host_os.config_backup.read.unpackaged_files import FileKind, stock
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.scripts import Run, run_script

LOADER = files(__package__).joinpath("loader.sh").read_text()
FUNCTIONS = LOADER + files(__package__).joinpath("drivers.sh").read_text()

_BUILD_OR_STAY = """\
running="$1"
set -- $(list_drivers | awk -v kernel=",$running," 'index("," $3 ",", kernel) { print $1 }')
[ $# = 0 ] || failed="$(build_drivers "$@")"
[ -z "$failed" ] || { pin_kernel "$running" && echo $failed; }
"""

_MODULE = re.compile(r"usr/lib/modules/.*/([\w-]+)\.ko(\.\w+)?")
_NAME = re.compile(r"\w[\w.+-]*/\w[\w.+~:-]*", re.ASCII)


@frozen(kw_only=True)
class KernelDriver:
    """A driver that did not come with the kernel, but was built with DKMS or by hand."""

    name: str
    version: str = ""
    """Its version in DKMS. Empty if it was built without DKMS."""
    package: str = ""
    kernels: frozenset[str] = frozenset()
    modules: frozenset[str]
    rivals: frozenset[str] | None = None
    """The kernel's own modules for the same devices, or None if they are unknown."""

    @property
    def source(self) -> str:
        """The directory with its DKMS source, like usr/src/r8125-9.0."""
        return f"usr/src/{self.name}-{self.version}"

    def replaces(self, blacklisted: Collection[str]) -> bool:
        """Whether this driver may replace a `blacklisted` module, so that the blacklist is there for it.

        If its rivals are unknown, any module but its own counts.
        """
        others = set(blacklisted) - self.modules
        return bool(others if self.rivals is None else others & self.rivals)


def drivers(system: SystemFiles) -> Sequence[KernelDriver]:
    """Return the drivers that were added to a system's kernels, with DKMS or by hand."""
    dkms = [
        KernelDriver(
            name=name.partition("/")[0],
            version=name.partition("/")[2],
            package=package.removeprefix("-").partition(",")[0],
            kernels=frozenset(kernels.split(",")),
            modules=module_names(modules),
            rivals=None if rivals in ("?", "") else module_names(rivals),
        )
        for name, package, kernels, modules, rivals in system.rows("provd/drivers", 5)
        if _NAME.fullmatch(name) and kernels != "-"
    ]
    known = {module for driver in dkms for module in driver.modules}
    built = (_MODULE.fullmatch(path) for path, file in stock(system).items() if file.kind is FileKind.FILE)
    by_hand = module_names(",".join(module[1] for module in built if module)) - known
    # Without DKMS, only a NIC tells which modules a driver replaces.
    rivals = {
        module: module_names(others) or None for _, module, others in system.rows("provd/card-drivers", 3)
    }
    return [
        *dkms,
        *(
            KernelDriver(name=name, modules=frozenset([name]), rivals=rivals.get(name, frozenset()))
            for name in sorted(by_hand)
        ),
    ]


def nics_of(system: SystemFiles, driver: KernelDriver) -> Sequence[str]:
    """Return the names of a system's NICs that use this driver."""
    return [nic for nic, module in system.rows("provd/card-drivers", 2) if module in driver.modules]


def blacklisted(text: str) -> frozenset[str]:
    """Return the modules that a file of modprobe, or a kernel argument, keeps from loading."""
    pattern = r"(?m)^\s*(?:blacklist\s+(\S+)|install\s+(\S+)\s+\S*/(?:true|false)\b|"
    pattern += r"(?:modprobe\.|module_)blacklist=(\S+))"
    return module_names(",".join("".join(groups) for groups in re.findall(pattern, text)))


def without_blacklists(arguments: Iterable[str], missing: Collection[KernelDriver]) -> list[str]:
    """Return the kernel arguments, except those that blacklist a module that a `missing` driver replaces."""
    return [word for word in arguments if not any(driver.replaces(blacklisted(word)) for driver in missing)]


async def build(run: Run, wanted: Sequence[KernelDriver]) -> Sequence[KernelDriver]:
    """Build DKMS drivers for the kernel of the next boot, and return those that fail.

    Raises `ProfileFailed`.
    """
    if not wanted:
        return ()
    names = {f"{driver.name}/{driver.version}": driver for driver in wanted}
    script = f'{FUNCTIONS}build_drivers "$@" | tr "\\n" " "'
    failed = (await run_script(run, script, *names, limit=10_000)).split()
    return [driver for name, driver in names.items() if name in failed]


async def build_or_pin(run: Run, running: str) -> str:
    """Build the DKMS drivers of the `running` kernel for the next kernel. If any fails, pin the running one.

    Returns the names of those that failed, or an empty text. Raises `ProfileFailed`.
    """
    return await run_script(run, FUNCTIONS + _BUILD_OR_STAY, running)


async def pin(run: Run, kernel: str) -> None:
    """Pin a kernel on the host, so that its next boots start that one. Raises `ProfileFailed`."""
    await run_script(run, f'{FUNCTIONS}pin_kernel "$1"', kernel)


def module_names(names: str) -> frozenset[str]:
    """Parse a comma-separated list of kernel modules, with `_` for `-` in their names.

    A lone `-` means none.
    """
    return frozenset(name.replace("-", "_") for name in names.split(",") if name not in ("", "-"))
