"""Creates a cluster from bare machines: all of them are installed, and the first one creates it."""

from collections.abc import Sequence

import trio
from attrs import frozen

from provd.cluster.connect.forget import forget_cluster, not_undone, require_no_operations
from provd.cluster.connect.revoke import key_remains, user_remains
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import CREATE_CLUSTER_FIRST, parse_cluster_name
from provd.domain.errors import Conflict, Invalid, ProvdError
from provd.domain.hosts import HostId
from provd.domain.operations import Operation
from provd.domain.provisioning.products import Product
from provd.domain.text.printable import AnyText
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.losses import with_rebuild_losses
from provd.provisioning.preflight.run import PreflightReport, run_checks
from provd.provisioning.rebuild.start import RebuildRequest, RebuildStarter, check_selection
from provd.proxmox.access import ClusterAccess
from provd.store import operations
from provd.store.cluster import created_cluster
from provd.store.host_changes import AppState, Change

WRITE_SECONDS = 20
"""The time limit for deleting the planned cluster if the first rebuild is refused."""


@frozen(kw_only=True)
class ClusterRequest:
    name: str
    hosts: tuple[HostId, ...]
    """The first one creates the cluster."""
    test_minutes: int = 0
    """As for a rebuild."""
    subscription: bool = False
    """Keep the enterprise repository. Otherwise new nodes get no-subscription. A profile takes precedence."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""


@frozen(kw_only=True, eq=False)
class ClusterCreator:
    """Creates a new cluster by rebuilding registered hosts, and removes such a cluster from provd."""

    access: ClusterAccess
    server_types: ServerTypes
    app_state: AppState
    rebuilds: RebuildStarter

    async def check(
        self, request: ClusterRequest, disks: tuple[str, ...] = ()
    ) -> list[tuple[PreflightReport, RebuildFacts]]:
        """Validate the request, and return the preflight report and facts of each host.

        It starts nothing. `disks` are those that the owner has selected for its only host. Raises `Invalid`
        and `Conflict`.
        """
        parse_cluster_name(request.name)
        check_selection(request.hosts)
        self._check_no_cluster()
        for host in map(self.app_state.host, request.hosts):
            product = self.server_types.product_of(host)
            if product is not Product.PVE:
                raise Invalid(f"{host.hostname} is for {product.label}, which cannot join a cluster", "hosts")
            if self.server_types.is_standalone(host):
                raise Invalid(
                    f"{host.hostname} has the option `cluster: none`. Remove it, or leave this host out",
                    "hosts",
                )
            if request.test_minutes:
                self.rebuilds.require_test(host.id)
        collect = self.rebuilds.preflight.collect
        all_facts = [
            await collect(host_id, new_cluster=request.name, disks=disks) for host_id in request.hosts
        ]
        return [(with_rebuild_losses(run_checks(facts), facts), facts) for facts in all_facts]

    async def start(
        self, request: ClusterRequest, by: str, disks: tuple[str, ...] = ()
    ) -> Sequence[Operation]:
        """Record the planned cluster, start a rebuild of each host, and return those operations.

        Nothing starts if the checks block a host: that raises `BlockedByChecks`. If the first rebuild is
        refused, the plan is deleted. If a later one is refused, that is only logged.
        """
        for report, _ in await self.check(request, disks):
            report.raise_if_grown(request.shown_losses)
            report.raise_if_blocked()
        first = request.hosts[0]
        rebuild = RebuildRequest(test_minutes=request.test_minutes, disks=disks)

        def plan(change: Change) -> None:
            """Store the planned cluster with its repository choice, and log it."""
            self._check_no_cluster()
            self.access.plan(change.db, request.name, first)
            created_cluster.set_subscription(change.db, request.subscription)
            message = f"{by} creates the cluster {request.name}"
            change.note(NewActivity(event=Event.CLUSTER_PLANNED, message=message, host_id=first))

        await self.app_state.change(plan)
        try:
            started = [await self.rebuilds.start(first, rebuild, by)]
        except ProvdError:
            with trio.move_on_after(WRITE_SECONDS, shield=True):
                await self.forget(None, by)
            raise
        for host_id in request.hosts[1:]:
            try:
                started.append(await self.rebuilds.start(host_id, rebuild, by))
            except ProvdError as exc:  # it can be rebuilt later, and joins then
                event = Event.REBUILD_NOT_STARTED
                message = str(exc)
                await self.app_state.note(
                    NewActivity(event=event, message=message, level=Level.WARNING, host_id=host_id)
                )
        return started

    async def forget(self, name: str | None, by: str) -> None:
        """Forget the cluster that provd created, or was to create. Its nodes keep running.

        For a cluster that exists, `name` must be its name. Raises `Conflict` if an operation runs.
        """
        credentials = self.access.credentials
        remains = []
        if self.access.created is not None and credentials.token is not None and credentials.key is not None:
            remains = [user_remains(credentials.token.name.partition("!")[0]), key_remains(credentials.key)]

        def write(change: Change) -> None:
            """Delete provd's record of the cluster, and log what remains on its nodes."""
            row = created_cluster.get(change.db)
            if row is None:
                raise Conflict("provd has not created a cluster")
            if row.exists and not row.name:
                raise Conflict("provd has not created this node. Run `provd cluster disconnect`")
            if row.exists and name != row.name:
                raise Invalid(f"must be the name of the cluster, {row.name}", "name")
            require_no_operations(change.db)
            changes = not_undone(change.db)
            forget_cluster(change, self.access.configured_fingerprint)
            if row.exists:
                message = ". ".join([f"{by} removed the cluster {row.name} from provd", *remains, *changes])
                change.note(NewActivity(event=Event.CLUSTER_FORGOTTEN, message=message, level=Level.WARNING))

        await self.app_state.change(write)

    def _check_no_cluster(self) -> None:
        """Raise `Conflict` if provd has a cluster, or a host is creating one.

        A failed plan can be replaced.
        """
        if self.access.exists:
            advice = (
                [] if self.access.cluster_name else [f"If its node is standalone: {CREATE_CLUSTER_FIRST}"]
            )
            raise Conflict("provd already has a cluster. To add hosts to it, rebuild them", advice=advice)
        planned = self.access.created
        if planned is not None and planned.first_host is not None:
            first = self.app_state.host(planned.first_host)
            if self.app_state.store.read(lambda db: operations.active_on(db, first.id)) is not None:
                raise Conflict(f"{first.hostname} is creating the cluster {planned.name}")
