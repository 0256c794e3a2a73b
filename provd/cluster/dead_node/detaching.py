"""Advice for a guest that could boot, but refers to a volume that is gone and in no backup or replica."""

import shlex

from attrs import evolve

from provd.cluster.dead_node.boot_disk import boot_disk
from provd.domain.guests.condition import Place
from provd.domain.guests.recovery_options import GuestRecovery
from provd.proxmox.read.guest_config import is_true
from provd.proxmox.read.guests import StoredGuest


def with_advice_to_detach(recovery: GuestRecovery, stored: StoredGuest) -> GuestRecovery:
    """Add advice on detaching the guest's lost volumes, if it has its boot disk and no backup or replica.

    provd does not detach them itself, because only the owner knows whether that data is gone for good.
    """
    guest = recovery.guest
    missing = [volume for volume in guest.volumes if not volume.is_found]
    keys = [volume.key for volume in missing]
    if not keys or boot_disk(stored) in keys or recovery.backup or recovery.replica:
        return recovery
    if not guest.is_node_online or guest.has_moved or guest.runs or guest.is_unfinished:
        return recovery
    if not all(volume.place is (Place.UNKNOWN if volume.is_path else Place.ABSENT) for volume in missing):
        return recovery
    advice = (
        f"If the data of {', '.join(keys)} is gone for good, run `{detach_command(stored, keys)}` on "
        f"{guest.node}. That deletes no data, and the guest can then start."
    )
    return evolve(recovery, message=f"{recovery.message} {advice}")


def detach_command(guest: StoredGuest, keys: list[str]) -> str:
    """Return the `qm` or `pct` command that removes these keys from a guest, even a protected one."""
    options = [f"--delete {shlex.quote(','.join(keys))}"]
    if is_true(guest.config.settings.get("protection")):
        options = ["--protection 0", *options, "--protection 1"]
    return "; ".join(f"{guest.program} set {guest.vmid} {option}" for option in options)
