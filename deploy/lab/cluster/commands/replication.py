"""`pvesr` (pve-manager 9.2). A job completes at once, and only when it is asked to run."""

from deploy.lab.cluster.commands.guest_command import Refused, changing, split
from deploy.lab.cluster.node.machine import Machine
from deploy.lab.cluster.services import cluster_of
from deploy.lab.cluster.state import ClusterState, Guest, ReplicationJob
from deploy.lab.cluster.storage import contents, transfers
from deploy.lab.runtime import true_time

_OPTIONS = ("schedule", "rate", "comment")


def job_row(job: ReplicationJob) -> dict[str, object]:
    """A row of GET /cluster/replication."""
    row = {"id": job.id, "guest": job.guest, "source": job.source, "target": job.target, "type": "local"}
    row |= {key: float(value) if key == "rate" else value for key, value in job.options.items()}
    row |= {"remove_job": job.removal} if job.removal else {}
    return row | {"disable": 1} if job.disable else row


def pvesr(machine: Machine, words: list[str]) -> int:
    """Returns the exit status."""
    (verb, *arguments), options = split(words)
    if verb == "status":
        print("JobID Enabled Target")
        for listed_job in cluster_of(machine).read().replication:
            if listed_job.source == machine.read().hostname:
                print(listed_job.id, "No" if listed_job.disable else "Yes", f"local/{listed_job.target}")
        return 0
    name = options.get("id") or arguments[0]
    problem = ""
    with changing(machine) as state:
        job = next((job for job in state.replication if job.id == name), None)
        guest = next((guest for guest in state.guests if name.startswith(f"{guest.vmid}-")), None)
        if verb == "create-local-job":
            _configure(_create(state, guest, name, arguments[1]), options)
        elif job is None:
            problem = "" if "force" in options else f"no such job '{name}'"
        elif job.removal and verb in ("run", "schedule-now"):
            _delete(state, job, {"keep": "1"} if job.removal == "local" else {})
        elif verb == "run":
            problem = _why_not_run(state, job, machine.read().hostname)
            if guest and not problem:
                problem = transfers.replicate(state, guest, job, true_time())
            job.complete = job.complete or not problem
        elif verb == "schedule-now":  # The scheduler skips a disabled job, and only logs a failure.
            if guest and not _why_not_run(state, job, machine.read().hostname):
                job.complete = not transfers.replicate(state, guest, job, true_time()) or job.complete
        elif verb == "delete":
            _delete(state, job, options)
        elif verb == "update":
            _configure(job, options)
        else:
            assert verb in ("enable", "disable"), f"not simulated: {words}"
            job.disable = verb == "disable"
    if problem:
        raise Refused(problem)
    return 0


def run_jobs(state: ClusterState, now: float) -> dict[str, str]:
    """Run each enabled job of the online nodes once, like the scheduler. Returns the errors by job."""
    errors = {}
    guests = {guest.vmid: guest for guest in state.guests}
    contents.realize(state)
    for job in list(state.replication) if state.quorate else ():
        if job.source not in state.nodes or not state.nodes[job.source].online:
            continue
        if job.removal:
            _delete(state, job, {"keep": "1"} if job.removal == "local" else {})
        elif not job.disable and job.guest in guests:
            error = _why_not_run(state, job, job.source)
            errors[job.id] = error or transfers.replicate(state, guests[job.guest], job, now)
            job.complete = job.complete or not errors[job.id]
    contents.describe(state)
    return {name: error for name, error in errors.items() if error}


def _create(state: ClusterState, guest: Guest | None, name: str, target: str) -> ReplicationJob:
    if guest is None:
        raise Refused(f"Guest '{name.partition('-')[0]}' does not exist.")
    if not transfers.replicated(state, guest):
        raise Refused("No replicatable volumes found")
    if target not in state.nodes:
        raise Refused(f"Target '{target}' does not exist.")
    if target == guest.node:
        raise Refused("Source and target must not be identical")
    if transfers.job_to(state, guest, target) or any(job.id == name for job in state.replication):
        raise Refused(f"replication job '{name}' already exists")
    job = ReplicationJob(
        id=name, guest=guest.vmid, source=guest.node, target=target, complete=False, has_state=False
    )
    state.replication.append(job)
    return job


def _configure(job: ReplicationJob, options: dict[str, str]) -> None:
    assert options.keys() <= {*_OPTIONS, "disable"}, f"not simulated: {options}"
    job.options |= {key: options[key] for key in _OPTIONS if key in options}
    if "disable" in options:
        job.disable = options["disable"] == "1"


def _delete(state: ClusterState, job: ReplicationJob, options: dict[str, str]) -> None:
    """Also a disabled job takes its replicas along, unless an option prevents that.

    While one of its nodes is offline, it is only marked.
    """
    if options.get("force") == "1":
        state.replication.remove(job)
        return
    job.removal = "local" if options.get("keep") == "1" else "full"
    needed = (job.source,) if job.removal == "local" else (job.source, job.target)
    if any(name in state.nodes and not state.nodes[name].online for name in needed):
        return
    state.replication.remove(job)
    for volume in contents.owned_by(state, job.source, job.guest):
        volume.snapshots.pop(job.id, None)
        volume.is_declared = False
    for volume in contents.owned_by(state, job.target, job.guest):
        if job.id in volume.snapshots and options.get("keep") != "1":
            contents.free(state, job.target, volume.volid)


def _why_not_run(state: ClusterState, job: ReplicationJob, here: str) -> str:
    if job.disable:
        return f"job '{job.id}' is disabled"
    if job.source != here:
        return f"guest '{job.guest}' is not on local node"
    if job.target not in state.nodes or not state.nodes[job.target].online:
        return f"command 'ssh root@{job.target} -- pvesr prepare-local-job {job.id}' failed: exit code 255"
    return job.error
