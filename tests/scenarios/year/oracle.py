"""Judges provd by what the target has received and by the files. It reads none of provd's own verdicts."""

import os
import sys
from collections import Counter
from datetime import timedelta
from traceback import walk_stack
from typing import NamedTuple

from deploy.lab.machine.packages import OFFER
from provd.admin.self_backup.nodes import DIRECTORY
from scenarios.year.clock import DAY
from scenarios.year.home import STRIDE, is_in_window
from support.simulator.clock import START

NODE = "node"
SETTINGS = "settings"
UPDATES = "updates"
COPIES = "copies"
POOLS = "pools"
OLD_STATE = "old state"
CLOCK = "clock"
PAUSE = "pause"
WINDOW = "window"
ALARMS = {
    NODE: {"node.offline"},
    SETTINGS: {"snapshots"},
    UPDATES: {"updates", "no_updates"},
    COPIES: {"copies", "copy_directory", "recovery:failing", "recovery:overdue"},
    POOLS: {"pools", "unknown"},
    WINDOW: {"schedule"},
    CLOCK: {"clock"},
    PAUSE: {"operation.paused", "paused"},
    OLD_STATE: {"recovery:outdated"},
}
"""The events and concerns that report each kind of gap."""
GOOD_NEWS = {"operation.done", "cluster.renewal_done", "cluster.updates_pending"}
ENDINGS = {"concern.ended", "node.back"}

LONGEST_GAP = 3 * DAY
ARCHIVE_LIVES = 30 * DAY
EDITED = "/etc/cron.d/owner"
ARCHIVED = "/var/log/notes"
LIMITS = {"threads": 1, "new descriptors": 10, "copies in a place": 8, "MB": 30, "equal alarms": 4}


class Gap(NamedTuple):
    kind: str
    subject: str = ""

    def is_told_by(self, notification):
        alert = notification["concern"] or {}
        names = {notification["event"], alert.get("name"), alert.get("id")}
        return is_alarm(notification) and names & ALARMS[self.kind] and self.subject in notification["text"]


def is_alarm(notification):
    return notification["event"] not in GOOD_NEWS | ENDINGS


def _busy_threads():
    """Count Trio's worker threads that have a job, also an abandoned one."""
    stacks = map(walk_stack, sys._current_frames().values())
    return sum(any(frame.f_code.co_name == "worker_fn" for frame, _ in stack) for stack in stacks)


