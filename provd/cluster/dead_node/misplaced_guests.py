"""Advice for a guest that HA has moved to a node without its disks."""

import shlex

from attrs import evolve

from provd.domain.guests.condition import Place
from provd.domain.guests.recovery_options import GuestRecovery
from provd.proxmox.read.guests import StoredGuest
from provd.proxmox.read.probe import ClusterObservation


def with_advice_to_return(
    recovery: GuestRecovery, stored: StoredGuest, home: str, view: ClusterObservation
) -> GuestRecovery:
    """Add the commands that move a guest's configuration back to `home`, where its disks have stayed."""
    if home not in view.online or not _needs_home(recovery, view):
        return recovery
    if view.jobs is None:
        unread = "provd could not read the replication jobs. Check again when `pvesr list` works."
        return evolve(recovery, message=f"{recovery.message} {unread}")
    vmid = stored.vmid
    jobs = view.jobs_of(stored.vmid)
    # A job turns around when its guest moves, and would overwrite what the other node has.
    commands = [["pvesr", "disable", job.id] for job in jobs]
    if (service := view.service(vmid)) is not None:
        # HA only follows the file of a service that is stopped (pve-ha-manager, Manager.pm).
        commands.append(["ha-manager", "set", service.sid, "--state", "disabled"])
    line = " && ".join(
        map(shlex.join, [*commands, ["mv", stored.file_on(stored.node), stored.file_on(home)]])
    )
    advice = (
        f"If it has run on no other node since {home} failed, run `{line}` on {home}, and check again. "
        "That brings its configuration back, and changes no disk. It stays off until you start it."
    )
    later = " Enable its replication again when you have checked its data." if jobs else ""
    return evolve(recovery, message=f"{recovery.message} {advice}{later}")


def _needs_home(recovery: GuestRecovery, view: ClusterObservation) -> bool:
    """Whether a stopped guest that has moved without its disks has to go back to its old node to recover.

    Its old node can also have a backup or a storage that the other one lacks.
    """
    guest = recovery.guest
    places = {volume.place for volume in guest.volumes if not (volume.is_path and volume.is_found)}
    if not (guest.has_moved and guest.is_node_online) or guest.runs or guest.is_unfinished or guest.is_whole:
        return False
    if Place.UNREACHABLE in places:
        return False
    if Place.PRESENT in places:  # Replication can leave a disk out.
        is_replicated = guest.vmid in view.paused or any(job.is_active for job in view.jobs_of(guest.vmid))
        return Place.DATA_DISK in places and is_replicated
    return Place.DATA_DISK in places or (bool(guest.ha_state) and not (recovery.backup or recovery.replica))
