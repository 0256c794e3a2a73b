"""Finds the disk from which a virtual machine boots."""

from provd.proxmox.read.guests import StoredGuest


def boot_disk(guest: StoredGuest) -> str:
    """A virtual machine without it would count as running, and serve nobody."""
    keys = [one.key for one in guest.disks if guest.has_system_in([one.key])]
    named = [
        *guest.config.options("boot").get("order", "").split(";"),
        guest.config.settings.get("bootdisk", ""),
    ]
    return next((key for key in (*named, *keys) if key in keys), "")
