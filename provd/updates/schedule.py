"""Starts an update of the cluster when a window of the schedule opens. `Rollouts` runs and ends it.

A window is used up in the transaction that starts its run, or that says why none starts. So provd repeats the
checks if it stops during them, and never starts twice.
"""

from collections.abc import Awaitable, Callable
from datetime import datetime, timedelta
from functools import partial

import trio
from attrs import evolve, frozen

from provd.domain.activity import Event, Level, NewActivity
from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import Conflict, ProvdError, StoreUnavailable
from provd.domain.health import Contact
from provd.domain.hosts import Host
from provd.domain.operations import Kind
from provd.domain.updates.packages import Updates
from provd.domain.updates.schedule import (
    HOW_TO_RESUME,
    NOT_STARTED,
    STARTED_BY,
    Opening,
    RunResult,
    Schedule,
    ScheduledRun,
    is_current,
    last_closed,
    next_opening,
    suspension_reason,
)
from provd.domain.versions import check_version, version_of
from provd.provisioning.preflight.run import BlockedByChecks
from provd.store import operations
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import Db, now
from provd.store.host_changes import AppState, Change
from provd.store.monitoring import node_readings
from provd.store.updates import rollouts
from provd.store.updates import schedule as stored
from provd.system.time_zone import local_zone_name, missing_zone, zone_named
from provd.updates.pending import PendingUpdates
from provd.updates.rollout import Rollouts, Scheduled
from provd.updates.start import ClusterUpdateRequest

POLL_SECONDS = 60.0
"""The longest sleep of the scheduler, because the clock can be set meanwhile."""

SCHEDULE = BackgroundJob(
    name="schedule",
    done="kept the schedule of updates",
    every=timedelta(seconds=POLL_SECONDS),
    overdue_after=timedelta(days=1),
    covered_by=("clock", "recovery:outdated"),
    advice="Remove the cause. Then wait for the next window, or run `provd cluster update`.",
    label="Show the schedule",
    command="provd cluster schedule show",
    href="/updates#schedule",
)


