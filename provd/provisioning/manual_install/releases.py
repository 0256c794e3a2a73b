"""Which release the owner is to install. The sheet and the check have to agree on it."""

import re
from collections.abc import Iterable, Sequence

from attrs import frozen

from provd.domain.cluster.cluster import Survey
from provd.host_os.config_backup.saved_system import Settings
from provd.host_os.restore.apt.packages import installed

Release = tuple[int, int]


def parse_releases(versions: Iterable[str]) -> list[Release]:
    found = (re.match(r"([0-9]{1,3})\.([0-9]{1,3})", one) for one in versions)
    return [(int(one[1]), int(one[2])) for one in found if one]


@frozen
class Releases:
    own: Release | None
    """Of the old system."""
    cluster: Sequence[Release]
    """Of the nodes that run, else of the old system."""

    @classmethod
    def of(cls, old: Settings | None, survey: Survey | str | None) -> "Releases":
        manager = installed(old).get("pve-manager") if old is not None else None
        own = parse_releases([manager.version] if manager is not None else [])
        nodes = [survey.release, *survey.releases.values()] if isinstance(survey, Survey) else []
        return cls(max(own, default=None), parse_releases(nodes) or own)

    @property
    def best(self) -> Release | None:
        """The saved settings belong to the old major release, so that counts until all nodes have left it."""
        if self.own is None or self.own[0] < min(self.cluster)[0]:
            return max(self.cluster, default=None)
        return max(one for one in (self.own, *self.cluster) if one[0] == self.own[0])
