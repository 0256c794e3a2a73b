"""Keeps apt from installing newer versions than the cluster has.

A virtual machine that starts on a newer QEMU cannot migrate to an older one. The cap only takes versions away
from apt, and comes after the owner's pins, so those and holds still decide.
"""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from attrs import field, frozen

from provd.domain.updates.versions import Versions, is_older
from provd.proxmox.ssh.shell import shell

PINS = "/run/provd-pins"
"""The directory that takes the place of /etc/apt/preferences.d for provd's own commands."""

# The default kernel and its headers choose the series. Nodes do not list these two packages.
_OFFERS = """\
export LC_ALL=C
for name in proxmox-default-kernel proxmox-default-headers; do
    apt-cache show "$name" 2>/dev/null | grep -E '^(Package:|Version:|Depends:|$)'
done
apt-cache madison "$@" || exit
apt-cache policy | sed -n '/^Pinned packages:/,$p'
"""

_WRITE = f"""\
d="${{PROVD_ROOT:-}}{PINS}"
rm -rf "$d" && mkdir "$d" || exit
for file in "${{PROVD_ROOT:-}}"/etc/apt/preferences.d/*; do
    [ ! -f "$file" ] || cp "$file" "$d" || exit
done
cat >"$d/zzz-provd"
"""

_SERIES = re.compile(r"proxmox-(?:kernel|headers)-(\d+\.\d+)(?![\w.-])")


@frozen
class OfferedVersions:
    """The package versions that a node's repositories offer, and the owner's pins."""

    versions: Mapping[str, Sequence[str]]
    """What the repositories have, by package."""
    pinned: frozenset[str]
    """The packages that a pin of the owner names."""
    series: Mapping[tuple[str, str], str] = field(factory=dict)
    """The series, such as 6.17, that each version of the default kernel and of its headers brings."""


def offers_command(names: Iterable[str]) -> str:
    """Return the shell command that lists the available versions of these packages, for `parse_offers`."""
    return shell(_OFFERS, *names)


def parse_offers(output: str) -> OfferedVersions:
    """Parse the output of `offers_command`: available versions, pinned packages and kernel series."""
    versions = defaultdict(list)
    for name, version in re.findall(r"(?m)^ *(\S+) \| +(\S+) \| .* Packages$", output):
        versions[name].append(version)
    series = {}
    for paragraph in output.split("\n\n"):
        fields = dict(re.findall(r"(?m)^(Package|Version|Depends): (.*)$", paragraph))
        if len(fields) == 3 and (found := _SERIES.search(fields["Depends"])):
            series[fields["Package"], fields["Version"]] = found[1]
    return OfferedVersions(dict(versions), frozenset(re.findall(r"(?m)^ +(\S+) -> ", output)), series)


def cap_preferences(wanted: Versions, offers: OfferedVersions, sources: Mapping[str, str]) -> str:
    """Return apt preferences that ban all above the oldest offered version that is at least the `wanted` one.

    They also ban other kernel series. They name source packages, from `sources`, because the packages of one
    source need each other in the same version.
    """
    banned = _other_series(wanted, offers, sources)
    for name, version in wanted.items():
        enough = [offer for offer in offers.versions.get(name, ()) if not is_older(offer, version)]
        package = f"src:{sources[name]}" if name in sources else name
        if name.startswith("proxmox-kernel-"):  # DKMS needs the headers of the same version.
            package += f" {name.replace('-kernel-', '-headers-')}"
        banned |= {(package, offer) for offer in enough if any(is_older(other, offer) for other in enough)}
    return "".join(
        f"Package: {package}\nPin: version {version}\nPin-Priority: -1\n\n"
        for package, version in sorted(banned)
    )


def _other_series(
    wanted: Versions, offers: OfferedVersions, installed: Iterable[str]
) -> set[tuple[str, str]]:
    """Return the versions of the default kernel and headers that would add a series that no node has."""
    theirs, own = (
        {found[1] for found in map(_SERIES.match, names) if found} for names in (wanted, installed)
    )
    return {package for package, series in offers.series.items() if theirs and series not in theirs | own}


def write_command() -> str:
    """Return the shell command that saves its input as the version cap, beside a copy of the owner's pins."""
    return shell(_WRITE)
