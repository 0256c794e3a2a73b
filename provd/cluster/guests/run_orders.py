"""Carries out the orders for the guests of a dead member: servers first, and the rest side by side.

Each guest has its own task. It only waits for guests that come before it, and holds no turn meanwhile, so
nothing can wait in a circle.
"""

from collections import defaultdict
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from functools import partial

import trio
from attrs import Factory, define, frozen

from provd.cluster.guests import ha, left_disabled, unfinished
from provd.cluster.guests.actions import GuestActions
from provd.cluster.guests.move_config import UnfinishedMove
from provd.cluster.guests.recheck import GuestObserver, run_on_node
from provd.cluster.guests.stalls import reporting_stall
from provd.cluster.guests.transfer_progress import restore_probe
from provd.cluster.infrastructure_guests.wait import wait_until_answers
from provd.domain.activity import Event, Level
from provd.domain.errors import ClusterFailed, SshFailed
from provd.domain.guests.guest_orders import GuestAction, GuestOrder
from provd.domain.guests.guest_progress import NOT_STARTED, GuestProgress, GuestStage
from provd.domain.guests.infrastructure_guests import HOLD_DATA, NETWORK, Server, Servers
from provd.operations.context import Context
from provd.proxmox.read.probe import each
from provd.store.guests import guest_progress
from provd.system.priority_limiter import PriorityLimiter

STARTS_AT_ONCE = 3
"""On one member. Moves without a restore count too."""


async def carry_out(
    context: Context, orders: Iterable[GuestOrder], *, declared_off: bool = False
) -> list[str]:
    """Returns a sentence for each order that has failed. Raises `ClusterFailed` if it cannot begin."""
    problems = []
    if wanted := list(orders):
        interrupted = {one.guest.vmid: one for one in await unfinished.read(context)}
        looks = await GuestObserver.open(context, wanted)
        jobs = {
            order.vmid: Job(rank, order, GuestActions(context, looks, order, declared_off))
            for rank, order in enumerate(in_order(wanted, looks.first.servers))
        }
        problems = await Schedule(context, looks, jobs, interrupted).run()
    left = await unfinished.settle_all(context, waits_for={order.vmid for order in wanted})
    return [*problems, left] if left else problems


def in_order(orders: Sequence[GuestOrder], servers: Servers) -> Iterator[GuestOrder]:
    """The servers by their roles, and then the others as they are. Each follows those that it needs."""
    left = {one.vmid: one for one in orders}

    def with_needs(vmids: Iterable[int]) -> Iterator[GuestOrder]:
        for vmid in vmids:
            if (order := left.pop(vmid, None)) is not None:
                yield from with_needs(order.after)
                yield order

    return with_needs(
        [*(one.vmid for one in servers.all if one.vmid in left and left[one.vmid].starts), *left]
    )


@define(eq=False)
class Job:
    rank: int
    order: GuestOrder
    actions: GuestActions
    problem: str = ""
    tried: trio.Event = Factory(trio.Event)
    """Its order was carried out, or has failed."""
    ended: trio.Event = Factory(trio.Event)
    """The wait for its answer is over too."""


