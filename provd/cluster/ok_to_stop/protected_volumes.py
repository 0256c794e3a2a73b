"""Checks that no protected copy of a guest is lost. Such a copy can have data that the guest itself lacks.

The target of a disabled replication job holds one, whether provd or the owner has disabled it. A migration
runs even such a job (pve-guest-common, `find_local_replication_job`), so the plan of a migration refuses its
target. No check of this module can be forced: the owner discards a copy by enabling its job.
"""

from collections.abc import Collection, Mapping, Sequence

from attrs import evolve, field, frozen

from provd.cluster.drain.placement import MigrationMode
from provd.cluster.drain.plan import is_endangered, plan_guests
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.checks import Check, impossible, ok
from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.failures import NoAnswer
from provd.domain.guests.migration import Affinity
from provd.domain.recovery.failback import OldVolume
from provd.domain.text.wording import listed
from provd.store.unfinished_steps import paused_replication_step

_AT_RISK = "is at risk of being erased"
NAME = "set aside"


@frozen
class ProtectedCopy:
    """A protected replica or old volume of a guest on a node."""

    vmid: int
    node: str
    discard_command: str
    """The command with which the owner discards it."""
    volume: OldVolume | None = None
    """The old volume, if a rescued guest has left the copy."""
    label: str = field(default="", eq=False)
    """The guest as people read it, if the cluster lists it. It is the same copy with or without it."""


def replicas_of_disabled_jobs(jobs: Collection[ReplicationJob], away: Away) -> list[ProtectedCopy]:
    """Return the replicas on the targets of disabled replication jobs.

    Jobs that are being removed, or that provd has only suspended while their target is away, do not count.
    """
    kept = (job for job in jobs if job.disabled and not job.removing and job.id not in away.suspended_jobs)
    return [ProtectedCopy(job.guest, job.target, f"pvesr enable {job.id}") for job in kept]


def copies_on(name: str, survey: Survey | NoAnswer | None, away: Away) -> list[ProtectedCopy]:
    """Return the protected copies on the node `name`: replicas of disabled or paused jobs, and old volumes.

    The old disks of a guest outlive its job, and provd's record also counts if the jobs are unknown.
    """
    known = survey if isinstance(survey, Survey) else None
    jobs, guests = (known.replication or (), known.guests or ()) if known else ((), ())
    copies = [copy for copy in replicas_of_disabled_jobs(jobs, away) if copy.node.lower() == name.lower()]
    explained = {job.guest for job in jobs if job.involves(name)}
    explained |= {guest.vmid for guest in guests if guest.node.lower() == name.lower()}
    is_unread = survey is not None and (known is None or known.replication is None)
    copies += [
        ProtectedCopy(vmid, name, f"provd host volumes {host} --give-up {vmid}", volume)
        for host, vmid, volume in sorted(away.old_volumes, key=lambda entry: entry[:2])
        if host == name.lower()
    ]
    copies += [
        ProtectedCopy(vmid, name, f"provd host unfinished {host} --dismiss {paused_replication_step(vmid)}")
        for host, vmid in sorted(away.set_aside)
        if vmid not in explained
        and (
            (host == name.lower() and (host, vmid) not in away.without_copy)
            or (name.lower(), vmid) in away.paused_replicas
            or is_unread
        )
    ]
    labels = {guest.vmid: guest.label for guest in guests}
    return [evolve(copy, label=labels.get(copy.vmid, "")) for copy in copies]


