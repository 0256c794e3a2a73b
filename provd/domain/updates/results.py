"""What updates and reboots have changed, and the words that pages, commands and notifications have for it.

Throughout, None means that provd has no record, and an empty tuple that it has checked and found nothing.
"""

from collections.abc import Iterator
from datetime import datetime
from enum import StrEnum

from attrs import field, frozen

from provd.domain.operations import Kind, Operation, Outcome, kind_words
from provd.domain.text.wording import counted, duration, ending, guest_label, listed
from provd.domain.updates.packages import Package

RECORDED_KINDS = (Kind.UPDATE, Kind.REBOOT)
NOT_RECORDED = "not recorded"


class Interruption(StrEnum):
    """What has happened to a guest that ran on the node, from the worst to the mildest."""

    NOT_BACK = "not_back"
    """It did not run at the end."""
    OFF = "off"
    """It was off, and started again on the same node."""
    RESTARTED = "restarted"
    """It was shut down to migrate."""
    UNKNOWN = "unknown"
    """provd could not see whether it kept running."""
    MIGRATED = "migrated"
    """It kept running."""


_HAPPENED = {
    Interruption.NOT_BACK: "was not back at the end",
    Interruption.OFF: "was off",
    Interruption.RESTARTED: "was restarted to migrate",
    Interruption.UNKNOWN: "may have been interrupted",
    Interruption.MIGRATED: "migrated live",
}


@frozen(kw_only=True)
class GuestResult:
    vmid: int
    kind: str = field(default="", eq=False)
    """`qemu` or `lxc`. Empty: it is unknown."""
    name: str = ""
    interruption: Interruption
    off_seconds: int | None = None
    """Only with `OFF`: from the beginning of its shutdown until it had started."""
    left_on: str = ""
    """The other node on which it was at the end."""

    def __str__(self) -> str:
        """Describe what happened to the guest, like `CT 104 (files) was off for 40 s`."""
        time = f" for {duration(self.off_seconds)}" if self.off_seconds is not None else ""
        place = f" (last seen on {self.left_on})" if self.left_on else ""
        return f"{guest_label(self.kind, self.vmid, self.name)} {_HAPPENED[self.interruption]}{time}{place}"


@frozen(kw_only=True)
class UpdateResult:
    """How a node differs after one operation. It is stored as JSON, so each field needs a default."""

    packages: tuple[Package, ...] | None = None
    unfinished: tuple[str, ...] = ()
    """The packages that dpkg has left half installed."""
    old_kernel: str | None = None
    new_kernel: str | None = None
    """The kernels that ran before and after the operation."""
    restarted: bool | None = None
    guests: tuple[GuestResult, ...] | None = None
    """The worst first. Those that ran on undisturbed are left out."""
    running: tuple[int, ...] = ()
    """The guests that provd has seen running at the end, on any node."""
    kept_files: tuple[str, ...] | None = None
    """The owner's configuration files, beside which a package has put its new version."""
    is_partial: bool = False
    """provd has not seen the end, so more may have changed."""

    @property
    def is_recorded(self) -> bool:
        """Whether the result has any data besides the list of running guests."""
        return self != UpdateResult(running=self.running)

    @property
    def package_words(self) -> str:
        """The package changes in words, like `3 packages updated, 1 installed`."""
        if self.packages is None:
            return f"packages {NOT_RECORDED}"
        counts = {
            "updated": sum(bool(package.old and package.new) for package in self.packages),
            "installed": sum(not package.old for package in self.packages),
            "removed": sum(not package.new for package in self.packages),
            "left unfinished": len(self.unfinished),
        }
        parts: list[str] = []
        for what, count in counts.items():
            if count:
                parts.append(f"{count if parts else counted(count, 'package')} {what}")
        return ", ".join(parts) or "no package changed"

    @property
    def restart_words(self) -> str:
        """The reboot in words, like `restarted, kernel 6.17.2-1-pve → 6.17.4-2-pve`."""
        if self.restarted is None:
            return f"reboot {NOT_RECORDED}"
        if self.old_kernel != self.new_kernel:
            return f"rebooted, kernel {self.old_kernel} → {self.new_kernel}"
        return f"rebooted with the same kernel, {self.new_kernel}" if self.restarted else "no reboot"

    @property
    def guest_words(self) -> str:
        """Guest interruptions in words, like `CT 104 (files) was off for 40 s, 2 guests migrated live`."""
        if self.guests is None:
            return f"guests {NOT_RECORDED}"
        live = [
            guest
            for guest in self.guests
            if guest.interruption is Interruption.MIGRATED and not guest.left_on
        ]
        parts = [listed([str(guest) for guest in self.guests if guest not in live])]
        if live:
            parts.append(f"{counted(live, 'guest')} {_HAPPENED[Interruption.MIGRATED]}")
        return ", ".join(filter(None, parts)) or "no guest interrupted"

    @property
    def kept_words(self) -> str:
        """The number of kept configuration files in words.

        Empty: there are none, or `package_words` says that there is no record.
        """
        if self.kept_files is None:
            return "" if self.packages is None else f"configuration files {NOT_RECORDED}"
        return f"{counted(self.kept_files, 'configuration file')} kept" if self.kept_files else ""

    @property
    def partial_words(self) -> str:
        """The note that later changes are not recorded. Empty if provd has seen the end."""
        return f"later changes {NOT_RECORDED}" if self.is_partial else ""

    @property
    def summary(self) -> str:
        """The packages, reboot, guests and kept files in one line, without full stop."""
        if not self.is_recorded:
            return f"changes {NOT_RECORDED}"
        parts = self.package_words, self.restart_words, self.guest_words, self.kept_words, self.partial_words
        return "; ".join(filter(None, parts))

    def packages_like(self, text: str) -> tuple[Package, ...]:
        """Return the changed packages whose name contains the text, ignoring its case."""
        return tuple(package for package in self.packages or () if text.strip().lower() in package.name)


