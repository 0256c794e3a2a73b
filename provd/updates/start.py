"""Checks the request for an update, a reboot or a maintenance, and starts it. See `operation.py`."""

from typing import Annotated

from attrs import frozen

from provd.cluster.ok_to_stop.replication import jobs_of
from provd.domain.cluster.untested import Untested
from provd.domain.hosts import HostId
from provd.domain.operations import Guests, Kind, Operation, Safeguards
from provd.domain.provisioning.restore import Restore
from provd.domain.text.printable import AnyText
from provd.domain.updates.rollout import NodeOptions, Rollout, Window
from provd.domain.updates.zones import parse_zone
from provd.operations.runner import Operations
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
from provd.updates.checks import CheckedNode, GuestConsent, NodeChecks
from provd.updates.options import UpdateOptions


@frozen(kw_only=True)
class MaintenanceRequest:
    restart_guests: bool = False
    """Allow provd to shut down guests that cannot migrate live, to move them and to start them again."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""


@frozen(kw_only=True)
class GuestRequest(MaintenanceRequest):
    shut_down_guests: bool = False
    """Allow provd to shut down guests that cannot move, and to start them again after the reboot. It never
    forces a guest to stop."""


@frozen(kw_only=True)
class RestartRequest(GuestRequest):
    unpin_kernel: bool = False
    """Try the newest installed kernel in spite of a pin. The pin ends if that kernel passes its trial."""


@frozen(kw_only=True)
class UpdateRequest(GuestRequest):
    restart_hosts: bool = True
    """False: only install the updates, also if a reboot is due."""


@frozen(kw_only=True)
class ClusterRestartRequest(GuestRequest):
    hosts: tuple[HostId, ...] | None = None
    """Rebooted in this order. Default: all nodes that are registered."""
    window: Annotated[Window, Window.parse] | None = None
    """Start with a node only between these times."""
    timezone: Annotated[str, parse_zone] | None = None
    """That of `window`, like `Europe/Vienna`. Default: that of provd's machine."""

    @property
    def restart_hosts(self) -> bool:
        """Always true, because rebooting is the purpose of this request. It is a part of `NodeOptions`."""
        return True

    @property
    def restore(self) -> Restore:
        """The default, which `NodeOptions` requires. A reboot restores nothing."""
        return Restore.ESSENTIALS

    @property
    def keep_root_password(self) -> bool:
        """The default, which `NodeOptions` requires. Only a rebuild can change the password."""
        return False

    @property
    def accept_untested(self) -> tuple[Untested, ...]:
        """Always empty, because only a rebuild needs this consent. It is a part of `NodeOptions`."""
        return ()


@frozen(kw_only=True)
class ClusterUpdateRequest(UpdateRequest):
    hosts: tuple[HostId, ...] | None = None
    """Updated in this order. Default: all nodes that are registered."""
    window: Annotated[Window, Window.parse] | None = None
    """Start updates only between these times."""
    timezone: Annotated[str, parse_zone] | None = None
    """That of `window`, like `Europe/Vienna`. Default: that of provd's machine."""

    @property
    def restore(self) -> Restore:
        """The default, which `NodeOptions` requires. An update restores nothing."""
        return Restore.ESSENTIALS

    @property
    def keep_root_password(self) -> bool:
        """The default, which `NodeOptions` requires. Only a rebuild can change the password."""
        return False

    @property
    def accept_untested(self) -> tuple[Untested, ...]:
        """Always empty, because only a rebuild needs this consent. It is a part of `NodeOptions`."""
        return ()


def _unpins(request: RestartRequest | NodeOptions) -> bool:
    """Whether this is a request to reboot one node that asks to try the newest kernel in spite of a pin."""
    return isinstance(request, RestartRequest) and request.unpin_kernel


def _shown_losses(request: GuestRequest | NodeOptions) -> tuple[str, ...] | None:
    """Return the losses that a request for one node has confirmed. A rollout compares them as it begins."""
    return request.shown_losses if isinstance(request, GuestRequest) else None


def _choice(request: GuestRequest | NodeOptions) -> GuestConsent:
    """Return what the request allows for guests that cannot migrate live."""
    return GuestConsent(restart_guests=request.restart_guests, shut_down_guests=request.shut_down_guests)


