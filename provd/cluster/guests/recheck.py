"""Looks at one guest of a dead member at a time. The number of questions does not depend on the others."""

from collections import defaultdict
from collections.abc import Collection, Mapping
from functools import partial
from typing import Self

import trio
from attrs import Factory, evolve, frozen

from provd.cluster.dead_node.guests import RecoveryReader
from provd.cluster.dead_node.lost_storages import stopped_servers
from provd.cluster.dead_node.rescue_cache import RescueCache
from provd.cluster.dead_node.saved_config import dead_node
from provd.cluster.guests.task_list import record
from provd.domain.errors import ClusterFailed
from provd.domain.guests.guest_orders import GuestOrder
from provd.domain.guests.recovery_options import GuestRecovery
from provd.domain.text.wording import duration
from provd.host_os.config_backup.read_node import SystemReader
from provd.operations.context import Context
from provd.proxmox.read import guests as remains
from provd.proxmox.read.guests import Run, StoredGuest
from provd.proxmox.read.probe import AT_ONCE, ClusterView, NoAnswer, Probe, run_on
from provd.system.ssh import Completed

COMMAND_SECONDS = 600.0


async def run_on_node(context: Context, node: str, command: str) -> Completed:
    """A new system may only have the temporary key."""
    if node == context.node and context.has_temporary_key:
        return await context.run(command)
    return await run_on(context.services.admin, node, command)


@frozen
class GuestObservation:
    view: ClusterView
    stored: StoredGuest
    found: GuestRecovery


@frozen(eq=False)
class GuestObserver:
    """Its methods raise `ClusterFailed` and `SshFailed`."""

    context: Context
    first: RecoveryReader
    """Later looks keep what it knows about the storages, the servers and the old system."""
    guests: Mapping[int, StoredGuest]
    """As of the first look."""
    _logins: defaultdict[str, trio.Semaphore] = Factory(lambda: defaultdict(lambda: trio.Semaphore(AT_ONCE)))

    @classmethod
    async def open(cls, context: Context, orders: Collection[GuestOrder]) -> Self:
        """An order with a target comes from a plan, which has just read the storages."""
        view, dead = await ClusterView.read(context.services.admin), None
        if context.node not in view.online:
            member = view.cluster.node(context.node) if view.cluster is not None else None
            dead = await dead_node(context.services[SystemReader], context.host, member)
        run = partial(run_on_node, context)
        vmids, is_planned = [one.vmid for one in orders], any(one.target for one in orders)
        defined = context.services[RescueCache].of(context.host).storages if is_planned else None
        guests, reader = await RecoveryReader.open(run, view, context.node, vmids, dead=dead, defined=defined)
        return cls(context, reader, {one.vmid: one for one in guests})

    async def at(self, order: GuestOrder, *, has_arrived: bool = False) -> GuestObservation:
        """It also updates the guest's entry in the list. If it `has_arrived`, its servers run."""
        context, vmids = self.context, (order.vmid,)
        view, probe = await ClusterView.read(context.services.admin), Probe(self._ask)
        nodes = sorted(view.online, key=lambda one: one != order.target)
        guests = await probe.ask(nodes, remains.read_guests, "", vmids)
        if isinstance(guests, NoAnswer):
            raise ClusterFailed(guests.reason)
        if not guests:
            raise ClusterFailed("the cluster does not have its configuration")
        down = () if has_arrived else await stopped_servers(probe, view, self.first.servers, guests)
        reader = evolve(
            self.first,
            probe=probe,
            view=view,
            vmids=vmids,
            down=down,
            is_rescue=bool(order.target),
            opened=context.services[RescueCache].of(context.host).opened if order.target else {},
        )
        found = await reader.fate(guests[0], order.backup)
        await context.fleet.change(lambda change: record(change, context.host_id, [found], adds=False))
        return GuestObservation(view, guests[0], found)

    async def is_running(self, look: GuestObservation) -> bool:
        """The list of the cluster's guests is some seconds behind, so this asks the guest's node."""
        guest = look.found.guest
        return guest.is_node_online and await remains.is_running(self.on(guest.node), guest.kind, guest.vmid)

    def on(self, node: str) -> Run:
        """For commands that take minutes at most."""
        return partial(self._ask, node)

    async def _ask(self, node: str, command: str) -> Completed:
        async with self._logins[node]:
            with trio.move_on_after(COMMAND_SECONDS):
                return await run_on_node(self.context, node, command)
        raise ClusterFailed(f"{node} did not answer within {duration(COMMAND_SECONDS)}")
