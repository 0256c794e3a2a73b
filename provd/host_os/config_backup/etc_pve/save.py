"""Reads /etc/pve, and keeps it apart from the node's own files inside a configuration backup."""

import re
from collections.abc import Iterator
from importlib.resources import files

from provd.domain.text.untrusted_json import one_line
from provd.host_os.config_backup import transfer
from provd.host_os.config_backup.saved_system import SystemFiles, listing
from provd.host_os.config_backup.storage.tar import Files
from provd.host_os.restore.preview import shown
from provd.host_os.scripts import Run

PVE = "etc/pve/"

_READ = files(__package__).joinpath("read.sh").read_text()
_LIST = "cluster-files"
"""The fact that names the files of the cluster's configuration."""
_GUEST_DIRECTORY = re.compile(r"^nodes/[^/]+/(?=(qemu-server|lxc)/)")
_FOLLOW_GUESTS = ("replication.cfg", "ha/resources.cfg")
"""The files that a migration or a maintenance rewrites."""


async def read_cluster_files(run: Run) -> Files:
    """Download the files in a node's /etc/pve, by paths like `storage.cfg`. Raises `ProfileFailed`."""
    found = await transfer.read_facts(run, _READ)
    return {path.removeprefix("provd/"): entry for path, entry in found.items() if not entry.is_directory}


def with_cluster_files(system: SystemFiles, cluster: Files) -> SystemFiles:
    """Return a node's settings with the files of /etc/pve and their list, to store both as one backup."""
    added = {PVE + path: entry for path, entry in cluster.items()}
    names = listing({path: entry.size for path, entry in added.items()})
    return SystemFiles({**added, **system.entries, f"provd/{_LIST}": names})


def own_part(stored: SystemFiles) -> SystemFiles:
    """Return a configuration backup without the cluster's files that `with_cluster_files` has added.

    This is all that a rebuild or a replacement in a running cluster uses.
    """
    if not (names := stored.sizes(_LIST).keys() - stored.sizes("files").keys()):
        return stored
    entries = {path: entry for path, entry in stored.entries.items() if path not in names}
    if damaged := stored.sizes("damaged"):
        entries["provd/damaged"] = listing({path: damaged[path] for path in damaged.keys() - names})
    return SystemFiles(entries)


def cluster_part(stored: SystemFiles) -> Files | None:
    """Return the files of /etc/pve in a configuration backup, by paths like `storage.cfg`.

    Returns None if an earlier release or a rebuild took the backup, or one of these files is damaged.
    """
    names = stored.sizes(_LIST).keys()
    if not names or not names <= stored.entries.keys():
        return None
    return {path.removeprefix(PVE): stored.entries[path] for path in names}


def cluster_changes(old: Files | None, new: Files) -> Iterator[str]:
    """Yield one line that names the added, removed and changed files of /etc/pve, if there are any.

    Without `old`, the line names the cluster's configuration as a whole.
    """
    if old is None:
        yield "the cluster's configuration"
    elif changed := [
        one_line(f"/{PVE}{path}")
        for path in sorted({*old, *new})
        if path not in old or path not in new or old[path].digest != new[path].digest
    ]:
        yield f"changed in the cluster's configuration: {shown(changed)}"


def is_same_but_for_moves(old: Files | None, new: Files) -> bool:
    """Whether two copies of /etc/pve differ at most in where the guests are."""
    if old is None:
        return False
    before, after = ({_GUEST_DIRECTORY.sub("", path) for path in copy} for copy in (old, new))
    unmoved = (old.keys() & new.keys()).difference(_FOLLOW_GUESTS)
    return before == after and all(old[path].digest == new[path].digest for path in unmoved)
