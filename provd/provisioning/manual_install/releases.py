"""Decides which release the owner is to install. The installer sheet and the check have to agree on it."""

import re
from collections.abc import Iterable, Sequence

from attrs import frozen

from provd.domain.cluster.cluster import Survey
from provd.domain.failures import NoAnswer
from provd.host_os.config_backup.saved_system import SystemFiles
from provd.host_os.restore.apt.packages import installed

Release = tuple[int, int]


def parse_releases(versions: Iterable[str]) -> list[Release]:
    """Return the major and minor number of each version. Texts that do not begin with them are skipped."""
    matches = (re.match(r"([0-9]{1,3})\.([0-9]{1,3})", version) for version in versions)
    return [(int(parsed[1]), int(parsed[2])) for parsed in matches if parsed]


@frozen
class Releases:
    """The Proxmox VE releases of a node's old system and of its cluster."""

    own: Release | None
    """The release of the old system, or None if it is unknown."""
    cluster: Sequence[Release]
    """The releases of the running nodes, or else that of the old system."""

    @classmethod
    def of(cls, old: SystemFiles | None, survey: Survey | NoAnswer | None) -> Releases:
        """Read the releases from the node's configuration backup `old` and from the survey of the cluster."""
        manager = installed(old).get("pve-manager") if old is not None else None
        own = parse_releases([manager.version] if manager is not None else [])
        nodes = [survey.release, *survey.releases.values()] if isinstance(survey, Survey) else []
        return cls(max(own, default=None), parse_releases(nodes) or own)

    @property
    def best(self) -> Release | None:
        """The release to install: the newest known one with the old system's major number.

        The configuration backup belongs to that major release, so it counts until all nodes have left it.
        After that, or without an old system, it is the cluster's newest release. None if no release is known.
        """
        if self.own is None or self.own[0] < min(self.cluster)[0]:
            return max(self.cluster, default=None)
        return max(release for release in (self.own, *self.cluster) if release[0] == self.own[0])