@frozen(eq=False)
class Schedule:
    context: Context
    looks: GuestObserver
    jobs: Mapping[int, Job]
    interrupted: Mapping[int, UnfinishedMove]
    _restores: defaultdict[str, PriorityLimiter] = Factory(lambda: defaultdict(lambda: PriorityLimiter(1)))
    _starts: defaultdict[str, PriorityLimiter] = Factory(
        lambda: defaultdict(lambda: PriorityLimiter(STARTS_AT_ONCE))
    )
    _asking: defaultdict[tuple[str, Server], trio.Lock] = Factory(lambda: defaultdict(trio.Lock))
    _silences: dict[tuple[str, Server], str] = Factory(dict)
    _watching_ha: trio.Lock = Factory(trio.Lock)
    _began: float = Factory(trio.current_time)

    async def run(self) -> list[str]:
        """A guest that was done before a restart of provd is left alone: its owner may have stopped it."""
        fleet, operation = self.context.fleet, self.context.operation.id
        before = fleet.store.read(lambda db: guest_progress.of(db, operation))
        done = {one.vmid for one in before if one.stage is GuestStage.DONE} & self.jobs.keys()
        for vmid in done:
            self.jobs[vmid].tried.set()
            self.jobs[vmid].ended.set()
        left = [job for vmid, job in self.jobs.items() if vmid not in done]
        waiting = [GuestProgress(one.order.vmid, GuestStage.WAITING, one.order.target) for one in left]
        await fleet.change(lambda change: guest_progress.put(change.db, operation, *waiting))
        async with trio.open_nursery() as nursery:
            # A restore that still runs has the first turn on its member.
            for job in sorted(left, key=lambda one: one.order.vmid not in self.interrupted):
                await nursery.start(self._run_job, job)
        return [f"guest {job.order.vmid}: {job.problem}" for job in left if job.problem]

    async def _run_job(self, job: Job, *, task_status: trio.TaskStatus[None]) -> None:
        """A job that waits for no other one is in its queue before the next one begins."""
        task_status.started()
        try:
            await self._carry_out(job)
        except (ClusterFailed, SshFailed) as exc:
            job.problem = str(exc).removesuffix(".") or "no response"
            job.problem = ". ".join([job.problem, *await left_disabled.read(self.looks, job.order)])
            await job.actions.show(GuestStage.FAILED, detail=job.problem)
        job.tried.set()
        job.ended.set()

    async def _carry_out(self, job: Job) -> None:
        order, actions = job.order, job.actions
        node = order.target or self.context.node
        if (move := self.interrupted.get(order.vmid)) is not None:
            async with self._restore_turn(job, move.target):
                await actions.show(
                    GuestStage.RESTORING, move.target, "waiting for the end of its earlier restore"
                )
                await unfinished.settle(self.context, move)
        await self._wait_for_ha(job)
        await self._wait_for_data(job, node)
        may_restore = await self._may_restore(job)
        async with self._restore_turn(job, node) if may_restore else self._starts[node].take(job.rank):
            look = await actions.bring()
        if not order.starts or look.found.guest.is_template:
            if order.target:
                await actions.take_off_the_list()
            await actions.show(GuestStage.DONE, look.stored.node, NOT_STARTED)
            return
        for server in self._earlier(job, (one for one in self._servers.all if one.role in NETWORK)):
            await self._wait(job, self.jobs[server.vmid].ended, str(server))
        async with self._starts[look.stored.node].take(job.rank):
            node = await actions.start(look)
        job.tried.set()
        await actions.show(GuestStage.DONE, node, await self._wait_for_own_answer(job, node))

    @asynccontextmanager
    async def _restore_turn(self, job: Job, node: str) -> AsyncIterator[None]:
        """Let the node restore only this guest, until the block ends or the restore stalls."""
        vmid, run = job.order.vmid, partial(run_on_node, self.context, node)
        title = f"the restore of guest {vmid} on {node}"
        async with AsyncExitStack() as turn:
            await turn.enter_async_context(self._restores[node].take(job.rank))
            async with reporting_stall(self.context, run, restore_probe(vmid), title, turn.aclose):
                yield

    @property
    def _servers(self) -> Servers:
        return self.looks.first.servers

    async def _may_restore(self, job: Job) -> bool:
        """A guest whose restore has ended meanwhile must not wait for the next one."""
        if job.order.vmid in self.interrupted and (await self.looks.at(job.order)).found.guest.is_whole:
            return False
        return job.order.action is GuestAction.RESTORE

    async def _wait_for_ha(self, job: Job) -> None:
        vmid, node = job.order.vmid, self.context.node
        if job.order.target and ha.will_recover(self.looks.first.view.service(vmid), node):
            await job.actions.show(GuestStage.WAITING, detail=f"waiting until HA has fenced {node}")
            async with self._watching_ha:  # HA recovers all at once, so one of them polls.
                await ha.wait_for_recovery(self.context, vmid, self._began + ha.RECOVERY_SECONDS)

    async def _wait_for_data(self, job: Job, node: str) -> None:
        """Only the guests in `after` can stop it. Without another server, its own look decides."""
        after, used = job.order.after, list(self._used_servers(job.order, node))
        for vmid in after:
            if (other := self.jobs.get(vmid)) is not None and other.rank < job.rank:
                await self._wait(job, other.tried, f"guest {vmid}")
                if other.problem:
                    problem, order = f"it needs guest {vmid}, which has not come up", job.order
                    if order.target and order.action is GuestAction.RESTORE and not order.backup:
                        problem += f". If it has another copy, a rescue that leaves {vmid} out can use that"
                    raise ClusterFailed(problem)
        coming = self._earlier(job, used)
        for server in coming:
            await self._wait(job, self.jobs[server.vmid].tried, str(server))
        started = {*after, *(one.vmid for one in coming if not self.jobs[one.vmid].problem)}
        asked = [one for one in used if one.vmid in started and one.role in HOLD_DATA]
        silences = dict(zip(asked, await self._wait_for_answers(job, node, asked), strict=True))
        for vmid in after:
            if (reasons := [why for one, why in silences.items() if one.vmid == vmid]) and all(reasons):
                raise ClusterFailed(reasons[0])

    def _used_servers(self, order: GuestOrder, node: str) -> Iterator[Server]:
        """Those behind its disks, its bind mounts and its backup."""
        guest, defined = self.looks.guests.get(order.vmid), self.looks.first.storages
        names = [order.backup]
        if guest is not None:
            config = guest.config.without(order.without)
            names += [*(one.name for one in config.volumes()), *config.needs(0).snippets]
        storages = {*order.storages.values(), *(one.partition(":")[0] for one in names)}
        if order.action is GuestAction.RESTORE and not order.backup:
            storages |= {one.storage for one in defined.values() if "backup" in one.content.split(",")}
        for storage in sorted(storages & defined.keys()):
            if defined[storage].is_on(node):
                yield from (*self._servers.on_the_way_to(storage), *self._servers.of_storage(storage, node))
        for path in (one for one in names if one.startswith("/")):
            yield from self._servers.of_path(path, node)

    def _earlier(self, job: Job, servers: Iterable[Server]) -> list[Server]:
        """Those that this schedule starts before `job`."""
        pairs = ((one, self.jobs.get(one.vmid)) for one in servers)
        return [one for one, its in pairs if its is not None and its.rank < job.rank and its.order.starts]

    async def _wait(self, job: Job, event: trio.Event, name: str) -> None:
        if not event.is_set():
            await job.actions.show(GuestStage.WAITING, detail=f"waiting for {name}")
            await event.wait()

    async def _wait_for_own_answer(self, job: Job, node: str) -> str:
        """Returns why it is silent. That is no failure, because a firewall may drop the question."""
        elsewhere = {one.storage for one in self.looks.first.storages.values() if not one.is_on(node)}
        roles = [
            one
            for one in self._servers.of_guest(job.order.vmid)
            if one.storage not in elsewhere and (not one.path or self._servers.of_path(one.path, node))
        ]
        return "; ".join(filter(None, await self._wait_for_answers(job, node, roles)))

    async def _wait_for_answers(self, job: Job, node: str, servers: Sequence[Server]) -> list[str]:
        """Returns for each why it is silent."""
        if not servers:
            return []
        await job.actions.show(GuestStage.WAITING, node, f"waiting until {servers[0]} answers")
        silences = await each(partial(self._silence, node), servers)
        await job.actions.show(GuestStage.WAITING, node)
        return silences

    async def _silence(self, node: str, server: Server) -> str:
        """All guests on a member share one wait."""
        async with self._asking[node, server]:
            if (node, server) not in self._silences:
                silence = await wait_until_answers(partial(run_on_node, self.context, node), server)
                self._silences[node, server] = silence
                if silence:
                    await self.context.report(Event.OPERATION_WAITS, f"{node}: {silence}", Level.WARNING)
        return self._silences[node, server]
