"""The API for failback: the return of rescued guests, and the choice between two copies of a volume."""

from collections.abc import Sequence
from functools import partial
from typing import TypedDict

from attrs import frozen
from quart import Blueprint, Response, g

from provd.cluster.rescued_guests.observe import HomeObservation, observe_home
from provd.cluster.rescued_guests.record import save_observation
from provd.domain.errors import Conflict
from provd.domain.hosts import Host, HostId
from provd.domain.operations import Kind
from provd.domain.recovery.failback import ReturnOrders, UnusedVolume
from provd.domain.recovery.old_volume_names import is_dated
from provd.domain.text.wording import counted, listed
from provd.parts import Parts
from provd.provisioning.preflight.plan import OperationPlanView, plan_view
from provd.recovery.failback import choices as record
from provd.recovery.failback.delete_volumes import delete_old_volumes
from provd.recovery.failback.operation import resolve_orders
from provd.recovery.failback.options import FailbackOptions
from provd.recovery.failback.plan import PlannedFailback, Planner
from provd.status.alerts import online_nodes
from provd.store import operations
from provd.store.database import Db
from provd.store.host_changes import Change
from provd.store.recovery import failback
from provd.web.http.endpoints import Accepted, endpoint
from provd.web.json_views import OperationView, Time, rfc3339
from provd.web.plans import DryRun, show_plan, started


class ReturningGuestView(TypedDict):
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    node: str | None
    """Where it is now."""
    can_return: bool
    restarts: bool
    clients: Sequence[int]
    """These guests use its storage, and are off during its restart."""
    attaches: Sequence[str]
    """The keys that it gets back, like `usb0`."""
    lacks: Sequence[str]
    """A sentence for each thing that it does not get back."""
    message: str


class OldVolumeView(TypedDict):
    volume: str
    vmid: int
    name: str
    label: str
    """The guest as Proxmox VE names it."""
    key: str
    used_until: Time
    """The time of the rescue."""
    in_use: str | None
    """The volume that the guest has in its place."""
    in_use_from: Time | None
    """The time of the backup or replica with which that one has begun."""
    can_use: bool
    can_delete: bool
    message: str


class ReturnView(TypedDict):
    guests: Sequence[ReturningGuestView]
    volumes: Sequence[OldVolumeView]


class ReturnPlanView(OperationPlanView, ReturnView):
    pass


@frozen(kw_only=True)
class OldVolumes:
    volumes: tuple[str, ...]
    """The ID of a guest means all its old volumes."""
    delete: bool = False
    """Also delete them, which frees their space. provd only deletes volumes that it has renamed."""


def return_card(parts: Parts, host: Host) -> dict[str, object]:
    """Return the data for the card that offers to return a node's rescued guests: their places and counts.

    Empty if the host has no rescued guests or old volumes, or is not online.
    """
    read = parts.store.read
    if host.id not in parts.store.read_cached(failback.hosts) or host.hostname not in online_nodes(parts):
        return {}
    guests, unused_volumes = read(lambda db: (failback.of(db, host.id), failback.unused_volumes(db, host.id)))
    listing = parts.monitoring.node_watch.guests.current
    nodes = {guest.vmid: guest.node for guest in listing.guests} if listing else {}

    def place(vmid: int) -> str:
        if vmid not in nodes:
            return "no longer exists" if listing else "is on an unknown node"
        return f"is {'already ' if nodes[vmid].lower() == host.hostname else ''}on {nodes[vmid]}"

    names = listed([f"{guest.label} {place(vmid)}" for vmid, guest in guests.items()])
    checked_at = rfc3339(listing.at) if listing else None
    return {"guests": len(guests), "names": names, "checked_at": checked_at, "volumes": len(unused_volumes)}


