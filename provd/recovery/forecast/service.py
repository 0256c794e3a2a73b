"""Runs the forecast each day and on demand, and gives out the last result.

A round always covers all nodes. Otherwise a guest that has migrated would be in two results, or in none.
"""

from collections.abc import Awaitable, Callable, Mapping, Sequence
from datetime import timedelta
from functools import partial

import trio
from attrs import define, evolve, field

from provd.domain.background_jobs import BackgroundJob
from provd.domain.errors import Conflict, OutsideFailed, StoreError
from provd.domain.health import Contact, Status
from provd.domain.hosts import Host
from provd.domain.recovery.forecast.expendable import Mark, guests_in, with_marks
from provd.domain.recovery.forecast.gaps import AWAY, NO_HOST, NOT_YET, Gap, gaps_of
from provd.domain.recovery.forecast.result import Effect, NodeForecast, Severity
from provd.domain.text.wording import duration, listed
from provd.host_os.config_backup.daily import DailyConfigBackups
from provd.monitoring.health.nodes import NodeReport
from provd.monitoring.health.overdue import LONGEST_OPERATION
from provd.monitoring.health.watch import NodeWatch
from provd.recovery.forecast.save import save_results
from provd.recovery.forecast.triggers import EarlyRunTrigger, homes
from provd.store import activity, operations
from provd.store.background_jobs.deferrals import cluster_deferral, node_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.guests import known_guests
from provd.store.host_changes import AppState
from provd.store.recovery import forecast as forecasts

ROUND_SECONDS = 840.0
"""The time limit of one forecast run. A command waits a minute longer."""
SAVING_SECONDS = 240.0
"""The time limit for configuration backups, so that a node that hangs does not use up the run."""
PAUSE_SECONDS = 180.0
"""The pause before a forecast run. After a power cut, the guests and the NAS need this time to start."""
CURRENT_FOR = timedelta(hours=30)

FORECAST = BackgroundJob(
    name="forecast",
    done="worked out what the death of a node would cost",
    every=timedelta(days=1),
    retry=timedelta(hours=6),
    overdue_after=timedelta(days=2),
    deadline=timedelta(minutes=30),
    catch_up=timedelta(hours=1),
    can_accept=True,
    covered_by=("unknown", "survey", "quorum"),
    advice="A guest may have lost its backups meanwhile. Remove the cause, and check again.",
    label="Open the forecast",
    command="provd recovery check",
    href="/recovery",
)


