"""Keeps a host's task list, the guests that still need action, in sync with the cluster."""

from collections.abc import Collection, Sequence
from functools import partial

from attrs import evolve, frozen

from provd.cluster.dead_node.disks import DeadNode, node_name
from provd.cluster.dead_node.guests import read_recoveries
from provd.cluster.dead_node.saved_config import dead_node
from provd.domain.activity import Event, NewActivity
from provd.domain.errors import ClusterFailed, Conflict, NotFound
from provd.domain.guests.guest_orders import GuestTask, finding_of, is_open
from provd.domain.guests.recovery_options import GuestRecovery
from provd.domain.hosts import Host, HostId
from provd.host_os.config_backup.read.read_node import SystemReader
from provd.proxmox.read.probe import ClusterObservation, run_on
from provd.store import hosts, operations
from provd.store.database import Db
from provd.store.guests import guest_orders
from provd.store.host_changes import AppState, Change
from provd.store.host_os import config_backup
from provd.store.monitoring import node_readings


def record(
    change: Change,
    host_id: HostId,
    recoveries: Sequence[GuestRecovery],
    *,
    adds: bool,
    provisional: bool = False,
    were_off: Collection[int] = (),
) -> None:
    """Update a host's task list from these recovery options, and remove the guests that need nothing more.

    Without `adds`, only guests that are already on the list count. `were_off` has the guests that were
    off before the death of a node that is back.
    """
    stopped = node_readings.stopped_guests(change.db, hosts.get(change.db, host_id).hostname)
    for recovery in recoveries:
        vmid = recovery.guest.vmid
        task = next(iter(guest_orders.of(change.db, host_id, vmid)), None)
        if task is not None and not provisional:
            task = evolve(task, is_provisional=False)
        is_placeholder = recovery.guest.is_unfinished and not recovery.guest.volumes
        if not is_open(recovery, task) or (recovery.guest.has_moved and is_settled(recovery, task, stopped)):
            guest_orders.remove(change.db, host_id, vmid)
        elif (task is None and adds) or (task is not None and not is_placeholder):
            known = [vmid] if task is not None and task.finding.was_off else []
            was_off = recovery.guest.is_off_on_purpose({*stopped, *were_off, *known})
            finding = evolve(finding_of(recovery), was_off=was_off)
            guest_orders.put(change.db, host_id, vmid, finding, change.at, provisional=provisional)


def is_settled(recovery: GuestRecovery, task: GuestTask | None, stopped: Collection[int]) -> bool:
    """Whether a guest that was off before is back with all its data, so that nothing is left to do."""
    has_all = recovery.guest.is_whole and recovery.guest.is_node_online and not (task and task.came_without)
    return has_all and recovery.guest.vmid in stopped and recovery.guest.is_off_on_purpose(stopped)


def known_guests(db: Db, host_id: HostId) -> Collection[int]:
    """Return the IDs of the guests that provd lists for the host since its failure or rebuild, and of those
    in its pinned, or else latest, configuration backup.
    """
    backup = config_backup.pinned(db, host_id) or config_backup.latest(db, host_id)
    return {*(task.vmid for task in guest_orders.of(db, host_id)), *(backup.facts.guests if backup else ())}


@frozen(eq=False)
class TaskList:
    """The list of a host's guests that still need action after its node has died or was rebuilt."""

    app_state: AppState
    old_system: SystemReader

    async def refresh(self, host_id: HostId, *, adds: bool) -> None:
        """Update the host's task list from the cluster. With `adds`, an offline node's guests are added.

        Raises `ClusterFailed`, and `Conflict` during an operation.
        """
        host = self.app_state.host(host_id)
        read = self.app_state.store.read
        last = read(partial(_last_operation, host=host))
        if not adds and not read(lambda db: guest_orders.of(db, host_id)):
            return
        try:
            view = await ClusterObservation.read(self.old_system.admin)
        except ClusterFailed as exc:
            last_node = f"If no node is left, `provd host replace {host.hostname} --dry-run` lists its guests"
            raise ClusterFailed(f"{str(exc).removesuffix('.')}. {last_node}") from exc
        node = view.cluster.node(host.hostname) if view.cluster is not None else None
        is_offline = node is None or not node.online
        recoveries: Sequence[GuestRecovery] = ()
        if is_offline or read(lambda db: guest_orders.of(db, host_id)):
            dead = await dead_node(self.old_system, host, node) if is_offline else DeadNode()
            recoveries = await read_recoveries(
                partial(run_on, self.old_system.admin),
                view,
                node.name if node is not None else node_name(host, dead.settings),
                read(lambda db: known_guests(db, host_id)),
                dead=dead,
                api=self.old_system.admin.api_reader_among(view.online),
            )

        def write(change: Change) -> None:
            if _last_operation(change.db, host) != last:
                raise Conflict(f"an operation has changed {host.hostname} meanwhile")
            guest_orders.drop_settled(change.db, view.guests, view.at)
            record(change, host_id, recoveries, adds=adds and is_offline, provisional=True)

        await self.app_state.change(write)

    async def dismiss(self, host_id: HostId, vmid: int, by: str) -> None:
        """Remove a guest from the host's task list, and log who did. Raises `Conflict` and `NotFound`."""

        def write(change: Change) -> None:
            host = hosts.get(change.db, host_id)
            _last_operation(change.db, host)
            if not (tasks := guest_orders.of(change.db, host_id, vmid)):
                raise NotFound(f"guest {vmid} is not on the list of {host.hostname}")
            guest_orders.remove(change.db, host_id, vmid)
            message = f"{by} dismissed {tasks[0].label} from the list of guests that need attention"
            change.note(NewActivity(event=Event.HOST_CONFIGURED, message=message, host_id=host_id))

        await self.app_state.change(write)


def _last_operation(db: Db, host: Host) -> list[int]:
    """Return a list with the ID of the host's latest operation, if any.

    Raises `Conflict` if the host is busy.
    """
    if busy := operations.busy(db, host):
        raise Conflict(busy)
    return [operation.id for operation in operations.latest(db, 1, host_id=host.id)]
