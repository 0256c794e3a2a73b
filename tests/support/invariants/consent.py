"""I6: provd changes nothing unasked. It may finish or undo what a confirmed operation began."""

import re
from contextlib import contextmanager

from attrs import astuple

from deploy.lab.cluster.storage import contents

CLUSTER = 0
"""The subject of a change is the ID of a guest, or this."""
_OPERATIONS = "SELECT max(id), count(*) FILTER (WHERE outcome IS NULL) FROM operations"
_UNFINISHED = f"""
    SELECT vmid FROM paused_replication
    UNION SELECT CAST(subject AS INTEGER) FROM holds WHERE kind IN ('option', 'job_suspended')
    UNION SELECT vmid FROM rescued_guests, json_each(record, '$.volumes')
          WHERE json_extract(value, '$.is_protected') IS NOT 1
    UNION SELECT json_extract(test, '$.vm.vmid') FROM selftests WHERE NOT is_gone
    UNION SELECT {CLUSTER} FROM leftovers
          WHERE step IN ('arm_ha', 'end_maintenance', 'restore_votes', 'return_old_system')
"""
_OLD_VOLUMES = "SELECT name, record FROM spare_volumes"
_IS_PROTECTED = re.compile(r'"is_protected": ?true')
_ORDER = re.compile(r"(POST|PUT|PATCH|DELETE) /api/(hosts|operations|selftests|cluster|recovery)/")
_ONLY_READS = re.compile(r"dry_run=(true|1)|[/-](check|snapshots|updates|fingerprint|import|copies)\?")
_SETS_UP_PROVD = re.compile(
    r"/cluster/(connection\?|servers/|update/schedule)|/recovery/(expendable|key|directory)"
)


class ConsentRule:
    def __init__(self, rows, pve):
        self._rows = rows
        self._pve = pve
        self._values = {}
        self._online_votes = 0
        self._open_orders = 0
        self._last_operation = None
        self._was_asked = False
        self._open_connects = 0
        self._cluster_name = None
        self._begun = set()
        """The subjects with unfinished work. A record that provd has written unasked does not count."""
        self.is_state_inherited = True
        """The next start finds a state whose origin the judge has not seen, such as an earlier release's."""

    @contextmanager
    def during_request(self, line):
        """provd answers a request in this block, such as `POST /api/hosts/1/rescue?dry_run=true`."""
        is_order = bool(_ORDER.match(line)) and not (_ONLY_READS.search(line) or _SETS_UP_PROVD.search(line))
        is_connect = line.startswith("POST /api/cluster/connection?")
        self._open_orders += is_order
        self._open_connects += is_connect
        try:
            yield
        finally:
            self._open_orders -= is_order
            self._open_connects -= is_connect
            self._was_asked |= is_order

    def accept_stored_work(self):
        """provd may finish what an inherited state lists at its start. A plain restart allows nothing."""
        if self.is_state_inherited:
            self._begun = self._unfinished()
            self.is_state_inherited = False

    def unasked_changes(self, state, *, is_by_provd, is_provd_running):
        before = self._values
        self._values = dict(_values(state))
        votes_before = self._online_votes
        self._online_votes = state.online_votes
        name_before = self._cluster_name
        self._cluster_name = state.name
        if self._open_connects and name_before is None and state.name is not None:
            return  # The option `create_cluster` orders that.
        # A node that fails can make provd write records, so the earlier ones are read then.
        if not is_provd_running or (before, votes_before) == (self._values, self._online_votes):
            return
        if self._update_consent() or not is_by_provd:
            return
        for key in sorted(before.keys() | self._values.keys()):
            subject, name = key
            if before.get(key) != self._values.get(key) and subject not in self._begun:
                yield f"I6: provd has changed {name} unasked"

    def _update_consent(self):
        """Note which work the owner's orders have left unfinished, and return whether one runs now."""
        [(last_operation, active)] = self._rows(_OPERATIONS)
        is_asked = bool(active or self._open_orders)
        if is_asked or self._was_asked or last_operation != self._last_operation:
            self._begun = self._unfinished()
        elif self._begun:
            self._begun &= self._unfinished()
        self._was_asked = is_asked
        self._last_operation = last_operation
        return is_asked

    def _unfinished(self):
        undo_files = self._pve.glob("priv/provd-paused-replication/[0-9]*-*.json")
        volumes = [name for name, record in self._rows(_OLD_VOLUMES) if not _IS_PROTECTED.search(record)]
        return {
            *(subject for (subject,) in self._rows(_UNFINISHED)),
            *(int(file.name.partition("-")[0]) for file in undo_files),
            *map(contents.owner_of, volumes),
        }


def _values(state):
    """Yield the subject and name of each thing that provd must leave alone, and its value."""
    for guest in state.guests:
        value = guest.node, guest.status, dict(guest.config), dict(guest.pending), list(guest.snapshots)
        yield (guest.vmid, f"guest {guest.vmid}"), value
    for place, volume in state.volumes.items():
        value = volume.data, volume.size, dict(volume.snapshots)
        yield (contents.owner_of(volume.volid), f"the volume {place.strip()}"), value
    for job in state.replication:
        yield (job.guest, f"the job {job.id}"), (job.target, job.disable, job.removal, dict(job.options))
    for service in state.ha_resources:
        value = service.state, service.failback, service.comment
        yield (service.vmid, f"the HA service {service.sid}"), value
    for rule in state.ha_rules:
        yield (CLUSTER, f"the HA rule {rule.rule}"), astuple(rule)
    yield (CLUSTER, "HA's fencing"), state.ha_disarmed
    yield (CLUSTER, "HA's maintenance"), list(state.ha_maintenance)
    yield (CLUSTER, "the expected votes"), state.expected_votes
    for name, node in state.nodes.items():
        yield (CLUSTER, f"the votes of {name}"), node.votes + node.extra_votes