@define(kw_only=True, eq=False)
class Forecasts:
    """Schedules and runs the recovery forecast, and serves its last result."""

    app_state: AppState
    watch: NodeWatch
    config_backups: DailyConfigBackups
    observe: Callable[[Sequence[Host]], Awaitable[list[NodeForecast]]]
    _observing: trio.Lock = field(init=False, factory=trio.Lock)
    _asked: int = field(init=False, default=0)
    _answered: int = field(init=False, default=0)
    """The number of requests that had been made when the last complete run began."""
    _error: str = field(init=False, default="")

    def __attrs_post_init__(self) -> None:
        """Register the daily forecast as a background job."""
        is_wanted = EarlyRunTrigger(self.app_state.store).take
        daily = ScheduledJob(FORECAST, self._attempt, self._subjects, self._deferral, is_wanted)
        self.app_state.background_jobs.add(
            evolve(daily, pause=PAUSE_SECONDS, is_awaited=self._is_just_connected)
        )

    def current(self) -> list[NodeForecast]:
        """Return each node's last forecast, with the expendable marks applied and the reason if it is stale.

        A node in maintenance does not list the guests that have left it. It queries no other machine.
        """
        last = self.app_state.store.read_cached(forecasts.everyone)
        nodes = self._nodes()
        marks = self.marks()
        found = (last.get(name) or NodeForecast(node=name, at=now()) for name in sorted({*last, *nodes}))
        return [
            evolve(
                with_marks(self._as_emptied(forecast, nodes), marks), problem=self._why_stale(forecast, nodes)
            )
            for forecast in found
        ]

    def gaps(self, current: Sequence[NodeForecast]) -> list[Gap]:
        """Return the gaps in the cluster's recovery protection that these forecasts show.

        Gaps of systems that are offline or were reinstalled since are left out, because it is too late to
        close them.
        """
        nodes = self.watch.reports()
        past = {name for name, report in nodes.items() if report.health.status is Status.OFFLINE}
        for forecast in current:
            if (node := nodes.get(forecast.node.lower())) and node.host and _predates(forecast, node.host):
                past.add(forecast.node)
        return [gap for gap in gaps_of(current) if gap.name == "unchecked" or not past.issuperset(gap.nodes)]

    def has_other_guests(self, last: NodeForecast) -> bool:
        """Whether guests have come to a node or moved away since its last forecast."""
        return bool(self._departed_guests(last) or self._arrived_guests(last))

    def marks(self) -> Sequence[Mark]:
        """Return the marks with which the owner has declared guests or volumes expendable."""
        return self.app_state.store.read_cached(forecasts.record).marks

    async def check(self) -> None:
        """Run the forecast now, and record that as a run of its background job.

        `current` then shows what could not be read. Raises `Conflict` and `StoreUnavailable`.
        """
        began = now()
        await self.app_state.background_jobs.report(FORECAST, error=await self._attempt(), began=began)

    def _nodes(self) -> dict[str, NodeReport]:
        """Return the health reports of the nodes that the forecast covers, by name.

        A node that the cluster does not list only counts while an operation works on it.
        """
        busy = {operation.hostname for operation in self.app_state.store.read_cached(operations.active)}
        found = self.watch.reports().items() if self.watch.monitor.can_check else ()
        return {
            name: report
            for name, report in found
            if report.reading.contact is not Contact.UNLISTED or name in busy
        }

    def _subjects(self) -> Sequence[str]:
        """Return the background job's single, unnamed subject, or none without an SSH key and a host."""
        has_hosts = self.watch.admin.key is not None and any(report.host for report in self._nodes().values())
        return ("",) if has_hosts else ()

    def _is_just_connected(self) -> bool:
        """Whether the first forecast is awaited because all online nodes have just become hosts.

        The nodes are imported one by one. It also requires that configuration backups are on.
        """
        if not self.config_backups.is_on or self.app_state.store.read_cached(forecasts.everyone):
            return False
        online = [report for report in self._nodes().values() if report.reading.contact is Contact.ONLINE]
        since = now() - timedelta(seconds=PAUSE_SECONDS)
        is_new = any(report.host and report.host.registered_at > since for report in online)
        return is_new and all(report.host for report in online)

    def _deferral(self, subject: str) -> str:
        """Return why the scheduled forecast should wait, or an empty string."""
        return self._refusal() or cluster_deferral(self.app_state.store, subject)

    def _refusal(self) -> str:
        """Return why no forecast can run now (no cluster access, or a running operation), or ""."""
        if not self.watch.monitor.can_check:
            return "provd has no access to a cluster. Run `provd cluster connect` first"
        # An installation can wait for its machine for ever.
        active = (
            operation
            for operation in self.app_state.store.read_cached(operations.active)
            if not operation.paused
        )
        if running := [
            operation.id for operation in active if abs(now() - operation.started_at) < LONGEST_OPERATION
        ]:
            return (
                f"operation {running[0]} is running. Check again when it has ended. "
                "`provd recovery check --last` shows the last result"
            )
        return ""

    def _obstacle(self, node: NodeReport) -> str:
        """Return why this node cannot be checked (no host, no SSH key, offline or busy), or ""."""
        if node.host is None:
            return NO_HOST if node.reading.contact is Contact.ONLINE else AWAY
        if self.watch.admin.key is None:
            return "provd was given no SSH key"
        return node_deferral(self.app_state.store, node.name)

    def _why_stale(self, last: NodeForecast, nodes: Mapping[str, NodeReport]) -> str:
        """Return why a node's last forecast is missing or out of date, or "" if it is current."""
        node = nodes.get(last.node.lower())
        if problem := (self._obstacle(node) if node else "it is not in the cluster") or last.problem:
            return problem
        if not last.scenarios:
            return NOT_YET
        if abs(now() - last.at) > CURRENT_FOR:
            return f"the last result is of {last.at:%Y-%m-%d}"
        if node and node.host and _predates(last, node.host):
            return f"its state changed to {node.host.state} after the last check"
        # The result has counted on the votes, the room and the replicas of the other nodes.
        offline = (report for report in nodes.values() if report.health.status is Status.OFFLINE)
        if gone := [report.name for report in offline if (report.reading.away_since or last.at) > last.at]:
            return f"{listed(gone)} went offline after the last check"
        if new := self._arrived_guests(last):
            return f"{listed(new)} came there after the last check"
        left = self._departed_guests(last).values()
        return f"{listed(left)} moved away after the last check" if left else ""

    def _departed_guests(self, last: NodeForecast) -> dict[int, str]:
        """Return the labels of the guests that have moved to another node since its last forecast, by ID."""
        nodes = self.app_state.store.read_cached(homes)
        name = last.node.lower()
        own = (guest for guest in guests_in([last]) if guest.node == last.node)
        return {guest.vmid: guest.label for guest in own if nodes.get(guest.vmid, name) != name}

    def _as_emptied(self, last: NodeForecast, nodes: Mapping[str, NodeReport]) -> NodeForecast:
        """Return the forecast of a node in maintenance without the guests that have left. Others stay whole.

        Such a node may be off for days, and gets no new forecast then.
        """
        node = nodes.get(last.node.lower())
        if node is None or node.health.status is not Status.MAINTENANCE:
            return last
        left = self._departed_guests(last).keys()

        def remaining(effects: Sequence[Effect]) -> tuple[Effect, ...]:
            return tuple(effect for effect in effects if not (effect.guests and left >= set(effect.guests)))

        scenarios = (
            evolve(
                scenario,
                guests=tuple(guest for guest in scenario.guests if guest.vmid not in left),
                stops=remaining(scenario.stops),
                obstacles=remaining(scenario.obstacles),
            )
            for scenario in last.scenarios
        )
        return evolve(last, scenarios=tuple(scenarios))

    def _arrived_guests(self, last: NodeForecast) -> list[str]:
        """Return the labels of the guests that have come to a node since its last forecast."""
        read = self.app_state.store.read_cached
        name = last.node.lower()
        before = read(forecasts.record).homes
        seen = {guest.vmid for guest in guests_in([last]) if guest.node == last.node}
        present = (guest for guest in read(known_guests.everyone) if guest.node.lower() == name)
        return [guest.label for guest in present if before.get(guest.vmid) != name and guest.vmid not in seen]

    async def _attempt(self, _subject: str = "") -> str:
        """Run the forecast, one run at a time, and return its error or an empty string.

        All who ask during a run share the next one, because they may just have closed a gap.
        """
        self._asked = request = self._asked + 1
        async with self._observing:
            if self._answered < request:
                asked = self._asked
                self._error = await self._round()
                self._answered = asked
            return self._error

    async def _round(self) -> str:
        """Forecast all nodes once and store the results. Return why that failed, or an empty string.

        Raises `Conflict` if it cannot run. An operation that begins meanwhile ends it that way.
        """
        refusal = self._refusal()
        read = self.app_state.store.read
        if refusal:
            raise Conflict(refusal)

        async def give_way() -> None:
            """Cancel the run as soon as there is a reason to refuse it, such as a new operation."""
            nonlocal refusal
            while not (refusal := self._refusal()):
                await self.app_state.change_signal.next().wait()
            nursery.cancel_scope.cancel()

        found: dict[str, NodeForecast] = {}
        failure = f"the check did not finish within {duration(ROUND_SECONDS)}"
        outline = read(homes), read(activity.bounds)[1]
        with trio.move_on_after(ROUND_SECONDS):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(give_way)
                try:
                    hosts = await self._prepare()
                    unread = await self.watch.infrastructure_recorder.read_now() if hosts else ""
                    outline = read(homes), read(activity.bounds)[1]
                    for forecast in await self.observe(hosts) if hosts else ():
                        found[forecast.node.lower()] = (
                            _with_servers_unread(forecast, unread) if unread else forecast
                        )
                    failure = "the last check had to leave it out"
                except (OutsideFailed, StoreError) as exc:
                    failure = str(exc)
                nursery.cancel_scope.cancel()
        if refusal := refusal or self._refusal():
            raise Conflict(refusal)
        if not (nodes := self._nodes()):
            raise Conflict("no node of the cluster has answered yet. `provd cluster check` shows why")
        results = {
            name: found.get(name) or NodeForecast(node=name, at=now(), problem=failure) for name in nodes
        }
        await self.app_state.change(partial(save_results, list(results.values()), *outline))
        failed = [
            forecast
            for name, forecast in results.items()
            if forecast.problem and not self._is_explained(nodes[name])
        ]
        if failed:
            return f"{failed[0].node}: {failed[0].problem}"
        return "" if any(forecast.scenarios for forecast in found.values()) else "no node could be checked"

    def _is_explained(self, node: NodeReport) -> bool:
        """Whether a missing forecast of this node has a known cause, and so is no failure of the job.

        A node that is offline or refuses SSH has an alert of its own.
        """
        return bool(self._obstacle(node)) or (node.health.status is Status.UNKNOWN and node.health.is_trouble)

    async def _prepare(self) -> list[Host]:
        """Refresh the node health and the configuration backups, and return the hosts that can be checked."""
        await self.watch.observe()
        hosts = [
            report.host for report in self._nodes().values() if report.host and not self._obstacle(report)
        ]
        if hosts:
            await self.watch.monitor.observe(is_routine=True)
            with trio.move_on_after(SAVING_SECONDS):
                for host in hosts:
                    await self.config_backups.catch_up(host)
        return hosts


def _predates(forecast: NodeForecast, host: Host) -> bool:
    """Whether the forecast is older than the last state change of an already registered host.

    A rebuild and a replacement change the state of a host. An update does not.
    """
    return host.registered_at < forecast.at < host.state_since <= now()


def _with_servers_unread(forecast: NodeForecast, why: str) -> NodeForecast:
    """Add to each scenario the warning that the infrastructure guests could not be read completely.

    A storage counts as safe unless the record says that a guest serves it.
    """
    doubt = Effect(
        name="servers",
        severity=Severity.UNKNOWN,
        message=f"provd could not read all about the infrastructure guests: {why.rstrip('.')}.",
        advice="Remove that cause, and check again. `provd cluster check` shows more.",
    )
    scenarios = (evolve(scenario, stops=(*scenario.stops, doubt)) for scenario in forecast.scenarios)
    return evolve(forecast, scenarios=tuple(scenarios))
