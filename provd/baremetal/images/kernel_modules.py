"""What Linux kernel modules need, by their own description (modinfo(8))."""

import re
from collections.abc import Iterable, Sequence

from attrs import frozen


@frozen(kw_only=True)
class Module:
    path: str
    depends: Sequence[str]
    soft_depends: Sequence[str]
    """Modules that must be loaded before it, although it uses none of their symbols."""
    firmware: Sequence[str]


def parse_module(path: str, content: bytes) -> Module:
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
    """Dependencies that are not available are built into the kernel, or optional."""
    left = {_name(module.path): module for module in available}
    names, found = [module.path for module in wanted], []
    while names:
        if (module := left.pop(_name(names.pop()), None)) is not None:
            found.append(module)
            names += [*module.depends, *module.soft_depends]
    return found


def _name(path: str) -> str:
    return path.rpartition("/")[2].partition(".")[0].replace("-", "_")
