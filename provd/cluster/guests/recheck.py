"""Reads the state of one guest of a dead node at a time. Other guests do not add to the queries."""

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
from provd.domain.failures import NoAnswer
from provd.domain.guests.guest_orders import GuestOrder
from provd.domain.guests.recovery_options import GuestRecovery
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.operations.context import Context
from provd.proxmox.read import guests as guest_reader
from provd.proxmox.read.guests import Run, StoredGuest
from provd.proxmox.read.probe import AT_ONCE, ClusterObservation, Probe, run_on
from provd.proxmox.read_limit import RETRY_LOGIN_SECONDS, reading
from provd.system.ssh.ssh_client import Completed


async def run_on_node(context: Context, node: str, command: str) -> Completed:
    """Run a command on a node, through the operation's own login if its new system has the temporary key.

    A new system may accept no other key.
    """
    if node == context.node and context.has_temporary_key:
        return await context.run(command)
    return await run_on(context.services.admin, node, command)


@frozen
class GuestObservation:
    """One guest at one moment: the cluster, the guest's configuration, and its recovery option."""

    view: ClusterObservation
    stored: StoredGuest
    found: GuestRecovery


@frozen(eq=False)
class GuestObserver:
    """Reads the current state of the guests of an operation.

    Its methods raise `ClusterFailed` and `SshFailed`.
    """

    context: Context
    first: RecoveryReader
    """The first reader.

    Later ones keep what it knows about storages, infrastructure guests and the old system.
    """
    guests: Mapping[int, StoredGuest]
    """The guests as they were first read."""
    _logins: defaultdict[str, trio.Semaphore] = Factory(lambda: defaultdict(lambda: trio.Semaphore(AT_ONCE)))

    @classmethod
    async def open(cls, context: Context, orders: Collection[GuestOrder]) -> Self:
        """Read the cluster and the guests of the operation's node and orders, and return an observer.

        An order with a target comes from a plan, which has just read the storages, so those are reused.
        """
        view = await ClusterObservation.read(context.services.admin)
        dead = None
        if context.node not in view.online:
            node = view.cluster.node(context.node) if view.cluster is not None else None
            dead = await dead_node(context.services[SystemReader], context.host, node)
        run = partial(run_on_node, context)
        vmids = [order.vmid for order in orders]
        is_planned = any(order.target for order in orders)
        defined = context.services[RescueCache].of(context.host).storages if is_planned else None
        guests, reader = await RecoveryReader.open(run, view, context.node, vmids, dead=dead, defined=defined)
        return cls(context, reader, {guest.vmid: guest for guest in guests})

    def label(self, vmid: int) -> str:
        """Return the guest's name for a message. Without a configuration, that is only its ID."""
        return self.guests[vmid].label if vmid in self.guests else f"guest {vmid}"

    async def at(self, order: GuestOrder, *, has_arrived: bool = False) -> GuestObservation:
        """Read the current state of the order's guest, and update its entry in the task list.

        If it `has_arrived`, the infrastructure guests that it needs count as running.
        """
        context = self.context
        vmids = (order.vmid,)
        view = await ClusterObservation.read(context.services.admin)
        probe = Probe(self._ask)
        nodes = sorted(view.online, key=lambda node: node != order.target)
        guests = await probe.ask(nodes, guest_reader.read_guests, "", vmids)
        if isinstance(guests, NoAnswer):
            raise ClusterFailed(guests.reason)
        if not guests:
            raise ClusterFailed("the cluster does not have its configuration")
        down = (
            ()
            if has_arrived
            else await stopped_servers(probe, view, self.first.infrastructure_guests, guests)
        )
        reader = evolve(
            self.first,
            probe=probe,
            view=view,
            vmids=vmids,
            down=down,
            is_rescue=bool(order.target),
            opened=context.services[RescueCache].of(context.host).opened if order.target else {},
        )
        recovery = await reader.recovery(guests[0], order.backup)
        await context.app_state.change(lambda change: record(change, context.host_id, [recovery], adds=False))
        return GuestObservation(view, guests[0], recovery)

    async def is_running(self, observed: GuestObservation) -> bool:
        """Ask the guest's node whether it runs. The cluster's list of guests is some seconds behind."""
        guest = observed.found.guest
        return guest.is_node_online and await guest_reader.is_running(
            self.on(guest.node), guest.kind, guest.vmid
        )

    def on(self, node: str) -> Run:
        """Return a function that runs commands on this node. It is for those that take minutes at most."""
        return partial(self._ask, node)

    async def _ask(self, node: str, command: str) -> Completed:
        """Run a command on a node, with a time limit and a limit on concurrent logins."""
        async with self._logins[node]:
            with reading(node, "its guests, storages and backups", silence=RETRY_LOGIN_SECONDS):
                return await run_on_node(self.context, node, command)
