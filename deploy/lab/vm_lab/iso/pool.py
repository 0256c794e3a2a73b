"""The data pool that the second node gets from its profile, and a stopped container in it.

Like `judge`, it asks only the node. Each function raises `Failed`.
"""

from deploy.lab.vm_lab.iso.errors import Failed
from deploy.lab.vm_lab.iso.judge import DATA_STORAGE, MARKER_FILE, Node

CONTAINER = 100
TEMPLATE = "/var/tmp/trial-template.tar.gz"

# The node has no route out, so the container gets its shell, with the libraries that this needs.
_PACK = f"""\
set -e; cd "$(mktemp -d)"; chmod 755 .; mkdir etc; echo "$marker" >.{MARKER_FILE}
cp -L --parents /bin/sh $(ldd /bin/sh | grep -o '/[^ ]*') .
tar -czf {TEMPLATE} .; rm -r "$PWD"
"""
_CREATE = (
    f"pct create {CONTAINER} {TEMPLATE} --ostype unmanaged --arch amd64 --hostname trial --memory 64 "
    f"--unprivileged 0 --rootfs {DATA_STORAGE}:1 && rm {TEMPLATE}"
)
_READ_MARKER = (
    f"pct mount {CONTAINER} >&2 || exit; cat /var/lib/lxc/{CONTAINER}/rootfs{MARKER_FILE}; "
    f"pct unmount {CONTAINER} >&2"
)


def storage_on(serial: str, *, is_zfs: bool) -> dict[str, object]:
    """Return the storage of the profile that asks for a pool on the disk with this serial number."""
    place = {"pool": DATA_STORAGE} if is_zfs else {"vgname": DATA_STORAGE, "thinpool": DATA_STORAGE}
    return {"id": DATA_STORAGE, **place, "disks": [serial], "content": ["images", "rootdir"]}


async def create_container(node: Node, marker: str) -> None:
    node.note(f"Creating a container on {DATA_STORAGE} of {node.name}")
    await node.read(f"marker={marker}; {_PACK}")
    await node.read(_CREATE)


async def check_container(node: Node, serial: str, marker: str) -> None:
    """Check that the disk with this serial number has a pool, and the container there its marker."""
    node.note(f"Reading the container on {DATA_STORAGE} of {node.name}")
    signature = "zfs_member" if node.is_zfs else "LVM2_member"
    found = (await node.read(f"lsblk --noheadings --output FSTYPE /dev/disk/by-id/nvme-*_{serial}")).split()
    if signature not in found:
        raise Failed(f"The third disk of {node.name} has {', '.join(found) or 'nothing'}, and no {signature}")
    if f"rootfs: {DATA_STORAGE}:" not in await node.read(f"pct config {CONTAINER}"):
        raise Failed(f"The container {CONTAINER} on {node.name} is not in the storage {DATA_STORAGE}")
    if (await node.read(_READ_MARKER)).strip() != marker:
        raise Failed(f"The container {CONTAINER} on {node.name} has lost its marker")
