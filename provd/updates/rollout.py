"""Runs rollouts: one kind of operation, by default a rebuild, on one node of the cluster at a time.

`Rollouts.serve` asks `next_step` what to do, whenever something has changed.
"""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from math import inf
from typing import Annotated, Protocol

import trio
from attrs import define, evolve, field, frozen

from provd.baremetal.protection import Protection, runs_provd
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.untested import Untested
from provd.domain.errors import ClusterFailed, Conflict, Invalid, NotFound, ProvdError, StoreUnavailable
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind, Operation, kind_words
from provd.domain.provisioning.restore import Restore
from provd.domain.text.printable import AnyText
from provd.domain.updates.packages import Updates
from provd.domain.updates.rollout import (
    ROLLOUT_KINDS,
    Expire,
    Finish,
    NodeOptions,
    Pause,
    Rebuild,
    Rollout,
    RolloutNode,
    Wait,
    Window,
    next_step,
    title_of,
)
from provd.domain.updates.schedule import HOW_TO_RESUME, RunResult, keeps_running
from provd.domain.updates.zones import parse_zone
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import BlockedByChecks, PreflightReport
from provd.provisioning.rebuild.start import check_selection
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read.cache import one_dry_run
from provd.store import hosts, unfinished_steps
from provd.store.database import Db, now
from provd.store.host_changes import AppState, Change
from provd.store.updates import pending, rollouts, schedule
from provd.system.polling import Pauses
from provd.system.time_zone import local_zone_name, missing_zone
from provd.updates import rollout_checks
from provd.updates.pending import AT_ONCE
from provd.updates.start import ClusterRestartRequest, ClusterUpdateRequest

CHECK_SECONDS = 10.0
"""The longest pause between two checks of a cluster that has a new problem."""
SETTLE_SECONDS = 15 * 60.0
"""How long the cluster may need to settle before the rollout pauses."""


class NodeStarter(Protocol):
    """Checks and starts one kind of operation on the nodes of a rollout."""

    async def check_node(
        self, host_id: HostId, options: NodeOptions
    ) -> tuple[PreflightReport, RebuildFacts]: ...

    async def start_node(self, host_id: HostId, by: str, options: Rollout) -> Operation: ...


