"""What Linux kernel modules need, by their own description (modinfo(8))."""

import re
from collections.abc import Iterable, Sequence

from attrs import frozen


@frozen(kw_only=True)
class Module:
    """A kernel module with the modules and firmware files that it needs."""

    path: str
    depends: Sequence[str]
    soft_depends: Sequence[str]
    """Modules that must be loaded before it, although it uses none of their symbols."""
    firmware: Sequence[str]


def parse_module(path: str, content: bytes) -> Module:
    """Read the dependencies and firmware files of a kernel module from the modinfo strings in its binary."""

    def values(key: bytes) -> list[str]:
        return [value.decode() for value in re.findall(key + rb"=([ -~]+)\0", content)]

    before = (line.partition("pre:")[2].partition("post:")[0] for line in values(b"softdep"))
    return Module(
        path=path,
        depends=[name for line in values(b"depends") for name in line.split(",")],
        soft_depends=[name for line in before for name in line.split()],
        firmware=values(b"firmware"),
    )


def with_dependencies(wanted: Iterable[Module], available: Iterable[Module]) -> list[Module]:
    """Return the wanted modules with all their direct and indirect dependencies, including soft ones.

    Dependencies that are not available are skipped: they are built into the kernel, or optional.
    """
    remaining = {_name(module.path): module for module in available}
    names = [module.path for module in wanted]
    needed = []
    while names:
        if (module := remaining.pop(_name(names.pop()), None)) is not None:
            needed.append(module)
            names += [*module.depends, *module.soft_depends]
    return needed


def _name(path: str) -> str:
    """Return a module's name from its path: without directory and suffix, and with `_` for `-`."""
    return path.rpartition("/")[2].partition(".")[0].replace("-", "_")
