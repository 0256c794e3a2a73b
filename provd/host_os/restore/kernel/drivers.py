"""The drivers that a system has besides those of its kernel, and the blacklists that make room for them."""

import re
from collections.abc import Collection, Iterable, Sequence
from importlib.resources import files

from attrs import frozen

from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.config_backup.unpackaged_files import Kind, stock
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
class Driver:
    name: str
    version: str = ""
    """Empty: it was built without DKMS."""
    package: str = ""
    kernels: frozenset[str] = frozenset()
    modules: frozenset[str]
    rivals: frozenset[str] | None = None
    """The kernel's own modules for the same devices. None: unknown."""

    @property
    def source(self) -> str:
        return f"usr/src/{self.name}-{self.version}"

    def replaces(self, blacklisted: Collection[str]) -> bool:
        """Whether a blacklist may be there for this driver."""
        others = set(blacklisted) - self.modules
        return bool(others if self.rivals is None else others & self.rivals)


def drivers(system: Settings) -> Sequence[Driver]:
    """Those that are installed for a kernel."""
    found = [
        Driver(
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
    known = {module for one in found for module in one.modules}
    built = (_MODULE.fullmatch(path) for path, one in stock(system).items() if one.kind is Kind.FILE)
    by_hand = module_names(",".join(module[1] for module in built if module)) - known
    # Without DKMS, only a network card tells which modules a driver replaces.
    rivals = {
        module: module_names(others) or None for _, module, others in system.rows("provd/card-drivers", 3)
    }
    return [
        *found,
        *(
            Driver(name=name, modules=frozenset([name]), rivals=rivals.get(name, frozenset()))
            for name in sorted(by_hand)
        ),
    ]


def cards_of(system: Settings, driver: Driver) -> Sequence[str]:
    return [card for card, module in system.rows("provd/card-drivers", 2) if module in driver.modules]


def blacklisted(text: str) -> frozenset[str]:
    """The modules that a file of modprobe, or a kernel argument, keeps from loading."""
    pattern = r"(?m)^\s*(?:blacklist\s+(\S+)|install\s+(\S+)\s+\S*/(?:true|false)\b|"
    pattern += r"(?:modprobe\.|module_)blacklist=(\S+))"
    return module_names(",".join("".join(one) for one in re.findall(pattern, text)))


def without_blacklists(arguments: Iterable[str], missing: Collection[Driver]) -> list[str]:
    """The kernel arguments, except those that make room for one of these drivers."""
    return [word for word in arguments if not any(one.replaces(blacklisted(word)) for one in missing)]


async def build(run: Run, wanted: Sequence[Driver]) -> Sequence[Driver]:
    """For the kernel of the next start. Returns those that fail. Raises `ProfileFailed`."""
    if not wanted:
        return ()
    names = {f"{one.name}/{one.version}": one for one in wanted}
    script = f'{FUNCTIONS}build_drivers "$@" | tr "\\n" " "'
    failed = (await run_script(run, script, *names, limit=10_000)).split()
    return [one for name, one in names.items() if name in failed]


async def build_or_stay(run: Run, running: str) -> str:
    """Give the next kernel the drivers of the running one, or pin that. Returns those that have failed.

    Raises `ProfileFailed`.
    """
    return await run_script(run, FUNCTIONS + _BUILD_OR_STAY, running)


async def pin(run: Run, kernel: str) -> None:
    """Raises `ProfileFailed`."""
    await run_script(run, f'{FUNCTIONS}pin_kernel "$1"', kernel)


def module_names(names: str) -> frozenset[str]:
    return frozenset(name.replace("-", "_") for name in names.split(",") if name not in ("", "-"))
