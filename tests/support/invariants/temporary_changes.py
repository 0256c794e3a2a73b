"""I5: each temporary change is undone, or listed as unfinished."""

import re
from collections import Counter

from deploy.lab.cluster.storage import contents, transfers

_LISTED = """
    SELECT step || ' ' || message || ' ' || failure FROM leftovers
    UNION ALL SELECT 'guest task ' || vmid FROM guest_tasks
    UNION ALL SELECT message FROM activity JOIN operations ON operations.id = operation_id
               WHERE kind = 'decommission' AND message LIKE '%pvesr delete%'
"""
"""A job to a node that the owner has removed for good cannot come back, so its deletion is named."""
_DRIVE = re.compile(r"rootfs|(scsi|virtio|sata|ide)\d+")
_DISMISSED = "SELECT count(*) FROM activity WHERE message LIKE '% dismissed an unfinished step%'"


class UndoRule:
    def __init__(self, rows):
        self._rows = rows
        self._settings = {}
        self._present = {}
        self._dismissed = 0
        self._originals = {}
        """The owner's value of each setting that provd has changed."""
        self._owners_values = set()
        self._was_down = False
        self._replicas = {}
        self._jobs = set()

    def follow(self, state, *, is_by_provd):
        """A cluster without a node comes back with saved settings. Its plan says how old those are."""
        settings = dict(_settings(state))
        was_down = self._was_down
        self._was_down = not state.online_votes
        earlier_replicas = self._replicas
        self._replicas = dict(_replicas(state))
        # After a pause of the job or a new installation of its target, the next run may copy in full.
        for setting in earlier_replicas.keys() - self._replicas.keys():
            del self._settings[setting]
            self._originals.pop(setting, None)
        earlier_jobs, self._jobs = self._jobs, {(job.id, job.guest) for job in state.replication}
        for _, vmid in () if is_by_provd else earlier_jobs - self._jobs:  # The owner has deleted it.
            self._originals.pop(_job_count(vmid), None)
        settings |= self._replicas
        for setting, value in settings.items():
            before = self._settings.get(setting, value)
            if setting not in self._settings or (value != before and not is_by_provd):
                self._owners_values.add((setting, value))
            is_saved = was_down and (setting, value) in self._owners_values
            if value != before and (is_saved or not is_by_provd):
                self._originals.pop(setting, None)
            elif value != before and self._originals.setdefault(setting, before) == value:
                del self._originals[setting]
        # During a restore, a guest lacks its lines for a while.
        self._settings = self._settings | settings
        self._present = settings

    def unlisted(self):
        changed = [
            setting
            for setting, original in self._originals.items()
            if setting in self._present and _needs_undo(original, self._present[setting])
        ]
        if not changed or self._rows("SELECT 1 FROM operations WHERE outcome IS NULL"):
            return
        listed = "\n".join(text for (text,) in self._rows(_LISTED))
        earlier = self._dismissed
        [(self._dismissed,)] = self._rows(_DISMISSED)
        for setting in changed:
            name, pattern = setting
            if not re.search(pattern, listed):
                original = self._originals.pop(setting)
                if self._dismissed == earlier:
                    yield f"I5: {name} was {original!r} and is {self._settings[setting]!r}"


def _needs_undo(original, value):
    """A number or truth value only needs it if it is lower: provd may enable what it finds disabled."""
    return isinstance(value, str) or value < original


def _jobs(state):
    """Yield each replication job with its guest, and the pattern of an unfinished step that lists it."""
    guests = {guest.vmid: guest for guest in state.guests}
    for job in state.replication:
        if job.guest in guests:
            yield job, guests[job.guest], rf"replication_{job.guest}\b|\b{job.id}\b"


def _fails(state, job, guest):
    """Whether the job is enabled and its guest has its disks, but no run would leave a current replica."""
    if job.disable or job.removal or guest.lost:
        return False
    # After a failover, Proxmox VE soon runs each job, but the lab does not. Until then, the run of one job
    # takes the common snapshot of the others, so they only count together.
    enabled = [
        other
        for other in state.replication
        if other.guest == job.guest and not (other.disable or other.removal)
    ]
    judged = [job] if job.has_state else enabled
    problems = (transfers.replication_problem(state, guest, other.target) for other in judged)
    return not transfers.replicated(state, guest) or all(problems)


def _replicas(state):
    """Yield a setting for each volume that an enabled job keeps on an online node: whether it is there."""
    online = {name for name, node in state.nodes.items() if node.online}
    for job, guest, pattern in _jobs(state):
        if job.target in online and not (job.disable or job.removal):
            for volid in transfers.replicated(state, guest):
                is_there = contents.find(state, job.target, volid) is not None
                yield (f"whether {job.target} has a replica of {volid}", pattern), is_there


def _job_count(vmid):
    return f"the number of enabled replication jobs of {vmid}", rf"replication_{vmid}\b|\b{vmid}-\d"


def _settings(state):
    """Yield the name of each setting with the pattern of an unfinished step that lists it, and its value."""
    yield ("HA's fencing", "arm_ha"), not state.ha_disarmed
    for node in state.nodes:
        yield (f"HA's use of {node}", "end_maintenance"), node not in state.ha_maintenance
        yield (f"the number of votes of {node}", "restore_votes"), state.nodes[node].votes
        yield (f"Ceph's rebalancing for {node}", "end_noout"), node not in state.ceph_noout
    for service in state.ha_resources:
        pattern = rf"{service.sid}\b|guest task {service.sid.partition(':')[2]}\b"
        yield (f"HA's care for {service.sid}", pattern), service.state not in ("ignored", "disabled")
    for job, guest, pattern in _jobs(state):
        yield (f"whether the job {job.id} can keep a replica", pattern), not _fails(state, job, guest)
    jobs = Counter(job.guest for job in state.replication if not (job.disable or job.removal))
    for guest in state.guests:
        yield _job_count(guest.vmid), jobs[guest.vmid]
        pattern = rf"\b{guest.vmid}\b"  # A restore sets the configuration aside.
        has_drive = any(map(_DRIVE.fullmatch, guest.config))
        yield (f"whether the configuration of {guest.vmid} has a drive", pattern), has_drive
        for key, line in guest.config.items():
            if re.fullmatch(r"(mp|scsi|virtio|sata|ide)\d+", key):
                for option, default in (("backup", "0" if guest.type == "lxc" else "1"), ("shared", "0")):
                    value = re.search(rf",{option}=(\w+)", line)
                    pattern = rf"\b{guest.vmid}\b.*\b{option}="
                    yield (f"`{option}` in {key} of {guest.vmid}", pattern), value[1] if value else default