def check_protected_volumes(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check that stopping the node erases, removes or overwrites no protected volume. None without any."""
    if facts.node_survey is None or facts.only_removes_entry(stop_request):
        return None
    if (moved := moved_by_ha(stop_request, facts)) is not None:
        return moved
    places = Places(stop_request, facts)
    here = copies_on(facts.name, facts.survey, facts.away)
    if lost := [copy for copy in here if _is_lost(places, copy)]:
        return refusal(lost, _AT_RISK if stop_request.erases else "would leave the cluster")
    return ok(NAME, f"provd leaves this data as it is: {_named(here)}.") if here else None


def moved_by_ha(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Return a refusal if HA could move a guest of the node onto its protected copy, or else None.

    HA also moves a service that the operator has discarded, and chooses its target by itself.
    """
    survey = facts.node_survey
    if survey is None or not facts.is_online:
        return None
    plan = plan_guests(stop_request, facts)
    vmids = {guest.vmid for guest in facts.guests}
    if survey.ha_services is not None:
        vmids = {
            service.vmid
            for service in survey.ha_services
            if facts.is_this_host(service.node) and not service.stays
        }
    vmids -= {move.guest.vmid for move in plan.moves if move.way is not MigrationMode.STAYS}
    vmids -= {guest.vmid for guest in (*plan.shut_down, *plan.via_backup)}
    others = facts.rest.nodes if facts.rest is not None else ()
    copies = [
        copy for node in others for copy in copies_on(node.name, survey, facts.away) if copy.vmid in vmids
    ]
    places = Places(stop_request, facts)
    copies = [copy for copy in copies if copy.volume is None or is_endangered(places, copy.vmid, copy.volume)]
    if survey.replication is not None:  # Without a job, a migration overwrites nothing on ZFS.
        with_job = replicas_of_disabled_jobs(survey.replication, facts.away)
        copies = [copy for copy in copies if copy.volume is not None or copy in with_job]
    return overwritten_by_ha(copies) if copies else None


def overwritten_by_ha(copies: Sequence[ProtectedCopy]) -> Check:
    """Return the check that refuses because a migration by HA would overwrite these copies."""
    return refusal(copies, "would be overwritten if HA migrated the guest there")


def preferred_by_ha(
    copies: Sequence[ProtectedCopy], homes: Mapping[int, str], rules: Mapping[int, Affinity]
) -> Check | None:
    """Return a refusal if an HA rule would move a guest to the node with its protected copy, or else None.

    `homes` has the node on which each of the guests runs.
    """
    endangered = [
        copy for copy in copies if rules.get(copy.vmid, Affinity()).leaves(homes[copy.vmid], copy.node)
    ]
    if not endangered:
        return None
    check = overwritten_by_ha(endangered)
    keep = (
        "To keep it, turn off Failback for the HA service (in an HA group: set nofailback), and let its rule "
        "allow the node that has the guest now."
    )
    return evolve(check, advice=f"{check.advice} {keep}")


def erased(copies: Sequence[ProtectedCopy]) -> Check | None:
    """Return a refusal because these protected copies may be erased, or None without any.

    It is for a machine on which provd cannot find out which disks they are on.
    """
    return refusal(copies, _AT_RISK) if copies else None


def refusal(copies: Sequence[ProtectedCopy], outcome: str) -> Check:
    """Return an unforceable check that says what would happen to these copies, and how to discard them."""
    commands = " and ".join(dict.fromkeys(f"`{copy.discard_command}`" for copy in copies))
    return impossible(
        NAME,
        f"Protected data {outcome}: {_named(copies)}.",
        advice=f"It can have newer data. Save what you need, then discard it for good with {commands}.",
    )


def _is_lost(places: Places, copy: ProtectedCopy) -> bool:
    """Whether this protected copy may be erased, or leaves the cluster with the node.

    A replica is on the same storages as its guest.
    """
    stop_request = places.stop_request
    config = places.configs.get(copy.vmid)
    if stop_request.purpose is Purpose.REMOVAL or not stop_request.erases:
        return stop_request.leaves  # A removal takes the copy away. A reboot or a maintenance keeps it.
    if copy.volume is not None:
        return places.is_lost(places.of_own_volume(copy.volume.name))
    if config is not None and not list(config.all_volumes()):
        return False
    pools = [storage for storage in places.storages.values() if storage.kind == "zfspool"]
    used = {volume.storage for volume in config.all_volumes()} if config is not None else set()
    # A guest that provd has restored or started from a replica can have lost disks that its copy has.
    if not any(vmid == copy.vmid for _, vmid in places.facts.away.set_aside):
        pools = [pool for pool in pools if pool.id in used] or pools
    return not pools or any(places.is_lost(places.of_own_volume(pool.id)) for pool in pools)


def _named(copies: Sequence[ProtectedCopy]) -> str:
    """Return one phrase that names each copy by its guest and node."""
    places = dict.fromkeys((copy.label or f"guest {copy.vmid}", copy.node) for copy in copies)
    return listed([f"the volumes of {guest} on {node}" for guest, node in places], 20)
