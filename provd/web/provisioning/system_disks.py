"""The disks that a rebuild installs on, and the operator's choice if they are unclear."""

from collections.abc import Mapping, Sequence
from typing import TypedDict

from quart import Blueprint, g

from provd.domain.baremetal.hardware import Disk
from provd.domain.disks.names import is_emmc_or_sd
from provd.domain.errors import NotFound
from provd.domain.hosts import OperationId
from provd.host_os.profile.data_pools import has_created_pool_on
from provd.parts import Parts
from provd.store import operations
from provd.store.baremetal import disk_selections
from provd.store.cluster import safeguards
from provd.store.guests import known_guests
from provd.store.host_os import profile_steps
from provd.web.http.endpoints import endpoint
from provd.web.provisioning.wipe import DisksRequest


class InspectedDiskView(TypedDict):
    key: str
    """Its serial number, or another name that identifies it."""
    device: str
    model: str
    serial: str
    size: int
    """In bytes. 0: unknown."""
    usb: bool
    contents: Sequence[str] | None
    """What was on it before the installation. Empty: it was blank. null: unknown."""
    selected: bool
    """The installer erases it."""
    unusable: str
    """Why the installer cannot install on it. Empty: it can."""


class SystemDisksView(TypedDict):
    question: str
    """Why the rebuild waits for a selection. Empty: it does not."""
    count: int
    """How many disks the system needs."""
    needs_restart: bool
    """The installer does not wait for the selection: reboot the machine afterwards."""
    disks: Sequence[InspectedDiskView]
    """All disks of the machine, as far as they are known."""
    in_the_way: Sequence[str]
    """The keys of the disks beside which the new system may not boot, if that is the question."""
    planned: Sequence[str]
    """The keys of the disks that get the system in that case."""
    erase_too: Sequence[str]
    """The keys of the disks that the live system has yet to erase, because they were in the way."""
    guests: Sequence[int]
    """During a question: the IDs of the guests that have stayed on the host, on one of its disks."""
    guest_labels: Sequence[str]
    """The same guests as Proxmox VE names them."""
    pools: Mapping[str, str]
    """The storage whose pool this operation has created on a disk, by the key of that disk."""


def blueprint(parts: Parts) -> Blueprint:
    """Return the API routes that show and select the disks on which a rebuild installs."""
    routes = Blueprint("system_disks", __name__, url_prefix="/api/operations")

    def view(operation_id: OperationId) -> SystemDisksView:
        """Return the operation's disk selection. Raises `NotFound` if it has none."""
        if (disks := system_disks_view(parts, operation_id)) is None:
            raise NotFound(f"operation {operation_id} has no record of disks to install on")
        return disks

    @routes.get("/<id:operation_id>/system-disks")
    @endpoint
    async def show_system_disks(operation_id: OperationId) -> SystemDisksView:
        """Show the disks of the machine, and which of them a rebuild erases."""
        return view(operation_id)

    @routes.post("/<id:operation_id>/system-disks")
    @endpoint
    async def select_system_disks(operation_id: OperationId, body: DisksRequest) -> SystemDisksView:
        """Select the disks to install on, if the rebuild asks for them."""
        await parts.provisioning.callbacks.installer_requests.disks.select(
            operation_id, body.hostname, body.disks, g.actor, body.erase_too, body.keep
        )
        return view(operation_id)

    return routes


def system_disks_view(parts: Parts, operation_id: OperationId) -> SystemDisksView | None:
    """Return the machine's disks, which of them a rebuild erases, and any open question about them.

    None if the operation has no record of disks.
    """
    operation = parts.store.read(lambda db: operations.get(db, operation_id))
    selection = parts.store.read(lambda db: disk_selections.find(db, operation_id))
    if selection is None:
        return None
    question = selection.question if operation.active else ""
    erased = selection.erased
    obstacles = selection.obstacles if question else ()
    key = selection.latest.key
    wanted = parts.store.read(lambda db: safeguards.of(db, operation_id))
    stayed = (wanted.stayed or frozenset()) - wanted.discarded if question else ()
    return {
        "question": question,
        "count": len(selection.names),
        "needs_restart": bool(question) and selection.needs_restart,
        "disks": [
            inspected_disk_view(disk, key(disk), selected=disk in erased) for disk in selection.latest.disks
        ],
        "in_the_way": [key(obstacle.disk) for obstacle in obstacles],
        "planned": [key(disk) for disk in selection.targets(selection.latest)] if obstacles else [],
        "erase_too": [key(disk) for disk in selection.pending],
        "guests": sorted(stayed),
        "guest_labels": parts.store.read(
            lambda db: [known_guests.label(db, vmid) for vmid in sorted(stayed)]
        ),
        "pools": {
            key(disk): step.title
            for step in parts.store.read(lambda db: profile_steps.of(db, operation_id))
            for disk in selection.latest.disks
            if has_created_pool_on(disk, step.detail)
        },
    }


def inspected_disk_view(disk: Disk, key: str, *, selected: bool) -> InspectedDiskView:
    """Return the API view of a disk that a machine has reported. `selected`: the installer erases it."""
    return {
        "key": key,
        "device": disk.device,
        "model": disk.model,
        "serial": disk.serial_number,
        "size": disk.size,
        "usb": disk.usb,
        "contents": None if disk.contents is None else tuple(map(str, disk.contents)),
        "selected": selected,
        "unusable": "the installer cannot use an eMMC or SD card" if is_emmc_or_sd(disk.device) else "",
    }
