"""Plans the rescue of a dead node's guests, and starts it. Its step is in `operation.py`."""

from contextlib import suppress
from functools import partial

from attrs import evolve, frozen

from provd.cluster.guests.task_list import known_guests, record
from provd.domain.checks import impossible
from provd.domain.errors import ClusterFailed, Conflict, Invalid, SshFailed
from provd.domain.guests.guest_orders import GuestAction, GuestOrders
from provd.domain.guests.guest_progress import GuestProgress, GuestStage
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind, Operation
from provd.domain.recovery.rescue import GuestChoice, PlannedGuest, RescuePlan, RescueRequest
from provd.operations.runner import Operations
from provd.provisioning.preflight.run import BlockedByChecks
from provd.proxmox.read import guests
from provd.proxmox.read.cache import once_per_dry_run
from provd.recovery.rescue.collect import RescueReader
from provd.recovery.rescue.decide import decide
from provd.recovery.rescue.explain import UNCONFIRMED
from provd.recovery.rescue.facts import RescueFacts
from provd.recovery.rescue.operation import check_orders
from provd.recovery.rescue.options import RescueOptions
from provd.store import hosts, operations
from provd.store.guests import guest_orders
from provd.store.host_changes import AppState, Change
from provd.store.recovery import failback


@frozen(eq=False)
class Rescues:
    """The entry point for planning and starting rescues, and for ordering actions on single guests."""

    app_state: AppState
    reader: RescueReader
    operations: Operations

    async def plan(self, host_id: HostId, request: RescueRequest, *, confirmed: bool = False) -> RescuePlan:
        """Return the rescue plan as a dry run, with a blocker if the host is busy.

        With `confirmed`, it assumes the confirmations about the dead node that the plan needs. It changes
        nothing. Raises `Invalid` and `NotFound`.
        """
        choices = tuple((guest.vmid, guest.backup) for guest in request.guests)
        facts = await once_per_dry_run(("rescue", host_id, choices), partial(self._facts, host_id, request))
        plan = decide(facts, request)
        if confirmed:
            is_off = request.old_system_is_off or plan.needs_off_confirmation
            lowers_votes = request.lower_expected_votes or plan.lowers_votes
            plan = decide(facts, evolve(request, old_system_is_off=is_off, lower_expected_votes=lowers_votes))
        if busy := self.app_state.store.read(lambda db: operations.busy(db, hosts.get(db, host_id))):
            return evolve(plan, checks=(impossible("operation", f"{busy}."), *plan.checks))
        return plan

    async def start(self, host_id: HostId, request: RescueRequest, by: str) -> tuple[Operation, RescuePlan]:
        """Plan the rescue and start it. Return the operation and the plan.

        Raises `BlockedByChecks`, `Conflict`, `Invalid` and `NotFound`.
        """
        facts = await self._facts(host_id, request)
        plan = decide(facts, request)
        return await self._start(host_id, facts, plan, plan.orders(), by), plan

    async def order(self, host_id: HostId, orders: GuestOrders, by: str) -> Operation:
        """Start an operation that carries out orders for single guests on the host's task list.

        Guests that go to another node are planned and checked as in a rescue. Raises `BlockedByChecks`,
        `Conflict`, `Invalid` and `NotFound`.
        """
        moved = [order for order in orders.guests if order.target or order.action is GuestAction.RESCUE]
        plain = tuple(evolve(order, storages={}, after=()) for order in orders.guests if order not in moved)
        if not moved:
            running = await self._already_running(host_id, orders)
            options = RescueOptions(orders=evolve(orders, guests=plain), already_running=running)
            return await self.operations.start(host_id, Kind.RESCUE, by, options)
        request = RescueRequest(
            guests=tuple(
                GuestChoice(
                    vmid=order.vmid,
                    target=order.target,
                    backup=order.backup,
                    from_replica=order.action is GuestAction.REPLICA,
                    without=order.without,
                )
                for order in moved
            ),
            old_system_is_off=orders.old_system_is_off,
            lower_expected_votes=orders.lower_expected_votes,
        )
        facts = await self._facts(host_id, request)
        others = {order.vmid for order in facts.guests} - {guest.vmid for guest in moved}
        plan = decide(facts, evolve(request, leave_out=tuple(others)))
        planned = {order.vmid: order for order in plan.orders().guests}
        for order in (
            order for order in moved if order.action is not GuestAction.RESCUE and order.vmid in planned
        ):
            if order.action is not planned[order.vmid].action:
                label = next(guest.label for guest in plan.guests if guest.vmid == order.vmid)
                raise Conflict(
                    f"{label} gets to {order.target} with “{planned[order.vmid].action}” or “rescue”"
                )
            planned[order.vmid] = evolve(
                planned[order.vmid], start=order.start or order.action is not GuestAction.RESTORE
            )
        return await self._start(host_id, facts, plan, evolve(orders, guests=(*planned.values(), *plain)), by)

    async def check_orders(self, host: Host, orders: GuestOrders) -> None:
        """Raise as `order` would, and start nothing. A guest that goes to another node needs `plan`."""
        if any(order.target or order.action is GuestAction.RESCUE for order in orders.guests):
            raise Invalid("for guests that go to another node, use the dry run of a rescue", "guests")
        options = RescueOptions(orders=orders, already_running=await self._already_running(host.id, orders))
        if busy := self.app_state.store.read(lambda db: operations.busy(db, host)):
            raise Conflict(busy)
        self.app_state.store.read(lambda db: check_orders(db, host, options))

    async def _already_running(self, host_id: HostId, orders: GuestOrders) -> tuple[GuestProgress, ...]:
        """Find the guests to start that are not on the list, and that their node reports as running."""
        listed = {task.vmid for task in self.app_state.store.read(lambda db: guest_orders.of(db, host_id))}
        unlisted = {order.vmid for order in orders.guests if order.action is GuestAction.START} - listed
        admin = self.reader.old_system.admin
        running = []
        with suppress(ClusterFailed, SshFailed):  # The operation refuses the others.
            for guest in await guests.read_guests(admin.run, "", sorted(unlisted)) if unlisted else ():
                run = partial(admin.ask, guest.node)
                if await guests.is_running(run, guest.kind, guest.vmid):
                    running.append(GuestProgress(guest.vmid, GuestStage.DONE, guest.node))
        return tuple(running)

    async def _facts(self, host_id: HostId, request: RescueRequest) -> RescueFacts:
        """Read the rescue facts of a host, including the guests that it is known to have had."""
        known = self.app_state.store.read(lambda db: {*known_guests(db, host_id), *failback.of(db, host_id)})
        return await self.reader.collect(self.app_state.host(host_id), request, known)

    async def _start(
        self, host_id: HostId, facts: RescueFacts, plan: RescuePlan, orders: GuestOrders, by: str
    ) -> Operation:
        """Start the rescue operation for a plan, and add the affected guests to the host's task list.

        Raises `BlockedByChecks` if a check blocks, and `Conflict` if the plan has nothing to do.
        """
        if blockers := [check for check in plan.checks if check.blocks]:
            reasons = " ".join(check.message for check in blockers)
            raise BlockedByChecks(f"The guests of {plan.node} cannot be rescued now. {reasons}", blockers)
        behind = [guest for guest in plan.guests if guest.stays_behind]
        if not plan.has_work:
            reasons = " ".join(f"{guest.label} stays. {guest.why_it_stays}" for guest in behind)
            raise Conflict(reasons or f"no guest of {plan.node} is left to rescue")

        def list_guests(change: Change) -> Host:
            """Add the affected guests to the host's task list, and return the host."""
            host = hosts.get(change.db, host_id)
            record(change, host_id, [guest.found for guest in facts.guests], adds=True, provisional=True)
            return host

        staying = (
            GuestProgress(guest.vmid, _stage_behind(plan, guest), detail=guest.why_it_stays)
            for guest in behind
        )
        options = RescueOptions(
            orders=evolve(orders, keep_old_data=plan.orders().keep_old_data),
            stay_behind=tuple(staying),
            discarded=tuple(old.vmid for old in plan.decided_old_data if not old.is_kept),
        )
        return await self.operations.start_on(list_guests, Kind.RESCUE, by, options)


def _stage_behind(plan: RescuePlan, guest: PlannedGuest) -> GuestStage:
    """Return `STAYS` if the owner has confirmed a plan in which the guest cannot come, and else `FAILED`."""
    is_chosen = any(choice.vmid == guest.vmid for choice in plan.request.guests)
    is_announced = plan.request.only_chosen and not is_chosen and guest.message != UNCONFIRMED
    return GuestStage.STAYS if is_announced else GuestStage.FAILED