async def plan_failback(parts: Parts, host: Host, vmids: Sequence[int] | None = None) -> ReturnView:
    """Query the node, save the observation, and return the failback plan for these guests and old volumes.

    Without `vmids`, it plans for all rescued guests. Raises `Conflict` if the host is busy or cannot be
    queried.
    """
    read = parts.store.read
    admin = parts.proxmox.admin
    if host.id not in read(failback.hosts):
        return {"guests": [], "volumes": []}

    def require_idle(db: Db) -> None:
        """Raise `Conflict` if an operation runs on the host."""
        if busy := operations.busy(db, host):
            raise Conflict(busy)

    def save(change: Change) -> None:
        """Store the observation of the node, unless an operation has started on it meanwhile."""
        require_idle(change.db)  # A return that has begun meanwhile renames volumes.
        save_observation(change.db, host.id, observation)

    guests, unused_volumes = read(lambda db: (failback.of(db, host.id), failback.unused_volumes(db, host.id)))
    try:
        read(require_idle)
        observation = await observe_home(
            admin, host, [*guests.values(), *(unused.guest for unused in unused_volumes)]
        )
    except Conflict as exc:
        if recorded := [unused.volume.name for unused in read(lambda db: failback.old_volumes(db, host.id))]:
            note = f"provd has recorded these old volumes on it: {listed(recorded, 20)}"
            raise Conflict(f"{str(exc).removesuffix('.')}. {note}") from exc
        raise
    await parts.app_state.change(save)
    planner = read(lambda db: record.planner_for(db, host.id, observation, admin, parts.baremetal.protection))
    names = {unused.volume.name for unused in read(lambda db: failback.unused_volumes(db, host.id))}
    old = read(lambda db: failback.old_volumes(db, host.id))
    chosen = list(guests.values()) if vmids is None else [guests[vmid] for vmid in vmids]
    return {
        "guests": [_guest_view(planned) for planned in await planner.planned_failbacks(chosen)],
        "volumes": [_volume_view(unused, planner, is_unused=unused.volume.name in names) for unused in old],
    }


def _guest_view(planned_failback: PlannedFailback) -> ReturningGuestView:
    """Return the API view of one guest's planned failback."""
    return {
        "vmid": planned_failback.guest.vmid,
        "name": planned_failback.guest.name,
        "label": planned_failback.guest.label,
        "node": planned_failback.stored.node if planned_failback.stored else None,
        "can_return": not planned_failback.obstacle,
        "restarts": planned_failback.restarts,
        "clients": planned_failback.clients,
        "attaches": planned_failback.devices.returned,
        "lacks": planned_failback.devices.lacks,
        "message": planned_failback.message,
    }


def _volume_view(unused: UnusedVolume, planner: Planner, *, is_unused: bool) -> OldVolumeView:
    """Return the API view of a rescued guest's old volume: what replaces it, and whether it can be used."""
    guest = unused.guest
    old = unused.volume
    observation = planner.observation
    stored = observation.stored(guest)
    in_use = next((disk.name for disk in (stored.disks if stored else ()) if disk.key == old.key), None)
    can_use = (
        is_unused
        and stored is not None
        and stored.node == observation.home.node
        and bool(observation.home.has(old.name))
    )
    message = _comparison(unused, observation, in_use)
    if can_use and (vmids := planner.clients(guest.vmid)):
        clients = ", ".join(observation.configs[vmid].label for vmid in vmids)
        message += f" A change also restarts the guests that use its storage: {clients}."
    if is_unused and stored is not None and stored.node != observation.home.node:
        paused = observation.view.paused.get(guest.vmid)
        home = observation.home.node
        room = "make room, and " if paused is not None and home in paused.full_nodes else ""
        message += f" To use the old one, first {room}migrate the guest to {home}."
    return {
        "volume": old.name,
        "vmid": guest.vmid,
        "name": guest.name,
        "label": guest.label,
        "key": old.key,
        "used_until": rfc3339(guest.at),
        "in_use": in_use,
        "in_use_from": rfc3339(guest.data_at) if in_use and guest.data_at else None,
        "can_use": can_use,
        "can_delete": is_dated(old.name, guest.at),
        "message": message,
    }


