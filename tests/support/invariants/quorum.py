"""I4: provd never costs the cluster its quorum, beyond the seconds that its plan announces."""

from math import inf

from deploy.lab.cluster.corosync.history import WATCHDOG_SECONDS, watched_nodes

UNFORESEEN_SECONDS = 5
"""provd cannot know of a failure that comes this shortly before its command."""


class QuorumRule:
    def __init__(self):
        self.deadline = inf
        """When the quorum that a command has taken must be back."""
        self._was_quorate = False
        self._voters = set()
        self._failed_at = -inf
        self._taken_by = ""

    def losses(self, state, cause, now):
        if now > self.deadline:
            yield f"I4: the quorum is not back {WATCHDOG_SECONDS} s after `{self._taken_by}`"
        voters = _voters(state)
        gone = self._voters - voters
        is_lost = self._was_quorate and not state.quorate
        if cause and state.quorate and not self._was_quorate:  # Whoever has lowered the votes knows why.
            self._failed_at = -inf
        self._voters = voters
        self._was_quorate = state.quorate
        if gone and not cause:
            self._failed_at = now
        if state.quorate or now - self._failed_at < UNFORESEEN_SECONDS:
            self.deadline = inf
        elif is_lost and cause:
            missing = sorted(state.nodes.keys() - voters - gone)
            if gone and missing:
                yield f"I4: {min(gone)} has left while {missing[0]} was offline, which takes the quorum"
            elif cause not in ("reboot", "poweroff") or watched_nodes(state):
                # The plan announces that a cluster of two has no quorum during a reboot.
                self.deadline = now + WATCHDOG_SECONDS
                self._taken_by = cause


def _voters(state):
    online = {name: node for name, node in state.nodes.items() if node.online}
    return {*online, *(["the QDevice"] if any(map(state.has_qdevice_vote, online.values())) else [])}
