"""Checks the request for an update, a restart or a maintenance, and starts it. See `kinds/update.py`."""

from typing import Annotated

from attrs import frozen

from provd.cluster.ok_to_stop.replication import jobs_of
from provd.domain.cluster.untested import Untested
from provd.domain.hosts import HostId
from provd.domain.operations import Guests, Kind, Operation, Safeguards
from provd.domain.provisioning.restore import Restore
from provd.domain.updates.rollout import NodeOptions, Rollout, Window
from provd.operations.runner import Operations
from provd.provisioning.preflight.facts import Facts
from provd.provisioning.preflight.run import PreflightReport
from provd.updates.checks import CheckedNode, GuestChoice, NodeChecks
from provd.updates.options import UpdateOptions


@frozen(kw_only=True)
class MaintenanceRequest:
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again."""


@frozen(kw_only=True)
class _GuestRequest(MaintenanceRequest):
    shut_down_guests: bool = False
    """Allow provd to shut down guests that cannot move, and to start them again after the restart. It never
    forces a guest to stop."""


@frozen(kw_only=True)
class RestartRequest(_GuestRequest):
    unpin_kernel: bool = False
    """Try the newest installed kernel in spite of a pin. The pin ends if that kernel passes its trial."""


@frozen(kw_only=True)
class UpdateRequest(_GuestRequest):
    restart_hosts: bool = True
    """False: only install the updates, also if a restart is due."""


@frozen(kw_only=True)
class ClusterRestartRequest(_GuestRequest):
    hosts: tuple[HostId, ...] | None = None
    """Restarted in this order. Default: all nodes that are registered."""
    window: Annotated[Window, Window.parse] | None = None
    """Start with a node only between these times."""

    @property
    def restart_hosts(self) -> bool:
        return True

    @property
    def restore(self) -> Restore:
        """A restart restores nothing."""
        return Restore.ESSENTIALS

    @property
    def accept_untested(self) -> tuple[Untested, ...]:
        return ()


@frozen(kw_only=True)
class ClusterUpdateRequest(UpdateRequest):
    hosts: tuple[HostId, ...] | None = None
    """Updated in this order. Default: all nodes that are registered."""
    window: Annotated[Window, Window.parse] | None = None
    """Start updates only between these times."""

    @property
    def restore(self) -> Restore:
        """An update restores nothing."""
        return Restore.ESSENTIALS

    @property
    def accept_untested(self) -> tuple[Untested, ...]:
        return ()


def _unpins(request: RestartRequest | NodeOptions) -> bool:
    return isinstance(request, RestartRequest) and request.unpin_kernel


def _choice(request: _GuestRequest | NodeOptions) -> GuestChoice:
    return GuestChoice(restart_guests=request.restart_guests, shut_down_guests=request.shut_down_guests)


@frozen(eq=False)
class RestartStarter:
    checks: NodeChecks
    operations: Operations

    async def check_node(
        self, host_id: HostId, options: RestartRequest | NodeOptions
    ) -> tuple[PreflightReport, Facts]:
        found = await self.checks.restart(host_id, _choice(options), unpin=_unpins(options))
        return found.report, found.facts

    async def start_node(self, host_id: HostId, by: str, options: RestartRequest | NodeOptions) -> Operation:
        """Raises `BlockedByChecks`."""
        found = await self.checks.restart(host_id, _choice(options), unpin=_unpins(options))
        return await _start(self.operations, Kind.RESTART, found, by, drain=found.drains, restart=True)


@frozen(eq=False)
class UpdateStarter:
    checks: NodeChecks
    operations: Operations

    async def check(self, host_id: HostId, request: UpdateRequest | NodeOptions) -> CheckedNode:
        return await self.checks.update(host_id, _choice(request), restart=request.restart_hosts)

    async def check_node(self, host_id: HostId, options: NodeOptions) -> tuple[PreflightReport, Facts]:
        found = await self.check(host_id, options)
        return found.report, found.facts

    async def start_node(self, host_id: HostId, by: str, options: UpdateRequest | NodeOptions) -> Operation:
        """Raises `BlockedByChecks`, like the following methods."""
        found = await self.check(host_id, options)
        return await _start(
            self.operations,
            Kind.UPDATE,
            found,
            by,
            drain=found.drains,
            restart=options.restart_hosts,
            is_scheduled=isinstance(options, Rollout) and options.is_scheduled,
        )

    async def start_maintenance(self, host_id: HostId, by: str, request: MaintenanceRequest) -> Operation:
        found = await self.checks.start_maintenance(host_id, restart_guests=request.restart_guests)
        return await _start(self.operations, Kind.MAINTENANCE, found, by)

    async def end_maintenance(self, host_id: HostId, by: str) -> Operation:
        return await _start(self.operations, Kind.RETURN, await self.checks.end_maintenance(host_id), by)


async def _start(
    operations: Operations,
    kind: Kind,
    found: CheckedNode,
    by: str,
    *,
    is_scheduled: bool = False,
    drain: bool = True,
    restart: bool = False,
) -> Operation:
    found.report.raise_if_blocked()
    options = UpdateOptions(
        member=found.facts.member,
        drain=drain,
        guests=Guests.chosen(move=True, restart=found.choice.restart_guests),
        safeguards=Safeguards(ceph=found.updates.ceph),
        replication=bool(jobs_of(found.facts)),
        is_scheduled=is_scheduled,
        may_restart=restart,
        shut_down_guests=found.choice.shut_down_guests,
        unpin_kernel=found.unpins,
    )
    return await operations.start(found.report.host_id, kind, by, options)