@frozen(eq=False)
class RestartStarter:
    """Checks and starts the reboot of a node."""

    checks: NodeChecks
    operations: Operations

    async def check_node(
        self, host_id: HostId, options: RestartRequest | NodeOptions
    ) -> tuple[PreflightReport, RebuildFacts]:
        """Check whether the node can reboot, and return the report with its facts. It starts nothing."""
        checked = await self.checks.restart(host_id, _choice(options), unpin=_unpins(options))
        return checked.report, checked.facts

    async def start_node(self, host_id: HostId, by: str, options: RestartRequest | NodeOptions) -> Operation:
        """Check the node, and start the operation that reboots it. Raises `BlockedByChecks`."""
        checked = await self.checks.restart(host_id, _choice(options), unpin=_unpins(options))
        checked.report.raise_if_grown(_shown_losses(options))
        return await _start(self.operations, Kind.REBOOT, checked, by, drain=checked.drains, restart=True)


@frozen(eq=False)
class UpdateStarter:
    """Checks and starts the update of a node, and the start and end of its maintenance."""

    checks: NodeChecks
    operations: Operations

    async def check(self, host_id: HostId, request: UpdateRequest | NodeOptions) -> CheckedNode:
        """Check whether the node can be updated as requested.

        It downloads the package lists, and starts nothing.
        """
        return await self.checks.update(host_id, _choice(request), restart=request.restart_hosts)

    async def check_node(self, host_id: HostId, options: NodeOptions) -> tuple[PreflightReport, RebuildFacts]:
        """Check whether the node can be updated, and return the report with its facts. It starts nothing."""
        checked = await self.check(host_id, options)
        return checked.report, checked.facts

    async def start_node(self, host_id: HostId, by: str, options: UpdateRequest | NodeOptions) -> Operation:
        """Check the node, and start the operation that updates it. Raises `BlockedByChecks`."""
        checked = await self.check(host_id, options)
        checked.report.raise_if_grown(_shown_losses(options))
        return await _start(
            self.operations,
            Kind.UPDATE,
            checked,
            by,
            drain=checked.drains,
            restart=options.restart_hosts,
            is_scheduled=isinstance(options, Rollout) and options.is_scheduled,
        )

    async def start_maintenance(self, host_id: HostId, by: str, request: MaintenanceRequest) -> Operation:
        """Check the node, and start the operation that puts it into maintenance. Raises `BlockedByChecks`."""
        checked = await self.checks.start_maintenance(host_id, restart_guests=request.restart_guests)
        checked.report.raise_if_grown(request.shown_losses)
        return await _start(self.operations, Kind.MAINTENANCE, checked, by)

    async def end_maintenance(self, host_id: HostId, by: str) -> Operation:
        """Check the node, and start the operation that returns it to service. Raises `BlockedByChecks`."""
        return await _start(
            self.operations, Kind.END_MAINTENANCE, await self.checks.end_maintenance(host_id), by
        )


async def _start(
    operations: Operations,
    kind: Kind,
    checked: CheckedNode,
    by: str,
    *,
    is_scheduled: bool = False,
    drain: bool = True,
    restart: bool = False,
) -> Operation:
    """Start an operation on a checked node, with options from its checks. Raises `BlockedByChecks`.

    `drain` says whether its guests move away, and `restart` whether it may reboot.
    """
    checked.report.raise_if_blocked()
    options = options_of(checked, drain=drain, restart=restart, is_scheduled=is_scheduled)
    return await operations.start(checked.report.host_id, kind, by, options)


def options_of(
    checked: CheckedNode, *, drain: bool, restart: bool, is_scheduled: bool = False
) -> UpdateOptions:
    return UpdateOptions(
        cluster_node=checked.facts.cluster_node,
        drain=drain,
        guests=Guests.chosen(move=True, restart=checked.choice.restart_guests),
        safeguards=Safeguards(ceph=checked.updates.ceph),
        replication=bool(jobs_of(checked.facts)),
        is_scheduled=is_scheduled,
        may_restart=restart,
        shut_down_guests=checked.choice.shut_down_guests,
        unpin_kernel=checked.unpins,
    )