@frozen(kw_only=True)
class RenewalRequest:
    hosts: tuple[HostId, ...] | None = None
    """Rebuilt in this order. Default: all nodes that provd can rebuild."""
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again."""
    window: Annotated[Window, Window.parse] | None = None
    """Start rebuilds only between these times."""
    timezone: Annotated[str, parse_zone] | None = None
    """That of `window`, like `Europe/Vienna`. Default: that of provd's machine."""
    restore: Restore | None = None
    """What each node gets back. Default: `everything`, or the choice of a rebuild that is not complete."""
    keep_root_password: bool | None = None
    """Whether root gets its old password back, or the one that is set for new hosts. Default: the old one,
    unless provd has installed it."""
    accept_untested: tuple[Untested, ...] = ()
    """Your consent to the parts that a dry run lists in `untested`."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""

    @property
    def restart_hosts(self) -> bool:
        """Always true, because a rebuild reboots each node. It is a part of `NodeOptions`."""
        return True

    @property
    def shut_down_guests(self) -> bool:
        """Always false, because a rebuild does not offer this option. It is a part of `NodeOptions`."""
        return False


Request = RenewalRequest | ClusterUpdateRequest | ClusterRestartRequest


@frozen
class Scheduled:
    """What a scheduled update of the cluster has in addition to one that an operator starts."""

    closes_at: datetime
    """The end of its window, after which no further node starts."""
    claim: Callable[[Change], None]
    """Runs in the transaction that starts the rollout, and can refuse the start by raising an error."""
    offline: Sequence[str]
    """The nodes that it leaves out because they are offline."""


@define
class Waiting:
    """Holds the reason for which the rollout waits at the moment."""

    reason: str = ""
    """Why the next node does not start yet, as a sentence without full stop."""


@frozen(kw_only=True, eq=False)
class Rollouts:
    """Starts, pauses, resumes and ends rollouts, and starts the operation of each node in turn."""

    app_state: AppState
    starters: Mapping[Kind, NodeStarter]
    passwords: ClusterPasswords
    protection: Protection
    survey: Callable[[], Awaitable[Survey]]
    download: Callable[[Sequence[Host]], Awaitable[None]]
    clock_doubt: Callable[[], Awaitable[str]]
    """Returns why provd's clock may be wrong, or an empty text."""
    wait: Waiting = field(init=False, factory=Waiting)
    _starting: trio.Lock = field(init=False, factory=trio.Lock)
    """Held while a node's operation starts, so that none starts after a request to pause."""

    @property
    def latest(self) -> Rollout | None:
        """The most recent rollout, active or ended. None if there has been none."""
        return self.app_state.store.read(rollouts.latest)

    async def check(
        self, request: Request, kind: Kind = Kind.REBUILD, *, scheduled: bool = False
    ) -> list[tuple[PreflightReport, RebuildFacts]]:
        """Run the checks of each selected host without starting anything, and return them in rollout order.

        Raises `ClusterFailed`, `Conflict` and `Invalid`.
        """
        if self.passwords.must_be_entered:
            raise Conflict("provd has no stored credentials for a cluster: run `provd cluster connect`")
        if request.window and (problem := missing_zone(request.timezone)):
            raise Conflict(problem)
        with one_dry_run():  # Each host is checked again when its operation starts.
            survey = await self.survey()
            return await self._check_each(self._in_order(survey, request, kind), request, kind, scheduled)

    async def _check_each(
        self, chosen: Sequence[Host], request: Request, kind: Kind, scheduled: bool
    ) -> list[tuple[PreflightReport, RebuildFacts]]:
        """Run the checks of this kind of operation for each host, and return the results in the same order.

        Rebuilds are checked one by one. Other kinds are checked a few at a time, and leave out a host that
        was removed meanwhile.
        """
        check = self.starters[kind].check_node
        if kind is Kind.REBUILD:
            return [await check(host.id, request) for host in chosen]
        results: dict[HostId, tuple[PreflightReport, RebuildFacts]] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def ask(host: Host) -> None:
            async with limit:
                with suppress(NotFound):  # It was removed meanwhile.
                    options = request
                    if scheduled and isinstance(request, ClusterUpdateRequest):
                        options = await self.unattended(host, request)
                    results[host.id] = await check(host.id, options)

        async with trio.open_nursery() as nursery:  # Each one downloads its package lists.
            for host in chosen:
                nursery.start_soon(ask, host)
        return [results[host.id] for host in chosen if host.id in results]

    async def unattended[Options: (ClusterUpdateRequest, Rollout)](
        self, host: Host, options: Options
    ) -> Options:
        """Return the options for a scheduled update of `host`, with the reboot off if it would stop provd.

        provd would wait for an operator afterwards.
        """
        own = self.protection.own_guest.last
        if runs_provd(host):
            return evolve(options, restart_hosts=False)
        if own is None or not options.restart_hosts or not self.protection.own_guest_reason(host):
            return options
        report, _ = await self.starters[Kind.UPDATE].check_node(host.id, options)
        return evolve(options, restart_hosts=keeps_running(own, report.update_preview))

    async def start(
        self, request: Request, by: str, kind: Kind = Kind.REBUILD, scheduled: Scheduled | None = None
    ) -> None:
        """Check all selected hosts, and store a new rollout, which `serve` then runs.

        For an update, all nodes but the first begin to download their packages. Nothing starts if a host is
        blocked: it raises `BlockedByChecks`, or the errors of `check`.
        """
        await self.app_state.authority.require()
        checked = await self.check(request, kind, scheduled=scheduled is not None)
        for report, _ in checked:
            report.raise_if_grown(request.shown_losses)
            report.raise_if_blocked()
        troubles = frozenset(trouble.key for trouble in rollout_checks.troubles(await self.survey()))
        timezone = (request.timezone or local_zone_name(now())) if request.window else None

        def write(change: Change) -> None:
            if scheduled is not None:
                scheduled.claim(change)
            rollouts.start(
                change.db,
                [report.host_id for report, _ in checked],
                started_by=by,
                restart_guests=request.restart_guests,
                restart_hosts=request.restart_hosts,
                shut_down_guests=request.shut_down_guests,
                window=request.window,
                timezone=timezone,
                restore=request.restore,
                keep_root_password=request.keep_root_password,
                accept_untested=request.accept_untested,
                at=change.at,
                kind=kind,
                closes_at=scheduled.closes_at if scheduled is not None else None,
                troubles=troubles,
                offline=scheduled.offline if scheduled is not None else (),
            )
            names = ", ".join(report.hostname for report, _ in checked)
            _note(change, Event.CLUSTER_ROLLOUT_STARTED, f"{by} started {title_of(kind)}: {names}")

        await self.app_state.change(write)
        if kind is Kind.UPDATE:  # The first one downloads as a part of its update.
            await self.download([facts.host for _, facts in checked[1:]])

    async def pause(self, why: Pause | str, *, by_operator: bool = False) -> None:
        """Pause the rollout: no further node starts, but the current operation continues.

        It does nothing without an active rollout. A scheduled update ends as failed instead, unless an
        operator pauses it.
        """
        reason = why if isinstance(why, str) else why.reason

        def write(change: Change) -> None:
            rollout = rollouts.latest(change.db)
            if rollout is None or not rollout.active or rollout.paused:
                return
            if rollout.is_scheduled and not by_operator:
                _end_scheduled(change, rollout, RunResult.FAILED, reason)
            else:
                rollouts.pause(change.db, why)
                message = f"{rollout.title} is paused: {reason}"
                _note(change, Event.CLUSTER_ROLLOUT_PAUSED, message, Level.WARNING)

        async with self._starting:
            await self.app_state.change(write)

    async def resume(self, by: str) -> None:
        """Resume the paused rollout, which tries failed hosts again.

        Raises `Conflict` if it is not paused.
        """
        await self.app_state.authority.check_after_pause()
        await self.app_state.authority.require()

        def write(change: Change) -> None:
            if not (rollout := _active(change)).paused:
                raise Conflict("the rollout is not paused")
            rollouts.resume(change.db)
            _note(change, Event.CLUSTER_ROLLOUT_RESUMED, f"{by} resumed {rollout.title}")

        await self.app_state.change(write)

    async def leave_out(self, host_id: HostId, by: str) -> None:
        """Take a waiting or failed host out of the active rollout.

        Raises `Conflict` if the host is not in the rollout, or if its operation runs or has succeeded.
        """

        def write(change: Change) -> None:
            node = next((entry for entry in _active(change).nodes if entry.host_id == host_id), None)
            if node is None or node.done or node.running:
                raise Conflict("only a host that waits or has failed can be left out")
            rollouts.leave_out(change.db, host_id)
            message = f"{by} left {node.hostname} out of the rollout"
            _note(change, Event.CLUSTER_ROLLOUT_CHANGED, message)

        async with self._starting:
            await self.app_state.change(write)

    async def end(self, by: str) -> None:
        """End the active rollout early, and leave out the hosts that wait. The current operation continues.

        Raises `Conflict` if there is no active rollout.
        """

        def write(change: Change) -> None:
            rollout = _active(change)
            skipped = ", ".join(node.hostname for node in rollout.waiting) or "none"
            rollouts.end(change.db, change.at)
            message = f"{by} ended {rollout.title}; left out: {skipped}"
            schedule.end_run(change.db, RunResult.UNFINISHED, message, change.at)
            _note(change, Event.CLUSTER_ROLLOUT_ENDED, message)

        async with self._starting:
            await self.app_state.change(write)

    async def serve(self) -> None:
        """Drive the active rollout until cancelled: start its next node, or wait, pause or finish it.

        If a new problem of the cluster holds the next node back for `SETTLE_SECONDS`, the rollout pauses.
        """
        settling: float | None = None  # when the cluster has to be settled
        pauses = Pauses(CHECK_SECONDS)
        while True:
            changed = self.app_state.change_signal.next()
            rollout = self.latest
            seconds = inf
            troubles = list[rollout_checks.Trouble]()
            match next_step(rollout, now()) if rollout is not None else Wait():
                case Wait(until) if until is not None:
                    seconds = max(0.0, (until - now()).total_seconds())
                case Pause() as why:
                    await self.pause(why)
                case Finish():
                    await self._finish()
                case Expire():
                    await self.app_state.change(partial(_expire, self.wait.reason))
                case Rebuild(node):
                    # Check again at once: the window may have closed meanwhile, which nothing signals.
                    troubles = await self._try_to_start(node)
                    seconds = 0.0
            await self._set_wait_reason("; ".join(trouble.clause for trouble in troubles))
            if not troubles:
                settling = None
            elif settling is None:
                settling = trio.current_time() + SETTLE_SECONDS
                pauses = Pauses(CHECK_SECONDS)
            elif trio.current_time() > settling:
                await self.pause(
                    _pause_for(troubles, can_resume=rollout is not None and not rollout.is_scheduled)
                )
            if troubles:
                await pauses.wait()
                continue
            with trio.move_on_after(seconds):
                await changed.wait()

    async def _set_wait_reason(self, reason: str) -> None:
        """Remember why the rollout waits, and log the reason if it is new. An empty text clears it."""
        is_new = reason not in ("", self.wait.reason)
        self.wait.reason = reason
        if is_new and (rollout := self.latest) is not None:
            message = f"{rollout.title} waits: {reason}"
            await self.app_state.change(lambda change: _note(change, Event.CLUSTER_ROLLOUT_WAITS, message))

    async def _try_to_start(self, node: RolloutNode) -> list[rollout_checks.Trouble]:
        """Start the node's operation unless the cluster has a new problem. Return the problems to wait for.

        The operation passes the gate like any other. If its start is refused, the rollout pauses. The list is
        empty then, and also if the node is not next any more.
        """
        try:
            survey = await self.survey()
        except ClusterFailed as exc:
            return [rollout_checks.Trouble("", str(exc).removesuffix("."), "Run `provd cluster check`")]
        rollout = self.latest
        if (
            rollout
            and rollout.window
            and (doubt := missing_zone(rollout.timezone) or await self.clock_doubt())
        ):
            return [rollout_checks.Trouble("", doubt, "Run `provd doctor`")]
        async with self._starting:
            rollout = self.latest
            if rollout is None or next_step(rollout, now()) != Rebuild(node):
                return []
            unfinished = self.app_state.store.read(lambda db: unfinished_steps.steps(db, node.host_id))
            if worse := rollout_checks.new_troubles(survey, rollout.accepted_troubles, node, unfinished):
                return worse
            own_work = partial(rollout_checks.own_work, node=node, since=now())
            if waiting := self.app_state.store.read(own_work):
                return waiting
            try:
                await self._start_node(node, rollout)
                return []
            except StoreUnavailable:
                raise
            except ProvdError as exc:
                if waiting := self.app_state.store.read(own_work):  # It has begun during the checks.
                    return waiting
                advice = [check.advice for check in exc.checks] if isinstance(exc, BlockedByChecks) else []
                problem = " ".join(filter(None, [str(exc), *advice]))
        await self.pause(problem)
        return []

    async def _start_node(self, node: RolloutNode, rollout: Rollout) -> None:
        """Check the node and start its operation. It gives up without an error if a scheduled window closes.

        A scheduled update raises `Conflict` after a failure that nobody has accepted, and leaves out a reboot
        that would stop provd.
        """
        seconds = inf if rollout.closes_at is None else (rollout.closes_at - now()).total_seconds()
        with trio.move_on_after(max(0.0, seconds)):  # The checks can take minutes.
            if rollout.is_scheduled:
                self.app_state.store.read(schedule.require_no_failure)
                rollout = await self.unattended(self.app_state.host(node.host_id), rollout)
            await self.starters[rollout.kind].start_node(node.host_id, rollout.started_by, rollout)

    async def _finish(self) -> None:
        """End the rollout as complete, and log that with any unfinished steps and reboots still due."""

        def write(change: Change) -> None:
            rollout = rollouts.latest(change.db)
            assert rollout is not None, "none is ever deleted"
            rollouts.end(change.db, change.at)
            unfinished = " ".join(
                f"{host.hostname}: {step.message}"
                for host in hosts.everyone(change.db)
                for step in unfinished_steps.of(change.db, host.id)
            )
            result = f"has ended with unfinished steps. {unfinished}" if unfinished else "is complete"
            due = _restarts_left(change.db, rollout)
            if due:
                result = result.rstrip(".")
            message = ". ".join([f"{rollout.title} {result}", *due])
            schedule.end_run(change.db, RunResult.DONE, message, change.at)
            level = Level.WARNING if unfinished or due else Level.INFO
            _note(change, Event.CLUSTER_ROLLOUT_DONE, message, level)

        await self.app_state.change(write)

    def _in_order(self, survey: Survey, request: Request, kind: Kind) -> Sequence[Host]:
        """Return the hosts of a rollout in their order. The one that runs provd comes last.

        By default these are all registered nodes by name, for a rebuild without the permanently protected
        ones. Raises `Invalid` for a bad selection, and `Conflict` if there is no cluster or no host.
        """
        if request.hosts is not None:
            check_selection(request.hosts)
        cluster = survey.cluster
        if cluster is None:
            raise Conflict(f"there is no cluster to {kind_words(kind)}")
        known = [host for host in self.app_state.store.read(hosts.everyone) if cluster.node(host.hostname)]
        if request.hosts is not None:
            chosen = [self.app_state.host(host_id) for host_id in request.hosts]
            if others := ", ".join(host.hostname for host in chosen if host not in known):
                raise Invalid(f"{others}: not in the cluster", "hosts")
        else:
            chosen = sorted(
                (host for host in known if kind is not Kind.REBUILD or not self.protection.permanent(host)),
                key=lambda host: host.hostname,
            )
        if not chosen:
            raise Conflict(f"no node can be {ROLLOUT_KINDS[kind]}: run `provd cluster import` first")
        return sorted(chosen, key=self._carries_provd)

    def _carries_provd(self, host: Host) -> bool:
        """Whether provd runs on this host, directly or in one of its guests."""
        return runs_provd(host) or bool(self.protection.own_guest_reason(host))


