"""Builds the parts that watch the cluster and alert the owner."""

from collections.abc import Awaitable, Callable

from attrs import frozen

from provd.cluster.monitor import ClusterMonitor
from provd.domain.cluster.cluster import Cluster
from provd.monitoring.health.alerting import Alerting
from provd.monitoring.health.watch import NodeWatch
from provd.monitoring.notifications.notifier import Notifier
from provd.proxmox.parts import ProxmoxParts
from provd.store.parts import CoreParts


@frozen(kw_only=True, eq=False)
class MonitoringParts:
    notifier: Notifier
    cluster_monitor: ClusterMonitor
    node_watch: NodeWatch
    alerting: Alerting

    @classmethod
    def build(
        cls,
        core: CoreParts,
        proxmox: ProxmoxParts,
        notifier: Notifier,
        follow: Callable[[Cluster], Awaitable[object]],
    ) -> MonitoringParts:
        """Create the monitors of the cluster and its nodes, and the alerting.

        `follow` gets the cluster after each check of it.
        """
        app_state = core.app_state
        connection = proxmox.connection
        monitor = ClusterMonitor(
            proxmox.access, core.config.ssh, connection, proxmox.node_keys, app_state, follow
        )
        watch = NodeWatch(app_state=app_state, connection=connection, admin=proxmox.admin, monitor=monitor)
        return cls(
            notifier=notifier,
            cluster_monitor=monitor,
            node_watch=watch,
            alerting=Alerting(app_state, watch.reports),
        )
