"""An operator reports that a failed host works, for example after its paused rebuild was cancelled."""

from collections.abc import Awaitable, Callable

from attrs import frozen

from provd.config.inventory import InfrastructureSection
from provd.domain.cluster.cluster import Survey
from provd.domain.errors import ClusterFailed, Conflict
from provd.domain.hosts import Host, HostId
from provd.domain.lifecycle import Fact, State
from provd.domain.operations import Outcome
from provd.domain.recovery.paused_replication import MAY_STAY_OFF
from provd.operations.registry import Registry
from provd.operations.unfinished import mark_steps_unfinished, unpin_if_restored
from provd.provisioning.hosts import inventory_outbox
from provd.provisioning.rebuild.steps.join import FINISH_JOIN, cannot_be_added_again, has_joined
from provd.proxmox.access import ClusterAccess
from provd.recovery.repair.operation import REPAIRS
from provd.store import hosts, operations, steps
from provd.store.host_changes import AppState, Change


@frozen(kw_only=True, eq=False)
class ReadyMarker:
    """Marks a failed host as ready when an operator reports that it works."""

    access: ClusterAccess
    app_state: AppState
    registry: Registry
    inventory: InfrastructureSection
    survey: Callable[[], Awaitable[Survey]]

    async def mark(self, host_id: HostId, by: str) -> Host:
        """Change a failed host's state to ready, and leave its remaining setup steps to a repair.

        Raises `Conflict` if it is not failed, is busy, or is not online in the cluster although it belongs
        there.
        """
        must_be_failed(self.app_state.host(host_id))
        evidence = await self._evidence(self.app_state.host(host_id))

        def write(change: Change) -> Host:
            host = hosts.get(change.db, host_id)
            if (busy := operations.busy(change.db, host)) is not None:
                raise Conflict(busy)
            must_be_failed(host)
            host = change.fact(host_id, Fact.MARKED_READY, f"marked as ready by {by}; {evidence}")
            if has_joined(change.db, host_id):
                self._take_over_rest(change, host)
            unpin_if_restored(self.registry, change.db, host_id)
            return host

        return await self.app_state.change(write)

    def _take_over_rest(self, change: Change, host: Host) -> None:
        """Leave the steps after the join to a repair, and register the host in the inventory."""
        if (last := steps.last_planned(change.db, host.id, FINISH_JOIN.name)) is None:
            return
        if (operation := operations.get(change.db, last)).outcome is not Outcome.DONE:
            repairs = {step.name for step in REPAIRS}
            rest = [row for row in steps.not_done(change.db, last) if row.name in repairs]
            mark_steps_unfinished(change.db, host.id, rest)
            inventory_outbox.put(change, self.inventory, host, operation)

    async def _evidence(self, host: Host) -> str:
        """Check that the host is online in its cluster, and return a clause about that for the activity log.

        The clause can also say that provd did not or could not check. Raises `Conflict` if the host is
        offline or not listed.
        """
        if not self.access.joins(host):
            return "provd did not check the host"
        try:
            cluster = (await self.survey()).cluster
        except ClusterFailed as exc:
            return f"provd could not check the host: {exc}"
        node = cluster.node(host.hostname) if cluster is not None else None
        if node is None or not node.online:
            advice = f"start it and try again. If it is dead, replace it. {MAY_STAY_OFF}"
            if node is None:
                advice = "it is not listed there. Repeat its rebuild, replacement or addition"
                if self.app_state.store.read(lambda db: cannot_be_added_again(db, host.id)):
                    advice = "it is not listed there. Remove this host, install the machine again, and add it"
            raise Conflict(f"{host.hostname} is not online in the cluster: {advice}")
        return "it is online in the cluster"


def must_be_failed(host: Host) -> None:
    """Raise `Conflict` unless the host is in the state `failed`."""
    if host.state is not State.FAILED:
        raise Conflict(f"{host.hostname} is {host.state}. Only a failed host can be marked as ready")
