"""Finds the disk from which a virtual machine boots."""

from provd.proxmox.read.guests import StoredGuest


def boot_disk(guest: StoredGuest) -> str:
    """Return the key of the disk from which the guest boots, or an empty string if it has no system disk.

    A virtual machine without that disk would count as running, and serve nobody.
    """
    keys = [disk.key for disk in guest.disks if guest.has_system_in([disk.key])]
    named = [
        *guest.config.options("boot").get("order", "").split(";"),
        guest.config.settings.get("bootdisk", ""),
    ]
    return next((key for key in (*named, *keys) if key in keys), "")
