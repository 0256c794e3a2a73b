"""Creates a cluster from bare machines: all of them are installed, and the first one creates it."""

import trio
from attrs import frozen

from provd.cluster.connect.forget import forget_cluster, not_undone, require_no_operations
from provd.cluster.connect.revoke import key_remains, user_remains
from provd.config.server_types import ServerTypes
from provd.domain.activity import Event, Level, NewActivity
from provd.domain.cluster.cluster import CREATE_CLUSTER_FIRST, parse_cluster_name
from provd.domain.errors import Conflict, Invalid, ProvdError
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Operation
from provd.domain.provisioning.products import Product
from provd.domain.text.printable import AnyText
from provd.provisioning.preflight.facts import RebuildFacts
from provd.provisioning.preflight.run import PreflightReport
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
    pool_disks: tuple[str, ...] = ()
    """As for a rebuild."""
    shown_losses: tuple[AnyText, ...] | None = None
    """From `as_shown` of a dry run. With it, a start that would lose more gets status 409."""

    @property
    def for_each_host(self) -> RebuildRequest:
        return RebuildRequest(
            test_minutes=self.test_minutes, pool_disks=self.pool_disks, shown_losses=self.shown_losses
        )


@frozen(kw_only=True, eq=False)
class ClusterCreator:
    """Creates a new cluster by rebuilding registered hosts, and removes such a cluster from provd."""

    access: ClusterAccess
    server_types: ServerTypes
    app_state: AppState
    rebuilds: RebuildStarter

    async def check(
        self, request: ClusterRequest, rebuild: RebuildRequest, confirmed: Host | None = None
    ) -> list[tuple[PreflightReport, RebuildFacts]]:
        """Validate the request, and return the preflight report and facts of each host.

        It starts nothing. `confirmed` is its only host, as for `RebuildStarter.check`. Raises `Invalid` and
        `Conflict`.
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
        return [
            await self.rebuilds.check(host_id, rebuild, confirmed=confirmed, new_cluster=request.name)
            for host_id in request.hosts
        ]

    async def start(
        self, request: ClusterRequest, rebuild: RebuildRequest, by: str
    ) -> tuple[list[Operation], list[str]]:
        """Record the planned cluster, and start a rebuild of each host as `start_each` does.

        Nothing starts if the checks block a host: that raises `BlockedByChecks`. If the first rebuild is
        refused, the plan is deleted. A later host that is refused joins when it is rebuilt.
        """
        for report, _ in await self.check(request, rebuild):
            report.raise_if_grown(rebuild.shown_losses)
            report.raise_if_blocked()
        first = request.hosts[0]

        def plan(change: Change) -> None:
            """Store the planned cluster with its repository choice, and log it."""
            self._check_no_cluster()
            self.access.plan(change.db, request.name, first)
            created_cluster.set_subscription(change.db, request.subscription)
            message = f"{by} creates the cluster {request.name}"
            change.note(NewActivity(event=Event.CLUSTER_PLANNED, message=message, host_id=first))

        await self.app_state.change(plan)
        try:
            return await self.rebuilds.start_each(request.hosts, rebuild, by)
        except ProvdError:
            with trio.move_on_after(WRITE_SECONDS, shield=True):
                await self.forget(None, by)
            raise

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
                what = f"creating the cluster {planned.name}" if planned.name else "becoming the first node"
                raise Conflict(f"{first.hostname} is {what}")