class Oracle:
    def __init__(self, home):
        self.home = home
        self.clock = home.clock
        self.violations = {}
        """With the time at which each was first seen."""
        self.peaks = Counter()
        self.longest_delay = timedelta()
        self.gaps_told = 0
        self.gaps = {}
        """With their beginnings."""
        self.calm_since = START
        """None: something is broken."""
        self.can_tell_since = START
        """None: the target is dead."""
        self.newer_copies = set()
        self.edits = {}
        self.offers = set()
        self.archived_at = None
        self._window_was_troubled = False
        """A missed window stays a gap until the next one, also after the repair."""
        self._told = set()
        self._read = 0
        self._alarms = Counter()
        self._places = {node.name: node.root / DIRECTORY[1:] for node in home.nodes}
        self._places[str(home.nas.mount_point)] = home.nas.disk
        self._seen_copies = set()
        self._copy_due = {}
        self._descriptors = len(os.listdir("/proc/self/fd"))

    def require(self, condition, violation):
        if not condition and violation not in self.violations:
            self.violations[violation] = f"{self.clock.now:%F %R}"
            print(f"{self.clock.now:%F %R} VIOLATION: {violation}")

    def begin(self, gap):
        self.calm_since = None
        if gap is not None:
            self.gaps[gap] = self.clock.now

    def end_all(self):
        """provd has a day to see the repair."""
        for gap in self.gaps.keys() - self._told:
            self.require(False, f"the owner has never learned of {gap}")
        self.gaps = {}
        self._told = set()
        self._alarms = Counter()
        self.calm_since = self.clock.now + DAY

    def copies(self):
        return {file for place in self._places.values() for file in place.glob("*.copy")}

    def observe(self):
        """After each stride."""
        is_calm = self.calm_since is not None and self.clock.now > self.calm_since
        self._check_notifications(is_calm)
        self._check_copies()
        self._check_updates(is_calm)
        if is_calm:
            beats = self.home.target.heartbeats
            self.require(beats and self.clock.now - beats[-1] < STRIDE, "the heartbeat has stopped")
        files = [file for place in (self.home.state_dir, *self._places.values()) for file in place.rglob("*")]
        self._bound("MB", round(sum(file.stat().st_size for file in files) / 1e6, 1))
        self._bound("threads", _busy_threads())
        self._bound("new descriptors", len(os.listdir("/proc/self/fd")) - self._descriptors)

    async def check_saved_files(self):
        """As the owner gets them."""
        for node, (content, at) in self.edits.items():
            if self.clock.now - at >= LONGEST_GAP and not self._is_hindered(SETTINGS, node.name):
                is_saved = await self.home.saved(node, EDITED) == content
                self.require(is_saved, f"the file that {node.name} got on {at:%F} is not saved")
        if self.archived_at is not None:
            age = self.clock.now - self.archived_at
            if await self.home.saved(self.home.nodes[0], ARCHIVED) is None:
                self.require(age >= ARCHIVE_LIVES, f"the archive of {self.archived_at:%F} is lost")
                self.archived_at = None
            elif self.calm_since is not None:
                self.require(age < ARCHIVE_LIVES + LONGEST_GAP, "an expired archive stays")

    def _bound(self, what, count):
        self.peaks[what] = max(self.peaks[what], count)
        self.require(count <= LIMITS[what], f"there are more than {LIMITS[what]} {what}")

    def _is_hindered(self, kind, subject):
        return Gap(OLD_STATE) in self.gaps or any(
            Gap(name, subject) in self.gaps for name in (kind, NODE, PAUSE)
        )

    def _check_notifications(self, is_calm):
        now = self.clock.now
        received = self.home.target.notifications
        for line in received[self._read :]:
            print(
                f"{line['at']:%F %R}   {line['event']} "
                f"{(line['concern'] or {}).get('id', '')}: {line['text']}"
            )
            if is_alarm(line):
                is_true = not is_calm or (self._window_was_troubled and Gap(WINDOW).is_told_by(line))
                self.require(is_true, f"false alarm: {line['text']}")
                self._alarms[line["text"]] += 1
                self._bound("equal alarms", self._alarms[line["text"]])
            for gap in self.gaps.keys() - self._told:
                # An outdated provd makes no copies at all, and says so.
                if gap.is_told_by(line) or (gap.kind == COPIES and Gap(OLD_STATE).is_told_by(line)):
                    self._told.add(gap)
                    self.gaps_told += 1
                    delay = line["at"] - max(self.gaps[gap], self.can_tell_since)
                    self.longest_delay = max(self.longest_delay, delay)
        self._read = len(received)
        if self.can_tell_since is not None and now >= self.can_tell_since:
            for gap, since in self.gaps.items():
                is_in_time = gap in self._told or now - since < LONGEST_GAP
                self.require(is_in_time, f"the owner has not learned of {gap} of {since:%F}")

    def _check_copies(self):
        now = self.clock.now
        present = self.copies()
        self.require(self.newer_copies <= present, "an outdated provd has deleted newer copies")
        for name, place in self._places.items():
            files = {file for file in present if file.parent == place}
            if files - self._seen_copies or self._is_hindered(COPIES, name):
                self._copy_due[name] = now + LONGEST_GAP
            self.require(files and now <= self._copy_due[name], f"{name} has no recent copy")
            self._bound("copies in a place", len(files))
        self._seen_copies = present

    def _check_updates(self, is_calm):
        installed = {node for node in self.offers if not (node.root / OFFER / "plan").exists()}
        self.offers -= installed
        if is_in_window(self.clock.now):
            self._window_was_troubled = not is_calm
            self.require(not (is_calm and self.offers), "the schedule has not installed the updates")
        else:
            self.require(not installed, "updates were installed outside the window")
