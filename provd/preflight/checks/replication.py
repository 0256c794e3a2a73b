"""Whether the replication from and to a member can pause for its rebuild."""

from provd.domain.checks import Check, blocked, ok
from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.cluster.untested import Untested
from provd.preflight.facts import Facts, listed


def jobs_of(facts: Facts) -> list[ReplicationJob]:
    """Those from and to the host, if it is a member."""
    if not isinstance(facts.survey, Survey) or facts.member is None:
        return []
    return [job for job in facts.survey.replication or () if job.involves(facts.name)]


def replication(facts: Facts) -> Check | None:
    if not isinstance(facts.survey, Survey) or facts.cluster is None or facts.member is None:
        return None
    if facts.survey.replication is None:
        return facts.unreadable("replication", "provd could not read the replication jobs.", "replication")
    jobs = jobs_of(facts)
    if not jobs:
        return ok("replication", f"{facts.name} has no replication jobs.")
    evidence = listed([str(job) for job in jobs], 20)
    reachable = {node.name for node in facts.cluster.nodes if node.online} | {facts.member.name}
    if last := [str(job.guest) for job in jobs if job.source and job.source not in reachable]:
        return blocked(
            "replication",
            f"{facts.name} may have the only copy of these guests, whose node is offline: {listed(last)}.",
            evidence,
            "Bring their node back, or recover them from their replicas first.",
        )
    if removing := [job.id for job in jobs if job.removing]:
        message = f"These replication jobs are being removed: {listed(removing)}."
        return blocked("replication", message, evidence, "Wait until `pvesr list` no longer has them.")
    if not facts.credentials.ssh_key:
        return blocked(
            "replication",
            f"provd needs its SSH key to suspend the replication jobs of {facts.name}.",
            evidence,
            "Set credentials.cluster_ssh_key_file, or remove the jobs first with `pvesr delete JOBID`.",
        )
    guests = listed([str(vmid) for vmid in sorted({job.guest for job in jobs})])
    return facts.untested(
        Untested.REPLICATION,
        f"provd suspends the replication to {facts.name} and completes it afterwards. Meanwhile these guests "
        f"have no current replica there: {guests}. This was not tested with ZFS on real disks.",
        evidence,
    )