@frozen(kw_only=True, eq=False)
class UpdateScheduler:
    """Keeps the schedule of automatic updates, and starts a rollout in each of its windows."""

    app_state: AppState
    rollout_runner: Rollouts
    pending: PendingUpdates
    find_nodes: Callable[[], Awaitable[object]]
    clock: Callable[[], datetime] = now

    def __attrs_post_init__(self) -> None:
        """Register the background job that reports missed windows while there is a schedule."""
        read = self.app_state.store.read_cached
        self.app_state.background_jobs.add(
            ScheduledJob(SCHEDULE, subjects=lambda: [""] if read(stored.get) else [])
        )

    def upcoming(self, db: Db) -> tuple[Schedule, Opening] | None:
        """Return the schedule with its next unused window, which may be open. None if the schedule is off."""
        if (schedule := stored.get(db)) is None:
            return None
        return schedule, next_opening(schedule, self.clock(), stored.used(db), zone_named(schedule.timezone))

    def zone_name(self, db: Db) -> str | None:
        """Return the name of the schedule's time zone, or else of this machine's.

        None if that has no name.
        """
        schedule = stored.get(db)
        return (schedule.timezone if schedule else None) or local_zone_name(self.clock())

    def warning(self, schedule: Schedule) -> str | None:
        """Return why the schedule cannot update a single node that needs a reboot, with advice, or None."""
        nodes = self.pending.connection.known.listed_last()
        if len(nodes) != 1 or schedule.shut_down_guests or not schedule.restart_hosts:
            return None
        again = f"provd cluster schedule set {schedule.week} {schedule.weekday} --between {schedule.window}"
        return (
            f"{nodes[0].name} is the only node, so its guests cannot migrate. While one runs, this schedule "
            "installs nothing once an update needs a reboot. Let it shut guests down "
            f"(`{again} --shut-down-guests`), or turn its reboots off (`{again} --no-restart`)."
        )

    async def save(self, schedule: Schedule, by: str, if_match: str | None = None) -> None:
        """Store a new or changed schedule, and log that. Raises `Conflict` if its time zone is unknown.

        It starts nothing now: a window that is open is skipped. A suspended schedule stays suspended.
        """
        schedule = evolve(schedule, timezone=schedule.timezone or self.app_state.store.read(self.zone_name))
        if problem := missing_zone(schedule.timezone):
            raise Conflict(problem)

        def write(change: Change) -> None:
            check_version(if_match, version_of(former := stored.get(change.db)))
            if former == schedule:
                return
            if former is None:
                stored.accept_failures(change.db)
            first = next_opening(schedule, at := self.clock(), (), zone_named(schedule.timezone))
            stored.put(change.db, schedule, skipped=first.name if first.opens_at <= at else "")
            _note_change(change, f"{by} scheduled updates for {schedule}: {schedule.options}")

        await self.app_state.change(write)

    async def turn_off(self, by: str) -> None:
        """Delete the schedule, if there is one. A run that has started continues."""

        def write(change: Change) -> None:
            if stored.get(change.db) is not None:
                stored.remove(change.db)
                _note_change(change, f"{by} turned scheduled updates off")

        await self.app_state.change(write)

    async def resume(self, by: str) -> None:
        """Resume a suspended schedule by accepting the failed updates.

        Raises `Conflict` if it is not suspended.
        """

        def write(change: Change) -> None:
            if stored.get(change.db) is None or not (why := suspension_reason(stored.failures(change.db))):
                raise Conflict("scheduled updates are not suspended")
            stored.accept_failures(change.db)
            _note_change(change, f"{by} resumed scheduled updates, after {why}")

        await self.app_state.change(write)

    async def serve(self) -> None:
        """Wait for each window of the schedule and start its update, until cancelled."""
        while True:
            changed = self.app_state.change_signal.next()
            seconds = float("inf")
            if (upcoming := self.app_state.store.read(self.upcoming)) is not None:
                schedule, opening = upcoming
                await self._report_missed_window(schedule)
                seconds = min(POLL_SECONDS, (opening.opens_at - self.clock()).total_seconds())
                if seconds <= 0:
                    await self._on_window_open(schedule, opening)
                    continue
            with trio.move_on_after(seconds):
                await changed.wait()

    async def _report_missed_window(self, schedule: Schedule) -> None:
        """Report to the schedule's background job whether the last window was missed.

        A missed window counts until a later one has done its work, or no node needs anything.
        """
        at = self.clock()
        record = self.app_state.background_jobs.record(SCHEDULE)
        read = self.app_state.store.read
        window = last_closed(schedule, record.gap_since if record else at, at, zone_named(schedule.timezone))
        error = read(partial(_why_missed, window)) if window and not self._are_current(window) else ""
        await self.app_state.background_jobs.report(SCHEDULE, error=error, began=at)

    def _are_current(self, window: Opening) -> bool:
        """Whether all nodes have reported since the window opened that they have nothing to install.

        Offline nodes do not count: each has an alert of its own, and each window names it. Without any other
        node, the result is false.
        """
        readings = self.app_state.store.read_cached(node_readings.everyone)
        off = {name for name, reading in readings.items() if reading.contact is Contact.OFFLINE}
        reports = [self.pending.last(host) for host in self.pending.nodes() if host.hostname not in off]
        return bool(reports) and all(
            report and report.at >= window.opens_at and is_current(report.updates) for report in reports
        )

    async def _on_window_open(self, schedule: Schedule, opening: Opening) -> None:
        """Start the update of a window that has opened, unless the clock or the time zone is in doubt.

        A doubt is recorded once and followed by a sleep. It uses up no window, because the real one may still
        come.
        """
        if doubt := missing_zone(schedule.timezone) or await self.rollout_runner.clock_doubt():
            doubted = evolve(opening, name=f"{opening.name} in doubt")
            if doubted.name not in self.app_state.store.read(stored.used):
                await self._record(schedule, doubted, RunResult.NOT_STARTED, f"{NOT_STARTED}: {doubt}")
            await trio.sleep(POLL_SECONDS)
        elif opening.opens_at <= self.clock() < opening.closes_at:  # The clock may just have been set.
            await self._use_window(schedule, opening)

    async def _use_window(self, schedule: Schedule, opening: Opening) -> None:
        """Use up the window: start its update, or record why none was needed or none could start."""
        try:
            if await self._start(schedule, opening):
                return
            message = f"there was nothing to install{self._due_restarts()}"
            result = RunResult.UP_TO_DATE
        except StoreUnavailable:
            raise
        except ProvdError as exc:
            advice = [check.advice for check in exc.checks] if isinstance(exc, BlockedByChecks) else []
            why = " ".join([str(exc), *advice]).rstrip(". ")
            result = RunResult.NOT_STARTED
            message = f"{NOT_STARTED}: {why}"
        await self._record(schedule, opening, result, message)

    async def _record(self, schedule: Schedule, opening: Opening, result: RunResult, message: str) -> None:
        """Store the result of a window in which no rollout started, and log a warning if one should have.

        It does nothing if the schedule has changed meanwhile.
        """

        def write(change: Change) -> None:
            if stored.get(change.db) != schedule:
                return
            stored.add_run(change.db, opening, ScheduledRun(at=change.at, result=result, message=message))
            if result is RunResult.NOT_STARTED:
                event = Event.CLUSTER_SCHEDULE_NOT_STARTED
                change.note(NewActivity(event=event, message=message, level=Level.WARNING))

        await self.app_state.change(write)

    def _due_restarts(self) -> str:
        """Return a sentence to append that names the nodes with a due reboot, or an empty text.

        The schedule leaves these reboots to the operator.
        """
        due = [
            host.hostname
            for host in self.pending.nodes()
            if (last := self.pending.last(host)) and isinstance(last.updates, Updates)
            if last.updates.restart_due
        ]
        return f". A reboot is due on {', '.join(due)}" if due else ""

    async def _start(self, schedule: Schedule, opening: Opening) -> bool:
        """Refresh the updates of all online nodes, and start a scheduled rollout for those that need one.

        Returns False if no node needs anything. Raises `ProvdError` with the reason why it cannot start.
        """
        request = ClusterUpdateRequest(
            window=schedule.window,
            timezone=schedule.timezone,
            restart_guests=schedule.restart_guests,
            shut_down_guests=schedule.shut_down_guests,
            restart_hosts=schedule.restart_hosts,
        )
        await self.find_nodes()
        if not (nodes := self.pending.nodes()):
            raise Conflict("no node of the cluster is registered as a host")
        cluster = (await self.rollout_runner.survey()).cluster
        offline = {name.lower() for name in cluster.offline} if cluster is not None else set()
        # A spare node that stays off must not keep the others from their updates.
        skipped = [host.hostname for host in nodes if host.hostname in offline]
        nodes = [host for host in nodes if host.hostname not in offline]
        left_out = f"these nodes are offline, so they get no updates: {', '.join(skipped)}"
        await self.pending.ask_all(nodes)
        if not (chosen := [host for host in nodes if await self._has_work(host, request)]):
            if skipped:
                raise Conflict(left_out)
            return False

        def require_free(db: Db) -> None:
            """Raise `Conflict` if the schedule is suspended or another rollout is active."""
            if why := suspension_reason(stored.failures(db)):
                raise Conflict(f"{why}. {HOW_TO_RESUME}")
            rollouts.require_none(db)

        def claim(change: Change) -> None:
            """Record the run of this window. It verifies the conditions again, as the checks took a while."""
            require_free(change.db)
            if stored.get(change.db) != schedule:
                raise Conflict("the schedule has changed")
            if self.clock() >= opening.closes_at:
                raise Conflict("its window closed during the checks")
            message = f"updating {', '.join(host.hostname for host in chosen)}"
            stored.add_run(
                change.db, opening, ScheduledRun(at=change.at, result=RunResult.RUNNING, message=message)
            )
            if skipped:
                event = Event.CLUSTER_SCHEDULE_UNFINISHED
                change.note(NewActivity(event=event, message=left_out, level=Level.WARNING))

        self.app_state.store.read(require_free)
        for host in chosen:
            self._refuse_failed_kernel(host)
        request = evolve(request, hosts=tuple(host.id for host in chosen))
        scheduled = Scheduled(opening.closes_at, claim, skipped)
        await self.rollout_runner.start(request, STARTED_BY, Kind.UPDATE, scheduled)
        return True

    def _refuse_failed_kernel(self, host: Host) -> None:
        """Raise `BlockedByChecks` if the host would boot a kernel that has failed before.

        The update would refuse it too, but that failure would suspend the schedule.
        """
        last = self.pending.last(host)
        updates = last.updates if last is not None and isinstance(last.updates, Updates) else Updates()
        if checks := self.pending.check_kernel(host.hostname, updates, unattended=True):
            raise BlockedByChecks(checks[0].message, checks)

    async def _has_work(self, host: Host, request: ClusterUpdateRequest) -> bool:
        """Whether the host has updates to install, or a due reboot that the schedule may do.

        It is also true if that is unknown, as for a node that is busy and therefore was not asked.
        """
        last = self.pending.last(host)
        updates = last.updates if last is not None else None
        if not is_current(updates) or self.app_state.store.read(lambda db: operations.active_on(db, host.id)):
            return True
        is_due = isinstance(updates, Updates) and bool(updates.restart_due)
        return is_due and (await self.rollout_runner.unattended(host, request)).restart_hosts


def _why_missed(window: Opening, db: Db) -> str:
    """Return why the update of a closed window did not start or complete, or an empty text if it is fine."""
    if window.name not in stored.used(db):
        return f"no update started in the window of {window.name}"
    run = stored.run_in(db, window)
    return "" if run is None or run.result in (RunResult.DONE, RunResult.UP_TO_DATE) else run.message


def _note_change(change: Change, message: str) -> None:
    change.note(NewActivity(event=Event.CLUSTER_SCHEDULE_CHANGED, message=message))
