"""Checks the invariants after each command, from the state of the lab. It imports nothing of provd.

A change has a cause if a program on a node, its API, HA or an installer has made it. Without a cause, the
test has changed the lab itself: a disk has died, or a guest has written. That is never a violation.
"""

import re
import threading
from collections import Counter
from contextlib import contextmanager

from deploy.lab.runtime import true_time
from support.invariants.consent import ConsentRule
from support.invariants.data import DataRule
from support.invariants.disks import DiskRule
from support.invariants.holds import HoldRule
from support.invariants.owner_files import OwnerFilesRule
from support.invariants.pools import PoolRule
from support.invariants.quorum import QuorumRule
from support.invariants.temporary_changes import UndoRule
from support.invariants.way_back import WayBackRule

_SCRIPT_OR_HA = "a script or HA"
_API_REQUEST = re.compile(r"(POST|PUT|DELETE) /")


class Judge:
    def __init__(self, cluster, rows, is_provd_running):
        self.cluster = cluster
        self._is_provd_running = is_provd_running
        self.data = DataRule()
        self.quorum = QuorumRule()
        self.disks = DiskRule(rows)
        self._owner_files = OwnerFilesRule(rows)
        self._undo = UndoRule(rows)
        self._holds = HoldRule(rows)
        self.consent = ConsentRule(rows, cluster.pve)
        self._pools = PoolRule()
        self._way_back = WayBackRule(rows)
        self.violations = {}
        """The cause of each. A violation begins with the name of its invariant, such as `I1`."""
        self.is_replaying = False
        """Machines get the recorded answers of an earlier release, whose database is not in place yet."""
        self._commands = []
        self._taken = 0
        self._pending_ha_moves = set()
        self._is_owner_typing = False

    @contextmanager
    def while_owner_types(self):
        """The owner's shell runs in this block, perhaps beside a command of provd."""
        self._is_owner_typing = True
        try:
            yield
        finally:
            self._judge_authorship(self.cluster.read(), "")
            self._is_owner_typing = False

    @contextmanager
    def during(self, command):
        """provd's SSH command runs in this block."""
        if not self._commands and self.cluster.document.exists():  # The test may have edited files.
            self._judge_authorship(self.cluster.read(), "")
        self._commands.append(command)
        files = self.data.bind_mounts.files()
        try:
            yield
        finally:
            self._note(self.data.bind_mounts.deleted_since(files), "a script")
            self.check()
            self._commands.remove(command)

    def check(self):
        """Look at the lab, and at what provd lists as unfinished."""
        if self.cluster.document.exists():
            self.before_edit(self.cluster.read())
            self._note(self._doubled_configurations(), "a script")
            if self._is_provd_running():
                self._note([*self._undo.unlisted(), *self._way_back.unlisted()], "no operation runs")

    def before_edit(self, state):
        """Scripts edit and move the files of guests, and HA migrates them, without a program of the lab."""
        self.after_edit(state, _SCRIPT_OR_HA)

    def after_edit(self, state, cause):
        self._note(self.data.losses(state, cause), cause)
        taken = state.left_running[self._taken :] if cause else ()
        self._taken = len(state.left_running)
        self._note((f"I2: guest {vmid} was taken from a node that runs it" for vmid in taken), cause)
        self._note(self.quorum.losses(state, cause, true_time()), cause)
        self._undo.follow(state, is_by_provd=bool(cause and self._commands))
        self._judge_authorship(state, cause)

    def before_erasure(self, machine, disk):
        if not self.is_replaying:
            losses = self.data.bind_mounts.erased_with(machine, disk)
            losses += self._owner_files.erased_with(machine, disk)
            self._note([*self.disks.objections(machine, disk), *losses], "the installer or the live system")

    def verdict(self):
        return [f"{violation} ({cause})" for violation, cause in self.violations.items()]

    def _judge_authorship(self, state, cause):
        """Apply the rules that forbid provd what the owner and HA may do."""
        is_by_provd = self._is_by_provd(state, cause)
        is_running = self._is_provd_running()
        self._pending_ha_moves = set(state.ha_moves_at)
        unasked = self.consent.unasked_changes(state, is_by_provd=is_by_provd, is_provd_running=is_running)
        self._note([*unasked, *self._pools.overfilled(state, is_by_provd=is_by_provd)], cause)
        self._note(self._way_back.removals(state, is_by_provd=is_by_provd and is_running), cause)
        self._note(self._holds.unrecorded(state, is_by_provd=is_by_provd and is_running), cause)

    def _is_by_provd(self, state, cause):
        if _API_REQUEST.match(cause):
            return True
        if not (cause and self._commands) or self._is_owner_typing:
            return False
        if cause == _SCRIPT_OR_HA:
            return self._pending_ha_moves <= state.ha_moves_at.keys()
        # A program that a shell has started has its own thread. A test calls it as a function.
        return threading.current_thread() is not threading.main_thread()

    def _doubled_configurations(self):
        files = Counter(file.stem for file in self.cluster.pve.glob("nodes/*/*/[0-9]*.conf"))
        return [f"I2: {count} nodes can start guest {vmid}" for vmid, count in files.items() if count > 1]

    def _note(self, violations, cause):
        for violation in violations:
            if violation not in self.violations:
                self.violations[violation] = cause
