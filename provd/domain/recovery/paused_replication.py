"""Paused replication jobs, and the rule that tells an old volume from a mere replica."""

from collections.abc import Collection
from itertools import count
from typing import Self

from attrs import evolve, frozen

from provd.domain.cluster.cluster import ReplicationJob
from provd.domain.recovery.failback import Line
from provd.domain.text.wording import guest_label, listed

REPLICATION_SNAPSHOT = "__replicate_"
"""The prefix of replication snapshots.

A job deletes each volume of its guest that the guest does not use, if it has a snapshot of that job.
"""

RESERVE_PERCENT = 20
"""The share of a ZFS storage that stays free while its pool has old volumes. A full pool stops its guests."""

MAY_STAY_OFF = "`provd status` says if a node has to stay off"
"""It follows the advice to start a node in messages that do not know whether a job points at that node."""

WITHOUT_PROVD = (
    "If HA has started the replica of a guest, first find its job to the dead node with `pvesr list`, and "
    "run `pvesr delete JOBID --force`, or it overwrites the newer data there. Save the volumes on that "
    "node before you create the job again, and set the guest's HA state to `ignored` until then."
)


@frozen
class ZfsSnapshot:
    name: str
    guid: str
    """It is the same in each copy."""
    written: int
    """Bytes since the snapshot before it."""


@frozen
class Dataset:
    name: str
    used: int
    written: int
    """Bytes since its newest snapshot."""
    snapshots: tuple[ZfsSnapshot, ...] = ()
    """The oldest comes first."""

    @property
    def replication_snapshots(self) -> list[str]:
        return [
            snapshot.name for snapshot in self.snapshots if snapshot.name.startswith(REPLICATION_SNAPSHOT)
        ]

    def has_snapshot(self, guids: Collection[str]) -> bool:
        """Whether it has one of these snapshots, from which a job can bring it up to date."""
        return any(snapshot.guid in guids for snapshot in self.snapshots)

    def has_own_data(self, guids: Collection[str]) -> bool:
        """Whether anything was written to it after the newest snapshot that has one of these GUIDs."""
        written = self.written
        for snapshot in reversed(self.snapshots):
            if snapshot.guid in guids:
                return written > 0
            written += snapshot.written
        return True


@frozen(kw_only=True)
class PausedJob:
    id: str
    target: str
    was_enabled: bool
    is_removed: bool = False
    """provd has removed it, or is about to. Otherwise it is only disabled."""
    is_gone: bool = False
    """Its removal has succeeded."""
    stays_removed: bool = False
    """The owner had ordered its removal, so it does not come back. Its replica is still there."""
    options: tuple[Line, ...] = ()
    """For `pvesr create-local-job`."""
    lacks_room: bool = False
    """At the last attempt, its target had no room for a new replica."""

    @property
    def arguments(self) -> list[str]:
        """The arguments of `pvesr create-local-job` that create it again."""
        options = [f"{key}={value}" for key, value in self.options]
        return [self.id, self.target, *options, *([] if self.was_enabled else ["--disable=1"])]

    def is_same_as(self, existing: ReplicationJob, guest_node: str) -> bool:
        """Whether an existing job with its ID is this one, and not a new one that has reused the ID."""
        # provd can stop between its record and the removal. Such a job is still there, and can turn around.
        has_turned = not existing.is_active and self.target == guest_node
        return not self.is_removed or has_turned or existing.target == self.target


