"""The content types of a storage."""


def takes_disks_of(kind: str, content: str) -> bool:
    """Whether a storage with these comma-separated content types takes the disks of a `qemu` or `lxc` guest.

    Proxmox VE 9.3 has a second, narrower type for each kind.
    """
    types = {"rootdir", "ct-vol"} if kind == "lxc" else {"images", "vm-vol"}
    return not types.isdisjoint(content.split(","))