def _pause_for(troubles: Sequence[rollout_checks.Trouble], *, can_resume: bool) -> Pause:
    """Build the pause for these problems of the cluster, with a reason that lists them and their advice.

    With `can_resume`, it adds that the operator can resume in spite of them.
    """
    keys = frozenset(trouble.key for trouble in troubles if trouble.key)
    sentences = [
        "; ".join(trouble.clause for trouble in troubles),
        *dict.fromkeys(trouble.advice for trouble in troubles),
    ]
    if can_resume and keys:
        sentences.append(
            "If you resume without that, the rollout goes on as far as the checks of each node allow"
        )
    return Pause(". ".join(sentences), troubles=keys)


def _active(change: Change) -> Rollout:
    """Return the active rollout, which may be paused. Raises `Conflict` if there is none."""
    rollout = rollouts.latest(change.db)
    if rollout is None or not rollout.active:
        raise Conflict("no update, reboot or rebuild of the cluster is running")
    return rollout


def _expire(waited_for: str, change: Change) -> None:
    """End the active scheduled update as unfinished, because its window has closed.

    `waited_for` is the reason for which it was waiting, or empty.
    """
    if (rollout := rollouts.latest(change.db)) is not None and rollout.active and rollout.is_scheduled:
        reason = "its window has closed"
        if waited_for:
            reason += f" while it waited: {waited_for}"
        _end_scheduled(change, rollout, RunResult.UNFINISHED, reason)


