"""Carries out the orders for a dead node's guests: infrastructure guests first, and the rest concurrently.

Each guest has its own task. It only waits for guests that come before it, and holds no slot meanwhile, so
there can be no deadlock.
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
from provd.domain.guests.infrastructure_guests import HOLD_DATA, NETWORK, GuestRole, InfrastructureGuests
from provd.operations.context import Context
from provd.proxmox.read.probe import each
from provd.store.guests import guest_progress
from provd.system.priority_limiter import PriorityLimiter

STARTS_AT_ONCE = 3
"""How many guests start on one node at a time. Moves without a restore count too."""


async def carry_out(
    context: Context, orders: Iterable[GuestOrder], *, declared_off: bool = False
) -> list[str]:
    """Move, restore and start guests as ordered, and return a sentence for each order that has failed.

    It then cleans up after interrupted restores. Raises `ClusterFailed` if it cannot begin.
    """
    problems = []
    if wanted := list(orders):
        interrupted = {move.guest.vmid: move for move in await unfinished.read(context)}
        observer = await GuestObserver.open(context, wanted)
        jobs = {
            order.vmid: QueuedOrder(rank, order, GuestActions(context, observer, order, declared_off))
            for rank, order in enumerate(in_order(wanted, observer.first.infrastructure_guests))
        }
        problems = await OrderQueue(context, observer, jobs, interrupted).run()
    unsettled = await unfinished.settle_all(context, waits_for={order.vmid for order in wanted})
    return [*problems, unsettled] if unsettled else problems


def in_order(orders: Sequence[GuestOrder], servers: InfrastructureGuests) -> Iterator[GuestOrder]:
    """Yield the orders that start infrastructure guests, by their roles, and then the others as given.

    Each order follows those that it needs.
    """
    pending = {order.vmid: order for order in orders}

    def with_needs(vmids: Iterable[int]) -> Iterator[GuestOrder]:
        for vmid in vmids:
            if (order := pending.pop(vmid, None)) is not None:
                yield from with_needs(order.after)
                yield order

    return with_needs(
        [
            *(
                server.vmid
                for server in servers.all
                if server.vmid in pending and pending[server.vmid].starts
            ),
            *pending,
        ]
    )


@define(eq=False)
class QueuedOrder:
    """One guest's order in a schedule, with its rank and its outcome."""

    rank: int
    order: GuestOrder
    actions: GuestActions
    problem: str = ""
    tried: trio.Event = Factory(trio.Event)
    """Set when its order was carried out, or has failed."""
    ended: trio.Event = Factory(trio.Event)
    """Set when the wait for the guest's services to answer is over too."""


