"""I5: provd has a hold for each temporary change by the time at which it makes that change."""

import re

_HOLDS = "SELECT kind, subject FROM holds"
_WITH_OTHER_RECORD = """
    SELECT vmid FROM paused_replication
    UNION SELECT vmid FROM guest_tasks
"""
"""Guests whose replication protects an old volume, and guests that a rescue or restore has not finished."""
_LEAVES_FOR_GOOD = """
    SELECT 1 FROM operations JOIN departures ON operation_id = id
     WHERE outcome IS NULL AND stage = 'released' AND host_id NOT IN (SELECT host_id FROM ways_back)
"""
"""HA ignores the discarded guests of such a node for good."""
_SAME_KIND = {"ha_ignored_for_return": "ha_ignored"}
_OPTION = re.compile(r",(backup|shared)=(\w+)")


class HoldRule:
    def __init__(self, rows):
        self._rows = rows
        self._values = {}
        self._was_down = True

    def unrecorded(self, state, *, is_by_provd):
        """A cluster that had no node comes back with its saved settings, which is no temporary change."""
        before, self._values = self._values, dict(_values(state))
        was_down, self._was_down = self._was_down, not state.online_votes
        changed = [key for key, value in self._values.items() if value and before.get(key, value) != value]
        if not changed or was_down or not is_by_provd:
            return
        held = {(_SAME_KIND.get(kind, kind), subject) for kind, subject in self._rows(_HOLDS)}
        others = {vmid for (vmid,) in self._rows(_WITH_OTHER_RECORD)}
        others |= {int(subject.split()[0]) for _, subject in held if " a volume " in subject}  # From 0.7.0.
        for kind, subject, vmid, *_ in changed:
            is_for_good = kind == "ha_ignored" and self._rows(_LEAVES_FOR_GOOD)
            if (kind, subject) not in held and vmid not in others and not is_for_good:
                yield f"I5: provd has no hold `{kind}` on {subject}"


def _values(state):
    """Yield the kind, subject and guest of each possible hold, and a value that is true while it applies."""
    yield ("ha_disarmed", "cluster", None), bool(state.ha_disarmed)
    for node in state.nodes:
        yield ("maintenance", node, None), node in state.ha_maintenance
        yield ("noout", node, None), node in state.ceph_noout
    for service in state.ha_resources:
        yield ("ha_ignored", service.sid, service.vmid), service.state == "ignored"
    for job in state.replication:
        yield ("job_suspended", job.id, job.guest), bool(job.disable)
    for guest in state.guests:
        for key, line in guest.config.items():
            options = dict(_OPTION.findall(line))
            volume = line.partition(",")[0]
            for name in ("backup", "shared"):
                yield ("option", f"{guest.vmid} {key} {name}", guest.vmid, volume), options.get(name)
