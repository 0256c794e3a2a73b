"""Says what is still disabled for a guest whose order has failed.

provd does not enable its HA service, because HA would start a guest without its disks.
"""

from collections.abc import Iterator

from provd.cluster.guests.recheck import GuestObserver
from provd.domain.errors import ClusterFailed
from provd.domain.guests.guest_orders import GuestOrder
from provd.proxmox.read.probe import ClusterObservation


async def read(observer: GuestObserver, order: GuestOrder) -> list[str]:
    """Read whether the guest's HA service or replication is still disabled, and return sentences on that.

    The sentences have no full stops.
    """
    before = observer.first.view
    context = observer.context
    if before.service(order.vmid) is None and not before.replica_nodes(order.vmid):
        return []
    try:
        view = await ClusterObservation.read(context.services.admin)
    except ClusterFailed:
        return ["Its HA service or replication may be disabled: see `ha-manager status` and `pvesr list`"]
    return list(sentences(view, order, context.node))


def sentences(view: ClusterObservation, order: GuestOrder, home: str) -> Iterator[str]:
    """Yield sentences that say that the guest's replication stays paused, or its HA service disabled.

    The command that enables the service is only safe for a guest that a rescue has left with its old disks.
    """
    paused = view.paused[order.vmid].jobs if order.vmid in view.paused else ()
    disabled = (job for job in view.jobs_of(order.vmid) if job.disabled and not job.removing)
    if jobs := sorted({job.id for job in paused if not job.stays_removed} | {job.id for job in disabled}):
        yield f"Its replication ({', '.join(jobs)}) stays paused until it has its disks again"
    if order.vmid in view.paused and (sid := view.paused[order.vmid].ignored_service):
        yield f"HA ignores {sid} meanwhile"
    if (service := view.service(order.vmid)) is None or service.state != "disabled":
        return
    yield f"{service.sid} stays disabled in HA until provd starts it"
    if order.target and any((guest.vmid, guest.node) == (order.vmid, home) for guest in view.guests):
        command = f"ha-manager set {service.sid} --state {'started' if order.starts else 'stopped'}"
        yield f"If {home} runs again with its old disks and still has this guest, run `{command}`"
