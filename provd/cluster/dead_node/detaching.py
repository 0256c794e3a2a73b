"""The way on for a guest that could boot, but names a volume that is gone and in no copy."""

import shlex

from attrs import evolve

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.recovery_options import GuestRecovery, Place
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StoredGuest


def with_way_to_detach(found: GuestRecovery, stored: StoredGuest) -> GuestRecovery:
    """Only the owner knows whether that data is gone for good."""
    guest = found.guest
    missing = [one for one in guest.volumes if not one.is_found]
    keys = [one.key for one in missing]
    if not keys or boot_disk(stored) in keys or found.backup or found.replica:
        return found
    if not guest.is_node_online or guest.has_moved or guest.runs or guest.is_unfinished:
        return found
    if not all(one.place is (Place.UNKNOWN if one.is_path else Place.ABSENT) for one in missing):
        return found
    advice = (
        f"If the data of {', '.join(keys)} is gone for good, run `{detach_command(stored, keys)}` on "
        f"{guest.node}. That deletes no data, and the guest can then start."
    )
    return evolve(found, message=f"{found.message} {advice}")


def detach_command(guest: StoredGuest, keys: list[str]) -> str:
    options = [f"--delete {shlex.quote(','.join(keys))}"]
    if is_true(guest.config.settings.get("protection")):
        options = ["--protection 0", *options, "--protection 1"]
    return "; ".join(f"{guest.program} set {guest.vmid} {one}" for one in options)
