"""Waits until Ceph has all its daemons and all copies of its data again."""

import json
import re
from collections.abc import Awaitable, Callable, Mapping, Sequence

import trio
from attrs import field, frozen

from provd.domain.errors import ClusterFailed, ProfileFailed
from provd.domain.text.untrusted_json import one_line
from provd.domain.text.wording import duration
from provd.host_os.ceph import osds
from provd.host_os.scripts import Run, cause
from provd.proxmox.api.responses import parse
from provd.system.polling import Pauses

STALL_SECONDS = 1800.0
"""How long provd waits without progress. A recovery can take hours, so its total time is not limited."""
POLL_SECONDS = 5.0

_IMPAIRED = re.compile(
    r"\w+_DOWN|MON_CLOCK_SKEW|PG_(AVAILABILITY|DEGRADED)|OBJECT_UNFOUND"
    r"|FS_(DEGRADED|WITH_FAILED_MDS)|MDS_INSUFFICIENT_STANDBY"
    r"|PG_DAMAGED|OSD_SCRUB_ERRORS|MDS_DAMAGE|OSD_FULL|PG_RECOVERY_FULL|MON_DISK_CRIT"
)
"""The health checks that a missing node causes or makes dangerous. They count also if they are muted.

No recovery ends the other checks.
"""


@frozen
class _Summary:
    message: str


@frozen
class _Check:
    severity: str
    summary: _Summary
    muted: bool = False


@frozen
class _Health:
    status: str
    checks: Mapping[str, _Check] = field(factory=dict)


@frozen
class _Groups:
    """The number of placement groups in one state."""

    state_name: str
    count: int

    @property
    def is_clean(self) -> bool:
        """Whether these placement groups are active and clean, and not stale."""
        states = self.state_name.split("+")
        return "active" in states and "clean" in states and "stale" not in states


@frozen
class _GroupMap:
    num_pgs: int
    pgs_by_state: tuple[_Groups, ...] = ()
    degraded_objects: int = 0
    misplaced_objects: int = 0


@frozen
class CephStatus:
    """The output of `ceph status`."""

    health: _Health
    pgmap: _GroupMap

    @property
    def unclean(self) -> int:
        """The number of placement groups that are not active and clean."""
        return self.pgmap.num_pgs - sum(groups.count for groups in self.pgmap.pgs_by_state if groups.is_clean)

    @property
    def backlog(self) -> int:
        """The sum of unclean placement groups and degraded or misplaced objects.

        It falls as Ceph recovers.
        """
        return self.unclean + self.pgmap.degraded_objects + self.pgmap.misplaced_objects

    @property
    def problems(self) -> Sequence[str]:
        """The messages that say why Ceph has not recovered: impaired services or data, and unclean groups."""
        messages = [
            check.summary.message for code, check in self.health.checks.items() if _IMPAIRED.fullmatch(code)
        ]
        if self.unclean:
            messages.append(
                f"{self.unclean} of {self.pgmap.num_pgs} placement groups are not active and clean"
            )
        return messages

    @property
    def other_errors(self) -> Sequence[str]:
        """The messages of the unmuted health errors that are not among `problems`."""
        return [
            check.summary.message
            for code, check in self.health.checks.items()
            if check.severity == "HEALTH_ERR" and not check.muted and not _IMPAIRED.fullmatch(code)
        ]

    @property
    def summary(self) -> str:
        """The health status and the messages of all unmuted checks in one line, errors before warnings."""
        shown = sorted(
            (check.severity, check.summary.message)
            for check in self.health.checks.values()
            if not check.muted
        )
        return one_line("; ".join([self.health.status, *(message for _, message in shown)]), 500)


async def read_status(run: Run) -> CephStatus:
    """Run `ceph status` on a node, and parse its output. Raises `ProfileFailed`."""
    done = await run(osds.status_command())
    if done.exit_status != 0:
        raise ProfileFailed(cause(done))
    try:
        return parse(CephStatus, json.loads(done.stdout), "ceph status")
    except (ValueError, ClusterFailed) as exc:
        raise ProfileFailed(f"the output of `ceph status` cannot be read: {exc}") from exc


async def until_healthy(run: Run, report: Callable[[str], Awaitable[None]]) -> str:
    """Wait until Ceph has recovered, and return its health with the errors and warnings that remain.

    It reports the first problem once. Raises `ProfileFailed` after `STALL_SECONDS` without progress.
    """
    problem = ""
    least = None
    with trio.move_on_after(STALL_SECONDS) as timeout:
        pauses = Pauses(POLL_SECONDS)
        while True:
            is_first = not problem
            try:
                status = await read_status(run)
            except ProfileFailed as exc:
                problem = str(exc)
            else:
                if not status.problems:
                    return status.summary
                problem = one_line("; ".join(status.problems), 500)
                if least is None or status.backlog < least:
                    timeout.deadline = trio.current_time() + STALL_SECONDS
                    least = status.backlog
            if is_first:  # Later ones only have other numbers.
                await report(f"waiting until Ceph is healthy: {problem}")
            await pauses.wait()
    raise ProfileFailed(
        f"Ceph is not healthy, and made no progress for {duration(STALL_SECONDS)}: {problem or 'no answer'}"
    )
