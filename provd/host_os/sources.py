"""Runs `sources.sh` without switching a node's repository: to preview it, or only to correct Ceph's entry."""

from attrs import frozen

from provd.domain.provisioning.node_settings import TEST_REPOSITORY
from provd.domain.provisioning.profile import Repositories
from provd.host_os.scripts import SOURCES, Run, run_script

# The test repository counts only without no-subscription, as in `read_node_settings`.
_PREVIEW = f"""\
read_only=yes
{SOURCES}
cd "$r/etc/apt/sources.list.d" || exit
echo "${{changed:+changes}}" $(active | grep -oE 'pve-?(no-subscription|test|enterprise)' | sort -u)
"""
_WITH_VERSION = f'ceph_version="$2"\n{SOURCES}echo "$changed"\n'


@frozen
class SourcesPreview:
    repository: str
    """The repository of Proxmox VE that is on now: one of `Repositories`, `test`, or empty."""
    would_change: bool


async def preview_sources(run: Run, wanted: Repositories | None) -> SourcesPreview:
    """Read a node's repository, and whether `set_sources` would change a file. Raises `ProfileFailed`.

    It writes only into a temporary directory.
    """
    words = await run_script(run, _PREVIEW, wanted or "")
    names = (Repositories.NO_SUBSCRIPTION.value, TEST_REPOSITORY, Repositories.ENTERPRISE.value)
    return SourcesPreview(next((name for name in names if name in words), ""), "changes" in words)


async def set_sources(run: Run, wanted: Repositories | None = None, ceph_version: str = "") -> bool:
    """Take Ceph's entry out of provd's file, and turn `wanted` on. Returns whether a file has changed.

    The node keeps an entry for the release of Ceph that it has, or for that of `ceph_version`. Raises
    `ProfileFailed`.
    """
    return bool(await run_script(run, _WITH_VERSION, wanted or "", ceph_version))
