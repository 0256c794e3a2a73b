"""Which file systems keep their data on other machines, by their type in /proc/mounts or /etc/fstab."""

import re
from pathlib import PurePath

_DISTRIBUTED = re.compile(
    r"ocfs2|gfs2|ceph|lustre|beegfs|glusterfs|fuse\.(ceph.*|glusterfs|mfs|moosefs|juicefs|seaweedfs)"
)
_OF_A_SERVER = re.compile(r"nfs4?|cifs|smb3|fuse\.(sshfs|rclone)")
_OF_THE_HYPERVISOR = re.compile(r"virtiofs|9p")


def is_on_network(kind: str) -> bool:
    """Whether this type of file system keeps its data on the network, and outlives the physical machine.

    The share of a hypervisor does not.
    """
    return bool(_DISTRIBUTED.fullmatch(kind) or _OF_A_SERVER.fullmatch(kind))


def is_shared(kind: str) -> bool:
    """Whether other nodes can have the same files on this type of file system."""
    return is_on_network(kind) or bool(_OF_THE_HYPERVISOR.fullmatch(kind))


def is_shared_without_server(kind: str) -> bool:
    """Whether this type of file system is shared, and depends on no single server as NFS or SMB do.

    Such a server may run on the node itself.
    """
    return is_shared(kind) and not _OF_A_SERVER.fullmatch(kind)


def mount_of(directory: PurePath, mounts: str) -> list[str]:
    """Return the fields of the `mounts` line for the directory's file system, or three empty texts."""
    rows = [line.split(" ") for line in mounts.splitlines()]
    by_target = {PurePath(row[1].replace(r"\040", " ")): row for row in rows}
    return next(
        (by_target[path] for path in (directory, *directory.parents) if path in by_target), ["", "", ""]
    )
