"""I5: each temporary change is undone, or listed as unfinished."""

import re
from collections import Counter

from deploy.lab.cluster import transfers

_LISTED = """
    SELECT step || ' ' || message || ' ' || failure FROM leftovers
    UNION ALL SELECT 'guest task ' || vmid FROM guest_tasks
    UNION ALL SELECT 'return of ' || vmid || ' ' || json_extract(record, '$.owed') FROM rescued_guests
"""
_DRIVE = re.compile(r"rootfs|(scsi|virtio|sata|ide)\d+")
_DISMISSED = "SELECT count(*) FROM activity WHERE message LIKE '% dismissed an unfinished step%'"


class UndoRule:
    def __init__(self, rows):
        self._rows, self._settings, self._present, self._dismissed = rows, {}, {}, 0
        self._originals = {}
        """The owner's value of each setting that provd has changed."""
        self._owners_values, self._was_down = set(), False

    def follow(self, state, *, is_by_provd):
        """A cluster without a node comes back with saved settings. Its plan says how old those are."""
        settings, was_down, self._was_down = dict(_settings(state)), self._was_down, not state.online_votes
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
        self._settings, self._present = self._settings | settings, settings

    def unlisted(self):
        changed = [
            setting
            for setting, original in self._originals.items()
            if setting in self._present and _needs_undo(original, self._present[setting])
        ]
        if not changed or self._rows("SELECT 1 FROM operations WHERE outcome IS NULL"):
            return
        listed = "\n".join(text for (text,) in self._rows(_LISTED))
        earlier, [(self._dismissed,)] = self._dismissed, self._rows(_DISMISSED)
        for setting in changed:
            name, pattern = setting
            if not re.search(pattern, listed):
                original = self._originals.pop(setting)
                if self._dismissed == earlier:
                    yield f"I5: {name} was {original!r} and is {self._settings[setting]!r}"


def _needs_undo(original, value):
    """A number or truth value only needs it if it is lower: provd may enable what it finds disabled."""
    return isinstance(value, str) or value < original


def _all_jobs_fail(state, guest):
    """Whether the guest has its disks and enabled jobs, but no run of them would leave a current replica."""
    jobs = [job for job in state.replication if job.guest == guest.vmid and not (job.disable or job.removal)]
    if not jobs or guest.lost:
        return False
    problems = (transfers.replication_problem(state, guest, job.target) for job in jobs)
    return not transfers.replicated(state, guest) or all(problems)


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
    jobs = Counter(job.guest for job in state.replication if not (job.disable or job.removal))
    for guest in state.guests:
        pattern = rf"replication_{guest.vmid}\b|\b{guest.vmid}-\d"
        yield (f"the number of enabled replication jobs of {guest.vmid}", pattern), jobs[guest.vmid]
        yield (f"whether a job can keep a replica of {guest.vmid}", pattern), not _all_jobs_fail(state, guest)
        # A restore sets the configuration aside. The record of a rescue does not list that.
        pattern, has_drive = (
            rf"(?m)^(?!return of).*\b{guest.vmid}\b",
            any(map(_DRIVE.fullmatch, guest.config)),
        )
        yield (f"whether the configuration of {guest.vmid} has a drive", pattern), has_drive
        for key, line in guest.config.items():
            if re.fullmatch(r"(mp|scsi|virtio|sata|ide)\d+", key):
                for option, default in (("backup", "0" if guest.type == "lxc" else "1"), ("shared", "0")):
                    value = re.search(rf",{option}=(\w+)", line)
                    pattern = rf"\b{guest.vmid}\b.*\b{option}="
                    yield (f"`{option}` in {key} of {guest.vmid}", pattern), value[1] if value else default