@frozen(kw_only=True)
class PausedReplication:
    """The undo for the jobs of one guest. It is saved before each change."""

    vmid: int
    settings: dict[str, str]
    """Its configuration before the pause. That identifies it, and the slots of its old volumes."""
    nodes: tuple[str, ...] = ()
    """The source and target nodes of its jobs."""
    jobs: tuple[PausedJob, ...] = ()
    listed_by: str = ""
    """A host that has the unfinished step but no copy, because neither end of a job is a host."""
    unlisted_hosts: tuple[str, ...] = ()
    """The hosts that had the unfinished step in another state of provd, and are not registered yet."""
    copying: tuple[PausedJob, ...] = ()
    """The jobs that are back, but have not completed their first run."""
    ignored_service: str = ""
    """Its HA service, like `vm:100`, if provd has set that to `ignored` or is about to."""
    former_ha_state: str = "started"
    """The state that this service gets back, unless its guest runs by then."""
    lacks_disabled_jobs: bool = False
    """Whether provd has yet to read which other jobs an older release has disabled."""

    @property
    def label(self) -> str:
        if not self.settings:
            return guest_label("", self.vmid, "")
        kind = "lxc" if "rootfs" in self.settings else "qemu"
        return guest_label(kind, self.vmid, self.settings.get("hostname") or self.settings.get("name", ""))

    @property
    def is_open(self) -> bool:
        """Whether provd still has to undo something, or to see a replica complete."""
        return bool(self.jobs or self.copying or self.ignored_service)

    @property
    def pending_jobs(self) -> list[PausedJob]:
        """The paused jobs that have to come back."""
        return [job for job in self.jobs if not job.stays_removed]

    @property
    def without_replica(self) -> list[str]:
        """The nodes on which the guest lacks the current replica that it had."""
        return sorted({job.target for job in (*self.pending_jobs, *self.copying) if job.was_enabled})

    @property
    def full_nodes(self) -> list[str]:
        """The nodes that had no room for a new replica."""
        return [job.target for job in self.jobs if job.lacks_room]

    @property
    def consequence(self) -> str:
        """Sentences on the replicas and the HA service that the guest lacks. Empty if it lacks neither."""
        sentences = []
        if self.without_replica:
            sentences.append(f"{self.label} has no current replica on {listed(self.without_replica)}.")
        if full := self.full_nodes:
            sentences.append(f"There is no room for a new one on {listed(full)}, so you have to choose.")
        if self.ignored_service:
            sentences.append(f"HA ignores {self.label} until its replication works again.")
        return " ".join(sentences)

    def is_back(self, existing: ReplicationJob) -> bool:
        """Whether an existing job was created again after its removal, and is not one that is still to go."""
        job = self.job(existing.id)
        has_its_nodes = job is not None and job.target in (
            existing.target,
            existing.source,
        )  # It can have turned.
        return job is not None and has_its_nodes and (job.is_gone or existing.is_active)

    def job(self, job_id: str) -> PausedJob | None:
        return next((job for job in self.jobs if job.id == job_id), None)

    def with_job(self, job: PausedJob) -> Self:
        """Return the record with this job added, in place of any with the same ID."""
        rest = self.without_job(job.id)
        return evolve(rest, jobs=(*rest.jobs, job))

    def with_job_back(self, job: PausedJob) -> Self:
        """Return the record in which this job is no longer paused, and waits for its first run."""
        rest = self.without_job(job.id)
        return evolve(rest, copying=(*rest.copying, job))

    def without_job(self, job_id: str) -> Self:
        return evolve(
            self,
            jobs=tuple(job for job in self.jobs if job.id != job_id),
            copying=tuple(job for job in self.copying if job.id != job_id),
        )

    def without_guest(self) -> Self:
        """Return the record of a guest that no longer exists, so that only its old volumes are left."""
        return evolve(self.without_jobs(), ignored_service="")

    def without_jobs(self) -> Self:
        return evolve(self, jobs=(), copying=())

    def following(self, guest_node: str, existing: Collection[ReplicationJob]) -> Self:
        """Return the record with the targets that its jobs need now, after the guest or its jobs changed.

        A removed job to the guest's own node turns around, as a real one does. A job that the owner has
        deleted, or replaced with a new one, is left out. One that is only marked for removal stays.
        """
        live = {job.id: job for job in existing}
        jobs = []
        missing = []
        for job in self.jobs:
            if (now := live.get(job.id)) and job.is_same_as(now, guest_node):
                jobs.append(evolve(job, target=now.target, stays_removed=now.removing))
            elif job.is_removed:
                missing.append(job)
        taken_ids = {*live, *(job.id for job in self.jobs)}
        taken_nodes = {guest_node, *(job.target for job in jobs)}
        taken_nodes.update(job.target for job in existing if not job.removing)
        for job in sorted(missing, key=lambda job: (job.target in taken_nodes, job.stays_removed)):
            if free := [node for node in (job.target, *self.nodes) if node not in taken_nodes]:
                unused = (name for number in count() if (name := f"{self.vmid}-{number}") not in taken_ids)
                jobs.append(evolve(job, id=next(unused) if job.id in live else job.id, target=free[0]))
                taken_ids.add(jobs[-1].id)
                taken_nodes.add(free[0])
        return evolve(self, jobs=tuple(sorted(jobs, key=lambda job: job.id)))
