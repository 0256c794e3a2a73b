"""Plans the rescue of a dead member's guests, and starts it. Its step is in `kinds/guests.py`."""

from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.cluster.guests.task_list import known_guests, record
from provd.domain.checks import impossible
from provd.domain.errors import ClusterFailed, Conflict, SshFailed
from provd.domain.guests.guest_orders import GuestAction, GuestOrders
from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind, Operation
from provd.domain.recovery.rescue import GuestChoice, RescuePlan, RescueRequest
from provd.operations.context import ASK_SECONDS
from provd.operations.runner import Operations
from provd.provisioning.preflight.run import BlockedByChecks
from provd.proxmox.read import guests
from provd.recovery.rescue.collect import RescueReader
from provd.recovery.rescue.decide import decide
from provd.recovery.rescue.facts import RescueFacts
from provd.recovery.rescue.options import RescueOptions
from provd.store import hosts, operations
from provd.store.guests import guest_orders
from provd.store.host_changes import Change, Fleet
from provd.store.recovery import failback


@frozen(eq=False)
class Rescues:
    fleet: Fleet
    reader: RescueReader
    operations: Operations

    async def plan(self, host_id: HostId, request: RescueRequest) -> RescuePlan:
        """It changes nothing. Raises `Invalid` and `NotFound`."""
        plan = decide(await self._facts(host_id, request), request)
        if busy := self.fleet.store.read(lambda db: operations.busy(db, hosts.get(db, host_id))):
            return evolve(plan, checks=(impossible("operation", f"{busy}."), *plan.checks))
        return plan

    async def start(self, host_id: HostId, request: RescueRequest, by: str) -> tuple[Operation, RescuePlan]:
        """Raises `BlockedByChecks`, `Conflict`, `Invalid` and `NotFound`, like the next one."""
        facts = await self._facts(host_id, request)
        plan = decide(facts, request)
        return await self._start(host_id, facts, plan, plan.orders(), by), plan

    async def order(self, host_id: HostId, orders: GuestOrders, by: str) -> Operation:
        """For single guests on the host's list. None gets a target without a plan."""
        moved = [one for one in orders.guests if one.target or one.action is GuestAction.RESCUE]
        plain = tuple(evolve(one, storages={}, after=()) for one in orders.guests if one not in moved)
        if not moved:
            running = await self._already_running(host_id, orders)
            options = RescueOptions(orders=evolve(orders, guests=plain), already_running=running)
            return await self.operations.start(host_id, Kind.GUESTS, by, options)
        request = RescueRequest(
            guests=tuple(
                GuestChoice(vmid=one.vmid, target=one.target, backup=one.backup, without=one.without)
                for one in moved
            ),
            old_system_is_off=orders.old_system_is_off,
            lower_expected_votes=orders.lower_expected_votes,
        )
        facts = await self._facts(host_id, request)
        others = {one.vmid for one in facts.guests} - {one.vmid for one in moved}
        plan = decide(facts, evolve(request, leave_out=tuple(others)))
        planned = {one.vmid: one for one in plan.orders().guests}
        for one in (it for it in moved if it.action is not GuestAction.RESCUE and it.vmid in planned):
            if one.action is not planned[one.vmid].action:
                raise Conflict(
                    f"guest {one.vmid} gets to {one.target} with “{planned[one.vmid].action}” or “rescue”"
                )
            planned[one.vmid] = evolve(
                planned[one.vmid], start=one.start or one.action is not GuestAction.RESTORE
            )
        return await self._start(host_id, facts, plan, evolve(orders, guests=(*planned.values(), *plain)), by)

    async def _already_running(self, host_id: HostId, orders: GuestOrders) -> tuple[GuestProgress, ...]:
        """Find the guests to start that are not on the list, and that their node reports as running."""
        listed = {task.vmid for task in self.fleet.store.read(lambda db: guest_orders.of(db, host_id))}
        unlisted = {order.vmid for order in orders.guests if order.action is GuestAction.START} - listed
        admin, running = self.reader.old_system.admin, []
        with suppress(ClusterFailed, SshFailed):  # The operation refuses the others.
            for guest in await guests.read_guests(admin.run, "", sorted(unlisted)) if unlisted else ():
                run = partial(admin.ask, guest.node, seconds=ASK_SECONDS)
                if await guests.is_running(run, guest.kind, guest.vmid):
                    running.append(GuestProgress(guest.vmid, GuestStage.DONE, guest.node))
        return tuple(running)

    async def _facts(self, host_id: HostId, request: RescueRequest) -> RescueFacts:
        known = self.fleet.store.read(lambda db: {*known_guests(db, host_id), *failback.of(db, host_id)})
        return await self.reader.collect(self.fleet.host(host_id), request, known)

    async def _start(
        self, host_id: HostId, facts: RescueFacts, plan: RescuePlan, orders: GuestOrders, by: str
    ) -> Operation:
        if blockers := [one for one in plan.checks if one.blocks]:
            reasons = " ".join(f"{one.message} {one.advice}" for one in blockers)
            raise BlockedByChecks(f"The guests of {plan.node} cannot be rescued now. {reasons}", blockers)
        behind = [one for one in plan.guests if one.stays_behind]
        if not plan.has_work:
            reasons = " ".join(f"Guest {one.vmid} stays. {one.why_it_stays}" for one in behind)
            raise Conflict(reasons or f"no guest of {plan.node} is left to rescue")

        def list_guests(change: Change) -> Host:
            host = hosts.get(change.db, host_id)
            record(change, host_id, [one.found for one in facts.guests], adds=True, provisional=True)
            return host

        failed = tuple(GuestProgress(one.vmid, GuestStage.FAILED, detail=one.why_it_stays) for one in behind)
        options = RescueOptions(orders=orders, stay_behind=failed)
        return await self.operations.start_on(list_guests, Kind.GUESTS, by, options)