def _comparison(unused: UnusedVolume, observed: HomeObservation, in_use: str | None) -> str:
    """Return the sentences that compare a rescued guest's old volume with the volume that it uses now."""
    guest = unused.guest
    stored = observed.stored(unused.guest)
    failure = f"has the data from the time when {observed.home.node} failed, before"
    state = "was created or changed after" if unused.volume.is_newer else failure
    old = f"{unused.volume.name} on {observed.home.node} {state} the rescue of {guest.at:%F %R} UTC."
    if not observed.home.has(unused.volume.name):
        old += " Its storage does not answer, so it may be gone."
    if stored is None or in_use is None:
        return f"{old} The guest {'has nothing in its place' if stored else 'no longer exists'}."
    since = (
        f": the data of {guest.data_at:%F %R} UTC, with all changes since the rescue" if guest.data_at else ""
    )
    return f"{old} The guest uses {in_use} on {stored.node}{since}."


def add_routes(api: Blueprint, parts: Parts) -> None:
    """Add the API routes that return rescued guests, let them stay, and discard their old volumes."""

    @api.post("/hosts/<id:host_id>/return")
    @endpoint
    async def return_rescued_guests(
        host_id: HostId, body: ReturnOrders, *, dry_run: DryRun = False
    ) -> Accepted[OperationView] | ReturnPlanView | Response:
        """Return the rescued guests of a node, with what they had to leave. This can restart them."""
        if not dry_run:
            options = FailbackOptions(orders=body)
            operation = await parts.operations.start(host_id, Kind.FAILBACK, g.actor, options)
            return started(parts, operation)
        host = parts.app_state.host(host_id)
        view = await plan_failback(
            parts, host, parts.store.read(lambda db: resolve_orders(db, host, body)).guests
        )
        guests = view["guests"]
        coming = [guest["vmid"] for guest in guests if guest["can_return"]]
        plan = plan_view(
            [],
            "No old volume is overwritten or deleted."
            if guests or view["volumes"]
            else "Nothing is left to do.",
            changes={"Guests": [f"{guest['label']}: {guest['message']}" for guest in guests]},
            question="Return these guests?",
            as_shown={"guests": [guest["vmid"] for guest in guests]},
        )
        if body.use_old:
            swapped = (old for old in view["volumes"] if {old["volume"], str(old["vmid"])} & {*body.use_old})
            lines = [f"{old['key']} of {old['label']}: {old['message']}" for old in swapped]
            plan |= {
                "changes": {**plan["changes"], "Volumes": lines},
                "effect": "The guest restarts with its old data, and keeps the other volume as an unused "
                "disk.",
                "question": "Continue?",
            }
        return await show_plan(
            ReturnPlanView(**plan, **view),
            f"The rescued guests of {host.hostname}",
            f"Return {counted(coming, 'guest')}" if coming else "Try again" if guests else "",
            "return",
            manual="dead-node#return-the-guests",
            host_id=host_id,
            go_request={"guests": coming} if coming else None,
        )

    @api.delete("/hosts/<id:host_id>/return/<id:vmid>")
    @endpoint
    async def let_rescued_guest_stay(host_id: HostId, vmid: int) -> None:
        """Let a rescued guest stay as it is. Changes nothing in the cluster."""
        await parts.app_state.change(partial(record.let_stay, host_id=host_id, vmid=vmid, by=g.actor))

    @api.post("/hosts/<id:host_id>/return/give-up")
    @endpoint
    async def discard_old_volumes(host_id: HostId, body: OldVolumes) -> None:
        """No longer protect or attach these old volumes of rescued guests.

        Replication may then overwrite those that provd has not renamed. Only `delete` deletes any.
        """
        if body.delete:
            host = parts.app_state.host(host_id)
            await delete_old_volumes(parts.app_state, parts.proxmox.admin, host, body.volumes, g.actor)
            return
        await parts.app_state.change(partial(record.discard, host_id=host_id, words=body.volumes, by=g.actor))
