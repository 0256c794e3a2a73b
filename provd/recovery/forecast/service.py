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
from provd.recovery.forecast.save import keep
from provd.recovery.forecast.triggers import Occasions, homes
from provd.store import activity, operations
from provd.store.background_jobs.deferrals import cluster_deferral, node_deferral
from provd.store.background_jobs.registry import ScheduledJob
from provd.store.database import now
from provd.store.guests import known_guests
from provd.store.host_changes import Fleet
from provd.store.recovery import forecast as forecasts

ROUND_SECONDS = 840.0
"""A command waits a minute longer."""
SAVING_SECONDS = 240.0
"""A node that hangs while its settings are saved must not use up the round."""
PAUSE_SECONDS = 180.0
"""After a power cut, the guests and the NAS need this time to start."""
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
    fleet: Fleet
    watch: NodeWatch
    snapshots: DailyConfigBackups
    look: Callable[[Sequence[Host]], Awaitable[list[NodeForecast]]]
    _looking: trio.Lock = field(init=False, factory=trio.Lock)
    _asked: int = field(init=False, default=0)
    _answered: int = field(init=False, default=0)
    """So many had asked when the last complete round began."""
    _error: str = field(init=False, default="")

    def __attrs_post_init__(self) -> None:
        is_wanted = Occasions(self.fleet.store).take
        daily = ScheduledJob(FORECAST, self._attempt, self._subjects, self._deferral, is_wanted)
        self.fleet.background_jobs.add(evolve(daily, pause=PAUSE_SECONDS, is_awaited=self._is_just_connected))

    def current(self) -> list[NodeForecast]:
        """The last result for each node, with the marks. It asks no other machine."""
        last, nodes, marks = self.fleet.store.read_cached(forecasts.everyone), self._nodes(), self.marks()
        found = (last.get(name) or NodeForecast(node=name, at=now()) for name in sorted({*last, *nodes}))
        return [evolve(with_marks(one, marks), problem=self._why_stale(one, nodes)) for one in found]

    def gaps(self, current: Sequence[NodeForecast]) -> list[Gap]:
        """Without those of a system that is dead or gone, because it is too late to close them."""
        nodes = self.watch.reports()
        past = {name for name, one in nodes.items() if one.health.status is Status.OFFLINE}
        for one in current:
            if (node := nodes.get(one.node.lower())) and node.host and _predates(one, node.host):
                past.add(one.node)
        return [one for one in gaps_of(current) if one.name == "unchecked" or not past.issuperset(one.nodes)]

    def marks(self) -> Sequence[Mark]:
        return self.fleet.store.read_cached(forecasts.record).marks

    async def check(self) -> None:
        """Look now. `current` then shows what could not be seen. Raises `Conflict` and `StoreUnavailable`."""
        began = now()
        await self.fleet.background_jobs.report(FORECAST, error=await self._attempt(), began=began)

    def _nodes(self) -> dict[str, NodeReport]:
        """One that the cluster no longer lists only counts while an operation works on it."""
        busy = {one.hostname for one in self.fleet.store.read_cached(operations.active)}
        found = self.watch.reports().items() if self.watch.monitor.can_check else ()
        return {
            name: one for name, one in found if one.reading.contact is not Contact.UNLISTED or name in busy
        }

    def _subjects(self) -> Sequence[str]:
        has_hosts = self.watch.admin.key is not None and any(one.host for one in self._nodes().values())
        return ("",) if has_hosts else ()

    def _is_just_connected(self) -> bool:
        """The nodes are imported one by one."""
        if not self.snapshots.is_on or self.fleet.store.read_cached(forecasts.everyone):
            return False
        online = [one for one in self._nodes().values() if one.reading.contact is Contact.ONLINE]
        since = now() - timedelta(seconds=PAUSE_SECONDS)
        is_new = any(one.host and one.host.registered_at > since for one in online)
        return is_new and all(one.host for one in online)

    def _deferral(self, subject: str) -> str:
        return self._refusal() or cluster_deferral(self.fleet.store, subject)

    def _refusal(self) -> str:
        if not self.watch.monitor.can_check:
            return "provd has no access to a cluster. Run `provd cluster connect` first"
        # An installation can wait for its machine for ever.
        active = (one for one in self.fleet.store.read_cached(operations.active) if not one.paused)
        if running := [one.id for one in active if abs(now() - one.started_at) < LONGEST_OPERATION]:
            return (
                f"operation {running[0]} is running. Check again when it has ended. "
                "`provd recovery check --last` shows the last result"
            )
        return ""

    def _obstacle(self, node: NodeReport) -> str:
        if node.host is None:
            return NO_HOST if node.reading.contact is Contact.ONLINE else AWAY
        if self.watch.admin.key is None:
            return "provd was given no SSH key"
        return node_deferral(self.fleet.store, node.name)

    def _why_stale(self, last: NodeForecast, nodes: Mapping[str, NodeReport]) -> str:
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
        offline = (one for one in nodes.values() if one.health.status is Status.OFFLINE)
        if gone := [one.name for one in offline if (one.reading.away_since or last.at) > last.at]:
            return f"{listed(gone)} went offline after the last check"
        read, name = self.fleet.store.read_cached, last.node.lower()
        before, seen = (
            read(forecasts.record).homes,
            {it.vmid for it in guests_in([last]) if it.node == last.node},
        )
        present = (one for one in read(known_guests.everyone) if one.node.lower() == name)
        new = [one.label for one in present if before.get(one.vmid) != name and one.vmid not in seen]
        return f"{listed(new)} came there after the last check" if new else ""

    async def _attempt(self, _subject: str = "") -> str:
        """All who ask during a round share the next one, because they may just have closed a gap."""
        self._asked = turn = self._asked + 1
        async with self._looking:
            if self._answered < turn:
                asked = self._asked
                self._error, self._answered = await self._round(), asked
            return self._error

    async def _round(self) -> str:
        """Returns why it was no success. An operation that begins meanwhile ends it."""
        refusal, read = self._refusal(), self.fleet.store.read
        if refusal:
            raise Conflict(refusal)

        async def give_way() -> None:
            nonlocal refusal
            while not (refusal := self._refusal()):
                await self.fleet.change_signal.next().wait()
            nursery.cancel_scope.cancel()

        found: dict[str, NodeForecast] = {}
        failure = f"the check did not finish within {duration(ROUND_SECONDS)}"
        outline = read(homes), read(activity.bounds)[1]
        with trio.move_on_after(ROUND_SECONDS):
            async with trio.open_nursery() as nursery:
                nursery.start_soon(give_way)
                try:
                    hosts = await self._prepare()
                    unread = await self.watch.servers.read_now() if hosts else ""
                    outline = read(homes), read(activity.bounds)[1]
                    for one in await self.look(hosts) if hosts else ():
                        found[one.node.lower()] = _without_servers(one, unread) if unread else one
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
        await self.fleet.change(partial(keep, list(results.values()), *outline))
        failed = [one for name, one in results.items() if one.problem and not self._is_explained(nodes[name])]
        if failed:
            return f"{failed[0].node}: {failed[0].problem}"
        return "" if any(one.scenarios for one in found.values()) else "no node could be checked"

    def _is_explained(self, node: NodeReport) -> bool:
        """A node that is offline or refuses SSH is a concern of its own."""
        return bool(self._obstacle(node)) or (node.health.status is Status.UNKNOWN and node.health.is_trouble)

    async def _prepare(self) -> list[Host]:
        """Bring up to date what the plans rely on. Returns the nodes that can be checked."""
        await self.watch.look()
        hosts = [one.host for one in self._nodes().values() if one.host and not self._obstacle(one)]
        if hosts:
            await self.watch.monitor.look(is_routine=True)
            with trio.move_on_after(SAVING_SECONDS):
                for host in hosts:
                    await self.snapshots.catch_up(host)
        return hosts


def _predates(forecast: NodeForecast, host: Host) -> bool:
    """A rebuild and a replacement change the state of a host. An update does not."""
    return host.registered_at < forecast.at < host.state_since <= now()


def _without_servers(forecast: NodeForecast, why: str) -> NodeForecast:
    """A storage counts as safe unless the record says that a guest serves it."""
    doubt = Effect(
        name="servers",
        severity=Severity.UNKNOWN,
        message=f"provd could not read all about the guests that are servers: {why.rstrip('.')}.",
        advice="Remove that cause, and check again. `provd cluster check` shows more.",
    )
    scenarios = (evolve(one, stops=(*one.stops, doubt)) for one in forecast.scenarios)
    return evolve(forecast, scenarios=tuple(scenarios))
