"""Reads which packages are installed: on nodes through the API, and on any system over SSH."""

from collections.abc import Mapping
from urllib.parse import quote

from attrs import frozen

from provd.domain.errors import ClusterFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.updates.versions import Versions
from provd.proxmox.api.client import ApiClient
from provd.proxmox.api.responses import parse_rows
from provd.proxmox.ssh.shell import shell
from provd.system.ssh.ssh_client import Completed

# This needs neither apt nor valid sources. dpkg ends each paragraph with an empty line.
_INSTALLED = """\
awk '
    /^Package:/ { name = source = $2; version = "" }
    /^Status:/ { wish = $2; state = $4 }
    /^Source:/ && NF > 1 { source = $2 }
    /^Version:/ { version = $2 }
    /^$/ { if (state ~ /^(installed|triggers-)/) print name, version, source, wish; state = "" }
' "${PROVD_ROOT:-}/var/lib/dpkg/status"
"""


@frozen(kw_only=True)
class PackageRow:
    """A row of `/nodes/N/apt/versions`."""

    Package: str
    CurrentState: str = ""
    OldVersion: str = ""
    """The installed version."""


@frozen(kw_only=True)
class InstalledVersions:
    """The Debian packages that are installed on a system, and those of them that are on hold."""

    versions: Versions
    sources: Mapping[str, str]
    """The source package of each package."""
    held: frozenset[str]


async def read_versions(api: ApiClient, node: str) -> Versions:
    """Return the installed versions of the packages that `pveversion -v` lists. Raises `ClusterFailed`."""
    path = f"/nodes/{quote(node, safe='')}/apt/versions"
    asked = f"{api.name}{path}"
    found = parse_rows(PackageRow, await api.get(path), asked)
    versions = {row.Package: row.OldVersion for row in found if row.CurrentState == "Installed"}
    if not versions.get("pve-manager"):
        raise ClusterFailed(f"{asked} does not list pve-manager")
    return _complete(versions, asked)


def _complete(versions: Versions, asked: str) -> Versions:
    """Return `versions` unchanged.

    Raises `ClusterFailed` if one is empty, which would count as older than any other.
    """
    if unknown := [name for name, version in versions.items() if not version]:
        raise ClusterFailed(f"{asked} lists no version of {', '.join(unknown)}")
    return versions


def installed_command() -> str:
    """Return the command that prints each installed package with its version, source and selection state."""
    return shell(_INSTALLED)


def parse_installed(done: Completed) -> InstalledVersions:
    """Parse the result of `installed_command`. Raises `ClusterFailed` if it failed or lacks pve-manager."""
    found = [words for line in done.stdout.splitlines() if len(words := one_line(line).split(" ")) == 4]
    versions = {name: version for name, version, _, _ in found}
    if done.exit_status != 0 or "pve-manager" not in versions:
        raise ClusterFailed(one_line(done.stderr) or "dpkg does not list pve-manager as installed")
    return InstalledVersions(
        versions=_complete(versions, "dpkg"),
        sources={name: source for name, _, source, _ in found},
        held=frozenset(name for name, _, _, wish in found if wish == "hold"),
    )
