"""Whether the replication from and to the node can do without it."""

from attrs import evolve

from provd.cluster.ok_to_stop.facts import Purpose, StopFacts, StopRequest
from provd.domain.checks import Check, blocked, ok, warning
from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.text.wording import listed

NAME = "replication"


def jobs_of(facts: StopFacts) -> list[ReplicationJob]:
    """Return the replication jobs from and to the host. Empty if it is no node of the cluster."""
    survey = facts.node_survey
    return [job for job in survey.replication or () if job.involves(facts.name)] if survey else []


def deletion(jobs: list[ReplicationJob]) -> str:
    """Return the end of a sentence with the command that deletes these jobs, and the data that this costs."""
    text = "`pvesr delete JOBID`, which also deletes their replicas."
    if disabled := listed([job.id for job in jobs if job.disabled]):
        text += f" The replica of a disabled job ({disabled}) can have newer data, so save what you need."
    return text


def replication(stop_request: StopRequest, facts: StopFacts) -> Check | None:
    """Check how stopping the node affects its replication jobs. None if there is nothing to report.

    It blocks if a node that leaves may have the only copy of a guest, or has jobs that must be removed first.
    """
    survey = facts.node_survey
    cluster = facts.cluster
    name = facts.name
    if survey is None or cluster is None or facts.only_removes_entry(stop_request):
        return None
    if survey.replication is None:
        return facts.unreadable(NAME, "provd could not read the replication jobs.", "replication")
    jobs = jobs_of(facts)
    if not stop_request.leaves:
        jobs = [job for job in jobs if not job.disabled or job.id in facts.away.suspended_jobs]
        if not jobs:
            return None
    names = listed([job.id for job in jobs])
    evidence = listed([str(job) for job in jobs], 20)
    if not stop_request.leaves:
        message = f"The replicas of these jobs age while {name} is off: {names}."
        return (ok if stop_request.purpose is Purpose.RESTART else warning)(
            NAME, f"{message} provd completes them afterwards."
        )
    reachable = {node.name for node in cluster.nodes if node.online or facts.is_this_host(node.name)}
    last = {job.guest for job in jobs if job.source and job.source not in reachable}
    last |= {
        guest.vmid
        for guest in survey.guests or ()
        if guest.node not in reachable and (name.lower(), guest.vmid) in facts.away.paused_replicas
    }
    if last := {vmid for vmid in last if not stop_request.discards(vmid)}:
        names = listed([str(vmid) for vmid in sorted(last)])
        message = f"{name} may have the only copy of these guests, whose node is offline: {names}."
        advice = "Bring their node back, or recover them from their replicas first."
        guests = tuple(guest for guest in survey.guests or () if guest.vmid in last)
        return evolve(blocked(NAME, message, evidence, advice), guests=guests)
    if jobs and stop_request.purpose is Purpose.REMOVAL and facts.is_online:
        # Proxmox VE can only remove a replica while its node is online.
        advice = f"Remove them first with {deletion(jobs)}"
        return blocked(NAME, f"{name} has the replication jobs {names}.", evidence, advice)
    if stop_request.purpose is Purpose.REBUILD and (removing := [job.id for job in jobs if job.removing]):
        message = f"These replication jobs are being removed: {listed(removing)}."
        return blocked(NAME, message, evidence, "Wait until `pvesr list` no longer has them.")
    return None
