"""Whether provd is idle, so that it can apply changed settings without interrupting anything."""

from provd.images.jobs import JobState
from provd.store import operations
from provd.store.cluster import renewals
from provd.web.daemon_parts import Parts


def what_runs(parts: Parts) -> str:
    """One thing that is running, such as `rebuild 7 of pve3`. Empty: provd is idle."""
    if (renewal := parts.store.read(renewals.latest)) is not None and renewal.active:
        return f"the {renewal.kind} of the cluster's members"
    for operation in parts.store.read(operations.active):
        return f"{operation.kind} {operation.id} of {operation.hostname}"
    if any(job.state is JobState.RUNNING for job in parts.image_jobs.everything()):
        return "the job on the page Images"
    return ""