@frozen(eq=False)
class OrderQueue:
    """Runs the orders of several guests concurrently, with limits per node, each after those it needs."""

    context: Context
    observer: GuestObserver
    jobs: Mapping[int, QueuedOrder]
    interrupted: Mapping[int, UnfinishedMove]
    _restores: defaultdict[str, PriorityLimiter] = Factory(lambda: defaultdict(lambda: PriorityLimiter(1)))
    _starts: defaultdict[str, PriorityLimiter] = Factory(
        lambda: defaultdict(lambda: PriorityLimiter(STARTS_AT_ONCE))
    )
    _asking: defaultdict[tuple[str, GuestRole], trio.Lock] = Factory(lambda: defaultdict(trio.Lock))
    _silences: dict[tuple[str, GuestRole], str] = Factory(dict)
    _watching_ha: trio.Lock = Factory(trio.Lock)
    _began: float = Factory(trio.current_time)

    async def run(self) -> list[str]:
        """Run all jobs concurrently, and return a sentence for each one that has failed.

        A guest that was done before a restart of provd is left alone: its owner may have stopped it.
        """
        app_state = self.context.app_state
        operation = self.context.operation.id
        before = app_state.store.read(lambda db: guest_progress.of(db, operation))
        done = {progress.vmid for progress in before if progress.stage is GuestStage.DONE} & self.jobs.keys()
        for vmid in done:
            self.jobs[vmid].tried.set()
            self.jobs[vmid].ended.set()
        pending = [job for vmid, job in self.jobs.items() if vmid not in done]
        waiting = [GuestProgress(job.order.vmid, GuestStage.WAITING, job.order.target) for job in pending]
        await app_state.change(lambda change: guest_progress.put(change.db, operation, *waiting))
        async with trio.open_nursery() as nursery:
            # A restore that still runs has the first turn on its node.
            for job in sorted(pending, key=lambda job: job.order.vmid not in self.interrupted):
                await nursery.start(self._run_job, job)
        return [f"{job.actions.label}: {job.problem}" for job in pending if job.problem]

    async def _run_job(self, job: QueuedOrder, *, task_status: trio.TaskStatus[None]) -> None:
        """Carry out one guest's order, record a failure in the job, and release the jobs that wait for it.

        A job that waits for no other one is in its queue before the next one begins.
        """
        task_status.started()
        try:
            await self._carry_out(job)
        except (ClusterFailed, SshFailed) as exc:
            job.problem = str(exc).removesuffix(".") or "no response"
            job.problem = ". ".join([job.problem, *await left_disabled.read(self.observer, job.order)])
            await job.actions.show(GuestStage.FAILED, detail=job.problem)
            await self.context.report(
                Event.GUEST_NOT_STARTED, f"{job.actions.label}: {job.problem}", Level.WARNING
            )
            await job.actions.keep_old_data()
        job.tried.set()
        job.ended.set()

    async def _carry_out(self, job: QueuedOrder) -> None:
        """Wait for what the guest depends on, move or restore it, and start it if the order says so."""
        order = job.order
        actions = job.actions
        node = order.target or self.context.node
        if (move := self.interrupted.get(order.vmid)) is not None:
            async with self._restore_slot(job, move.target):
                await actions.show(
                    GuestStage.RESTORING, move.target, "waiting for the end of its earlier restore"
                )
                await unfinished.settle(self.context, move)
        await self._wait_for_ha(job)
        await self._wait_for_data(job, node)
        may_restore = await self._may_restore(job)
        async with self._restore_slot(job, node) if may_restore else self._starts[node].take(job.rank):
            observed = await actions.bring()
        if not order.starts or observed.found.guest.is_template or actions.waits_for_consent():
            if order.target:
                await actions.remove_from_task_list()
            await actions.show(GuestStage.DONE, observed.stored.node, NOT_STARTED)
            return
        for server in self._earlier(job, (server for server in self._servers.all if server.role in NETWORK)):
            await self._wait(job, self.jobs[server.vmid].ended, str(server))
        async with self._starts[observed.stored.node].take(job.rank):
            node = await actions.start(observed)
        job.tried.set()
        if not observed.found.guest.runs:
            await actions.keep_old_data()
        await actions.show(GuestStage.DONE, node, await self._wait_for_own_answer(job, node))

    @asynccontextmanager
    async def _restore_slot(self, job: QueuedOrder, node: str) -> AsyncIterator[None]:
        """Let the node restore only this guest, until the block ends or the restore stalls."""
        vmid = job.order.vmid
        run = partial(run_on_node, self.context, node)
        title = f"the restore of {job.actions.label} on {node}"
        async with AsyncExitStack() as slot:
            await slot.enter_async_context(self._restores[node].take(job.rank))
            async with reporting_stall(self.context, run, restore_probe(vmid), title, slot.aclose):
                yield

    @property
    def _servers(self) -> InfrastructureGuests:
        return self.observer.first.infrastructure_guests

    async def _may_restore(self, job: QueuedOrder) -> bool:
        """Whether the job still has to restore its guest, and so needs the node's only restore slot.

        A guest whose restore has ended meanwhile must not wait for the next one.
        """
        if job.order.vmid in self.interrupted and (await self.observer.at(job.order)).found.guest.is_whole:
            return False
        return job.order.action is GuestAction.RESTORE

    async def _wait_for_ha(self, job: QueuedOrder) -> None:
        """In a rescue, wait until HA has recovered the guest from the dead node, if it is going to."""
        vmid = job.order.vmid
        node = self.context.node
        if job.order.target and ha.will_recover(self.observer.first.view.service(vmid), node):
            await job.actions.show(GuestStage.WAITING, detail=f"waiting until HA has fenced {node}")
            async with self._watching_ha:  # HA recovers all at once, so one of them polls.
                await ha.wait_for_recovery(self.context, vmid, self._began + ha.RECOVERY_SECONDS)

    async def _wait_for_data(self, job: QueuedOrder, node: str) -> None:
        """Wait until the earlier guests that serve this guest's disks or backup have started and answer.

        Only a failure of a guest in the order's `after` raises `ClusterFailed`. If another one fails, the
        later check of the guest's own volumes decides.
        """
        after = job.order.after
        used = list(self._used_servers(job.order, node))
        for vmid in after:
            if (other := self.jobs.get(vmid)) is not None and other.rank < job.rank:
                await self._wait(job, other.tried, other.actions.label)
                if other.problem:
                    problem = f"it needs {other.actions.label}, which has not come up"
                    order = job.order
                    if order.target and order.action is GuestAction.RESTORE and not order.backup:
                        problem += (
                            ". If it has another backup or replica, "
                            f"a rescue that leaves {vmid} out can use that"
                        )
                    raise ClusterFailed(problem)
        coming = self._earlier(job, used)
        for server in coming:
            await self._wait(job, self.jobs[server.vmid].tried, str(server))
        started = {*after, *(server.vmid for server in coming if not self.jobs[server.vmid].problem)}
        asked = [server for server in used if server.vmid in started and server.role in HOLD_DATA]
        silences = dict(zip(asked, await self._wait_for_answers(job, node, asked), strict=True))
        for vmid in after:
            if (reasons := [why for server, why in silences.items() if server.vmid == vmid]) and all(reasons):
                raise ClusterFailed(reasons[0])

    def _used_servers(self, order: GuestOrder, node: str) -> Iterator[GuestRole]:
        """Yield the guests that serve this guest's disks, bind mounts or backup."""
        guest = self.observer.guests.get(order.vmid)
        defined = self.observer.first.storages
        names = [order.backup]
        if guest is not None:
            config = guest.config.without(order.without)
            names += [*(volume.name for volume in config.volumes()), *config.needs(0).snippets]
        storages = {*order.storages.values(), *(name.partition(":")[0] for name in names)}
        if order.action is GuestAction.RESTORE and not order.backup:
            storages |= {
                storage.storage for storage in defined.values() if "backup" in storage.content.split(",")
            }
        for storage in sorted(storages & defined.keys()):
            if defined[storage].is_on(node):
                yield from (*self._servers.on_the_way_to(storage), *self._servers.of_storage(storage, node))
        for path in (name for name in names if name.startswith("/")):
            yield from self._servers.of_path(path, node)

    def _earlier(self, job: QueuedOrder, servers: Iterable[GuestRole]) -> list[GuestRole]:
        """Return those of the infrastructure guests that this schedule starts before `job`."""
        pairs = ((server, self.jobs.get(server.vmid)) for server in servers)
        return [
            server
            for server, other in pairs
            if other is not None and other.rank < job.rank and other.order.starts
        ]

    async def _wait(self, job: QueuedOrder, event: trio.Event, name: str) -> None:
        """Wait for the event, and show meanwhile that the guest waits for `name`."""
        if not event.is_set():
            await job.actions.show(GuestStage.WAITING, detail=f"waiting for {name}")
            await event.wait()

    async def _wait_for_own_answer(self, job: QueuedOrder, node: str) -> str:
        """Wait until the services of a started infrastructure guest answer, and return why any does not.

        No answer is no failure, because a firewall may drop the probe.
        """
        elsewhere = {
            storage.storage for storage in self.observer.first.storages.values() if not storage.is_on(node)
        }
        roles = [
            server
            for server in self._servers.of_guest(job.order.vmid)
            if server.storage not in elsewhere
            and (not server.path or self._servers.of_path(server.path, node))
        ]
        return "; ".join(filter(None, await self._wait_for_answers(job, node, roles)))

    async def _wait_for_answers(self, job: QueuedOrder, node: str, servers: Sequence[GuestRole]) -> list[str]:
        """Wait until these servers answer the node, and return for each why it does not, or ""."""
        if not servers:
            return []
        await job.actions.show(GuestStage.WAITING, node, f"waiting until {servers[0]} answers")
        silences = await each(partial(self._why_no_answer, node), servers)
        await job.actions.show(GuestStage.WAITING, node)
        return silences

    async def _why_no_answer(self, node: str, server: GuestRole) -> str:
        """Wait until a server answers the node, and return why it does not, or an empty string.

        All guests on a node share one wait, and its result.
        """
        async with self._asking[node, server]:
            if (node, server) not in self._silences:
                silence = await wait_until_answers(partial(run_on_node, self.context, node), server)
                self._silences[node, server] = silence
                if silence:
                    await self.context.report(Event.OPERATION_WAITS, f"{node}: {silence}", Level.WARNING)
        return self._silences[node, server]