def change_words(package: Package) -> str:
    """Describe a package's change: `1.0 → 1.1`, `installed 1.1` or `removed 1.0`."""
    if package.old and package.new:
        return f"{package.old} → {package.new}"
    return f"installed {package.new}" if package.new else f"removed {package.old}"


@frozen
class UpdateAttempt:
    """One operation on one node."""

    operation: Operation
    result: UpdateResult

    @property
    def summary(self) -> str:
        """`running`, or what the operation has changed, after its outcome if it did not succeed."""
        if self.operation.outcome is None:
            return "running"
        outcome = "" if self.operation.outcome is Outcome.DONE else f"{self.operation.outcome}; "
        return outcome + self.result.summary


class RunState(StrEnum):
    RUNNING = "running"
    PAUSED = "paused"
    DONE = "done"
    FAILED = "failed"
    CANCELLED = "cancelled"
    UNFINISHED = "unfinished"
    """It ended before it reached each node."""
    SKIPPED = "skipped"
    """The schedule could not start it."""
    UP_TO_DATE = "up_to_date"
    """The schedule found nothing to install."""


@frozen(kw_only=True)
class UpdateRun:
    """A rollout, an operation on a single node, or a window of the schedule in which nothing started."""

    key: str
    """Like `rollout-3`, `operation-17` or `window-2`."""
    kind: Kind = Kind.UPDATE
    state: RunState
    started_by: str
    is_scheduled: bool = False
    started_at: datetime
    ended_at: datetime | None = None
    reason: str = ""
    """Why it was skipped, has failed or is not complete, without full stop."""
    attempts: tuple[UpdateAttempt, ...] = ()
    """The oldest first. A node that was tried again has several."""
    not_reached: tuple[str, ...] = ()
    """The nodes of a rollout that have had no attempt."""
    flaw: str = field()
    """Why a run without a failure is no full success, like `104 files was not back at the end`.

    It is a field, so that it stays when a filter takes attempts away.
    """

    @flaw.default
    def _left_off(self) -> str:
        """List the guests that the attempts have left off, as the default of `flaw`.

        It is empty unless the run is done, unfinished or cancelled. A retry does not list a guest that was
        off from its start, so only a guest that was seen running counts as back.
        """
        off: dict[int, GuestResult] = {}
        for result in (attempt.result for attempt in self.attempts):
            off = {vmid: guest for vmid, guest in off.items() if vmid not in result.running}
            off |= {
                guest.vmid: guest
                for guest in result.guests or ()
                if guest.interruption is Interruption.NOT_BACK
            }
        looks_harmless = self.state in (RunState.DONE, RunState.UNFINISHED, RunState.CANCELLED)
        return listed([*map(str, off.values())]) if looks_harmless else ""

    @property
    def summary(self) -> str:
        """The run in one line, like `3 nodes, 24 min, done` or `skipped: pve2 is offline`."""
        return ", ".join(self._facts())

    def _facts(self) -> Iterator[str]:
        """Yield the parts of the run's summary: nodes, duration, state with its reason, and any flaw."""
        if nodes := {attempt.operation.hostname for attempt in self.attempts}:
            if self.ended_at is None and self.not_reached:
                who = f"{len(nodes)} of {len(nodes) + len(self.not_reached)} nodes"
            else:
                who = counted(nodes, "node") if len(nodes) > 1 else nodes.pop()
            yield who if self.kind is Kind.UPDATE else f"{kind_words(self.kind)} of {who}"
            if self.ended_at is not None:
                seconds = max(0.0, (self.ended_at - self.started_at).total_seconds())
                yield duration(seconds if seconds < 60 else round(seconds / 60) * 60)
        yield ending(self.state.replace("_", " "), self.reason)
        if self.flaw:
            yield f"but {self.flaw}"


@frozen(kw_only=True)
class UpdateHistory:
    runs: tuple[UpdateRun, ...] = ()
    """The newest first."""
    has_more: bool = False
    unsearched: int = 0
    """With a filter: the updates whose packages are not, or not all, recorded."""

    @property
    def caveat(self) -> str:
        """A warning that a search can miss updates with incomplete records. Empty: there are none.

        It is shown with the matches of a filter, also if there are no matches.
        """
        if not self.unsearched:
            return ""
        updates = counted(self.unsearched, "update")
        return f"The search can miss changes: those of {updates} are {NOT_RECORDED}, or only in part."
