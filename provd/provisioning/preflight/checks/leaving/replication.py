"""Whether provd can suspend the replication from and to a node for its rebuild."""

from provd.cluster.ok_to_stop import protected_volumes
from provd.cluster.ok_to_stop.replication import deletion, jobs_of
from provd.domain.checks import Check, blocked, ok
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.untested import Untested
from provd.domain.text.wording import listed
from provd.provisioning.preflight.facts import RebuildFacts


def replication(facts: RebuildFacts) -> Check | None:
    """Check that provd can suspend the node's replication jobs, which needs its SSH key and consent."""
    if facts.cluster_node is None:
        return None
    jobs = jobs_of(facts)
    if not jobs:
        return ok("replication", f"{facts.name} has no replication jobs.")
    evidence = listed([str(job) for job in jobs], 20)
    if not facts.credentials.ssh_key:
        return blocked(
            "replication",
            f"provd needs its SSH key to suspend the replication jobs of {facts.name}.",
            evidence,
            f"Run `provd cluster connect`, or remove the jobs first with {deletion(jobs)}",
        )
    known = facts.survey.guests if isinstance(facts.survey, Survey) else None
    labels = {guest.vmid: guest.label for guest in known or ()}
    guests = listed([labels.get(vmid, str(vmid)) for vmid in sorted({job.guest for job in jobs})])
    old_data = ""
    if not facts.cluster_node.online and any(job.target == facts.cluster_node.name for job in jobs):
        old_data = (
            "If one of them has started from its replica, provd keeps its old volumes unless you have "
            f"discarded them, and HA ignores it meanwhile. See `provd host rescue {facts.name} --dry-run`. "
        )
    return facts.untested(
        Untested.REPLICATION,
        f"provd suspends the replication to {facts.name} and completes it afterwards. Meanwhile these guests "
        f"have no current replica there: {guests}. {old_data}This was not tested with ZFS on real disks.",
        evidence,
    )


def protected_volumes_erased(facts: RebuildFacts) -> Check | None:
    """Block the rebuild of a host outside the cluster if that may erase protected volumes on its disks.

    The ok-to-stop gate only checks nodes, but a machine keeps its disks when it leaves the cluster.
    """
    if facts.cluster_node is not None or facts.disk_selection.names in facts.restoration.released_disks:
        return None
    return protected_volumes.erased(protected_volumes.copies_on(facts.name, facts.survey, facts.away))
