"""Reads the network files of a system as ifupdown2 does (interfaces(5)). Indentation has no meaning."""

import posixpath
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from fnmatch import fnmatchcase
from ipaddress import ip_interface

from attrs import frozen

from provd.domain.provisioning.network import IPInterface
from provd.host_os.config_backup.saved_system import SystemFiles

MAIN = "etc/network/interfaces"
SDN = "etc/network/interfaces.d/sdn"
MOST_SOURCED = 200

_SOURCE = re.compile(r"^[ \t]*source(-directory)?[ \t]+(\S+).*$", re.MULTILINE)


@frozen
class Stanza:
    """An `iface` block of a network file."""

    name: str
    method: str
    options: list[tuple[str, str]]

    def values(self, *keys: str) -> Sequence[str]:
        """Return the words of all options with one of these keys. A `-` in a key also matches `_`."""
        return [
            word for key, value in self.options if key.replace("_", "-") in keys for word in value.split()
        ]

    @property
    def addresses(self) -> Sequence[IPInterface]:
        """The valid addresses of the interface, with their prefix length or netmask."""
        addresses = []
        for text in self.values("address"):
            with suppress(ValueError):
                addresses.append(
                    ip_interface(text if "/" in text else "/".join([text, *self.values("netmask")[:1]]))
                )
        return addresses

    @property
    def ports(self) -> Sequence[str]:
        """The ports of this bridge or bond, of Linux or Open vSwitch."""
        return self.values("bridge-ports", "bond-slaves", "bond-ports", "slaves", "ovs-ports", "ovs-bonds")


def stanzas(text: str) -> Sequence[Stanza]:
    """Parse the `iface` blocks in the text of a network file."""
    blocks: list[Stanza] = []
    options: list[tuple[str, str]] = []
    for line in text.replace("\\\n", " ").splitlines():
        match line.split():
            case ["iface", name, *rest]:
                options = []
                blocks.append(Stanza(name, "".join(rest[1:2]), options))
            case [key, *_] if key == "auto" or key.startswith(("allow-", "source")):
                options = []
            case [key, *words] if not key.startswith("#"):
                options.append((key, " ".join(words)))
    return blocks


def sourced_patterns(system: SystemFiles) -> Iterator[str]:
    """Yield the path pattern of each `source` and `source-directory` line in a system's network files."""
    for path in files(system):
        for line in _SOURCE.finditer(system.read(path)):
            yield _pattern(path, line)


def files(system: SystemFiles) -> Sequence[str]:
    """Return the paths of /etc/network/interfaces and of all files that it includes."""
    seen: list[str] = []
    _flatten(system, MAIN, seen)
    return seen


def flattened(system: SystemFiles) -> str:
    """Return the text of /etc/network/interfaces, with the included files in place of its `source` lines."""
    return _flatten(system, MAIN, [])


def _flatten(system: SystemFiles, path: str, seen: list[str]) -> str:
    """Return a network file's text with its includes expanded, and add each file that it reads to `seen`.

    It follows links. A file that is missing or was seen already gives an empty text.
    """
    if path in seen or path not in system.files or len(seen) > MOST_SOURCED:
        return ""
    seen.append(path)
    if link := system.files[path].link:
        return _flatten(system, resolve(path, link), seen)

    def include(line: re.Match[str]) -> str:
        return "\n".join(
            _flatten(system, file, seen) for file in matching(system.files, _pattern(path, line))
        )

    return _SOURCE.sub(include, system.read(path))


def matching(paths: Iterable[str], pattern: str) -> Sequence[str]:
    """Return the sorted paths that a shell pattern matches.

    As in a shell, `*` skips slashes and dot files.
    """
    return sorted(
        path
        for path in paths
        if (path.count("/"), path.count("/.")) == (pattern.count("/"), pattern.count("/."))
        and (path == pattern or fnmatchcase(path, pattern))
    )


def resolve(path: str, target: str) -> str:
    """Return the path that `target` means in the file or link `path`, normalized, without leading slash."""
    return posixpath.normpath(posixpath.join("/", posixpath.dirname(path), target)).lstrip("/")


def _pattern(path: str, line: re.Match[str]) -> str:
    """Return the path pattern that a `source` or `source-directory` line in the file `path` includes."""
    return resolve(path, line[2] + ("/*" if line[1] else ""))
