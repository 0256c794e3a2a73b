"""Copies of guests that are set aside. They can have data that the guest itself lacks.

The target of a disabled replication job holds one, whether provd or the owner has disabled it. A migration
runs even such a job (pve-guest-common, `find_local_replication_job`), so `migrations.py` refuses its target.
No check of this module can be forced: the owner gives a copy up by enabling its job.
"""

from collections.abc import Collection, Mapping, Sequence

from attrs import evolve, frozen

from provd.cluster.drain.placement import Way
from provd.cluster.drain.plan import is_endangered, plan_guests
from provd.cluster.ok_to_stop.data_locations import Places
from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.cluster.ok_to_stop.unavailable import Away
from provd.domain.checks import Check, impossible, ok
from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.guests.migration import Affinity
from provd.domain.recovery.failback import OldVolume
from provd.domain.text.wording import listed
from provd.store.unfinished_steps import paused_replication_step

NAME = "set aside"


@frozen
class Copy:
    vmid: int
    node: str
    given_up_by: str
    """The command with which the owner does that."""
    volume: OldVolume | None = None
    """One that a rescued guest has left."""


def behind_jobs(jobs: Collection[ReplicationJob], away: Away) -> list[Copy]:
    kept = (job for job in jobs if job.disabled and not job.removing and job.id not in away.suspended_jobs)
    return [Copy(job.guest, job.target, f"pvesr enable {job.id}") for job in kept]


def copies_on(name: str, survey: Survey | str | None, away: Away) -> list[Copy]:
    """The old disks of a guest outlive its job, and provd's record also counts if the jobs are unknown."""
    known = survey if isinstance(survey, Survey) else None
    jobs, guests = (known.replication or (), known.guests or ()) if known else ((), ())
    found = [one for one in behind_jobs(jobs, away) if one.node.lower() == name.lower()]
    explained = {job.guest for job in jobs if job.involves(name)}
    explained |= {one.vmid for one in guests if one.node.lower() == name.lower()}
    is_unread = survey is not None and (known is None or known.replication is None)
    found += [
        Copy(vmid, name, f"provd host volumes {host} --give-up {vmid}", volume)
        for host, vmid, volume in sorted(away.old_volumes, key=lambda one: one[:2])
        if host == name.lower()
    ]
    return found + [
        Copy(vmid, name, f"provd host unfinished {host} --dismiss {paused_replication_step(vmid)}")
        for host, vmid in sorted(away.set_aside)
        if vmid not in explained
        and (
            (host == name.lower() and (host, vmid) not in away.without_copy)
            or (name.lower(), vmid) in away.paused_replicas
            or is_unread
        )
    ]


def set_aside(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    if facts.node_survey is None or facts.is_only_struck_out(stop_request):
        return None
    if (moved := moved_by_ha(stop_request, facts)) is not None:
        return moved
    places, here = Places(stop_request, facts), copies_on(facts.name, facts.survey, facts.away)
    if lost := [one for one in here if _is_lost(places, one)]:
        return refusal(lost, "may be erased" if stop_request.erases else "would leave the cluster")
    return ok(NAME, f"provd leaves this data as it is: {_named(here)}.") if here else None


def moved_by_ha(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """HA also moves a service that the operator has given up, and chooses its target by itself."""
    survey = facts.node_survey
    if survey is None or not facts.is_online:
        return None
    plan = plan_guests(stop_request, facts)
    vmids = {one.vmid for one in facts.guests}
    if survey.ha_services is not None:
        vmids = {one.vmid for one in survey.ha_services if facts.is_this_host(one.node) and not one.stays}
    vmids -= {one.guest.vmid for one in plan.moves if one.way is not Way.STAYS}
    vmids -= {one.vmid for one in (*plan.shut_down, *plan.sitting_out)}
    others = facts.rest.nodes if facts.rest is not None else ()
    found = [one for node in others for one in copies_on(node.name, survey, facts.away) if one.vmid in vmids]
    places = Places(stop_request, facts)
    found = [one for one in found if one.volume is None or is_endangered(places, one.vmid, one.volume)]
    if survey.replication is not None:  # Without a job, a migration overwrites nothing on ZFS.
        with_job = behind_jobs(survey.replication, facts.away)
        found = [copy for copy in found if copy.volume is not None or copy in with_job]
    return overwritten_by_ha(found) if found else None


def overwritten_by_ha(copies: Sequence[Copy]) -> Check:
    return refusal(copies, "would be overwritten if HA migrated the guest there")


def preferred_by_ha(
    copies: Sequence[Copy], homes: Mapping[int, str], rules: Mapping[int, Affinity]
) -> Check | None:
    """`homes` has the node on which each of their guests runs."""
    found = [one for one in copies if rules.get(one.vmid, Affinity()).leaves(homes[one.vmid], one.node)]
    if not found:
        return None
    check = overwritten_by_ha(found)
    keep = (
        "To keep it, turn off Failback for the HA service (in an HA group: set nofailback), and let its rule "
        "allow the node that has the guest now."
    )
    return evolve(check, advice=f"{check.advice} {keep}")


def erased(copies: Sequence[Copy]) -> Check | None:
    """For a machine on which provd cannot look where they are."""
    return refusal(copies, "may be erased") if copies else None


def refusal(copies: Sequence[Copy], fate: str) -> Check:
    commands = " and ".join(dict.fromkeys(f"`{one.given_up_by}`" for one in copies))
    return impossible(
        NAME,
        f"This data is set aside, and {fate}: {_named(copies)}.",
        advice=f"It can have newer data. Save what you need, then give it up for good with {commands}.",
    )


def _is_lost(places: Places, copy: Copy) -> bool:
    """A replica is on the same storages as its guest."""
    stop_request, config = places.stop_request, places.configs.get(copy.vmid)
    if stop_request.purpose is Purpose.REMOVAL or not stop_request.erases:
        return stop_request.leaves
    if copy.volume is not None:
        return places.is_lost(places.of_own_volume(copy.volume.name))
    if config is not None and not list(config.all_volumes()):
        return False
    pools = [one for one in places.storages.values() if one.kind == "zfspool"]
    used = {one.storage for one in config.all_volumes()} if config is not None else set()
    # A guest that provd has restored or started from a replica can have lost disks that its copy has.
    if not any(vmid == copy.vmid for _, vmid in places.facts.away.set_aside):
        pools = [one for one in pools if one.id in used] or pools
    return not pools or any(places.is_lost(places.of_own_volume(one.id)) for one in pools)


def _named(copies: Sequence[Copy]) -> str:
    return listed(dict.fromkeys(f"the copy of guest {one.vmid} on {one.node}" for one in copies), 20)