def _end_scheduled(change: Change, rollout: Rollout, result: RunResult, reason: str) -> None:
    """End a scheduled update early, record its result, and log a warning with the nodes left out."""
    sentences = [f"the scheduled update has ended: {reason.rstrip('.')}"]
    if skipped := ", ".join(node.hostname for node in rollout.waiting):
        sentences.append(f"Not updated: {skipped}")
    message = ". ".join(sentences)
    rollouts.end(change.db, change.at)
    schedule.end_run(change.db, result, message, change.at)
    if schedule.get(change.db) is not None and schedule.failures(change.db):
        message = f"{message}. {HOW_TO_RESUME}"
    event = Event.CLUSTER_SCHEDULE_FAILED if result is RunResult.FAILED else Event.CLUSTER_SCHEDULE_UNFINISHED
    _note(change, event, message, Level.WARNING)


def _restarts_left(db: Db, rollout: Rollout) -> list[str]:
    """Return a sentence for each node whose due reboot a scheduled update left out to keep provd running."""
    return [
        f"{node.hostname} was not rebooted, because provd could stop with it. "
        f"Run `provd host restart {node.hostname}`"
        for node in rollout.nodes
        if rollout.is_scheduled and rollout.restart_hosts and node.operation is not None
        if not pending.progress(db, node.operation.id).may_restart
        if (report := pending.report_of(db, node.host_id)) is not None
        if isinstance(report.updates, Updates) and report.updates.restart_due
    ]


def _note(change: Change, event: Event, message: str, level: Level = Level.INFO) -> None:
    change.note(NewActivity(event=event, message=message, level=level))
