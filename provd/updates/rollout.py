"""Renews the cluster: runs one kind of operation, by default a rebuild, on one member at a time.

`ClusterRenewer.serve` asks `next_step` what to do, whenever something has changed.
"""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from contextlib import suppress
from datetime import datetime
from functools import partial
from math import inf
from typing import Annotated, Protocol, TypeVar

import trio
from attrs import define, evolve, field, frozen

from provd.baremetal.protection import Protection, runs_provd
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import Survey
from provd.domain.cluster.untested import Untested
from provd.domain.errors import ClusterFailed, Conflict, Invalid, NotFound, ProvdError, StoreUnavailable
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind, Operation
from provd.domain.provisioning.restore import Restore
from provd.domain.updates.packages import Updates
from provd.domain.updates.rollout import (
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
from provd.provisioning.preflight.facts import Facts
from provd.provisioning.preflight.run import BlockedByChecks, PreflightReport
from provd.provisioning.rebuild.start import check_selection
from provd.proxmox.credentials.passwords import ClusterPasswords
from provd.proxmox.read.cache import one_dry_run
from provd.store import hosts, unfinished_steps
from provd.store.database import Db, now
from provd.store.host_changes import Change, Fleet
from provd.store.updates import pending, rollouts, schedule
from provd.system.polling import Pauses
from provd.updates import rollout_checks
from provd.updates.pending import AT_ONCE
from provd.updates.start import ClusterRestartRequest, ClusterUpdateRequest

CHECK_SECONDS = 10.0
"""The longest pause between two checks of a cluster that has a new trouble."""
SETTLE_SECONDS = 15 * 60.0
"""How long the cluster may need to settle before the renewal pauses."""


class NodeStarter(Protocol):
    """Starts a kind of operation for a renewal."""

    async def check_node(self, host_id: HostId, options: NodeOptions) -> tuple[PreflightReport, Facts]: ...

    async def start_node(self, host_id: HostId, by: str, options: Rollout) -> Operation: ...


@frozen(kw_only=True)
class RenewalRequest:
    hosts: tuple[HostId, ...] | None = None
    """Rebuilt in this order. Default: all nodes that provd can rebuild."""
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again."""
    window: Annotated[Window, Window.parse] | None = None
    """Start rebuilds only between these times."""
    restore: Restore = Restore.ESSENTIALS
    """What each node gets back."""
    accept_untested: tuple[Untested, ...] = ()
    """Your consent to the parts that a dry run lists in `untested`."""

    @property
    def restart_hosts(self) -> bool:
        return True

    @property
    def shut_down_guests(self) -> bool:
        return False


Request = RenewalRequest | ClusterUpdateRequest | ClusterRestartRequest
Options = TypeVar("Options", ClusterUpdateRequest, Rollout)


@frozen
class Scheduled:
    """Makes an update a scheduled one."""

    closes_at: datetime
    claim: Callable[[Change], None]
    """Runs in the transaction that starts it, and can refuse that."""
    offline: Sequence[str]
    """The nodes that it leaves out."""


@define
class Waiting:
    reason: str = ""
    """Why the next member does not start yet, as a sentence without full stop."""


@frozen(kw_only=True, eq=False)
class Rollouts:
    fleet: Fleet
    starters: Mapping[Kind, NodeStarter]
    passwords: ClusterPasswords
    protection: Protection
    survey: Callable[[], Awaitable[Survey]]
    download: Callable[[Sequence[Host]], Awaitable[None]]
    clock_doubt: Callable[[], Awaitable[str]]
    wait: Waiting = field(init=False, factory=Waiting)
    _starting: trio.Lock = field(init=False, factory=trio.Lock)
    """Held while a rebuild starts, so that none starts after a request to pause."""

    @property
    def latest(self) -> Rollout | None:
        return self.fleet.store.read(rollouts.latest)

    async def check(
        self, request: Request, kind: Kind = Kind.REBUILD, *, scheduled: bool = False
    ) -> list[tuple[PreflightReport, Facts]]:
        """Run the checks of each host in the order of their rebuilds, without starting anything.

        Raises `ClusterFailed`, `Conflict` and `Invalid`.
        """
        if self.passwords.must_be_entered:
            raise Conflict("provd has no stored credentials for a cluster: run `provd cluster connect`")
        with one_dry_run():  # Each host is checked again when its turn comes.
            survey = await self.survey()
            return await self._check_each(self._in_order(survey, request, kind), request, kind, scheduled)

    async def _check_each(
        self, chosen: Sequence[Host], request: Request, kind: Kind, scheduled: bool
    ) -> list[tuple[PreflightReport, Facts]]:
        check = self.starters[kind].check_node
        if kind is Kind.REBUILD:
            return [await check(host.id, request) for host in chosen]
        found: dict[HostId, tuple[PreflightReport, Facts]] = {}
        limit = trio.CapacityLimiter(AT_ONCE)

        async def ask(host: Host) -> None:
            async with limit:
                with suppress(NotFound):  # It was removed meanwhile.
                    options = request
                    if scheduled and isinstance(request, ClusterUpdateRequest):
                        options = await self.unattended(host, request)
                    found[host.id] = await check(host.id, options)

        async with trio.open_nursery() as nursery:  # Each one downloads its package lists.
            for host in chosen:
                nursery.start_soon(ask, host)
        return [found[host.id] for host in chosen if host.id in found]

    async def unattended(self, host: Host, options: Options) -> Options:
        """Without the restart if provd would stop with `host`: it would wait for an operator afterwards."""
        own = self.protection.own_guest.last
        if runs_provd(host):
            return evolve(options, restart_hosts=False)
        if own is None or not options.restart_hosts or not self.protection.own_guest_reason(host):
            return options
        report, _ = await self.starters[Kind.UPDATE].check_node(host.id, options)
        return evolve(options, restart_hosts=keeps_running(own, report.outlook))

    async def start(
        self, request: Request, by: str, kind: Kind = Kind.REBUILD, scheduled: Scheduled | None = None
    ) -> None:
        """Nothing starts if a host is blocked. Raises `BlockedByChecks`, and like `check`."""
        await self.fleet.authority.require()
        checked = await self.check(request, kind, scheduled=scheduled is not None)
        for report, _ in checked:
            report.raise_if_blocked()
        troubles = frozenset(one.key for one in rollout_checks.troubles(await self.survey()))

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
                restore=request.restore,
                accept_untested=request.accept_untested,
                at=change.at,
                kind=kind,
                unarchived={report.host_id: facts.restoration.unarchived for report, facts in checked},
                closes_at=scheduled.closes_at if scheduled is not None else None,
                troubles=troubles,
                offline=scheduled.offline if scheduled is not None else (),
            )
            names = ", ".join(report.hostname for report, _ in checked)
            _note(change, Event.CLUSTER_RENEWAL_STARTED, f"{by} started {title_of(kind)}: {names}")

        await self.fleet.change(write)
        if kind is Kind.UPDATE:  # The first one downloads as a part of its update.
            await self.download([facts.host for _, facts in checked[1:]])

    async def pause(self, why: Pause | str, *, by_operator: bool = False) -> None:
        """No further rebuild starts; the current one continues. Does nothing without an active renewal.

        A scheduled update ends instead, unless an operator pauses it.
        """
        reason = why if isinstance(why, str) else why.reason

        def write(change: Change) -> None:
            renewal = rollouts.latest(change.db)
            if renewal is None or not renewal.active or renewal.paused:
                return
            if renewal.is_scheduled and not by_operator:
                _end_scheduled(change, renewal, RunResult.FAILED, reason)
            else:
                rollouts.pause(change.db, why)
                message = f"{renewal.title} is paused: {reason}"
                _note(change, Event.CLUSTER_RENEWAL_PAUSED, message, Level.WARNING)

        async with self._starting:
            await self.fleet.change(write)

    async def resume(self, by: str) -> None:
        """Hosts whose rebuild failed are rebuilt again. Raises `Conflict` if it is not paused."""
        await self.fleet.authority.check_after_pause()
        await self.fleet.authority.require()

        def write(change: Change) -> None:
            if not (renewal := _active(change)).paused:
                raise Conflict("the rollout is not paused")
            rollouts.resume(change.db)
            _note(change, Event.CLUSTER_RENEWAL_RESUMED, f"{by} resumed {renewal.title}")

        await self.fleet.change(write)

    async def leave_out(self, host_id: HostId, by: str) -> None:
        """Raises `Conflict` if the renewal has rebuilt this host or is doing so."""

        def write(change: Change) -> None:
            turn = next((one for one in _active(change).turns if one.host_id == host_id), None)
            if turn is None or turn.done or turn.running:
                raise Conflict("only a host that waits or has failed can be left out")
            rollouts.leave_out(change.db, host_id)
            message = f"{by} left {turn.hostname} out of the rollout"
            _note(change, Event.CLUSTER_RENEWAL_CHANGED, message)

        async with self._starting:
            await self.fleet.change(write)

    async def end(self, by: str) -> None:
        """The current rebuild continues. Raises `Conflict` if there is no active renewal."""

        def write(change: Change) -> None:
            renewal = _active(change)
            left = ", ".join(turn.hostname for turn in renewal.waiting) or "none"
            rollouts.end(change.db, change.at)
            message = f"{by} ended {renewal.title}; left out: {left}"
            schedule.end_run(change.db, RunResult.UNFINISHED, message, change.at)
            _note(change, Event.CLUSTER_RENEWAL_ENDED, message)

        async with self._starting:
            await self.fleet.change(write)

    async def serve(self) -> None:
        """Continue the active renewal, until cancelled."""
        settling: float | None = None  # when the cluster has to be settled
        pauses = Pauses(CHECK_SECONDS)
        while True:
            changed = self.fleet.change_signal.next()
            renewal, seconds, doubt = self.latest, inf, list[rollout_checks.Trouble]()
            match next_step(renewal, now().astimezone()) if renewal is not None else Wait():
                case Wait(until) if until is not None:
                    seconds = max(0.0, (until - now()).total_seconds())
                case Pause() as why:
                    await self.pause(why)
                case Finish():
                    await self._finish()
                case Expire():
                    await self.fleet.change(partial(_expire, self.wait.reason))
                case Rebuild(turn):
                    # Look again at once: the window may have closed meanwhile, which nothing signals.
                    doubt, seconds = await self._rebuild(turn), 0.0
            await self._publish("; ".join(one.clause for one in doubt))
            if not doubt:
                settling = None
            elif settling is None:
                settling, pauses = trio.current_time() + SETTLE_SECONDS, Pauses(CHECK_SECONDS)
            elif trio.current_time() > settling:
                await self.pause(
                    _pause_for(doubt, can_resume=renewal is not None and not renewal.is_scheduled)
                )
            if doubt:
                await pauses.wait()
                continue
            with trio.move_on_after(seconds):
                await changed.wait()

    async def _publish(self, doubt: str) -> None:
        is_new, self.wait.reason = doubt not in ("", self.wait.reason), doubt
        if is_new and (renewal := self.latest) is not None:
            message = f"{renewal.title} waits: {doubt}"
            await self.fleet.change(lambda change: _note(change, Event.CLUSTER_RENEWAL_WAITS, message))

    async def _rebuild(self, turn: RolloutNode) -> list[rollout_checks.Trouble]:
        """Start the operation, which passes the gate like any other. Returns why it cannot start yet."""
        try:
            survey = await self.survey()
        except ClusterFailed as exc:
            return [rollout_checks.Trouble("", str(exc).removesuffix("."), "Run `provd cluster check`")]
        if (renewal := self.latest) and renewal.window and (doubt := await self.clock_doubt()):
            return [rollout_checks.Trouble("", doubt, "Run `provd doctor`")]
        async with self._starting:
            renewal = self.latest
            if renewal is None or next_step(renewal, now().astimezone()) != Rebuild(turn):
                return []
            owed = self.fleet.store.read(lambda db: unfinished_steps.steps(db, turn.host_id))
            if worse := rollout_checks.worsened(survey, renewal.accepted_troubles, turn, owed):
                return worse
            try:
                await self._start_node(turn, renewal)
                return []
            except StoreUnavailable:
                raise
            except ProvdError as exc:
                advice = [one.advice for one in exc.checks] if isinstance(exc, BlockedByChecks) else []
                problem = " ".join(filter(None, [str(exc), *advice]))
        await self.pause(problem)
        return []

    async def _start_node(self, turn: RolloutNode, renewal: Rollout) -> None:
        seconds = inf if renewal.closes_at is None else (renewal.closes_at - now()).total_seconds()
        with trio.move_on_after(max(0.0, seconds)):  # The checks can take minutes.
            if renewal.is_scheduled:
                self.fleet.store.read(schedule.require_no_failure)
                renewal = await self.unattended(self.fleet.host(turn.host_id), renewal)
            await self.starters[renewal.kind].start_node(turn.host_id, renewal.started_by, renewal)

    async def _finish(self) -> None:
        def write(change: Change) -> None:
            renewal = rollouts.latest(change.db)
            assert renewal is not None, "none is ever deleted"
            rollouts.end(change.db, change.at)
            left = " ".join(
                f"{host.hostname}: {one.message}"
                for host in hosts.everyone(change.db)
                for one in unfinished_steps.of(change.db, host.id)
            )
            result = f"has ended with unfinished steps. {left}" if left else "is complete"
            due = _restarts_left(change.db, renewal)
            message = ". ".join([f"{renewal.title} {result.rstrip('.') if due else result}", *due])
            schedule.end_run(change.db, RunResult.DONE, message, change.at)
            _note(change, Event.CLUSTER_RENEWAL_DONE, message, Level.WARNING if left or due else Level.INFO)

        await self.fleet.change(write)

    def _in_order(self, survey: Survey, request: Request, kind: Kind) -> Sequence[Host]:
        """The selected hosts. The one that runs provd comes last."""
        if request.hosts is not None:
            check_selection(request.hosts)
        cluster = survey.cluster
        if cluster is None:
            raise Conflict("there is no cluster to rebuild")
        known = [host for host in self.fleet.store.read(hosts.everyone) if cluster.node(host.hostname)]
        if request.hosts is not None:
            chosen = [self.fleet.host(one) for one in request.hosts]
            if others := ", ".join(host.hostname for host in chosen if host not in known):
                raise Invalid(f"{others}: not in the cluster", "hosts")
        else:
            chosen = sorted(
                (host for host in known if kind is not Kind.REBUILD or not self.protection.permanent(host)),
                key=lambda host: host.hostname,
            )
        if not chosen:
            raise Conflict("no node of the cluster can be rebuilt: register them as hosts first")
        return sorted(
            chosen, key=lambda host: runs_provd(host) or bool(self.protection.own_guest_reason(host))
        )


def _pause_for(troubles: Sequence[rollout_checks.Trouble], *, can_resume: bool) -> Pause:
    keys = frozenset(one.key for one in troubles if one.key)
    said = ["; ".join(one.clause for one in troubles), *dict.fromkeys(one.advice for one in troubles)]
    if can_resume and keys:
        said.append("If you resume without that, the rollout goes on as far as the checks of each node allow")
    return Pause(". ".join(said), troubles=keys)


def _active(change: Change) -> Rollout:
    renewal = rollouts.latest(change.db)
    if renewal is None or not renewal.active:
        raise Conflict("no update, restart or rebuild of the cluster is running")
    return renewal


def _expire(doubt: str, change: Change) -> None:
    if (renewal := rollouts.latest(change.db)) is not None and renewal.active and renewal.is_scheduled:
        reason = "its window has closed" + f" while it waited: {doubt}" * bool(doubt)
        _end_scheduled(change, renewal, RunResult.UNFINISHED, reason)


def _end_scheduled(change: Change, renewal: Rollout, result: RunResult, reason: str) -> None:
    said = [f"the scheduled update has ended: {reason.rstrip('.')}"]
    if left := ", ".join(turn.hostname for turn in renewal.waiting):
        said.append(f"Not updated: {left}")
    message = ". ".join(said)
    rollouts.end(change.db, change.at)
    schedule.end_run(change.db, result, message, change.at)
    if schedule.get(change.db) is not None and schedule.failures(change.db):
        message = f"{message}. {HOW_TO_RESUME}"
    event = Event.CLUSTER_SCHEDULE_FAILED if result is RunResult.FAILED else Event.CLUSTER_SCHEDULE_UNFINISHED
    _note(change, event, message, Level.WARNING)


def _restarts_left(db: Db, renewal: Rollout) -> list[str]:
    """A sentence for each restart that `unattended` has taken out, and that is due."""
    return [
        f"{turn.hostname} was not restarted, because provd could stop with it. "
        f"Run `provd host restart {turn.hostname}`"
        for turn in renewal.turns
        if renewal.is_scheduled and renewal.restart_hosts and turn.operation is not None
        if not pending.progress(db, turn.operation.id).may_restart
        if (report := pending.report_of(db, turn.host_id)) is not None
        if isinstance(report.updates, Updates) and report.updates.restart_due
    ]


def _note(change: Change, event: Event, message: str, level: Level = Level.INFO) -> None:
    change.note(NewActivity(event=event, message=message, level=level))
