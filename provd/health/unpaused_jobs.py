"""Finds the replication jobs that can overwrite newer data on an offline node when it starts again."""

from collections.abc import Mapping, Sequence

from provd.domain.cluster.cluster import ReplicationJob, Survey
from provd.domain.cluster.residents import Resident
from provd.domain.rescue.replication import PausedReplication


def unpaused_jobs(
    node: str, residents: Sequence[Resident], survey: Survey, paused: Mapping[int, PausedReplication]
) -> tuple[str, ...]:
    """Return the IDs of those jobs. It judges by what it sees, whatever has kept provd from pausing them."""
    moved = {guest.vmid for guest in residents if guest.moved_to}
    is_quorate = survey.cluster is not None and survey.cluster.quorate
    ha_can_move = {service.vmid for service in survey.ha_services or () if is_quorate}

    def is_threat(job: ReplicationJob) -> bool:
        record = paused.get(job.guest)
        if record is not None and node in map(str.lower, record.nodes):
            # The survey can be older than the pause. provd removes a job only after it has disabled it.
            own = record.job(job.id)
            return job.is_active and own is not None and not own.is_removed
        will_turn = job.source.lower() == node and job.guest in ha_can_move
        return will_turn or (job.involves(node) and job.guest in moved)

    return tuple(job.id for job in survey.replication or () if not job.removing and is_threat(job))


def leave_it_off(node: str, job_ids: Sequence[str]) -> str:
    """Return the advice for a node that these jobs can overwrite."""
    commands = " and ".join(f"`pvesr delete {job_id} --force`" for job_id in job_ids)
    return (
        f"Leave {node} off until provd has paused the replication that can overwrite newer data there. "
        f"If it has not done so after a minute, and reports no cause that you can correct, run {commands} "
        f"on another node. Save the volumes on {node} before you create such a job again."
    )
